#include "lab/wired_machine.h"

#include <signal.h>
#include <sys/wait.h>

#include "base/json_fields.h"
#include "lab/control_groups.h"
#include "node/runtime/supervisor.h"

namespace terrace::lab {

using Json = nlohmann::json;

namespace {

// While this file is in its folder, the emulated AWS lists a terminated instance in its group (terminations.py).
constexpr const char* kExistsMarker = "/exists";

}  // namespace

WiredMachine::WiredMachine(Placement place, Connection connection)
    : place_(std::move(place)),
      connection_(std::move(connection)),
      metadata_(effects().loop, effects().network, effects().random) {}

WiredMachine::~WiredMachine() {
  kill();
  place_.wires.remove(instance().id);
  (void)effects().files.remove(folder() + kExistsMarker);
}

Status<> WiredMachine::start(const std::string& account, const std::string& region) {
  const Status<> wired = place_.wires.add(instance().id, instance().address, connection_.wiring);
  if (!wired.ok()) return wired;
  Status<FileError> marked = effects().files.make_directories(folder());
  if (marked.ok()) marked = effects().files.write_atomic(folder() + kExistsMarker, "");
  if (!marked.ok()) return Failure{marked.error().message};
  describe_instance(account, region);
  const std::string port = connection_.wiring == Wiring::kRoutedMachine ? ":1338" : ":80";
  const Status<> served =
      metadata_.start(Wires::path_of(instance().id), Wires::local_address(connection_.wiring) + port);
  if (!served.ok()) return served;
  return boot();
}

void WiredMachine::describe_instance(const std::string& account, const std::string& region) {
  const Json identity = {{"accountId", account},
                         {"architecture", "x86_64"},
                         {"availabilityZone", instance().zone},
                         {"imageId", instance().image},
                         {"instanceId", instance().id},
                         {"instanceType", instance().type},
                         {"privateIp", instance().address},
                         {"region", region}};
  metadata_.set("dynamic/instance-identity/document", json_text(identity, 2));
  metadata_.set("meta-data/instance-id", instance().id);
  metadata_.set("meta-data/instance-type", instance().type);
  metadata_.set("meta-data/ami-id", instance().image);
  metadata_.set("meta-data/local-ipv4", instance().address);
  metadata_.set("meta-data/placement/availability-zone", instance().zone);
  metadata_.set("meta-data/placement/region", region);
  // EC2 Auto Scaling User Guide, "Retrieve the target lifecycle state through instance metadata".
  metadata_.set("meta-data/autoscaling/target-lifecycle-state", "InService");
  if (!instance().user_data.empty()) metadata_.set("user-data", instance().user_data);
  if (const std::optional<RoleCredentials>& role = instance().credentials) {
    // The emulated AWS lets no session expire.
    const Json credentials = {{"Code", "Success"},        {"Type", "AWS-HMAC"},
                              {"AccessKeyId", role->key}, {"SecretAccessKey", role->secret},
                              {"Token", role->token},     {"Expiration", "2099-01-01T00:00:00Z"}};
    metadata_.set("meta-data/iam/security-credentials/", role->role);
    metadata_.set("meta-data/iam/security-credentials/" + role->role, json_text(credentials, 2));
  }
  if (instance().tags_in_metadata) metadata_.set_tags(instance().tags);
}

Status<> WiredMachine::boot() {
  if (up()) return {};
  Contained process;
  const Status<> prepared = prepare_boot(&process);
  if (!prepared.ok()) return prepared;
  if (place_.memory_mib != 0) {
    const Result<std::string> members = limit_memory(instance().id, place_.memory_mib);
    if (!members.ok()) return Failure{members.error()};
    process.arguments.insert(process.arguments.begin(), {"/bin/sh", "-c", R"(echo 0 >"$0" && exec "$@")", *members});
  }
  process.directory = folder();
  process.log = log();
  process.network = Wires::path_of(instance().id);
  process.with_caller = true;
  const Result<pid_t> started = start_contained(process);
  if (!started.ok()) return Failure{started.error()};
  pid_ = *started;
  ++boots_;
  return {};
}

bool WiredMachine::up() {
  if (pid_ != 0 && ::waitpid(pid_, nullptr, WNOHANG) != 0) pid_ = 0;
  return pid_ != 0;
}

void WiredMachine::kill() {
  if (up()) {
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
    pid_ = 0;
  }
  health_.reset();
}

Status<> WiredMachine::attach(const Volume& volume) {
  const Status<> plugged = plug(volume);
  if (plugged.ok()) volumes_[volume.id] = volume;
  return plugged;
}

Result<bool> WiredMachine::detach(const std::string& id) {
  Result<bool> unplugged = unplug(volumes_.at(id));
  if (unplugged.ok() && *unplugged) volumes_.erase(id);
  return unplugged;
}

Result<int> WiredMachine::run_briefly(std::vector<std::string> command) const {
  command.insert(command.begin(), {"timeout", "--signal=KILL", "20"});
  node::ChildProcess process(effects().loop, std::move(command));
  const Status<> started = process.launch();
  if (!started.ok()) return Failure{started.error()};
  return process.wait();
}

Task<std::optional<Json>> WiredMachine::request_health() {
  HttpRequest request;
  request.url = connection_.health_url;
  request.timeout = connection_.poll_timeout;
  request.connect_timeout = std::chrono::seconds(1);
  request.open_socket = [network = Wires::path_of(instance().id)] {
    int socket = -1;
    (void)inside_network(network, [&] { socket = new_socket(); });
    return socket;
  };
  const HttpResult response = co_await effects().network.send(std::move(request));
  if (!response.ok()) co_return std::nullopt;
  Json document = checked_json(response->body);
  if (!document.is_object()) co_return std::nullopt;
  co_return document;
}

Task<void> WiredMachine::poll() {
  if (!up()) {
    health_.reset();
    co_return;
  }
  if (effects().clock.monotonic() < next_poll_) co_return;
  const int boot = boots_;
  std::optional<Json> said = co_await request_health();
  next_poll_ = effects().clock.monotonic() + connection_.poll_interval;
  // What it said before a power cut counts no more.
  if (!up() || boots_ != boot) said.reset();
  health_ = std::move(said);
}

}  // namespace terrace::lab
