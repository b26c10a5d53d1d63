#include "cluster/apps/run.h"

#include <fmt/format.h>
#include <algorithm>
#include <utility>
#include "app/pending_requests.h"
#include "cluster/data_requests.h"
#include "cluster/wait.h"
#include "docker/task_input.h"
#include "records/apps/run_input.h"

namespace terrace::cluster {

namespace {

// Polls the run until `poll` is done with it.
Result<Run> follow_run(Apps& apps, Run run, const std::string& continues,
                       const std::function<Result<Poll>(const Run&)>& poll) {
  WaitNotes notes;
  std::string obstacle;
  TRY(await_leader(apps.cluster, apps.reporter, {.timeout = Duration::max()}, continues, [&]() -> Result<Poll> {
    const AppsReport report = TRY(apps.report());
    TRY(apps.require_recent(report));
    const AppReport* app = find_app(report, run.app);
    if (app == nullptr) return refuse(run.app + " was removed", "Removing an application stops its runs.");
    if (const Run* reported = find_run(report, run.app, run.id)) run = *reported;
    if (run.is_active() && !run.why.empty() && std::exchange(obstacle, run.why) != run.why)
      apps.reporter.note(obstacle_text(run.why));
    if (const PendingRequest* own = find_request(report, run.app, run.id)) {
      for (const std::string& line : notes.news(report, *own)) apps.reporter.note(line);
    }
    return poll(run);
  }));
  return run;
}

}  // namespace

Result<Run> request_run(Apps& apps, const std::string& app, RunRequest request, bool delivers_output) {
  const AppsReport all = TRY(apps.report());
  const AppReport report = TRY(apps.report_of(all, app));
  TRY(find_service(report, request.service));
  TRY(apps.require_recent(all));
  if (has_input_wait(request.entrypoint) && !all.features.contains(kInputFeature))
    return old_agent_for_input("The swarm leader");
  if (report.stop == StopCause::kHalfRestored)
    apps.reporter.caution("A restore has failed, so this run finds the data of " + app + " half replaced.");
  request.sent = request_time(apps.cluster);
  request.started = request.sent / 1000;
  request.who = apps.cluster.who;
  request.delivers_output = delivers_output;
  Run run = request.run(app, apps.cluster.random.uuid().substr(0, 8));
  TRY(apps.send(kRunRequest.of(app).of(run.id), std::move(request)));
  return run;
}

const Run* find_run(const AppsReport& report, const std::string& app, const std::string& id) {
  const AppReport* reported = find_app(report, app);
  if (reported == nullptr || !reported->runs) return nullptr;
  const auto found = std::ranges::find(*reported->runs, id, &Run::id);
  return found == reported->runs->end() ? nullptr : &*found;
}

Failure<Error> old_agent_for_input(const std::string& node) {
  return refuse("The cluster's agents are too old for -stdin",
                node +
                    " has an agent that can't pass input on. Run \"terrace up existing\", and then \"terrace roll\" "
                    "for each role.");
}

std::string continuation_of(const Run& run) {
  return fmt::format("The run {} continues in the cluster. To see its result, run \"terrace apps status {}\". {}",
                     run.id, run.app, cancel_advice(run.app, run.id));
}

Result<Run> await_task(Apps& apps, Run run) {
  return follow_run(apps, std::move(run), "", [](const Run& current) -> Result<Poll> {
    return current.state == RunState::kPending ? Poll::kWaiting : Poll::kDone;
  });
}

Result<Run> await_run(Apps& apps, Run run, OutputDelivery* output) {
  const std::string continues = continuation_of(run);
  return follow_run(apps, std::move(run), continues, [&](const Run& current) -> Result<Poll> {
    if (output != nullptr) TRY(output->deliver(current));
    return current.is_active() ? Poll::kWaiting : Poll::kDone;
  });
}

Result<std::pair<std::string, std::string>> find_task(Apps& apps, const std::string& app, const std::string& service,
                                                      const std::string& instance) {
  const AppsReport all = TRY(apps.report());
  const AppReport report = TRY(apps.report_of(all, app));
  const auto& containers = TRY(find_service(report, service))->containers;
  const auto task = instance.empty() ? containers.begin() : containers.find(instance);
  if (task == containers.end())
    return refuse(fmt::format("No task of {} is running{}", service, instance.empty() ? "" : " on " + instance),
                  fmt::format("To see why, run \"terrace apps status {}\".", app));
  if (!apps.is_recent(all))
    apps.reporter.caution(fmt::format("The last report is from {}. The task may have moved.", all.time));
  return std::pair<std::string, std::string>(*task);
}

}  // namespace terrace::cluster
