#include "node/apps/applications.h"

#include <fmt/ranges.h>

#include "app/admission/image_fit.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "node/apps/deploy/stuck_pulls.h"
#include "node/apps/placement/nameless_tasks.h"
#include "node/apps/runs/secret_users.h"
#include "node/apps/tasks/load.h"
#include "node/apps/tasks/public_services.h"
#include "node/apps/tasks/stalled_updates.h"
#include "node/apps/tasks/stopping.h"
#include "node/etcd/announcement.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

Task<Result<Routes>> announced_routes(EtcdClient& etcd, std::string endpoint) {
  const Result<std::optional<KeyValue>> stored = co_await etcd.get(endpoint, kRoutesKey);
  if (!stored.ok()) co_return Failure{stored.error()};
  Result<Routes> parsed = parse_routes(*stored ? (*stored)->value : "");
  co_return parsed.ok() ? std::move(*parsed) : Routes();
}

}  // namespace

Applications::Applications(const Parts& parts)
    : clock_(parts.clock),
      docker_(parts.docker),
      log_(parts.log),
      etcd_(parts.etcd),
      endpoint_(client_endpoint(parts.settings.address)),
      container_network_(parts.settings.containers),
      tasks_(parts.loop),
      stacks_(parts.store, parts.watch, parts.clock),
      desired_(parts.store, parts.client, parts.clock, *parts.activity, parts.settings.cluster, parts.log),
      observed_(parts.docker, RecordStore(parts.store, parts.etcd, endpoint_, parts.log), parts.clock),
      changes_(parts.store, parts.docker, *parts.activity),
      history_(parts.store, desired_, observed_, parts.clock),
      has_repository_(!parts.settings.apps.empty()),
      repository_(parts.files, parts.clock, parts.store, desired_, join_path(parts.root, "var/lib/apps"),
                  parts.settings, stacks_.settings()),
      ec2_(parts.client),
      disks_(disk_keeper(parts)),
      volumes_({parts.clock, parts.store, *parts.groups, parts.docker, observed_, [this] { return data_.backups(); },
                parts.log, disks_ ? &*disks_ : nullptr}),
      deployer_(parts.clock, tasks_,
                {parts.files, parts.random, parts.processes, parts.client, parts.store, parts.docker, parts.settings,
                 observed_, volumes_.ledger(), std::bind_front(&VolumeKeeper::place, &volumes_), stacks_.settings(),
                 parts.log, join_path(parts.root, "run/terrace/apps"),
                 [this](const std::string& app) { return databases_.problem_of(app); }, parts.network},
                desired_, observed_, parts.hurry),
      logins_(parts.client, parts.docker, observed_, stacks_.settings(), parts.settings.cluster, parts.log),
      runs_({parts.clock, parts.store, parts.docker, observed_, volumes_.ledger(), logins_, parts.log, parts.swarm,
             stacks_,
             Listing{{},
                     parts.settings.region,
                     "",
                     "",
                     parts.client.config().endpoint_url,
                     {"", parts.settings.shared_folder}}}),
      data_({parts.loop, tasks_, parts.random, parts.client, parts.store, parts.docker, parts.settings, stacks_,
             observed_, desired_, volumes_, runs_, parts.log, parts.hurry, parts.processes,
             join_path(parts.root, "run/docker.sock")}),
      inbox_({parts.store, desired_, observed_, runs_, data_, parts.log}),
      database_effects_({parts.client, parts.network, parts.store, parts.processes, parts.random, *parts.activity,
                         parts.settings, join_path(parts.root, "run/docker.sock")}),
      databases_(parts.clock, tasks_, parts.store, database_effects_, parts.log),
      endings_(parts.docker, observed_, parts.clock, parts.log),
      rebalancer_(parts.docker, observed_, history_, parts.clock, parts.log),
      routes_(parts.docker, observed_, history_, parts.clock, parts.log),
      gossip_(observed_, parts.clock),
      workers_(
          parts.client, *parts.groups, parts.clock, parts.settings.cluster + "-worker",
          [this] { return volumes_.read_all_volumes(); }, parts.log),
      publisher_(parts.store, parts.clock, *parts.activity),
      logs_(parts.clock, tasks_, parts.store, parts.docker, observed_,
            RequestLogs(parts.loop, parts.network, parts.random, parts.etcd, endpoint_), parts.log),
      output_({parts.loop, tasks_, parts.store, parts.network, parts.random, parts.etcd, endpoint_,
               parts.settings.address, observed_, parts.log}),
      digests_({parts.clock, tasks_, parts.client, parts.store, parts.docker, stacks_.settings(),
                parts.settings.cluster, parts.log}),
      images_(parts.clock, tasks_, parts.client, parts.store, parts.settings.cluster, parts.log),
      load_(parts.clock, tasks_, parts.store, parts.log),
      messenger_({parts.loop, tasks_, parts.network, parts.client, parts.store, parts.etcd, endpoint_, *parts.groups,
                  parts.settings.cluster, parts.log}),
      warnings_(parts.log) {}

std::optional<DiskKeeper> Applications::disk_keeper(const Parts& parts) {
  if (parts.disk_nodes == nullptr) return std::nullopt;
  return std::make_optional<DiskKeeper>(DiskKeeper::Parts{
      parts.store, *parts.groups, ec2_, *parts.disk_nodes, [this] { return volumes_.view(); },
      [this]() -> const VolumeLedger& { return volumes_.ledger(); },
      [this]() -> const DataBook& { return data_.book(); }, [this] { return stacks_.settings().disks; }, parts.log});
}

Task<bool> Applications::run_stage(const char* subject, Task<Status<>> stage) {
  const Status<> done = co_await catch_exceptions(std::move(stage));
  warnings_.check(subject, done);
  co_return done.ok();
}

Task<bool> Applications::run_reading_stage(const char* subject, Task<Status<>> stage) {
  const Status<> done = co_await catch_exceptions(std::move(stage));
  warnings_.check(subject, done);
  if (!done.ok() && needs_operator(done.error())) unreadable_[subject] = done.error();
  co_return done.ok();
}

// Quick passes take at most a quarter of the leader's time.
Task<void> Applications::reconcile() {
  const Duration began = clock_.monotonic();
  quick_pass_at_ = Duration::max();
  co_await pass();
  const Duration ended = clock_.monotonic();
  quick_pass_at_ = ended + 3 * (ended - began);
}

Task<void> Applications::pass() {
  unreadable_.clear();
  const Result<bool> reloaded = co_await catch_exceptions(desired_.refresh(observed_.records()));
  warnings_.check("reading the desired state", reloaded);
  if (reloaded.ok() && *reloaded) {  // requests for logs and runs, and logins, also change the notification
    inbox_.expect_requests();
    if (disks_) disks_->expect_requests();
    databases_.expect_requests();
    logs_.start();
    output_.start();
    logins_.reset();
  }
  co_await run_reading_stage("reading the requests", inbox_.read());
  co_await run_stage("reading the settings of the stacks", stacks_.refresh(reloaded.ok() && *reloaded));
  digests_.reconcile(inbox_.digest_keys());
  if (has_repository_ && stacks_.is_current())
    co_await run_stage("the applications of the repository", repository_.reconcile());
  // Before Docker, so that no run in the book is newer than the tasks.
  co_await run_reading_stage("reading the runs", runs_.load());
  co_await run_reading_stage("reading the jobs on data", data_.load());
  co_await run_stage("reading the workers' reports", observed_.read_reports(etcd_, endpoint_));
  // What Docker says during a step is outdated when that step has ended.
  const bool was_busy = deployer_.is_busy();
  const bool were_databases_busy = databases_.is_busy();
  const char* checking = "checking the services";
  has_records_ = co_await run_reading_stage(checking, observed_.refresh());
  if (!has_records_ && !unreadable_.contains(checking)) co_return;
  if (stacks_.is_current()) co_await run_stage("announcing the routes", announce_routes());
  if (has_records_ && stacks_.is_current() && !were_databases_busy) reconcile_databases(was_busy);
  if (has_records_ && stacks_.is_current()) images_.reconcile(stacks_.settings(), observed_.docker());
  rebalancer_.observe();
  routes_.observe();
  gossip_.observe();
  if (has_records_) co_await keep_volumes();
  if (has_records_ && desired_.is_loaded() && volumes_.is_loaded()) {
    desired_.catch_up(observed_);
    if (reloaded.ok() && *reloaded) co_await record_history();  // a new change may not outlast this pass
    co_await change_applications(was_busy);
    co_await record_history();
  } else if (unreadable_.empty() && !(desired_.error() && needs_operator(*desired_.error()))) {
    co_return;  // the next pass may know everything
  }
  co_await run_stage("publishing the applications' state", publish());
}

// The disks come first, so that the ledger follows an arrival in the same pass.
Task<void> Applications::keep_volumes() {
  if (disks_ && volumes_.is_loaded()) co_await run_stage("keeping the data disks", disks_->reconcile());
  const DataBook* jobs = data_.is_loaded() ? &data_.book() : nullptr;
  co_await run_reading_stage("recording the volumes", volumes_.observe(jobs));
}

Task<void> Applications::record_history() {
  co_await run_stage("recording the history",
                     history_.reconcile(data_.is_loaded() ? &data_.book() : nullptr, databases_.book()));
}

Task<bool> Applications::has_new_work() {
  const bool has_changes = co_await changes_.poll(std::ranges::any_of(runs_.book().runs, &Run::is_active));
  co_return has_changes ||
      (clock_.monotonic() >= quick_pass_at_ && has_young_rollout(observed_.records(), clock_.wall()));
}

Task<void> Applications::change_applications(bool was_busy) {
  co_await run_stage("cancelling deploys", inbox_.cancel_changes());
  const bool has_runs = runs_.is_loaded() && inbox_.was_read();
  if (has_runs) co_await run_stage("the runs", runs_.reconcile(data_, inbox_.for_runs()));
  if (has_runs && data_.is_loaded() && stacks_.is_current())
    co_await run_stage("the jobs on data", data_.reconcile(was_busy, inbox_.for_jobs()));
  co_await run_stage("deleting requests", inbox_.delete_handled());
  const RunBook* runs = runs_.is_loaded() ? &runs_.book() : nullptr;
  if (!was_busy) co_await run_stage("the tasks that have ended", endings_.reconcile(data_.held_apps()));
  if (!was_busy && stacks_.is_current())
    co_await run_stage("the applications", deployer_.reconcile(runs, inbox_.for_deploys(), proxies()));
  if (stacks_.was_read())
    co_await run_stage("pulling the images of stuck tasks",
                       repeat_stuck_pulls(docker_, logins_, next_stuck_pull_step(observed_.docker(), clock_.wall())));
  co_await run_stage("telling the workers which tasks to wait for", announce_waits());
  if (!was_busy && !deployer_.is_busy()) {
    // A task that is released from its node needs a valid login.
    if (stacks_.was_read()) co_await run_stage("updating registry logins", logins_.reconcile());
    co_await run_stage("keeping tasks with their volumes", volumes_.reconcile(data_.held_apps()));
    co_await run_stage("rebalancing tasks", rebalancer_.reconcile());
    co_await run_stage("repairing routes", routes_.reconcile());
    co_await run_stage("replacing tasks without a name",
                       replace_nameless_tasks(docker_, observed_, history_, clock_.wall(), log_));
    co_await run_stage("repairing stalled updates",
                       repair_stalled_updates(docker_, observed_.docker(), clock_.wall(), log_));
  }
  co_await run_stage("the size of the worker group",
                     workers_.reconcile(observed_.docker(), volumes_.ledger(), volumes_.shortage()));
}

Task<Status<>> Applications::announce_routes() {
  std::optional<std::string> routes;
  // Public services show that HTTPS was on. If its settings are deleted, their requests go on.
  Routes all = routes_of(observed_.docker().services);
  add_lost_routes(observed_.records(), all);
  const std::set<std::string> vacant = vacant_routes(observed_.records(), observed_.docker().services);
  if (!vacant.empty()) {
    const Result<Routes> announced = co_await announced_routes(etcd_, endpoint_);
    if (!announced.ok()) co_return Failure{announced.error()};
    keep_vacant_routes(vacant, *announced, observed_.docker().services, all);
  }
  CO_TRY(co_await add_maintenance(all));
  if (!stacks_.settings().https.domain.empty() || !all.empty()) routes = routes_text(all);
  routes_id_ = routes ? routes_id(*routes) : "";
  co_return co_await announce(etcd_, endpoint_, kRoutesKey, std::move(routes));
}

// A request that is accepted counts already, so that the proxies hold before a task stops.
Task<Status<>> Applications::announce_waits() {
  std::set<std::string> changing;
  for (const auto& [app, record] : observed_.records()) {
    const DesiredApp* desired = desired_.find(app);
    if (desired != nullptr && !desired->is_removed && !record.good.version.empty() &&
        (!has_ended(record.phase) || desired->request != record.request))
      changing.insert(app);
  }
  std::set<std::string> held = held_routes(observed_.docker().services, changing);
  held.merge(vacant_routes(observed_.records(), observed_.docker().services));
  std::optional<std::string> routes, services;
  if (!held.empty()) routes = fmt::format("{}", fmt::join(held, " "));
  nlohmann::json seconds;
  for (const auto& [name, time] : finishing_services(observed_.docker().services)) seconds[name] = whole_seconds(time);
  if (!seconds.empty()) services = json_text(seconds);
  CO_TRY(co_await announce(etcd_, endpoint_, kHeldRoutesKey, std::move(routes)));
  co_return co_await announce(etcd_, endpoint_, kFinishingKey, std::move(services));
}

// An application whose request can't be read stays as it was announced.
Task<Status<>> Applications::add_maintenance(Routes& routes) {
  const auto is_known = [&](const auto& route) { return desired_.apps().contains(route.second.app); };
  Routes announced;
  if (!std::ranges::all_of(routes, is_known)) {
    Result<Routes> read = co_await announced_routes(etcd_, endpoint_);
    if (!read.ok()) co_return Failure{read.error()};
    announced = std::move(*read);
  }
  for (auto& [name, route] : routes) {
    const DesiredApp* desired = desired_.find(route.app);
    if (desired == nullptr) {
      route.maintenance = announced[name].maintenance;
    } else if (const auto& maintenance = desired->maintenance; maintenance && maintenance->is_on) {
      route.maintenance = maintenance->page.size() > kMaxMaintenancePageBytes ? "" : maintenance->page;
    }
  }
  co_return Status<>();
}

void Applications::reconcile_databases(bool was_deploying) {
  std::set<std::string> apps;
  for (const auto& [name, listed] : stacks_.settings().applications) {
    if (listed.database && !data_.may_have_dropped(name)) apps.insert(name);
  }
  // A deploy may have read a secret that Docker does not have yet.
  databases_.reconcile(apps, [&](const std::string& app, const std::string& version) {
    const AppRecord* record = observed_.record(app);
    return (record != nullptr && (was_deploying || !has_ended(record->phase))) ||
           has_secret_version(observed_.docker(), app, version);
  });
}

Task<Status<>> Applications::publish() {
  AppsReport current = report();
  std::function<Usage()> usage = [this] { return usage_of(observed_.docker(), observed_.reports()); };
  load_.reconcile(current, usage, observed_.reports());
  const StackSettings& settings = stacks_.settings();
  if (settings.webhook && messenger_.is_due(*settings.webhook))
    messenger_.start({*settings.webhook, current, history_.history(),
                      disks_ ? std::optional(disks_->book()) : std::nullopt, settings.disks});
  co_return co_await publisher_.publish(std::move(current), std::move(usage));
}

void Applications::add_unreadable(AppsReport& report) const {
  std::vector<Error> errors;
  for (const std::optional<Error>& each : {stacks_.error(), desired_.error()}) {
    if (each && needs_operator(*each)) errors.push_back(*each);
  }
  for (const auto& [stage, error] : unreadable_) errors.push_back(error);
  for (const Error& error : errors)
    report.problems.push_back({"Deploys wait, because " + sentences_of(error), SwarmProblem::kUnreadable});
  const bool is_blocked = !has_records_ || !desired_.is_loaded() || !volumes_.is_loaded() || !stacks_.is_current();
  if (is_blocked && !errors.empty()) report.blocked = report.problems.back().message;
  if (observed_.has_records_in_bucket() && !observed_.records().empty()) report.objects.insert(kAppRecords.key);
  if (volumes_.has_stored_ledger() && !volumes_.ledger().copies.empty()) report.objects.insert(kVolumeLedger.key);
  if (disks_ && disks_->has_stored_book() && !disks_->book().disks.empty()) report.objects.insert(kDiskBook.key);
  if (runs_.has_stored_book()) report.objects.insert(kRunBook.key);
}

AppsReport Applications::report() const {
  AppsReport report = build_report(desired_, observed_);
  volumes_.add_to(report);
  logins_.add_to(report);
  rebalancer_.add_to(report);
  routes_.add_to(report);
  warn_of_nameless_tasks(observed_, report);
  gossip_.add_to(report);
  data_.add_to(report);
  history_.add_to(report);
  if (stacks_.settings().webhook) messenger_.add_to(report, *stacks_.settings().webhook);
  report.architectures = worker_architectures(observed_.docker().nodes);
  if (!routes_id_.empty()) report.lagging_proxies = proxies().lagging;
  warn_of_crash_loops(report, clock_.wall());
  report.domain = stacks_.settings().https.domain;
  report.container_network = container_network_;
  report.more_domains = stacks_.settings().https.more_domains;
  add_unreadable(report);
  if (has_records_ && stacks_.was_read()) deployer_.add_to(report);
  if (has_records_) inbox_.add_to(report, deployer_.obstacles());
  for (AppReport& app : report.applications) app.runs = recent_runs(runs_.book(), app.name);
  explain_stuck_runs(observed_.docker(), report);
  for (const std::string& problem : repository_.problems()) report.problems.push_back({problem});
  for (SwarmProblem& problem : databases_.problems()) report.problems.push_back(std::move(problem));
  if (!workers_.last_change().empty()) report.problems.push_back({workers_.last_change(), SwarmProblem::kNotice});
  return report;
}

}  // namespace terrace::node
