#include "node/apps/inbox/inbox.h"

#include <algorithm>

#include <re2/re2.h>

#include "app/compat/compose.h"
#include "base/try.h"
#include "node/apps/output/output_relay.h"
#include "records/cluster/node_condition.h"

namespace terrace::node {

namespace {

std::string canceller_of(const CancelRequest& request) {
  return request.who.empty() ? "an operator" : one_line(request.who);
}

}  // namespace

// One that is damaged is left out.
template <typename T>
Task<Result<std::optional<T>>> Inbox::read_one(records::Record<T> record, std::string key) {
  record.key = key;
  Result<Stored<T>> stored = co_await record.read(parts_.store);
  if (!stored.ok() && stored.error().code != Error::kDamaged) co_return Failure{stored.error()};
  warnings_.check(key, stored);
  co_return stored.ok() ? std::move(stored->value) : std::nullopt;
}

Task<Status<>> Inbox::read_runs(Contents& contents) {
  static const RE2 kRunKey(kRunRequest.prefix() + R"(([a-z0-9-]{1,32})/([0-9a-f]{8,16})\.json)");
  const Result<std::vector<std::string>> keys = co_await parts_.store.list_keys(kRunRequest.prefix());
  if (!keys.ok()) co_return Failure{keys.error()};
  for (const std::string& key : *keys) {
    std::string app, id;
    if (RE2::FullMatch(key, kRunKey, &app, &id)) {
      const Result<std::optional<RunRequest>> read = co_await read_one(kRunRequest, key);
      if (!read.ok()) co_return Failure{read.error()};
      if (const std::optional<RunRequest>& request = *read) {
        Run& run = contents.runs.emplace_back(request->run(app, id));
        run.who = one_line(run.who);
      }
    } else if (const std::optional<std::vector<std::string>> names = kAppCancel.names_in(key)) {
      const Result<std::optional<CancelRequest>> read = co_await read_one(kAppCancel, key);
      if (!read.ok()) co_return Failure{read.error()};
      if (const std::optional<CancelRequest>& request = *read)
        contents.cancels[{names->front(), names->back()}] = canceller_of(*request);
    } else if (kDigestRequest.names_in(key) || kDigestResponse.names_in(key)) {
      contents.digest_keys.insert(key);
    } else if (!OutputRelay::owns(key)) {
      warnings_.warn(key, "it has an invalid key");
    }
  }
  co_return Status<>();
}

Task<Status<>> Inbox::read_jobs(Contents& contents) {
  static const RE2 kJobKey(kDataRequest.prefix() + R"(([0-9a-f]{8})\.json)");
  const Result<std::vector<std::string>> keys = co_await parts_.store.list_keys(kDataRequest.prefix());
  if (!keys.ok()) co_return Failure{keys.error()};
  for (const std::string& key : *keys) {
    std::string id;
    if (RE2::FullMatch(key, kJobKey, &id)) {
      const Result<std::optional<DataRequest>> read = co_await read_one(kDataRequest, key);
      if (!read.ok()) co_return Failure{read.error()};
      if (const std::optional<DataRequest>& request = *read; request && check_app_name(request->app).ok())
        contents.jobs[id] = *request;
    } else if (const std::optional<std::vector<std::string>> names = kJobCancel.names_in(key)) {
      const Result<std::optional<CancelRequest>> read = co_await read_one(kJobCancel, key);
      if (!read.ok()) co_return Failure{read.error()};
      if (const std::optional<CancelRequest>& request = *read)
        contents.job_cancels[names->front()] = canceller_of(*request);
    }
  }
  co_return Status<>();
}

Task<Status<>> Inbox::read() {
  if (is_current_) co_return Status<>();
  Contents contents;
  CO_TRY(co_await read_runs(contents));
  CO_TRY(co_await read_jobs(contents));
  contents_ = std::move(contents);
  is_current_ = was_read_ = true;
  co_return Status<>();
}

// A request whose book can't be read does not begin, and so must not keep the deploys waiting.
RequestQueue Inbox::queue() const {
  const Contents none;
  const bool has_runs = parts_.runs.is_loaded();
  return queue_of({parts_.desired.apps(), parts_.observed.records(), parts_.observed.docker(), parts_.runs.book(),
                   parts_.data.book(), has_runs ? contents_.runs : none.runs,
                   has_runs && parts_.data.is_loaded() ? contents_.jobs : none.jobs});
}

RunRequests Inbox::for_runs() const {
  RunRequests requests{contents_.runs, queue().deferred_runs, {}};
  for (const auto& [name, who] : contents_.cancels) requests.cancelled[Run{name.first, name.second, ""}.name()] = who;
  return requests;
}

JobRequests Inbox::for_jobs() const {
  return {contents_.jobs, queue().deferred_jobs, contents_.job_cancels};
}

DeployTurns Inbox::for_deploys() const {
  RequestQueue current = queue();
  for (const PendingRequest& each : current.requests) {
    const AppRecord* record = parts_.observed.record(each.app);
    if (!is_current_ && each.type == PendingRequest::kChange && (record == nullptr || has_ended(record->phase)) &&
        each.doing.empty())
      current.deferred_apps.insert(each.app);
  }
  return {std::move(current.due_changes), std::move(current.deferred_apps), parts_.data.stops()};
}

Task<Status<>> Inbox::cancel_changes() {
  if (contents_.cancels.empty()) co_return Status<>();
  const RequestQueue before = queue();
  for (const PendingRequest& request : before.requests) {
    const auto cancel = contents_.cancels.find({request.app, request.id});
    if (request.type != PendingRequest::kChange || cancel == contents_.cancels.end() || !request.why_final.empty())
      continue;
    AppChanges changes = parts_.desired.changes_of(request.app);
    const auto id_of = [](const AppChange& each) { return short_request_id(each.change.id); };
    const auto change = std::ranges::find(changes.waiting, request.id, id_of);
    if (change == changes.waiting.end()) continue;
    drop_change(changes, {change->change.id, cancel->second});
    CO_TRY(co_await parts_.desired.write(request.app, std::move(changes)));
    parts_.log.write(LogLevel::kInfo, request.title() + " of " + request.app + " was cancelled by " + cancel->second);
  }
  co_return Status<>();
}

Task<Status<>> Inbox::delete_handled() {
  if (!parts_.runs.is_loaded()) co_return Status<>();
  const Contents known = contents_;
  for (const Run& run : known.runs) {
    if (std::ranges::count(parts_.runs.book().runs, run.name(), &Run::name) == 0) continue;
    CO_TRY(co_await parts_.store.erase(kRunRequest.of(run.app).of(run.id).key));
    std::erase(contents_.runs, run);
  }
  for (const auto& [id, request] : known.jobs) {
    if (std::ranges::count(parts_.data.book().jobs, id, &DataJob::id) == 0) continue;
    CO_TRY(co_await parts_.store.erase(kDataRequest.of(id).key));
    contents_.jobs.erase(id);
  }
  if (known.cancels.empty() && known.job_cancels.empty()) co_return Status<>();
  std::set<RequestName> open;  // a job has no application in its key
  const RequestQueue after = queue();
  for (const PendingRequest& each : after.requests) {
    if (each.why_final.empty() && !each.is_stopping)
      open.emplace(each.type == PendingRequest::kJob ? "" : each.app, each.id);
  }
  for (const auto& [name, who] : known.cancels) {
    if (open.contains(name)) continue;
    CO_TRY(co_await parts_.store.erase(kAppCancel.of(name.first).of(name.second).key));
    contents_.cancels.erase(name);
  }
  for (const auto& [id, who] : known.job_cancels) {
    if (!parts_.data.is_loaded() || open.contains({"", id})) continue;
    CO_TRY(co_await parts_.store.erase(kJobCancel.of(id).key));
    contents_.job_cancels.erase(id);
  }
  co_return Status<>();
}

void Inbox::add_to(AppsReport& report, const std::map<std::string, std::string>& obstacles) const {
  report.requests = queue().requests;
  for (PendingRequest& request : report.requests) {
    if (request.type == PendingRequest::kChange && obstacles.contains(request.app))
      request.obstacle = obstacles.at(request.app);
  }
}

}  // namespace terrace::node
