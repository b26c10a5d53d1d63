#include "lab/hub.h"

#include <algorithm>
#include <map>
#include <vector>

#include <fmt/format.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>
#include <nlohmann/json.hpp>

#include "aws/session.h"
#include "base/json_fields.h"
#include "lab/booting_machine.h"
#include "lab/controls.h"
#include "lab/disks.h"
#include "lab/launch.h"
#include "lab/node.h"
#include "lab/wires.h"
#include "node/runtime/journal.h"
#include "node/runtime/no_processes.h"
#include "node/runtime/supervisor.h"
#include "node/runtime/warn_once.h"

namespace terrace::lab {

namespace {

using Json = nlohmann::json;

constexpr Duration kLook = std::chrono::milliseconds(500);
constexpr Duration kApiPatience = std::chrono::seconds(60);
constexpr Duration kRecordPatience = std::chrono::seconds(10);
// A machine that is down this long fails EC2's status checks, and its group hears of it.
constexpr Duration kUnhealthyAfter = std::chrono::seconds(60);
// An agent that is silent this long will not complete its lifecycle hook. On a busy host, others miss polls too.
constexpr Duration kAgentPatience = std::chrono::seconds(60);
constexpr const char* kAutoscaling = "autoscaling";

// `listed` is an entry of the emulator's control /groups.
Group group_of(const Json& listed) {
  Group group;
  group.name = text_at(listed, "Name");
  group.role = text_at(listed, "Role");
  for (const Json& each : list_at(listed, "Instances")) {
    if (text_at(each, "LifecycleState").starts_with("Terminating")) continue;
    group.templates[text_at(each, "InstanceId")] = object_at(each, "LaunchTemplate");
  }
  return group;
}

std::map<std::string, std::string> instance_tags(const Json& described) {
  std::map<std::string, std::string> tags;
  for (const Json& tag : list_at(described, "Tags")) tags[text_at(tag, "Key")] = text_at(tag, "Value");
  return tags;
}

std::unique_ptr<Machine> make_machine(const Placement& place, const NodeOptions& options) {
  if (options.kind == NodeKind::kSystemd) return make_container(place, options);
  if (options.kind == NodeKind::kMachines) return make_virtual_machine(place, options);
  return std::make_unique<Node>(place, options);
}

// Whether it has nothing left to do before its end: its lifecycle hook is completed, or its containers run elsewhere.
bool has_left(const ManagedNode& kept, bool completed_hook, Duration now) {
  Machine& node = *kept.machine;
  if (!node.health()) return !node.up() || !kept.responded_at || now - *kept.responded_at >= kAgentPatience;
  if (completed_hook || node.instance().role == "etcd") return completed_hook;
  return !node.health()->contains("containers") || flag_at((*node.health())["containers"], "empty");
}

}  // namespace

std::string record_path(const std::string& directory) {
  return directory + "/lab.json";
}

struct Hub::Impl {
 public:
  Impl(const node::ProgramEffects& effects, HubOptions options)
      : effects_(effects),
        options_(std::move(options)),
        log_(effects.clock, "lab"),
        aws_log_(effects.clock, "aws", LogLevel::kWarn),
        wires_(effects.loop),
        api_(effects.loop, emulator_command(options_.directory, options_.emulator)),
        services_(effects.loop, {options_.nodes.scripts + "/services"}),
        server_(effects.loop, effects.network,
                [this](const node::PageRequest& request) { return controls_->respond(request); }),
        stop_(effects.loop) {}

  int run() {
    if (const Status<FileError> written = prepare_emulator(effects_.files, options_.directory); !written.ok()) {
      log_.write(LogLevel::kError, written.error().message);
      return 1;
    }
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigprocmask(SIG_BLOCK, &signals, nullptr);
    signal(SIGPIPE, SIG_IGN);
    const int signal_fd = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    effects_.network.set_wakeup(signal_fd, [this, signal_fd] {
      signalfd_siginfo received;
      while (read(signal_fd, &received, sizeof(received)) == sizeof(received)) stop_.set();
    });
    effects_.loop.spawn(begin());
    effects_.loop.run(until_stopped());
    effects_.network.set_wakeup(-1, nullptr);
    ::close(signal_fd);
    effects_.loop.drop_tasks();
    return code_;
  }

 private:
  Task<void> until_stopped() { co_await stop_; }

  void give_up(const std::string& why) {
    log_.write(LogLevel::kError, why);
    code_ = 1;
    stop_.set();
  }

  // A hub that nobody knows of would live on: whoever started it says so by writing its record.
  Task<bool> is_recorded() {
    const Duration end = effects_.clock.monotonic() + kRecordPatience;
    while (!effects_.files.exists(record_path(options_.directory))) {
      if (effects_.clock.monotonic() >= end) co_return false;
      co_await effects_.loop.sleep(std::chrono::milliseconds(20));
    }
    co_return true;
  }

  // Polls until the emulator listens. A request gets all the remaining time: the emulator also serves abandoned ones,
  // one at a time, so on a busy machine each retry would wait longer than the last.
  Task<Status<>> wait_for_emulator() {
    const Duration end = effects_.clock.monotonic() + kApiPatience;
    for (Duration left = kApiPatience; left > Duration::zero(); left = end - effects_.clock.monotonic()) {
      const std::string exit = co_await api_.last_exit();
      if (!exit.empty()) co_return Failure{"the AWS emulator has exited: " + exit};
      HttpRequest request;
      request.url = std::string(kApiUrl) + "/moto-api/config";
      request.timeout = left;
      request.use_proxy = false;
      const HttpResult response = co_await effects_.network.send(std::move(request));
      if (response.ok() && response->status / 100 == 2) co_return Status<>{};
      co_await effects_.loop.sleep(std::chrono::milliseconds(50));
    }
    co_return Failure{"timed out waiting for the AWS emulator"};
  }

  Task<void> begin() {
    const bool recorded = co_await is_recorded();
    if (!recorded) {
      give_up("timed out waiting for " + record_path(options_.directory));
      co_return;
    }
    Status<> done = wires_.start();
    if (done.ok()) done = api_.launch();
    if (done.ok() && options_.nodes.kind != NodeKind::kPlain) done = services_.launch();
    if (done.ok()) done = co_await wait_for_emulator();
    if (!done.ok()) {
      give_up(done.error().message);
      co_return;
    }
    aws::SessionSettings settings;
    settings.config.max_retries = 1;
    const aws::SessionEffects effects{effects_.loop, effects_.network, effects_.files, effects_.random,
                                      models_,       processes_,       aws_log_};
    aws::Environment environment = aws::process_environment();
    Result<std::unique_ptr<aws::Session>> opened =
        co_await aws::Session::open(effects, std::move(settings), std::move(environment));
    if (!opened.ok()) {
      give_up(opened.error().message);
      co_return;
    }
    session_ = std::move(*opened);
    Json none = Json::object();
    const std::string sts = "sts";
    const std::string operation = "GetCallerIdentity";
    const aws::ApiResult identity = co_await session_->client().call(sts, operation, std::move(none));
    if (!identity.ok()) {
      give_up("reading the caller identity: " + identity.error().describe());
      co_return;
    }
    account_ = text_at(*identity, "Account");
    if (options_.emulator.applications) {
      options_.nodes.registry = fmt::format("{}.dkr.ecr.{}.amazonaws.com", account_, session_->region());
      options_.nodes.shared_folder = options_.directory + "/efs";
    }
    controls_.emplace(effects_.loop, effects_.files, session_->client(), wires_, groups_, nodes_, broken_, events_);
    done = server_.listen(kControlAddress);
    if (!done.ok()) {
      give_up("starting the lab's control server: " + done.error().message);
      co_return;
    }
    events_.add("the lab is up");
    while (!stop_.is_set()) {
      co_await look();
      Duration pause = kLook;
      co_await effects_.loop.sleep(pause);
    }
  }

  // ---- What the API says ----------------------------------------------------------------------------------------

  // The emulator's controls cost a fraction of what AWS's operations do, and are never stale.
  Task<Result<Json>> list(std::string control) {
    HttpRequest request;
    request.method = "POST";
    request.url = fmt::format("{}/{}?{}", kApiUrl, control, session_->region());
    request.use_proxy = false;
    const HttpResult response = co_await effects_.network.send(std::move(request));
    if (!response.ok()) co_return Failure{response.error().message};
    Json listed = checked_json(response->body);
    if (response->status != 200 || !listed.is_structured())
      co_return Failure{fmt::format("the AWS emulator responded with {}", response->status)};
    co_return listed;
  }

  Task<void> look() {
    const Result<Json> listed = co_await list("groups");
    if (!listed.ok()) {
      warnings_.warn("listing the Auto Scaling groups", listed.error().message);
    } else {
      warnings_.reset("listing the Auto Scaling groups");
      groups_.clear();
      for (const Json& each : *listed) {
        groups_[text_at(each, "Name")] = group_of(each);
        follow_tags(list_at(each, "Instances"));
      }
      co_await let_go();
      co_await follow_disks();
      co_await take_in();
    }
    TaskGroup looks(effects_.loop);
    for (auto& [id, kept] : nodes_) looks.add(kept.machine->poll());
    co_await looks.join();
    co_await report();
    if (options_.nodes.kind != NodeKind::kPlain && !services_.is_alive())
      warnings_.warn("the registry and the name server", "their processes have exited");
    tell_changes();
  }

  Task<void> follow_disks() {
    const Result<Json> listed = co_await list("disks");
    warnings_.check("listing the volumes", listed);
    if (listed.ok()) disks_.follow(*listed, groups_);
  }

  // Nodes for the instances that have none.
  Task<void> take_in() {
    std::vector<std::string> wanted;
    for (const auto& [name, group] : groups_) {
      for (const auto& [id, launched_from] : group.templates) {
        if (!nodes_.contains(id) && !broken_.contains(id) && disks_.knows(id)) wanted.push_back(id);
      }
    }
    if (wanted.empty()) co_return;
    Json filter{{"Name", "instance-id"}, {"Values", wanted}};
    Json params{{"Filters", Json::array({std::move(filter)})}};
    const std::string service = "ec2";
    const std::string operation = "DescribeInstances";
    const aws::ApiResult described = co_await session_->client().call_all(service, operation, std::move(params));
    if (!described.ok()) {
      warnings_.warn("listing the instances", described.error().describe());
      co_return;
    }
    warnings_.reset("listing the instances");
    for (const Json& reservation : list_at(*described, "Reservations")) {
      for (const Json& each : list_at(reservation, "Instances")) co_await add(each);
    }
  }

  Task<void> add(const Json& described) {
    Instance instance;
    instance.id = text_at(described, "InstanceId");
    instance.address = text_at(described, "PrivateIpAddress");
    const Group* group = group_with(groups_, instance.id);
    if (group == nullptr || instance.address.empty()) co_return;
    instance.group = group->name;
    instance.role = group->role;
    Json launch_template = group->templates.at(instance.id);
    const Status<> read = co_await read_launch(session_->client(), std::move(launch_template), &instance);
    warnings_.check("reading the launch template of " + instance.id, read);
    if (!read.ok()) co_return;  // the next poll tries again
    instance.tags = instance_tags(described);
    instance.image = text_at(described, "ImageId");
    instance.type = text_at(described, "InstanceType");
    if (described.contains("Placement")) instance.zone = text_at(described["Placement"], "AvailabilityZone");
    std::string id = instance.id;
    std::string name = fmt::format("{}-{}", instance.role, ++made_[instance.role]);
    events_.add(fmt::format("{} is launched: {} at {}", name, id, instance.address));
    const int limit = options_.nodes.kind == NodeKind::kPlain ? options_.nodes.memory_mib : 0;
    std::unique_ptr<Machine> node =
        make_machine({effects_, wires_, std::move(instance), name, folder_of(id), limit}, options_.nodes);
    Status<> started = disks_.equip(*node);
    if (started.ok()) started = node->start(account_, session_->region());
    if (!started.ok()) {
      (void)disks_.take_back(*node);
      broken_[id] = name + " cannot be created: " + started.error().message;
      events_.add(broken_[id]);
      co_return;
    }
    nodes_[id].machine = std::move(node);
  }

  std::string folder_of(const std::string& id) const { return options_.directory + "/nodes/" + id; }

  // Copies the instances' tags to their metadata, where their launch templates ask for that.
  void follow_tags(const Json& instances) {
    for (const Json& each : instances) {
      const auto kept = nodes_.find(text_at(each, "InstanceId"));
      if (kept != nodes_.end() && kept->second.machine->instance().tags_in_metadata)
        kept->second.machine->set_tags(instance_tags(each));
    }
  }

  // Restarts the timeout of a node's lifecycle hook after each heartbeat (terminations.py).
  void follow_heartbeats(const std::string& id, ManagedNode& kept) {
    const Result<std::string, FileError> count = effects_.files.read(folder_of(id) + "/heartbeats");
    if (!kept.leaves_until || !count.ok() || *count == kept.heartbeats) return;
    kept.heartbeats = *count;
    kept.leaves_until = effects_.clock.monotonic() + kept.hook_timeout;
    events_.add(kept.machine->name() + " has extended its lifecycle hook");
  }

  // Nodes whose groups list them no more, and those that a group is about to end.
  Task<void> let_go() {
    std::vector<std::string> over;
    const Duration now = effects_.clock.monotonic();
    for (auto& [id, kept] : nodes_) {
      Machine& node = *kept.machine;
      if (group_with(groups_, id) != nullptr) continue;
      follow_heartbeats(id, kept);
      // AWS deletes a group when its instances have ended.
      if (!groups_.contains(node.instance().group) || kept.leaves_address || kept.has_ended) {
        over.push_back(id);
      } else if (!kept.leaves_until) {
        if (effects_.files.exists(folder_of(id) + "/draining")) continue;  // load_balancers.py
        const Result<Duration> timeout = co_await hook_patience(node.instance());
        warnings_.check("reading the lifecycle hook of " + id, timeout);
        if (!timeout.ok()) continue;  // the next poll tries again
        kept.hook_timeout = *timeout;
        kept.leaves_until = now + kept.hook_timeout;
        node.announce_termination();
        events_.add(node.name() + " is being terminated by its group");
      } else if (has_left(kept, effects_.files.exists(folder_of(id) + "/completed"), now) ||
                 now >= *kept.leaves_until) {
        over.push_back(id);
      }
    }
    for (const std::string& id : over) {
      ManagedNode& kept = nodes_.at(id);
      kept.has_ended = kept.stays_down = true;
      kept.machine->kill();
      if (!disks_.take_back(*kept.machine)) continue;
      events_.add(kept.machine->name() + " is terminated");
      nodes_.erase(id);
    }
  }

  // How long the group's hook holds an instance back. AWS does that by itself; an API that ends instances at once does
  // not.
  Task<Result<Duration>> hook_patience(const Instance& instance) {
    Json params{{"AutoScalingGroupName", instance.group}};
    const std::string service = kAutoscaling;
    const std::string operation = "DescribeLifecycleHooks";
    const aws::ApiResult described = co_await session_->client().call(service, operation, std::move(params));
    if (!described.ok()) co_return Failure{described.error().describe()};
    Duration patience{0};
    for (const Json& hook : list_at(*described, "LifecycleHooks")) {
      if (text_at(hook, "LifecycleTransition") == "autoscaling:EC2_INSTANCE_TERMINATING")
        patience = std::chrono::seconds(hook.value("HeartbeatTimeout", 300));
    }
    co_return patience;
  }

  // Tells the groups of machines that have been down for long, and of those that are back.
  Task<void> report() {
    const Duration now = effects_.clock.monotonic();
    for (auto& [id, kept] : nodes_) {
      const bool up = kept.machine->up();
      if (up) {
        kept.down_since.reset();
      } else if (!kept.down_since) {
        kept.down_since = now;
      }
      const bool unhealthy = !up && now - *kept.down_since >= kUnhealthyAfter;
      if (unhealthy == kept.reported_unhealthy || kept.leaves_until) continue;
      kept.reported_unhealthy = unhealthy;
      HttpRequest request;
      request.method = "POST";
      request.url = fmt::format("{}/status-check?{}={}", kApiUrl, id, unhealthy ? "impaired" : "ok");
      request.use_proxy = false;
      const HttpResult told = co_await effects_.network.send(std::move(request));
      warnings_.check("reporting health", told.ok() ? Status<>() : Failure{told.error().message});
    }
  }

  void tell_changes() {
    std::string leader;
    for (auto& [id, kept] : nodes_) {
      Machine& node = *kept.machine;
      if (!node.up() && !kept.stays_down && !kept.leaves_until) {
        const Status<> booted = node.boot();
        kept.stays_down = !booted.ok();  // until "lab boot"
        events_.add(booted.ok() ? node.name() + " is booting again"
                                : node.name() + " cannot boot: " + booted.error().message);
      }
      if (node.health()) kept.responded_at = effects_.clock.monotonic();
      const bool well = node.healthy();
      if (kept.was_healthy.has_value() ? *kept.was_healthy != well : well) {
        events_.add(node.name() + (well ? " is healthy" : " is unhealthy"));
      }
      kept.was_healthy = well;
      if (leads_etcd(node)) leader = node.name();
    }
    if (!leader.empty() && leader != leader_) {
      events_.add(leader + " is the etcd leader");
      leader_ = leader;
    }
  }

  node::ProgramEffects effects_;
  HubOptions options_;
  node::Journal log_;
  node::Journal aws_log_;
  Wires wires_;
  node::ChildProcess api_;
  node::ChildProcess services_;  // the registry and the name server of nodes that boot
  node::HttpServer server_;
  Event stop_;
  aws::Models models_;
  node::NoProcesses processes_;
  std::unique_ptr<aws::Session> session_;
  std::string account_;
  Groups groups_;  // as the API listed them last
  ManagedNodes nodes_;
  BrokenNodes broken_;
  std::map<std::string, int> made_;  // nodes of each role so far
  EventLog events_{effects_.clock, log_};
  node::WarnOnce warnings_{log_};
  Disks disks_{effects_, options_.directory + "/disks", options_.nodes.kind, nodes_, events_, warnings_};
  std::optional<Controls> controls_;  // once there is a session
  std::string leader_;
  int code_ = 0;
};

Hub::Hub(const node::ProgramEffects& effects, HubOptions options)
    : impl_(std::make_unique<Impl>(effects, std::move(options))) {}
Hub::~Hub() = default;

int Hub::run() {
  return impl_->run();
}

}  // namespace terrace::lab
