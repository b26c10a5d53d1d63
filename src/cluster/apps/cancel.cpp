#include "cluster/apps/cancel.h"

#include <algorithm>

#include <fmt/format.h>

#include "app/pending_requests.h"
#include "cluster/apps/run.h"
#include "cluster/data_requests.h"

namespace terrace::cluster {

namespace {

// These two take a denial for an empty result: a deploy role sees only its own, and a reader no commands.
Result<std::vector<std::string>> visible_keys(const Apps& apps, const std::string& prefix) {
  Result<std::vector<std::string>> keys = apps.run("Listing the operations", apps.store().list_keys(prefix));
  if (!keys.ok() && keys.error().code == Error::kDenied) return std::vector<std::string>();
  return keys;
}

template <typename T>
Result<std::optional<T>> visible_value(const Apps& apps, const Record<T>& record) {
  Result<Stored<T>> stored = apps.run("Reading " + record.key, record.read(apps.store(), IfDamaged::kNoValue));
  if (!stored.ok() && stored.error().code == Error::kDenied) return std::optional<T>();
  return TRY(std::move(stored)).value;
}

const DataJobReport* find_job(const AppsReport& report, const std::string& app, const std::string& id) {
  const DataJobReport* job = report.data ? find_data_job(*report.data, id) : nullptr;
  return job != nullptr && job->app == app ? job : nullptr;
}

Status<> add_changes(const Apps& apps, const AppsReport& report, const std::string& app,
                     std::vector<PendingRequest>& requests) {
  std::vector<std::string> keys = {kDesiredApp.of(app).key};
  if (app.empty()) keys = TRY(visible_keys(apps, kDesiredApp.prefix()));
  for (const std::string& key : keys) {
    const std::optional<std::vector<std::string>> names = kDesiredApp.names_in(key);
    if (!names) continue;
    const AppReport* reported = find_app(report, names->front());
    const AppChanges changes =
        as_reported(TRY(visible_value(apps, kDesiredApp.of(names->front()))).value_or(AppChanges()), reported);
    if (reported == nullptr && changes.expected().is_removed) continue;
    if (reported == nullptr ? !changes.accepted.is_removed
                            : reported->request != changes.accepted.request && !changes.accepted.request.empty())
      requests.push_back(pending_change(names->front(), changes.accepted));
    for (const AppChange& each : changes.waiting) requests.push_back(pending_change(names->front(), each));
  }
  return {};
}

Status<> add_runs(const Apps& apps, const AppsReport& report, const std::string& app,
                  std::vector<PendingRequest>& requests) {
  for (const std::string& key : TRY(visible_keys(apps, (app.empty() ? kRunRequest : kRunRequest.of(app)).prefix()))) {
    const std::optional<std::vector<std::string>> names = kRunRequest.names_in(key);
    if (!names || find_run(report, names->front(), names->back()) != nullptr) continue;
    if (const std::optional<RunRequest> run =
            TRY(visible_value(apps, kRunRequest.of(names->front()).of(names->back()))))
      requests.push_back(pending_run(run->run(names->front(), names->back())));
  }
  return {};
}

Status<> add_jobs(const Apps& apps, const AppsReport& report, const std::string& app,
                  std::vector<PendingRequest>& requests) {
  for (const std::string& key : TRY(visible_keys(apps, kDataRequest.prefix()))) {
    const std::optional<std::vector<std::string>> names = kDataRequest.names_in(key);
    if (!names) continue;
    const std::optional<DataRequest> job = TRY(visible_value(apps, kDataRequest.of(names->front())));
    if (job && (app.empty() || job->app == app) && find_job(report, job->app, names->front()) == nullptr)
      requests.push_back(pending_job(names->front(), *job));
  }
  return {};
}

// Returns the ID of the change that an operator names, or an empty string.
std::string whole_id(const AppChanges& changes, const std::string& id) {
  std::vector<std::string> ids = {changes.accepted.request};
  for (const AppChange& each : changes.waiting) ids.push_back(each.change.id);
  for (const DroppedChange& each : changes.dropped) ids.push_back(each.id);
  std::ranges::copy(changes.expected().joined.value_or(JoinedDeploy()).earlier, std::back_inserter(ids));
  const auto found = std::ranges::find(ids, id, short_request_id);
  return found == ids.end() ? "" : *found;
}

Failure<Error> too_late(const PendingRequest& request, const std::string& why) {
  return refuse(fmt::format("It is too late to cancel {} of {}", request.title(), request.app), why);
}

// Takes a request that the report does not list. Returns who has cancelled it, or nullopt if that is not known yet.
// Fails if it has ended in another way.
Result<std::optional<std::string>> outcome_of(Apps& apps, const AppsReport& report, const PendingRequest& request) {
  using Outcome = std::optional<std::string>;
  const std::string history = fmt::format("To see its result, run \"terrace apps {} {}\".",
                                          request.type == PendingRequest::kRun ? "status" : "history", request.app);
  if (request.type == PendingRequest::kJob) {
    const DataJobReport* job = find_job(report, request.app, request.id);
    if (job == nullptr || job->state == DataJobState::kActive) return Outcome();
    if (job->cancelled_by.empty())
      return too_late(request, job->error.empty() ? "It has succeeded." : "It has failed. " + job->error);
    for (const std::string& warning : job->warnings) apps.reporter.caution(warning);
    return Outcome(job->cancelled_by);
  }
  if (request.type == PendingRequest::kRun) {
    const Run* run = find_run(report, request.app, request.id);
    if (run == nullptr || run->is_active()) return Outcome();
    if (!run->cancelled_by.empty()) return Outcome(run->cancelled_by);
    return too_late(request, "It has ended. " + history);
  }
  const AppReport* app = find_app(report, request.app);
  const AppChanges changes = as_reported(TRY(apps.read_changes(request.app)), app);
  const std::string id = whole_id(changes, request.id);
  if (changes.find_waiting(id) != nullptr) return Outcome();
  if (const DroppedChange* dropped = changes.find_dropped(id)) {
    if (dropped->refusal.empty()) return Outcome(dropped->cancelled_by);
    return too_late(request, "The swarm leader has refused it. " + dropped->refusal);
  }
  if (changes.accepted.request != id) return too_late(request, "A later operation has taken its place. " + history);
  if (app == nullptr ? changes.accepted.is_removed : app->request == id)
    return too_late(request, "It has ended. " + history);
  return Outcome();
}

// Returns a request that is over, so that its outcome can be told.
Result<PendingRequest> ended_request(Apps& apps, const AppsReport& report, const std::string& app,
                                     const std::string& id) {
  if (const Run* run = find_run(report, app, id)) return pending_run(*run);
  if (const DataJobReport* job = find_job(report, app, id))
    return PendingRequest{app, id, PendingRequest::kJob, to_string(job->kind)};
  const AppChanges changes =
      as_reported(TRY(visible_value(apps, kDesiredApp.of(app))).value_or(AppChanges()), find_app(report, app));
  if (short_request_id(changes.accepted.request) == id) return pending_change(app, changes.accepted);
  if (!whole_id(changes, id).empty()) return PendingRequest{app, id, PendingRequest::kChange, "request"};
  return refuse(fmt::format("{} has no operation {}", app, id), "To list the operations, run \"terrace apps\".");
}

Result<PendingRequest> only_request(Apps& apps, const AppsReport& report, const std::string& app,
                                    const std::vector<PendingRequest>& requests) {
  if (requests.size() == 1) return requests.front();
  if (requests.empty()) {
    TRY(apps.report_of(report, app));
    TRY(apps.require_recent(report));
    return refuse(app + " has no operation that waits or runs", "Nothing was changed.");
  }
  std::string list;
  for (const PendingRequest& each : requests)
    list += fmt::format("\n  {}   # {}, from {}", each.cancel_command(), each.title(), each.who);
  return refuse(fmt::format("{} has {} operations", app, requests.size()), "Name the one to cancel:" + list);
}

}  // namespace

Result<std::vector<PendingRequest>> unreported_requests(const Apps& apps, const AppsReport& report,
                                                        const std::string& app) {
  std::vector<PendingRequest> requests;
  TRY(add_changes(apps, report, app, requests));
  TRY(add_runs(apps, report, app, requests));
  TRY(add_jobs(apps, report, app, requests));
  std::erase_if(requests,
                [&](const PendingRequest& each) { return find_request(report, each.app, each.id) != nullptr; });
  std::ranges::sort(requests, {}, &PendingRequest::sent);
  return requests;
}

Result<PendingRequest> request_cancel(Apps& apps, const std::string& app, const std::string& id) {
  TRY(checked(app::check_app_name(app)));
  const AppsReport report = TRY(apps.report());
  if (report.time.empty()) TRY(apps.require_recent(report));
  std::vector<PendingRequest> requests = report.requests;
  std::ranges::move(TRY(unreported_requests(apps, report, app)), std::back_inserter(requests));
  std::erase_if(requests,
                [&](const PendingRequest& each) { return each.app != app || (!id.empty() && each.id != id); });
  if (requests.empty() && !id.empty()) {
    PendingRequest ended = TRY(ended_request(apps, report, app, id));
    TRY(outcome_of(apps, report, ended));
    return ended;
  }
  PendingRequest request = TRY(only_request(apps, report, app, requests));
  if (request.is_stopping) return request;
  if (!request.why_final.empty()) return too_late(request, request.why_final);
  const bool is_job = request.type == PendingRequest::kJob;
  TRY(apps.send((is_job ? kJobCancel : kAppCancel.of(app)).of(request.id), CancelRequest{apps.cluster.who}));
  return request;
}

Result<std::string> await_cancel(Apps& apps, const PendingRequest& request, Duration timeout) {
  const std::string continues = fmt::format(
      "The cancellation continues in the cluster. To see its progress, run \"terrace apps status {}\".", request.app);
  const WaitOptions options{.interval = std::chrono::milliseconds(500),
                            .timeout = timeout,
                            .timed_out = {Error::kTimeout, "The operation has not stopped yet"}};
  std::string who;
  bool was_listed = false;
  WaitNotes notes;
  TRY(await_leader(apps.cluster, apps.reporter, options, continues, [&]() -> Result<Poll> {
    const AppsReport report = TRY(apps.report());
    const PendingRequest* pending = find_request(report, request.app, request.id);
    if (pending != nullptr && pending->type != request.type) pending = nullptr;  // a restore's deploy has its ID
    if (pending == nullptr) {
      who = TRY(outcome_of(apps, report, request)).value_or("");
      if (!who.empty()) return Poll::kDone;
      // The report leaves out the ended jobs that nobody has asked for, and the runs of a removed application.
      const bool knows_ends = request.type == PendingRequest::kJob ? report.data.has_value() : report.blocked.empty();
      if (was_listed && knows_ends && request.type != PendingRequest::kChange)
        return too_late(request, "It has ended.");
    } else if (!pending->is_stopping && !pending->why_final.empty()) {
      return too_late(request, pending->why_final);
    }
    was_listed = was_listed || pending != nullptr;
    if (const Status<> is_current = apps.require_recent(report); !is_current.ok())
      return fail_with(Error::kTimeout, is_current.error().message, is_current.error().detail);
    const bool is_stopping = pending != nullptr && pending->is_stopping;
    if (is_stopping) {
      for (const std::string& line : notes.news(report, *pending)) apps.reporter.say("  " + line);
    }
    apps.reporter.progress(is_stopping ? state_text(report, *pending) : "Waiting for the swarm leader");
    return Poll::kWaiting;
  }));
  return who;
}

}  // namespace terrace::cluster
