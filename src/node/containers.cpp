#include "node/containers.h"

#include <algorithm>

#include "base/json_fields.h"
#include "node/apps/output/input_pages.h"
#include "node/runtime/background_task.h"
#include "node/swarm/swarm_documents.h"
#include "node/swarm/task_database.h"
#include "node/worker/input_server.h"
#include "node/worker/output_server.h"
#include "node/worker/request_log_server.h"
#include "node/worker/volume_paths_server.h"

namespace terrace::node {

namespace {

constexpr Duration kPollInterval = std::chrono::seconds(5);
constexpr Duration kTrialInterval = std::chrono::seconds(2);
constexpr Duration kRebootRequestTimeout = std::chrono::seconds(30);  // cancels a request that is not repeated
constexpr Duration kTaskEndsReachLeader = std::chrono::seconds(1);
constexpr Duration kQuickDrainTime = std::chrono::seconds(15);
constexpr Duration kDrainDelay = std::chrono::seconds(10);  // lets the leader notice that this node is leaving

// Counts the ready nodes in the leader's list.
size_t ready_nodes(const Engine& engine) {
  return static_cast<size_t>(
      std::count_if(engine.entries.begin(), engine.entries.end(), [](const SwarmEntry& each) { return each.ready; }));
}

// A manager that continues alone may lack the last changes, so the generation counts, too.
std::string swarm_name(const SwarmView& view) {
  return view.engine.swarm + "/" + std::to_string(view.record ? view.record->generation : 0);
}

std::vector<std::string> data_disk_program(const Containers::Parts& parts) {
  if (!parts.systemd) return {"data-disk"};
  return {"bash", join_path(parts.root, "etc/terrace/data-disk"), parts.root};
}

}  // namespace

Containers::Containers(const Parts& parts)
    : parts_(parts),
      log_(parts.effects.clock, "containers"),
      processes_(parts.effects.network),
      docker_(parts.effects.network, processes_, join_path(parts.root, "run/docker.sock")),
      engine_(docker_, parts.effects.network, parts.effects.files, parts.settings.address, parts.settings.containers,
              join_path(parts.root, std::string("var/lib/") + kSwarmRecord)),
      store_(parts.client, parts.settings.bucket),
      registry_(parts.etcd, parts.effects.network, parts.registration, parts.endpoints),
      handover_(docker_, parts.effects.clock, log_),
      agent_(SwarmAgent::Parts{
                 parts.effects.loop, engine_, registry_, store_, parts.groups, log_,
                 [this](bool became_leader) { return reconcile(became_leader); },
                 [this](std::map<std::string, Leaving> leaving) { return handover_.reconcile(std::move(leaving)); },
                 [this](const DiskOrder& order) { disk_.obey(order); }},
             SwarmPolicy{}, parts.settings.instance, parts.settings.address),
      departures_(parts.client, parts.effects.clock, docker_, parts.settings.cluster, log_),
      exporter_(Exporter::Parts{
          parts.effects.loop, parts.effects.network, parts.effects.network, parts.effects.files, parts.tls,
          parts.settings.address, parts.settings.role, NodePaths(parts.root).state + "/metrics/targets.json",
          [this] { return metrics_text(parts_.node); }, [this] { return status_text(); },
          [this](PageRequest request) {
            return serve_request_logs(docker_, parts_.etcd, parts_.endpoints(), parts_.settings.instance,
                                      std::move(request));
          },
          [this](PageRequest request) {
            return serve_output(docker_, parts_.effects.clock, parts_.root, parts_.etcd, parts_.endpoints(),
                                std::move(request));
          },
          [this](PageRequest request) {
            return serve_input(docker_, parts_.effects.network, parts_.etcd, parts_.endpoints(), std::move(request));
          },
          [this](PageRequest request) {
            return serve_input_page(store_, parts_.etcd, parts_.endpoints(), std::move(request));
          },
          [this](PageRequest request) { return serve_volume_paths(docker_, std::move(request)); },
          [this] { return probes_.ingress_address(); }, registry_, log_}),
      disk_(DataDisk::Parts{parts.effects.loop, parts.effects.files, processes_, docker_, log_, parts.root,
                            data_disk_program(parts), [this] { return proxy_ && proxy_->is_running(); },
                            [this] { follow_disk(); }, check_unused, &finisher_}) {
  if (!is_on() || parts.groups == nullptr) return;
  const ProgramEffects& effects = parts.effects;
  terms_.emplace(Applications::Parts{
      effects.loop, effects.clock, effects.files, effects.random, processes_, effects.network, parts.client, store_,
      parts.etcd, docker_, parts.settings, parts.root, log_, parts.groups, parts.activity, *parts.watch,
      [this] { return swarm_name(agent_.view()); }, [this] { agent_.hurry(); }, &agent_});
}

Task<void> Containers::run() {
  if (!is_on()) {
    trial_.end();
    co_await leave_swarm();
    co_return;
  }
  if (const Settings& settings = parts_.settings; settings.role == "worker") {
    proxy_.emplace(Proxy::Parts{parts_.effects.loop, parts_.effects.network, parts_.effects.files, docker_, parts_.etcd,
                                parts_.endpoints, log_,
                                settings.proxy_image.empty() ? kDefaultProxyImage : settings.proxy_image,
                                settings.address, NodePaths(parts_.root).state + "/proxy"});
  }
  leave_for(trial_.keeps_tasks_away() ? Leaving::kReboot : Leaving::kNo);
  parts_.effects.loop.spawn(run_trial());
  if (proxy_) parts_.effects.loop.spawn(proxy_->run());
  if (parts_.groups == nullptr) {
    roles_.emplace(RoleEndpoint::Parts{parts_.effects.loop, parts_.effects.network, processes_, parts_.client, docker_,
                                       parts_.settings, log_});
    parts_.effects.loop.spawn(roles_->run());
    parts_.effects.loop.spawn(pause_.run());
    parts_.effects.loop.spawn(overlay_.run());
    parts_.effects.loop.spawn(keep_room_for_tasks());
    parts_.effects.loop.spawn(prune_input_volumes(parts_.effects.loop, docker_));
  }
  reporter_.emplace(WorkerReporter::Parts{parts_.effects.loop, docker_, parts_.etcd, parts_.endpoints,
                                          proxy_ ? &*proxy_ : nullptr, parts_.effects.files, parts_.effects.random,
                                          parts_.root, log_, parts_.settings.instance, parts_.groups == nullptr,
                                          [this] { return disk_.volumes(); }, parts_.probe, &overlay_});
  parts_.effects.loop.spawn(reporter_->run());
  parts_.effects.loop.spawn(watch_for_termination());
  if (terms_) parts_.effects.loop.spawn(watch_for_work());
  parts_.effects.loop.spawn(exporter_.run());
  co_await agent_.run();
}

void Containers::end() {
  ended_ = true;
  agent_.end();
}

// Returns this node's registry entry, with its current swarm status.
std::string Containers::status_text() const {
  Machine machine = parts_.registration.machine();
  if (is_on()) machine.swarm = agent_.status();
  machine.swarm.disk = disk_.answer();
  return to_text(machine) + "\n";
}

// Leaves the swarm after containers were turned off. Does not call Docker on a node that never was in a swarm.
Task<void> Containers::leave_swarm() {
  while (!ended_) {
    const Result<std::optional<SwarmRecord>> record = engine_.record();
    if (record.ok() && !*record) co_return;
    const Status<> left = co_await catch_exceptions(engine_.leave());
    if (left.ok()) {
      log_.write(LogLevel::kInfo, "containers are off: this node has left the swarm");
      SwarmStatus status;
      status.membership = SwarmMembership{};
      (void)co_await parts_.registration.report(std::move(status));
      // If containers are turned on again, other etcd nodes must learn that this manager will not return.
      if (parts_.groups != nullptr) warnings_.check("serving this node's status", exporter_.listen());
      co_return;
    }
    warnings_.check("leaving the swarm", left);
    co_await parts_.effects.loop.sleep(kPollInterval);
  }
}

void Containers::leave_for(Leaving why) {
  leaving_ = why;
  const bool drains_for_disk = disk_.phase() >= DataDisk::Phase::kDraining;
  const Leaving otherwise = drains_for_disk           ? Leaving::kDisk
                            : finisher_.needs_pause() ? Leaving::kFinishing
                                                      : Leaving::kNo;
  agent_.leave_for(why == Leaving::kNo ? otherwise : why);
  // No other proxy could take its requests.
  const bool stays = why == Leaving::kNo || (why == Leaving::kReboot && trial_.is_for_only_node() && !is_drained_);
  if (proxy_) proxy_->set_leaving(!stays || disk_.phase() != DataDisk::Phase::kInUse);
}

void Containers::follow_disk() {
  leave_for(leaving_);
  agent_.hurry();
  if (reporter_) reporter_->hurry();
}

Task<void> Containers::watch_for_termination() {
  // etcd nodes run no tasks.
  const Duration draining = parts_.groups == nullptr ? kDrainDelay : Duration{0};
  while (!ended_) {
    Leaving why = co_await termination_notice(parts_.metadata);
    const Duration now = parts_.effects.clock.monotonic();
    if (reboot_requested_ && now - *reboot_requested_ > kRebootRequestTimeout) reboot_requested_.reset();
    if (why == Leaving::kNo && (reboot_requested_ || trial_.keeps_tasks_away())) why = Leaving::kReboot;
    leave_for(why);
    if (why == Leaving::kNo) leaves_since_.reset();
    if (why == Leaving::kNo) is_drained_ = false;
    if (why != Leaving::kNo && !leaves_since_) leaves_since_ = now;
    const bool may_be_empty = leaves_since_ && now - *leaves_since_ >= draining;
    bool empty = false;
    if (may_be_empty) empty = co_await is_empty(docker_);
    is_empty_ = empty && !(proxy_ && proxy_->is_running());
    co_await parts_.effects.loop.sleep(kPollInterval);
  }
}

Task<void> Containers::watch_for_work() {
  while (!ended_) {
    if (!agent_.view().engine.leads()) terms_->end();
    const std::shared_ptr<Applications> term = terms_->current();
    bool has_work = false;
    if (term) has_work = co_await term->has_new_work();
    if (has_work) agent_.hurry();
    co_await parts_.effects.loop.sleep(kChangePollInterval);
  }
}

Task<void> Containers::keep_room_for_tasks() {
  while (!ended_) {
    warnings_.check("reserving space for Docker's tasks",
                    reserve_room_for_tasks(join_path(parts_.root, kTaskDatabase)));
    co_await parts_.effects.loop.sleep(kPollInterval);
  }
}

Task<void> Containers::reconcile(bool became_leader) {
  std::vector<Departure> leaving = departures_in(agent_.view());
  const Status<> released = co_await catch_exceptions(departures_.reconcile(std::move(leaving)));
  warnings_.check("draining nodes that are leaving", released);
  if (terms_) co_await terms_->reconcile(became_leader);
}

std::optional<std::set<std::string>> Containers::served_routes() const {
  return proxy_ ? proxy_->served_routes() : std::set<std::string>();
}

Task<Status<>> Containers::prepare_trial(bool is_update) {
  const std::vector<std::string> endpoints = parts_.endpoints();
  if (endpoints.empty()) co_return Failure{"no etcd endpoint is known"};
  const Result<Machines> machines = co_await registered_machines(parts_.etcd, endpoints.front());
  if (!machines.ok()) co_return Failure{machines.error()};
  const Settings& settings = parts_.settings;
  const bool has_substitute =
      settings.role != "etcd" && std::ranges::any_of(*machines, [&](const Machine& each) {
        return each.id != settings.instance && role_of(each) == settings.role && each.swarm.leaving == Leaving::kNo;
      });
  std::set<std::string> routes = served_routes().value_or(std::set<std::string>());
  co_return co_await trial_.prepare(is_update, has_substitute, std::move(routes));
}

Task<void> Containers::run_trial() {
  while (!ended_) {
    if (proxy_) proxy_->set_held_back(trial_.keeps_requests_away());
    co_await parts_.effects.loop.sleep(kTrialInterval);
    co_await log_exceptions(log_, trial_.check(served_routes()));
    warnings_.check("after the reboot", trial_.trouble().empty() ? Status<>() : Failure{trial_.trouble()});
  }
}

std::string Containers::trouble_after_reboot() const {
  if (!trial_.trouble().empty() || !proxy_ || proxy_->is_in_service()) return trial_.trouble();
  return proxy_->problem().empty() ? "Its proxy is not ready" : proxy_->problem();
}

Task<bool> Containers::may_reboot(bool is_update) {
  if (disk_.is_changing()) co_return false;
  if (!is_on() || !agent_.view().engine.in_swarm()) co_return true;
  if (!reboot_requested_) {  // a drain would end them
    const Result<bool> runs = co_await has_runs(docker_);
    // An operator's reboot may be what a silent Docker needs.
    if (runs.ok() ? *runs : is_update) co_return false;
  }
  if (!trial_.is_prepared()) {
    const Status<> prepared = co_await prepare_trial(is_update);
    warnings_.check("preparing the reboot", prepared);
    // A full disk must not keep an operator's reboot away.
    if (!prepared.ok() && is_update) co_return false;
  }
  if (parts_.groups == nullptr) {
    const bool has_finished = co_await finisher_.finish();
    if (!has_finished) co_return false;
  }
  const Duration now = parts_.effects.clock.monotonic();
  reboot_requested_ = now;
  if (parts_.groups == nullptr && trial_.is_for_only_node()) {
    const bool is_drained = co_await drain_only_node();
    if (is_drained) co_return true;
  }
  const SwarmPolicy policy;
  const Duration timeout = policy.reboot_timeout + (proxy_ && proxy_->is_on() ? policy.handover_timeout : Duration{0});
  co_return is_empty_ || (leaves_since_ && now - *leaves_since_ >= timeout + finisher_.time_for_rest());
}

// All sites are down from the first task's stop, so the reboot follows the last one at once.
Task<bool> Containers::drain_only_node() {
  if (leaving_ == Leaving::kNo) leave_for(Leaving::kReboot);
  agent_.hurry();
  const Duration deadline = parts_.effects.clock.monotonic() + kQuickDrainTime;
  while (!is_drained_) {
    if (parts_.effects.clock.monotonic() >= deadline) co_return false;
    co_await parts_.effects.loop.sleep(kChangePollInterval);
    is_drained_ = co_await is_empty(docker_);
  }
  leave_for(leaving_);
  // The networks of a proxy that ends with its node would be slow to take its successor.
  if (proxy_ && proxy_->is_running()) {
    const Status<> removed = co_await proxy_->remove();
    warnings_.check("removing the proxy", removed);
  }
  co_await parts_.effects.loop.sleep(kTaskEndsReachLeader);
  co_return true;
}

bool Containers::can_spare_one() const {
  const Engine& engine = agent_.view().engine;
  if (!is_on() || !engine.manager) return true;
  return engine.has_leader && std::all_of(engine.entries.begin(), engine.entries.end(),
                                          [](const SwarmEntry& each) { return !each.manager || each.reachable; });
}

bool Containers::must_leave_swarm_first() const {
  const SwarmView& view = agent_.view();
  if (!is_on() || !view.engine.in_swarm()) return false;
  return std::any_of(view.peers.begin(), view.peers.end(), [&](const SwarmPeer& each) {
    return each.instance != view.me && each.is_etcd() && each.contact != Contact::kNone && each.leaving == Leaving::kNo;
  });
}

bool Containers::health(nlohmann::json& document) const {
  if (!is_on()) return true;
  const SwarmView& view = agent_.view();
  const Engine& engine = view.engine;
  document["containers"] = nlohmann::json{{"action", to_string(agent_.last().kind)},
                                          {"why", agent_.last().why},
                                          {"reason", to_string(agent_.last().reason)},
                                          {"error", agent_.error()},
                                          {"node", engine.node},
                                          {"manager", engine.manager},
                                          {"leader", engine.leads()},
                                          {"nodes", ready_nodes(engine)},
                                          {"leaving", to_string(view.leaving)},
                                          {"empty", is_empty_},
                                          {"generation", view.record ? view.record->generation : 0}};
  if (proxy_ && proxy_->is_on())
    document["proxy"] = {{"running", proxy_->is_running()}, {"in_service", proxy_->is_in_service()}};
  const bool works = engine.state == Engine::State::kActive && view.lost == Duration{0};
  return view.docker_responds && works && (!engine.manager || engine.has_leader);
}

void Containers::metrics(Metrics& metrics) const {
  if (!is_on()) return;
  const Engine& engine = agent_.view().engine;
  metrics.gauge("swarm_joined", "Whether Docker on this node is in the cluster's swarm.",
                engine.state == Engine::State::kActive ? 1 : 0);
  metrics.gauge("swarm_is_manager", "Whether this node is a manager of the swarm.", engine.manager ? 1 : 0);
  metrics.gauge("swarm_is_leader", "Whether this node's Docker leads the swarm.", engine.leads() ? 1 : 0);
  if (!engine.leads() || !terms_ || !terms_->current()) return;
  const AppsReport report = terms_->current()->report();
  const auto label = [](const AppReport& app) { return "app=" + json_text(nlohmann::json(app.name)); };
  for (const AppReport& app : report.applications)
    metrics.gauge("app_tasks_running", "Running tasks of an application.", static_cast<double>(app.running()),
                  label(app));
  for (const AppReport& app : report.applications)
    metrics.gauge("app_tasks_wanted", "Desired tasks of an application.", static_cast<double>(app.desired()),
                  label(app));
}

}  // namespace terrace::node
