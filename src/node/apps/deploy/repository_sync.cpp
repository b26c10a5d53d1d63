#include "node/apps/deploy/repository_sync.h"

#include <filesystem>

#include "app/versions/versions.h"
#include "node/apps/deploy/deployment.h"
#include "node/apps/deploy/repository.h"

namespace terrace::node {

namespace {

constexpr Duration kSyncInterval = std::chrono::minutes(1);
// After this time, every node's checkout is at least as new as the one that the previous leader deployed.
constexpr Duration kCheckoutLag = std::chrono::minutes(2);

}  // namespace

Task<Status<>> RepositorySync::reconcile() {
  const Duration now = clock_.monotonic();
  std::error_code no_link;
  const std::string release = std::filesystem::read_symlink(checkout_, no_link).string();
  const bool is_due = !synced_ || now - *synced_ >= kSyncInterval || release != release_;
  if (!desired_.is_loaded() || !is_due) co_return Status<>();
  synced_ = now;
  release_ = release;
  const RepositoryView view = read_repository(
      files_, checkout_, [this](const std::string& app) { return platform_variables(settings_, stacks_.find(app)); },
      settings_.containers);
  problems_ = view.problems;
  const std::vector<RepositoryChange> changes =
      changes_of(view, desired_.apps(), now - leader_since_ >= kCheckoutLag, &problems_);
  for (const RepositoryChange& each : changes) {
    if (desired_.unreadable().contains(each.name)) continue;
    AppChange change = each.change;
    change.sent = whole_milliseconds(clock_.wall());
    change.change.time = change.sent / 1000;
    if (std::optional<NewVersion>& deployed = change.version) {
      AppVersion version{each.files, change.change.origin.who, rfc3339(clock_.wall())};
      const Result<std::string> name = co_await add_version(store_, each.name, deployed->name, std::move(version));
      if (!name.ok()) co_return Failure{name.error()};
      deployed->name = *name;
    }
    AppChanges next = desired_.changes_of(each.name);
    if (next.waiting.size() >= kMaxWaitingChanges) continue;
    // The repository may return to a revision that was cancelled.
    std::erase_if(next.dropped, [](const DroppedChange& other) { return other.id.starts_with("repository "); });
    next.waiting.push_back(std::move(change));
    const Status<> written = co_await desired_.write(each.name, std::move(next));
    if (!written.ok()) co_return written;
  }
  co_return Status<>();
}

}  // namespace terrace::node
