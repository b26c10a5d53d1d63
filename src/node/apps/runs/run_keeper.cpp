#include "node/apps/runs/run_keeper.h"

#include <algorithm>

#include <fmt/format.h>

#include "app/admission/confinement.h"
#include "base/age.h"
#include "docker/task_input.h"
#include "node/apps/runs/outdated_migrations.h"
#include "node/apps/runs/run_services.h"
#include "node/apps/runs/start_order.h"
#include "node/apps/volumes/holds.h"

namespace terrace::node {

namespace {

// A node that stood still for longer between its decision and its request may no longer be the leader.
constexpr Duration kRunDecisionLifetime = std::chrono::seconds(30);

}  // namespace

Task<Status<>> RunKeeper::write(RunBook next) {
  const std::vector<Run> before = book().runs;
  CO_TRY(co_await book_.update(next));
  for (const Run& run : next.runs) {
    const auto known = std::ranges::find(before, run.name(), &Run::name);
    if (known == before.end() || known->state != run.state)
      parts_.log.write(LogLevel::kInfo, fmt::format("{} of {}: {}{}", run.name(), run.service, to_string(run.state),
                                                    run.why.empty() ? "" : ": " + run.why));
  }
  co_return Status<>();
}

RunView RunKeeper::view(const DataRuns& data, RunRequests requests) const {
  RunView view{whole_seconds(parts_.clock.wall()),
               parts_.swarm(),
               {},
               run_tasks(parts_.observed.docker()),
               std::move(requests.runs),
               data.wanted_runs(),
               std::move(requests.deferred),
               std::move(requests.cancelled)};
  AppStops stops = data.stops();
  for (const auto& [name, record] : parts_.observed.records()) {
    if (record.phase == AppPhase::kRemoving) continue;
    RunApp& app = view.apps[name];
    app.version = record.target.version;
    app.request = record.request;
    for (const ServiceView& each : parts_.observed.services(name)) {
      const std::string schedule = record.stopped.contains(each.name) ? "" : each.schedule;
      if (each.version == app.version) app.services[each.name] = {schedule, whole_seconds(each.timeout), each.retries};
    }
    app.is_settled = is_settled(record.phase, !app.services.empty()) && !stops[name].is_held;
    // A stopped application must forget its schedules, or its start would find their runs overdue.
    app.is_good = app.is_settled && !app.services.empty() &&
                  (record.good.version == app.version || record.stopped.is_whole()) && !stops[name].is_half_restored();
    if (record.stage == AppStage::kMigrations) app.migrations = due_migrations(name, record, book());
  }
  return view;
}

const Service* RunKeeper::service_named(const std::string& name) const {
  for (const Service& service : parts_.observed.docker().services) {
    if (service.full_name == name) return &service;
  }
  return nullptr;
}

Task<Result<nlohmann::json>> RunKeeper::admitted_spec(Run run) {
  const Service* service = service_named(run.app + "_" + run.service);
  if (service == nullptr) co_return Failure{run.service + " no longer exists"};
  if (!parts_.stacks.was_read()) co_return Failure{std::string("it is not known whether the application is confined")};
  const Result<std::vector<std::string>> constraints =
      run_constraints(parts_.observed.docker(), parts_.volumes, *service);
  if (!constraints.ok()) co_return Failure{constraints.error()};
  nlohmann::json spec = run_spec(run, *service);
  if (*constraints != service->task.constraints) spec["TaskTemplate"]["Placement"]["Constraints"] = *constraints;
  const ListedApp* listed = parts_.stacks.settings().find(run.app);
  if (!is_confined(listed)) co_return spec;
  const AppRecord* record = parts_.observed.record(run.app);
  // The services of such a version are from before its listing.
  if (record != nullptr && record->phase == AppPhase::kFailed && record->target == record->good &&
      record->deploy.empty())
    co_return fail_with(Error::kRefused, "its version is refused: " + record->why);
  nlohmann::json& dropped = spec["TaskTemplate"]["ContainerSpec"]["CapabilityDrop"];
  if (std::ranges::count(dropped, "CAP_NET_RAW") == 0) dropped.push_back("CAP_NET_RAW");
  Listing listing = parts_.cluster;
  listing.app = *listed;
  const DockerEngine::Response networks = co_await parts_.docker.get("/networks");
  if (!networks.ok()) co_return Failure{networks.error().message};
  const Status<AppProblem> checked = check_confined_run(run.app, run.service, listing, spec, *networks);
  if (!checked.ok()) co_return fail_with(Error::kRefused, checked.error().summary + ". " + checked.error().detail);
  co_return spec;
}

Task<std::map<std::string, nlohmann::json>> RunKeeper::admit(RunStep& step, DataRuns& data) {
  std::map<std::string, nlohmann::json> specs;
  AppStops stops = data.stops();
  for (const Run& run : step.create) {
    Task<Result<nlohmann::json>> making = run.kind == RunKind::kData ? data.spec_of(run) : admitted_spec(run);
    Result<nlohmann::json> spec = co_await making;
    // Its sender did not know how the restore would end. A later run may repair the data.
    const int64_t sent = run.sent != 0 ? run.sent : run.started * 1000;  // the book does not keep it
    if (run.kind == RunKind::kManual && sent < stops[run.app].half_restored_since * 1000)
      spec = fail_with(Error::kRefused, "it has waited for a restore, which has failed with the data half replaced");
    warnings_.check("checking a run of " + run.app, spec);
    if (spec.ok() && has_input_wait(run.entrypoint)) add_input_mounts(*spec);
    if (spec.ok()) specs[run.name()] = std::move(*spec);
    if (spec.ok() || spec.error().code != Error::kRefused) continue;
    Run& refused = *std::ranges::find(step.book.runs, run.name(), &Run::name);
    refused.state = RunState::kFailed;
    refused.ended = whole_seconds(parts_.clock.wall());
    refused.why = spec.error().message;
  }
  co_return specs;
}

Task<Status<>> RunKeeper::create(Run run, nlohmann::json spec, Duration decided) {
  Service service = parse_service_spec(spec);
  service.app = run.app;  // which decides on the login
  const Result<std::string> auth = co_await parts_.logins.auth_for(std::move(service));
  if (!auth.ok()) co_return Failure{auth.error()};
  if (parts_.clock.monotonic() - decided >= kRunDecisionLifetime) co_return Status<>();
  const DockerEngine::Response created = co_await parts_.docker.post("/services/create", std::move(spec), *auth);
  if (!created.ok()) co_return Failure{created.error().message};
  co_return Status<>();
}

Task<Status<>> RunKeeper::end_service(std::string name, bool removes) {
  const Service& service = *service_named(name);
  nlohmann::json spec = service.spec;
  spec["Mode"]["Replicated"]["Replicas"] = 0;
  Task<DockerEngine::Response> request = removes ? parts_.docker.erase("/services/" + service.id)
                                                 : parts_.docker.post(service.update_path(), std::move(spec));
  const DockerEngine::Response done = co_await request;
  if (!done.ok()) co_return Failure{done.error().message};
  co_return Status<>();
}

Task<Status<>> RunKeeper::undo_migrations(std::string app) {
  RunBook next = book();
  for (Run& run : next.runs) run.is_undone |= run.app == app && run.kind == RunKind::kMigration;
  co_return co_await write(std::move(next));
}

Task<Status<>> RunKeeper::reconcile(DataRuns& data, RunRequests requests) {
  Status<> done;
  const Duration decided = parts_.clock.monotonic();
  RunStep step = next_run_step(RunPolicy{}, view(data, std::move(requests)),
                               without_outdated_migrations(book(), parts_.volumes, parts_.observed.records()));
  const std::map<std::string, nlohmann::json> specs = co_await admit(step, data);
  if (step.book != book()) {
    done = co_await write(step.book);
    if (!done.ok()) co_return done;
  }
  for (const Run& run : step.create) {
    if (!specs.contains(run.name())) continue;
    done = co_await create(run, specs.at(run.name()), decided);
    warnings_.check("starting a run of " + run.app, done);
  }
  for (const std::string& name : step.stop) {
    done = co_await end_service(name, false);
    warnings_.check("stopping a run", done);
  }
  for (const std::string& name : step.remove) {
    done = co_await end_service(name, true);
    warnings_.check("removing a run", done);
  }
  co_return Status<>();
}

}  // namespace terrace::node
