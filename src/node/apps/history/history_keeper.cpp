#include "node/apps/history/history_keeper.h"

#include "base/age.h"

namespace terrace::node {

void HistoryKeeper::note_move(std::string app, std::string detail) {
  if (moves_.size() < kMaxEntriesOfApp)
    moves_.push_back({std::move(app), std::move(detail), whole_seconds(clock_.wall())});
}

Task<Status<>> HistoryKeeper::reconcile(const DataBook* data, const DatabaseBook& databases) {
  if (desired_.apps().empty()) co_return Status<>();
  CO_TRY(co_await stored_.load());
  AppHistory next = next_history(stored_.value(), {desired_.apps(), observed_.records(), observed_.services_by_app(),
                                                   data, databases, moves_, whole_seconds(clock_.wall())});
  if (next == stored_.value()) co_return Status<>();
  CO_TRY(co_await stored_.update(std::move(next)));
  moves_.clear();
  co_return Status<>();
}

void HistoryKeeper::add_to(AppsReport& report) const {
  std::map<std::string, const HistoryEntry*> last;
  for (const HistoryEntry& each : stored_.value().entries) {
    if (each.change.action == "deploy" || each.change.action == "rollback") last[each.app] = &each;
  }
  for (AppReport& app : report.applications) {
    if (last.contains(app.name)) app.last_deploy = *last.at(app.name);
  }
}

}  // namespace terrace::node
