#include "simulation/updates/update_world.h"

#include <algorithm>
#include <array>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "node/updates/reboot_trial.h"
#include "records/cluster/bad_versions.h"
#include "support/imitated_updaters.h"

namespace terrace::simulation {

namespace {

using namespace std::chrono_literals;
using Json = nlohmann::json;

constexpr int kEventsOfScenario = 24;
constexpr const char* kTrialFile = "/var/lib/terrace/trial.json";
constexpr Duration kLongestReboot = 20min;   // from its grant on, with somebody logged in
constexpr Duration kDrainRequestLife = 30s;  // as in Containers
// A drain takes a minute here. Zincati then has two for its reboot.
constexpr Duration kLongestDrain = 4min;
constexpr Duration kLongestDrainAfterFailure = 10s;
// The beginnings of the commands that a reboot runs after its drain.
constexpr std::array kStepsOfReboot = {"update_engine_client -status", "rpm-ostree status", "cgpt", "systemctl reboot"};

Task<bool> yes() {
  co_return true;
}
Task<Result<bool>> is_never_gone(const std::string& /*instance*/) {
  co_return false;
}
Task<void> pass_answer(node::RebootLock& lock, test::ImitatedFedora::Answer answer) {
  answer(co_await lock.may_reboot());
}

}  // namespace

struct UpdateWorld::Node {
  std::string name;
  std::string role;
  std::unique_ptr<test::ImitatedSystem> system;
  test::ImitatedFlatcar* flatcar = nullptr;
  test::ImitatedFedora* fedora = nullptr;
  Agent* agent = nullptr;
  Duration agent_start{0};
  std::optional<Duration> power_off = {};  // the end of a shutdown
  bool is_off = false;                     // until agent_start
  Duration cut_until{0};
  std::string failing;  // one of kStepsOfReboot
  bool fails_once = false;
  std::optional<Duration> drained_since;
  Duration drained_until{0};
  std::optional<Duration> failed_at;  // a command that this drain was for

  bool has_just_installed(Duration now) const { return flatcar != nullptr && now - flatcar->installed_at < 40s; }
};

// etcd's reads and conditional writes.
class UpdateWorld::Etcd final : public Network {
 public:
  explicit Etcd(UpdateWorld& world) : world_(world) {}
  Task<HttpResult> send(HttpRequest request) override {
    if (is_stopped) co_await world_.never_;
    co_return respond(checked_json(request.body));
  }
  bool is_stopped = false;

 private:
  HttpResponse respond(const Json& body) {
    if (!body.contains("success")) {
      const node::KeyValue& found = world_.keys_[base64_decode(text_at(body, "key")).value()];
      return {200,
              {},
              fmt::format(R"({{"kvs":[{{"value":"{}","mod_revision":"{}"}}]}})", base64_encode(found.value),
                          found.mod_revision)};
    }
    const Json& put = body["success"][0].front();
    const std::string key = base64_decode(text_at(put, "key")).value();
    node::KeyValue& stored = world_.keys_[key];
    if (stored.mod_revision != number_at(body["compare"][0], "mod_revision")) return {200, {}, "{}"};
    stored.mod_revision = ++world_.revision_;
    if (key != node::kFailedReleasesKey || world_.rules_.keeps_failed_releases)
      stored.value = base64_decode(text_at(put, "value")).value();
    return {200, {}, R"({"succeeded":true})"};
  }
  UpdateWorld& world_;
};

// One run of a node's agent.
struct UpdateWorld::Agent final : Processes, node::ContainerProbes {
  Agent(UpdateWorld& owner, Node& own)
      : network(owner),
        world(owner),
        machine(own),
        log(world, own.name),
        etcd(network, {}),
        updates(world.clock_, own.system->files, *this, log, "/"),
        trial(*this, own.system->files, world.clock_, log, kTrialFile, node::boot_identity(own.system->files)),
        lock({world.loop_, own.system->files, world.random_, etcd, log,
              [] { return std::vector<std::string>{"10.0.0.1:2379"}; }, updates, [this] { return trial.trouble(); },
              yes, [this] { return drain(); }, [this] { trial.end(); }, [this] { end_drain(); }},
             own.role, own.name, 1, std::nullopt) {
    world.loop_.spawn(lock.keep());
    world.loop_.spawn(run_trial());
  }

  Task<Result<ExitStatus, std::string>> execute(Command command,
                                                std::function<void(std::string_view)> output) override {
    if (network.is_stopped) co_await world.never_;
    const std::string line = joined(command.arguments, " ");
    if (machine.drained_since && !machine.failing.empty() && line.starts_with(machine.failing)) {
      world.say(machine.name + " fails " + line);
      if (!line.ends_with("status") && machine.flatcar != nullptr && !machine.failed_at)
        machine.failed_at = world.now();
      if (machine.fails_once) machine.failing.clear();
      co_return ExitStatus{1};
    }
    co_return co_await machine.system->execute(std::move(command), std::move(output));
  }
  Task<Status<>> start_container() override { return probe("container"); }
  Task<Status<>> reach_other_nodes() override { return probe("network"); }
  Task<Status<>> resolve_services() override { return probe(world.rules_.resolves_names ? "services" : "none"); }
  Task<Status<>> resolve_outside() override { return probe(world.rules_.resolves_names ? "outside" : "none"); }
  Task<Status<>> request(std::string route) override { return probe(std::move(route)); }
  Task<Result<std::map<std::string, std::string>>> services(int64_t /*since_s*/) override {
    co_return std::map<std::string, std::string>();
  }

  Task<Status<>> probe(std::string name) {
    const auto fault = world.bad_.find(machine.system->running);
    if (fault != world.bad_.end() && fault->second == name) co_return Failure{name + " is broken"};
    co_return Status<>();
  }
  void end_drain() {
    if (world.rules_.ends_drains) machine.drained_until = world.now();
  }
  Task<bool> drain() {
    machine.drained_until = world.now() + kDrainRequestLife;
    if (!machine.drained_since) machine.drained_since = world.now();
    if (trial.is_prepared()) co_return world.now() >= drained;
    std::set<std::string> routes;
    (void)co_await trial.prepare(!updates.target().empty(), true, std::move(routes));
    drained = world.now() + world.draw_duration(5, 60);
    co_return false;
  }
  Task<void> run_trial() {
    while (!network.is_stopped) {
      co_await trial.check(std::nullopt);
      co_await world.loop_.sleep(5s);
    }
  }

  Etcd network;
  UpdateWorld& world;
  Node& machine;
  TraceLog log;
  node::EtcdClient etcd;
  node::SystemUpdates updates;
  node::RebootTrial trial;
  node::RebootLock lock;
  Duration drained{0};
};

UpdateWorld::UpdateWorld(uint64_t seed, UpdateRules rules, bool trace, void (*focus)(UpdateChaos&))
    : Scenario(seed, trace), rules_(std::move(rules)) {
  chaos_.is_flatcar = seed % 2 == 1;
  for (int event = 0; event <= static_cast<int>(UpdateEvent::kSession); ++event) {
    const int weight = event <= static_cast<int>(UpdateEvent::kResume) ? 1 + draw_below(2) : draw_below(3);
    chaos_.events.insert(chaos_.events.end(), static_cast<size_t>(weight), static_cast<UpdateEvent>(event));
  }
  if (focus != nullptr) focus(chaos_);
  newest_ = chaos_.is_flatcar ? "4593.2.0" : "41.20250101.3.0";
  for (const std::string name : {"etcd-1", "etcd-2", "worker-1", "worker-2", "worker-3"}) {
    Node& node = *nodes_.emplace_back(std::make_unique<Node>());
    node.name = name;
    node.role = name.substr(0, name.find('-'));
    if (chaos_.is_flatcar) {
      auto system = std::make_unique<test::ImitatedFlatcar>(clock_, random_, newest_);
      node.flatcar = system.get();
      node.system = std::move(system);
    } else {
      auto system = std::make_unique<test::ImitatedFedora>(clock_, random_, newest_);
      system->ask = [this, &node](test::ImitatedFedora::Answer answer) {
        if (node.agent == nullptr) return answer(false);
        loop_.spawn(pass_answer(node.agent->lock, std::move(answer)));
      };
      node.fedora = system.get();
      node.system = std::move(system);
    }
    node.system->ignored = rules_.ignored_command;
    node.is_off = true;
  }
  leader_network_ = std::make_unique<Etcd>(*this);
  leader_etcd_ = std::make_unique<node::EtcdClient>(*leader_network_, TlsFiles());
  keeper_ = std::make_unique<node::UpdateKeeper>(node::UpdateKeeper::Parts{
      clock_, *leader_etcd_, leader_log_, is_never_gone, [](const std::string&) { return true; }});
  resume();
}

UpdateWorld::~UpdateWorld() {
  loop_.drop_tasks();
}

std::vector<std::string> UpdateWorld::run() {
  loop_.run(live());
  return violations_;
}

Task<void> UpdateWorld::live() {
  for (faults_ = 0; faults_ < kEventsOfScenario && !over_; ++faults_) {
    co_await pass(draw() < 0.5 ? draw_duration(5, 300) : draw_duration(600, 7200));
    happen(chaos_.events[static_cast<size_t>(draw_below(static_cast<int>(chaos_.events.size())))]);
  }
  say("all is calm");
  for (const auto& node : nodes_) node->failing.clear();
  if (pinned_since_) pin("");
  happen(UpdateEvent::kGoodRelease);
  const auto is_behind = [&](const auto& each) { return each->system->running != newest_; };
  const Duration end = now() + 24h;
  while (!over_ && now() < end && std::ranges::any_of(nodes_, is_behind)) {
    if (held_since_ || !keeper_->report().failed.empty()) resume();
    co_await pass(30min);
  }
  if (const auto behind = std::ranges::find_if(nodes_, is_behind); !over_ && behind != nodes_.end())
    violated(fmt::format("{} ends on {}, and the newest is {}", (*behind)->name, (*behind)->system->running, newest_));
}

// While nothing is under way, minutes pass at once.
Task<void> UpdateWorld::pass(Duration length) {
  const Duration end = now() + length;
  int quiet_rounds = 0;
  while (!over_ && now() < end) {
    const Duration before = now();
    for (const auto& node : nodes_) tick(*node);
    (void)co_await keeper_->reconcile("10.0.0.1:2379");
    quiet_rounds = is_quiet() ? quiet_rounds + 1 : 0;
    if (quiet_rounds > 2 && end - before > 4min) {
      clock_.advance(4min);
      quiet_rounds = 2;
    }
    co_await loop_.sleep(4s);
  }
}

bool UpdateWorld::is_quiet() const {
  return keeper_->report().rebooting.empty() && std::ranges::all_of(nodes_, [&](const auto& each) {
           return each->agent != nullptr && !each->power_off && !each->has_just_installed(now());
         });
}

void UpdateWorld::tick(Node& node) {
  test::ImitatedSystem& system = *node.system;
  if (node.power_off && now() >= *node.power_off) cut_power(node);
  if (node.is_off && now() < node.agent_start) return;
  if (std::exchange(node.is_off, false)) {
    const std::string before = system.running;
    system.boot();
    if (node.fedora != nullptr) node.fedora->finalizations = 0;
    judge_boot(node, before);
  }
  if (node.agent == nullptr && now() >= node.agent_start && !system.is_shutting_down)
    node.agent = agents_.emplace_back(std::make_unique<Agent>(*this, node)).get();
  system.channel = newest_;
  if (now() >= node.cut_until) system.cut_at = std::string::npos;
  if (!rules_.keeps_attempts) (void)system.files.remove("/var/lib/terrace/update-attempts.json");
  if (!rules_.keeps_owed_checks) (void)system.files.remove(std::string(kTrialFile) + ".failed");
  system.tick();
  judge_drain(node);
  if (system.is_shutting_down && !node.power_off) node.power_off = now() + draw_duration(5, 40);
  if (node.fedora != nullptr && node.fedora->staged != system.unfinalizable) node.fedora->finalizations = 0;
  if (node.fedora != nullptr && node.fedora->finalizations > 3)
    violated(node.name + " is drained again and again for a reboot that does not come");
}

void UpdateWorld::judge_drain(Node& node) {
  if (now() >= node.drained_until || node.system->is_shutting_down) node.drained_since = node.failed_at = std::nullopt;
  if (!node.drained_since) return;
  // Zincati puts its reboot off while somebody is logged in.
  if (node.fedora != nullptr && node.fedora->has_session) node.drained_since = now();
  if (now() - *node.drained_since > kLongestDrain) violated(node.name + " stays drained without a reboot");
  if (node.failed_at && now() - *node.failed_at > kLongestDrainAfterFailure)
    violated(node.name + " stays drained after a step has failed");
}

void UpdateWorld::judge_boot(const Node& node, const std::string& before) {
  const std::string& release = node.system->running;
  say(fmt::format("{} boots {}", node.name, release));
  if (release == before) return;
  ++updates_;
  const auto refuse = [&](const char* why) { violated(fmt::format("{} boots {}, {}", node.name, release, why)); };
  if (!known_fault(chaos_.is_flatcar ? "flatcar" : "fedora-coreos", release).empty()) refuse("which is listed as bad");
  if (bad_.contains(release) && !booted_bad_.emplace(node.role, release).second)
    refuse("as the second of its role, and it is bad");
  if (held_since_ && now() - *held_since_ > kLongestReboot) refuse("during a hold");
  if (pinned_since_ && now() - *pinned_since_ > kLongestReboot) refuse("despite its pin");
  if (release < oldest_allowed_) refuse("which was superseded during a hold");
}

void UpdateWorld::stop_agent(Node& node, Duration length) {
  if (node.agent != nullptr) std::exchange(node.agent, nullptr)->network.is_stopped = true;
  node.agent_start = now() + length;
  node.drained_since = node.failed_at = std::nullopt;
}

void UpdateWorld::cut_power(Node& node) {
  stop_agent(node, draw_duration(20, 60));
  node.power_off.reset();
  node.is_off = true;
}

void UpdateWorld::publish(std::string release) {
  say(fmt::format("{} is released{}", release, bad_.contains(release) ? ", and breaks " + bad_.at(release) : ""));
  newest_ = std::move(release);
}

void UpdateWorld::resume() {
  say("resume");
  UpdateRequest request{std::to_string(now().count())};
  for (const FailedUpdate& each : keeper_->report().failed) request.dismissed.insert(each.id);
  keeper_->use(Stored<UpdateRequest>{request, {}});
  if (held_since_ && now() - *held_since_ > kLongestReboot) oldest_allowed_ = newest_;
  held_since_.reset();
}

void UpdateWorld::pin(const std::string& release) {
  say("os_version is \"" + release + "\"");
  pinned_since_ = release.empty() ? std::nullopt : std::optional(now());
  for (const auto& node : nodes_) node->system->pin(release);
}

void UpdateWorld::happen(UpdateEvent event) {
  Node& node = *nodes_[static_cast<size_t>(draw_below(static_cast<int>(nodes_.size())))];
  const std::string listed = chaos_.is_flatcar ? "4757.2.1" : "42.20250410.3.1";
  const std::string next = fmt::format("{}.{}",
                                       newest_ >= listed   ? "5000"
                                       : chaos_.is_flatcar ? "4600"
                                                           : "41.30",
                                       100 + ++releases_);
  const auto tell = [&](const char* what) { say(node.name + " " + what); };
  switch (event) {
    case UpdateEvent::kBadRelease:
      bad_[next] = std::array{"container", "network", "services", "outside"}[static_cast<size_t>(draw_below(4))];
      [[fallthrough]];
    case UpdateEvent::kGoodRelease:
      return publish(next);
    case UpdateEvent::kListedRelease:
      return publish(std::max(newest_, listed));
    case UpdateEvent::kHold:
      say("hold");
      if (!held_since_) held_since_ = now();
      return keeper_->use(Stored<UpdateRequest>{UpdateRequest{"hold", UpdateHold{"ada", "", 1}}, {}});
    case UpdateEvent::kResume:
      return resume();
    case UpdateEvent::kPin:
      return pin(pinned_since_ ? "" : "1.0.0");
    case UpdateEvent::kPowerCut:
      // Nothing protects the seconds between Flatcar's installation and the agent's next look.
      if (node.has_just_installed(now())) return;
      tell("loses its power");
      return cut_power(node);
    case UpdateEvent::kAgentRestart:
      tell("restarts its agent");
      if (!node.is_off) stop_agent(node, 5s);
      return;
    case UpdateEvent::kUpdaterRestart:
      tell("restarts its updater");
      return node.system->restart_updater();
    case UpdateEvent::kOperatorReboot:
      tell("is asked to reboot");
      return node.system->files.put("/run/reboot-required", "");
    case UpdateEvent::kFailedFinalization:
      tell("cannot install the newest release");
      node.system->unfinalizable = newest_;
      return;
    case UpdateEvent::kCutOutput:
      tell("gets cut output");
      node.system->cut_at = static_cast<size_t>(draw_below(chaos_.is_flatcar ? 130 : 70000));
      node.cut_until = now() + draw_duration(10, 1800);
      return;
    case UpdateEvent::kFailingStep:
      for (const auto& each : nodes_) {
        each->failing = kStepsOfReboot.at(static_cast<size_t>(draw_below(kStepsOfReboot.size())));
        each->fails_once = draw() < 0.5;
        say(fmt::format("{} will fail {}{}", each->name, each->failing, each->fails_once ? " once" : ""));
      }
      return;
    case UpdateEvent::kSession:
      tell("has a login or a logout");
      if (node.fedora != nullptr) node.fedora->has_session = !node.fedora->has_session;
      return;
  }
}

}  // namespace terrace::simulation
