#include "lab/node.h"

#include <filesystem>
#include <map>

#include <fmt/format.h>
#include <signal.h>
#include <sys/wait.h>

#include "base/json_fields.h"
#include "lab/emulator.h"
#include "lab/namespaces.h"

namespace terrace::lab {

using Json = nlohmann::json;

namespace {

// While this file is in its folder, the emulated AWS lists a terminated instance in its group (terminations.py).
constexpr const char* kExistsMarker = "/exists";
constexpr Duration kPatience = std::chrono::seconds(2);
// Where the kernel counts what containers of the lab's nodes use (cgroups(7)): a group each, made by their engines.
constexpr const char* kControlGroups = "/terrace-lab/";

// What systemd does on a machine: the first stage, and the agent for as long as the machine is up.
constexpr const char* kInit = R"(
trap 'exit 0' TERM
until "$TERRACED" bootstrap -root="$ROOT" -supervisor=process; do sleep 1; done
while :; do
  "$TERRACED" run -root="$ROOT" -supervisor=process &
  wait $!
  sleep 1
done
)";

// A Docker Engine that finds nothing of the machine's: /run is the node's own, and no name is looked up anywhere, for
// engines ask an image's registry before each task. What an engine of an earlier boot left in /run is gone, as after a
// power cut. As on a real node, containers can mount the agent's /var/lib/terrace, and / with propagation.
constexpr const char* kDocker = R"(
mkdir -p "$ROOT/run" "$ROOT/var/lib/docker"
rm -rf "$ROOT/run/docker" "$ROOT/run/docker.pid" "$ROOT/run/docker.sock"
names=$(readlink -m /etc/resolv.conf)
echo nameserver 127.0.0.1 > "$ROOT/run/resolv.conf"
mount --bind "$ROOT/run" /run
case $names in
  /run/*) mkdir -p "${names%/*}" && cp /run/resolv.conf "$names" ;;
  *) mount --bind /run/resolv.conf "$names" ;;
esac
case $ROOT in
  /var/lib/*) ;;
  *) mount -t tmpfs lab /var/lib && mkdir -p /var/lib/terrace "$ROOT/var/lib/terrace" &&
     mount --bind "$ROOT/var/lib/terrace" /var/lib/terrace ;;
esac
mount --make-rshared /
while :; do
  dockerd --host=unix:///run/docker.sock --data-root="$ROOT/var/lib/docker" --exec-root=/run/docker \
    --pidfile=/run/docker.pid --cgroup-parent="$CGROUP" >> docker.log 2>&1
  sleep 1
done &
)";

// Loads the lab's images before the agent starts, and so before the node gets tasks. They stay until the disk is wiped.
constexpr const char* kPreload = R"(
if [ ! -e "$ROOT/var/lib/docker/preloaded" ]; then
  export DOCKER_HOST=unix:///run/docker.sock
  until docker version > /dev/null 2>&1; do sleep 0.2; done
  for archive in "$PRELOAD"/*; do
    docker load --quiet --input "$archive" || echo "lab: cannot load the images of $archive"
  done
  unset DOCKER_HOST
  touch "$ROOT/var/lib/docker/preloaded"
fi
)";

// All that a node of the lab can ask of systemd: a reboot, with which what is under /run goes.
constexpr const char* kSystemctl = R"(#!/bin/sh
[ "$1" = reboot ] || exit 1
rm -rf "{}/run"
kill -TERM 1
)";

// What stands in the place of a program on a node whose clock is wrong.
constexpr const char* kWithClock = R"(#!/bin/sh
PATH="{}"
exec "{}" lab with-clock -seconds={} "{}" "$@"
)";

}  // namespace

void forget_containers(const std::string& instance) {
  namespace fs = std::filesystem;
  std::error_code error;
  std::vector<fs::path> groups;
  const std::string root = "/sys/fs/cgroup";
  std::vector<fs::path> hierarchies = {root};
  for (const fs::directory_entry& each : fs::directory_iterator(root, error)) hierarchies.push_back(each.path());
  for (const fs::path& hierarchy : hierarchies) {
    const fs::path top = hierarchy.string() + kControlGroups + instance;
    if (!fs::is_directory(top, error)) continue;
    groups.push_back(top);
    for (const fs::directory_entry& each : fs::recursive_directory_iterator(top, error))
      if (each.is_directory(error)) groups.push_back(each.path());
  }
  // A group goes when it has none within it.
  for (auto group = groups.rbegin(); group != groups.rend(); ++group) fs::remove(*group, error);
}

Node::Node(const node::ProgramEffects& effects, Wires& wires, Instance instance, std::string name, std::string folder,
           NodeOptions options)
    : effects_(effects),
      wires_(wires),
      instance_(std::move(instance)),
      name_(std::move(name)),
      folder_(std::move(folder)),
      options_(std::move(options)),
      metadata_(effects.loop, effects.network, effects.random) {}

Node::~Node() {
  kill();
  wires_.remove(instance_.id);
  (void)effects_.files.remove(folder_ + kExistsMarker);
}

Status<std::string> Node::start(const std::string& account, const std::string& region) {
  const Status<std::string> wired = wires_.add(instance_.id, instance_.address);
  if (!wired.ok()) return wired;
  Status<FileError> marked = effects_.files.make_directories(folder_);
  if (marked.ok()) marked = effects_.files.write_atomic(folder_ + kExistsMarker, "");
  if (!marked.ok()) return Failure{marked.error().message};
  const Json identity = {{"accountId", account},
                         {"architecture", "x86_64"},
                         {"availabilityZone", instance_.zone},
                         {"imageId", instance_.image},
                         {"instanceId", instance_.id},
                         {"instanceType", instance_.type},
                         {"privateIp", instance_.address},
                         {"region", region}};
  metadata_.set("dynamic/instance-identity/document", identity.dump(2));
  metadata_.set("meta-data/instance-id", instance_.id);
  metadata_.set("meta-data/instance-type", instance_.type);
  metadata_.set("meta-data/ami-id", instance_.image);
  metadata_.set("meta-data/local-ipv4", instance_.address);
  metadata_.set("meta-data/placement/availability-zone", instance_.zone);
  metadata_.set("meta-data/placement/region", region);
  metadata_.set("meta-data/autoscaling/target-lifecycle-state", "InService");
  if (!instance_.user_data.empty()) metadata_.set("user-data", instance_.user_data);
  if (const std::optional<RoleCredentials>& role = instance_.credentials) {
    // The emulated AWS lets no session expire.
    const Json credentials = {{"Code", "Success"},        {"Type", "AWS-HMAC"},
                              {"AccessKeyId", role->key}, {"SecretAccessKey", role->secret},
                              {"Token", role->token},     {"Expiration", "2099-01-01T00:00:00Z"}};
    metadata_.set("meta-data/iam/security-credentials/", role->role);
    metadata_.set("meta-data/iam/security-credentials/" + role->role, credentials.dump(2));
  }
  const Status<std::string> served = metadata_.start(Wires::path_of(instance_.id));
  if (!served.ok()) return served;
  return boot();
}

// What lies first on the PATH of its processes.
Status<std::string> Node::write_tools(const std::string& folder) {
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  std::filesystem::create_directories(folder, error);
  std::map<std::string, std::string> tools = {{"systemctl", fmt::format(kSystemctl, disk())}};
  if (ahead_ != Duration(0)) {
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(ahead_).count();
    const std::string terrace = std::filesystem::read_symlink("/proc/self/exe", error).string();
    // The agent finds these tools, and among them an etcd with the same clock, which is found behind them.
    tools["terraced"] = fmt::format(kWithClock, folder + ":" + options_.path, terrace, seconds, options_.terraced);
    tools["etcd"] = fmt::format(kWithClock, options_.path, terrace, seconds, "etcd");
  }
  for (const auto& [name, text] : tools) {
    const Status<FileError> written = effects_.files.write_atomic(join_path(folder, name), text, 0755);
    if (!written.ok()) return Failure{written.error().message};
  }
  return {};
}

Status<std::string> Node::boot() {
  if (up()) return {};
  std::error_code error;
  std::filesystem::create_directories(disk(), error);
  if (error) return Failure{disk() + ": " + error.message()};
  const std::string tools = folder_ + "/bin";
  const Status<std::string> written = write_tools(tools);
  if (!written.ok()) return written;
  const std::string terraced = ahead_ == Duration(0) ? options_.terraced : tools + "/terraced";
  Contained contained;
  contained.arguments = {
      "/bin/sh", "-c",
      fmt::format("{}{}{}", options_.containers ? kDocker : "", options_.preload.empty() ? "" : kPreload, kInit)};
  contained.environment = {"PATH=" + tools + ":" + options_.path,
                           "TERRACED=" + terraced,
                           "ROOT=" + disk(),
                           api_variable_of_nodes(),
                           std::string("CGROUP=") + kControlGroups + instance_.id,
                           "PRELOAD=" + options_.preload};
  contained.directory = folder_;
  contained.log = log();
  contained.network = Wires::path_of(instance_.id);
  contained.with_caller = true;
  const Result<pid_t, std::string> started = start_contained(contained);
  if (!started.ok()) return Failure{started.error()};
  pid_ = *started;
  ++boots_;
  return {};
}

bool Node::up() {
  if (pid_ != 0 && ::waitpid(pid_, nullptr, WNOHANG) != 0) pid_ = 0;
  return pid_ != 0;
}

void Node::kill() {
  if (up()) {
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
    pid_ = 0;
  }
  health_.reset();
}

Status<std::string> Node::wipe() {
  kill();
  std::error_code error;
  std::filesystem::remove_all(disk(), error);
  if (error) return Failure{disk() + ": " + error.message()};
  return boot();
}

Status<std::string> Node::request_reboot() {
  const std::string folder = disk() + "/run";
  const Status<FileError> made = effects_.files.make_directories(folder);
  const Status<FileError> written = effects_.files.write_atomic(folder + "/reboot-required", "");
  if (!made.ok() || !written.ok()) return Failure{folder + ": it cannot be written"};
  return {};
}

Task<std::optional<Json>> Node::ask() {
  HttpRequest request;
  request.url = "http://127.0.0.1:9977/health";
  request.connect_timeout = request.timeout = kPatience;
  request.open_socket = [network = Wires::path_of(instance_.id)] {
    int socket = -1;
    (void)inside_network(network, [&] { socket = new_socket(); });
    return socket;
  };
  const HttpResult response = co_await effects_.network.send(std::move(request));
  if (!response.ok()) co_return std::nullopt;
  Json document = checked_json(response->body);
  if (!document.is_object()) co_return std::nullopt;
  co_return document;
}

Task<void> Node::poll() {
  if (!up()) {
    health_.reset();
    co_return;
  }
  const int boot = boots_;
  std::optional<Json> said = co_await ask();
  // What it said before a power cut counts no more.
  if (!up() || boots_ != boot) said.reset();
  health_ = std::move(said);
}

}  // namespace terrace::lab
