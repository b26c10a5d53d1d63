#include "node/containers.h"

#include <algorithm>

#include "base/json_fields.h"
#include "node/runtime/background_task.h"
#include "node/swarm/swarm_documents.h"

namespace terrace::node {

namespace {

constexpr Duration kPollInterval = std::chrono::seconds(5);
constexpr Duration kRebootRequestTimeout = std::chrono::seconds(30);  // cancels a request that is not repeated
constexpr Duration kDrainDelay = std::chrono::seconds(10);  // lets the leader notice that this node is leaving

// Counts the ready nodes in the leader's list.
size_t ready_nodes(const Engine& engine) {
  return static_cast<size_t>(
      std::count_if(engine.entries.begin(), engine.entries.end(), [](const SwarmEntry& each) { return each.ready; }));
}

SwarmPeer peer_of(const Machine& machine) {
  const auto value = [&](const char* key) {
    const auto found = machine.metadata.find(key);
    return found == machine.metadata.end() ? std::string() : found->second;
  };
  return SwarmPeer{machine.swarm, machine.id, machine.address, value("role"), value("zone")};
}

}  // namespace

Task<Result<SwarmRegistry::Contents, std::string>> EtcdSwarmRegistry::read() {
  std::string error = "etcd is not known yet";
  const std::vector<std::string> endpoints = endpoints_();
  const std::string state_key = kSwarmKey;
  const std::string nodes_key = kMachinePrefix;
  for (const std::string& endpoint : endpoints) {
    const Result<std::vector<KeyValue>, std::string> state = co_await etcd_.list(endpoint, state_key);
    if (!state.ok()) {
      error = state.error();
      continue;
    }
    const Result<std::vector<KeyValue>, std::string> nodes = co_await etcd_.list(endpoint, nodes_key);
    if (!nodes.ok()) co_return Failure{nodes.error()};
    Contents seen;
    for (const KeyValue& each : *state) {
      if (each.key != state_key) continue;
      const Result<SwarmState, std::string> parsed = parse_swarm_state(each.value);
      if (!parsed.ok()) co_return Failure{parsed.error()};
      seen.state = *parsed;
      seen.revision = each.mod_revision;
    }
    for (const KeyValue& each : *nodes) {
      const Result<Machine, std::string> machine = parse_machine(each.value);
      if (machine.ok()) seen.peers.push_back(peer_of(*machine));
    }
    co_return seen;
  }
  co_return Failure{error};
}

Task<Result<bool, std::string>> EtcdSwarmRegistry::write(SwarmState state, uint64_t revision) {
  const std::vector<std::string> endpoints = endpoints_();
  if (endpoints.empty()) co_return Failure{std::string("etcd is not known yet")};
  const std::string& endpoint = endpoints.front();
  const std::string key = kSwarmKey;
  const std::string text = to_text(state);
  co_return co_await etcd_.put_if(endpoint, key, text, 0, revision);
}

Containers::Containers(const Parts& parts)
    : parts_(parts),
      log_(parts.effects.clock, "containers"),
      processes_(parts.effects.network),
      docker_(parts.effects.network, processes_, join_path(parts.root, "run/docker.sock")),
      engine_(docker_, parts.effects.network, parts.effects.files, parts.settings.address, parts.settings.containers,
              join_path(parts.root, std::string("var/lib/") + kSwarmRecord)),
      registry_(parts.etcd, parts.registration, parts.endpoints),
      agent_(SwarmAgent::Parts{parts.effects.loop, engine_, registry_, parts.group, log_,
                               [this](bool became_leader) { return reconcile(became_leader); }},
             SwarmPolicy{}, parts.settings.instance, parts.settings.address),
      departures_(parts.client, parts.metadata, parts.effects.clock, docker_, parts.settings.cluster, log_),
      exporter_(Exporter::Parts{parts.effects.loop, parts.effects.network, parts.effects.network, parts.effects.files,
                                parts.tls, parts.settings.address, parts.group != nullptr,
                                parts.group == nullptr ? NodePaths(parts.root).state + "/metrics/targets.json" : "",
                                [this] { return metrics_text(parts_.node); }, [this] { return agent_.view().peers; },
                                log_}),
      store_(parts.client, parts.settings.bucket) {
  if (!is_on() || parts.group == nullptr) return;
  const ProgramEffects& effects = parts.effects;
  applications_.emplace(Applications::Parts{effects.loop, effects.clock, effects.files, parts.client, store_,
                                            parts.etcd, docker_, parts.settings, parts.root, log_, parts.groups,
                                            parts.activity});
}

Task<void> Containers::run() {
  if (!is_on()) {
    co_await leave_swarm();
    co_return;
  }
  parts_.effects.loop.spawn(watch_for_termination());
  parts_.effects.loop.spawn(exporter_.run());
  co_await agent_.run();
}

void Containers::end() {
  ended_ = true;
  agent_.end();
}

// Leaves the swarm after containers were turned off. Does not call Docker on a node that never was in a swarm.
Task<void> Containers::leave_swarm() {
  while (!ended_) {
    const Result<std::optional<SwarmRecord>, std::string> record = engine_.record();
    if (record.ok() && !*record) co_return;
    const Status<std::string> left = co_await catch_exceptions(engine_.leave());
    if (left.ok()) {
      log_.write(LogLevel::kInfo, "containers are off: this node has left the swarm");
      SwarmStatus status;
      status.membership = SwarmMembership{};
      (void)co_await parts_.registration.report(std::move(status));
      co_return;
    }
    warnings_.check("leaving the swarm", left);
    Duration pause = kPollInterval;
    co_await parts_.effects.loop.sleep(pause);
  }
}

Task<void> Containers::watch_for_termination() {
  // etcd nodes run no tasks.
  const Duration draining = parts_.group == nullptr ? kDrainDelay : Duration{0};
  while (!ended_) {
    Leaving why = co_await termination_notice(parts_.metadata);
    const Duration now = parts_.effects.clock.monotonic();
    if (reboot_requested_ && now - *reboot_requested_ > kRebootRequestTimeout) reboot_requested_.reset();
    if (why == Leaving::kNo && reboot_requested_) why = Leaving::kReboot;
    agent_.leave_for(why);
    if (why == Leaving::kNo) leaves_since_.reset();
    if (why != Leaving::kNo && !leaves_since_) leaves_since_ = now;
    const bool may_be_empty = leaves_since_ && now - *leaves_since_ >= draining;
    bool empty = false;
    if (may_be_empty) empty = co_await is_empty(docker_);
    is_empty_ = empty;
    Duration pause = kPollInterval;
    co_await parts_.effects.loop.sleep(pause);
  }
}

Task<void> Containers::reconcile(bool became_leader) {
  const std::vector<SwarmPeer> peers = agent_.view().peers;
  const Status<std::string> released = co_await catch_exceptions(departures_.reconcile(peers));
  warnings_.check("nodes that are leaving", released);
  if (applications_) co_await applications_->reconcile(became_leader);
}

Task<bool> Containers::may_reboot() {
  if (!is_on() || !agent_.view().engine.in_swarm()) co_return true;
  const Duration now = parts_.effects.clock.monotonic();
  reboot_requested_ = now;
  co_return is_empty_ || (leaves_since_ && now - *leaves_since_ >= SwarmPolicy{}.reboot_timeout);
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
    return each.instance != view.me && each.role == "etcd" && each.leaving == Leaving::kNo;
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
  if (!engine.leads() || !applications_) return;
  const AppsReport report = applications_->report();
  const auto label = [](const AppReport& app) { return "app=" + json_text(nlohmann::json(app.name)); };
  for (const AppReport& app : report.applications)
    metrics.gauge("app_tasks_running", "Running tasks of an application.", static_cast<double>(app.running()),
                  label(app));
  for (const AppReport& app : report.applications)
    metrics.gauge("app_tasks_wanted", "Desired tasks of an application.", static_cast<double>(app.desired()),
                  label(app));
}

}  // namespace terrace::node
