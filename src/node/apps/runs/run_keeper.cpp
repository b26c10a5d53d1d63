#include "node/apps/runs/run_keeper.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/age.h"
#include "base/json_fields.h"
#include "node/apps/run_documents.h"
#include "node/apps/runs/run_services.h"

namespace terrace::node {

namespace {

// A node that stood still for longer between its decision and its request may no longer be the leader.
constexpr Duration kRunDecisionLifetime = std::chrono::seconds(30);

}  // namespace

Task<Status<std::string>> RunKeeper::load() {
  if (etag_) co_return Status<std::string>();
  const std::string key = kRunBookObject;
  const Result<std::optional<StoredObject>, std::string> object = co_await parts_.store.get(key);
  if (!object.ok()) co_return Failure{object.error()};
  Result<RunBook, std::string> book = RunBook();
  if (*object) book = parse_run_book((*object)->body);
  if (!book.ok()) co_return Failure{book.error() + ". Restore an earlier version of that object, or delete it"};
  book_ = std::move(*book);
  etag_ = *object ? (*object)->etag : "";
  co_return Status<std::string>();
}

Task<Status<std::string>> RunKeeper::write(RunBook book) {
  const std::string key = kRunBookObject;
  const std::string text = to_text(book);
  Task<Result<bool, std::string>> request =
      etag_->empty() ? parts_.store.put_if_absent(key, text) : parts_.store.put_if_match(key, text, *etag_);
  reset();  // a request that fails may have taken effect
  const Result<bool, std::string> written = co_await request;
  if (!written.ok()) co_return Failure{written.error()};
  if (!*written) co_return Failure{std::string("another node has changed the record of runs")};
  for (const Run& run : book.runs) {
    const auto known = std::ranges::find(book_.runs, run.name(), &Run::name);
    if (known == book_.runs.end() || known->state != run.state)
      parts_.log.write(LogLevel::kInfo, fmt::format("{} of {}: {}{}", run.name(), run.service, to_string(run.state),
                                                    run.why.empty() ? "" : ": " + run.why));
  }
  co_return co_await load();
}

Task<Status<std::string>> RunKeeper::read_requests() {
  const std::string prefix = kRunRequests;
  const Result<std::vector<std::string>, std::string> keys = co_await parts_.store.list_keys(prefix);
  if (!keys.ok()) co_return Failure{keys.error()};
  std::vector<Run> requests;
  for (const std::string& key : *keys) {
    const Result<std::optional<StoredObject>, std::string> object = co_await parts_.store.get(key);
    if (!object.ok()) co_return Failure{object.error()};
    if (!*object) continue;
    Result<Run, std::string> request = parse_run_request(key, (*object)->body);
    warnings_.check(key, request);
    if (request.ok()) requests.push_back(std::move(*request));
  }
  requests_ = std::move(requests);
  lists_requests_ = false;
  co_return Status<std::string>();
}

Task<Status<std::string>> RunKeeper::delete_recorded_requests() {
  const std::vector<Run> requests = requests_;
  for (const Run& request : requests) {
    if (std::ranges::count(book_.runs, request.name(), &Run::name) == 0) continue;
    const std::string key = run_request_key(request);
    const Status<std::string> erased = co_await parts_.store.erase(key);
    if (!erased.ok()) co_return erased;
    std::erase(requests_, request);
  }
  co_return Status<std::string>();
}

RunView RunKeeper::view() const {
  RunView view{whole_seconds(parts_.clock.wall()), parts_.swarm(), {}, run_tasks(parts_.observed.docker()), requests_};
  for (const auto& [name, record] : parts_.observed.records()) {
    if (record.phase == AppPhase::kRemoving) continue;
    RunApp& app = view.apps[name];
    app.version = record.target.version;
    app.request = record.request;
    for (const ServiceView& each : parts_.observed.services(name)) {
      if (each.version == app.version) app.services[each.name] = {each.schedule, whole_seconds(each.timeout)};
    }
    // A new swarm lacks the services until they are deployed again.
    app.is_settled = has_ended(record.phase) && (!app.services.empty() || record.phase == AppPhase::kFailed);
    app.is_good = app.is_settled && !app.services.empty() && record.good.version == app.version;
    if (record.stage == AppStage::kMigrations) app.migrations = record.migrations;
  }
  return view;
}

const nlohmann::json* RunKeeper::service_named(const std::string& name) const {
  for (const nlohmann::json& service : parts_.observed.docker().services) {
    if (text_at(object_at(service, "Spec"), "Name") == name) return &service;
  }
  return nullptr;
}

Task<Status<std::string>> RunKeeper::create(Run run, Duration decided) {
  const nlohmann::json* service = service_named(run.app + "_" + run.service);
  if (service == nullptr) co_return Failure{run.service + " no longer exists"};
  nlohmann::json spec = run_spec(run, *service);
  const Result<std::string, std::string> auth = co_await parts_.logins.auth_for(*service);
  if (!auth.ok()) co_return Failure{auth.error()};
  if (parts_.clock.monotonic() - decided >= kRunDecisionLifetime) co_return Status<std::string>();
  const std::string path = "/services/create";
  const DockerEngine::Response created = co_await parts_.docker.post(path, std::move(spec), *auth);
  if (!created.ok()) co_return Failure{created.error().message};
  co_return Status<std::string>();
}

Task<Status<std::string>> RunKeeper::end_service(std::string name, bool removes) {
  const nlohmann::json& service = *service_named(name);
  nlohmann::json spec = object_at(service, "Spec");
  spec["Mode"]["Replicated"]["Replicas"] = 0;
  Task<DockerEngine::Response> request = removes ? parts_.docker.erase("/services/" + text_at(service, "ID"))
                                                 : parts_.docker.post(update_path(service), std::move(spec));
  const DockerEngine::Response done = co_await request;
  if (!done.ok()) co_return Failure{done.error().message};
  co_return Status<std::string>();
}

Task<Status<std::string>> RunKeeper::reconcile() {
  Status<std::string> done;
  if (lists_requests_) done = co_await read_requests();
  warnings_.check("reading the requests for runs", done);
  const Duration decided = parts_.clock.monotonic();
  const RunStep step = next_run_step(RunPolicy{}, view(), book_);
  if (step.book != book_) {
    done = co_await write(step.book);
    if (!done.ok()) co_return done;
  }
  for (const Run& run : step.create) {
    done = co_await create(run, decided);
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
  co_return co_await delete_recorded_requests();
}

}  // namespace terrace::node
