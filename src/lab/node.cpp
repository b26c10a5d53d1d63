#include "lab/node.h"

#include <filesystem>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "lab/control_groups.h"
#include "lab/emulator.h"
#include "lab/folder_disk.h"

namespace terrace::lab {

namespace {

// What systemd does on a machine: the first stage, and the agent for as long as the machine is up. The files in /update
// stand in for a staged update, which boots unless /update-kept-out exists.
constexpr const char* kBootstrap = R"(
trap 'exit 0' TERM
[ ! -d "$ROOT/update" ] || [ -e "$ROOT/update-kept-out" ] || { cp -R "$ROOT/update/." "$ROOT" && rm -r "$ROOT/update"; }
[ ! -e "$ROOT/etc/rc.local" ] || sh "$ROOT/etc/rc.local"
until "$TERRACED" bootstrap -root="$ROOT" -supervisor=process; do sleep 1; done
)";
constexpr const char* kAgent = R"(
while :; do
  "$TERRACED" run -root="$ROOT" -supervisor=process &
  wait $!
  sleep 1
done
)";

// A Docker Engine that finds nothing of the machine's: /run is the node's own, and no name is looked up anywhere, for
// engines ask an image's registry before each task. What an engine of an earlier boot left in /run is gone, as after a
// power cut. As on a real node, containers can mount the agent's /var/lib/terrace, and / with propagation.
constexpr const char* kDockerMounts = R"(
mkdir -p "$ROOT/run" "$ROOT/var/lib/docker"
rm -rf "$ROOT/run/docker" "$ROOT/run/docker.pid" "$ROOT/run/docker.sock" "$ROOT/run/terrace/booted"
names=$(readlink -m /etc/resolv.conf)
echo nameserver 127.0.0.1 > "$ROOT/run/resolv.conf"
mount --bind "$ROOT/run" "$ROOT/run" && mount --make-shared "$ROOT/run" # the agent looks for Docker's mounts there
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
if [ -n "$REGISTRY" ]; then
  printf '127.0.0.1 localhost\n%s %s\n' "$HUB" "$REGISTRY" > /run/hosts && mount --bind /run/hosts /etc/hosts
fi
mount --make-rshared /
)";

// The first stage has written the platform's daemon.json by now. Docker waits for its data disk (folder_disk.h).
constexpr const char* kDocker = R"(
settings=$ROOT/etc/docker/daemon.json
[ -s "$settings" ] || { settings=/run/daemon.json && echo '{}' > $settings; }
if [ -x bin/data-disk ]; then bin/data-disk boot; else touch /run/data-ready; fi
while :; do
  rm -f /run/docker-idle
  [ -e /run/data-ready ] || { touch /run/docker-idle; sleep 0.2; continue; }
  dockerd --host=unix:///run/docker.sock --data-root="$ROOT/var/lib/docker" --exec-root=/run/docker \
    --pidfile=/run/docker.pid --cgroup-parent="$CGROUP" ${REGISTRY:+"--insecure-registry=$REGISTRY"} \
    --config-file="$settings" >> docker.log 2>&1
  [ ! -e /run/data-ready ] || sleep 1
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

// Flatcar's update engine. It keeps what it has staged until a reset. Then it fetches /channel, or else the same again.
constexpr const char* kUpdateEngine = R"(#!/bin/sh
cd "{}" || exit
case $1 in
  -reset_status) exec touch run/update-reset ;;
  -check_for_update)
    [ -e run/update-reset ] || exit 0
    rm -f update-kept-out
    [ ! -d channel ] || {{ rm -rf update && cp -R channel update; }}
    rm run/update-reset
    exec touch run/reboot-required ;;
esac
[ -e update/etc/os-release ] && [ ! -e run/update-reset ] || exec echo CURRENT_OP=UPDATE_STATUS_IDLE
. update/etc/os-release
printf 'CURRENT_OP=UPDATE_STATUS_UPDATED_NEED_REBOOT\nNEW_VERSION=%s\n' "$VERSION_ID"
)";

// Flatcar's tools for the priorities of its two partitions, under three names. The disk is NVMe, as on EC2.
constexpr const char* kPartitionTools = R"(#!/bin/sh
cd "{}" || exit
case "$(basename "$0") $*" in
  "flatcar-setgoodroot ") touch update-kept-out ;;
  "rootdev -s /usr") echo /dev/nvme0n1p3 ;;
  "cgpt find -n -t flatcar-usr /dev/nvme0n1") printf '3\n4\n' ;;
  "cgpt prioritize -i 4 /dev/nvme0n1") rm -f update-kept-out ;;
  *) exit 1 ;;
esac
)";

// The nodes share this machine's processors. With these settings, Docker and etcd wake fewer threads and collect
// garbage less often. A node with a memory limit keeps Go's defaults, so that it needs as much memory as a real one.
std::vector<std::string> go_settings(const NodeOptions& options) {
  if (options.memory_mib != 0) return {};
  return {"GOMAXPROCS=1", "GOGC=400"};
}

// Gives etcd those settings. The agent passes on only PATH.
constexpr const char* kEtcd = R"(#!/bin/sh
exec env PATH="{}" {} etcd "$@"
)";

// What stands in the place of a program on a node whose clock is wrong.
constexpr const char* kWithClock = R"(#!/bin/sh
PATH="{}"
exec "{}" lab with-clock -seconds={} "{}" "$@"
)";

}  // namespace

Node::Node(const Placement& place, NodeOptions options)
    : WiredMachine(place, {Wiring::kDirect, "http://127.0.0.1:9977/health", Duration(0), std::chrono::seconds(2)}),
      options_(std::move(options)) {}

// What lies first on the PATH of its processes.
Status<> Node::write_tools(const std::string& folder) {
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  std::filesystem::create_directories(folder, error);
  std::map<std::string, std::string> tools = {{"systemctl", fmt::format(kSystemctl, disk())},
                                              {"update_engine_client", fmt::format(kUpdateEngine, disk())}};
  for (const char* name : {"flatcar-setgoodroot", "rootdev", "cgpt"})
    tools[name] = fmt::format(kPartitionTools, disk());
  if (has_data_disk()) tools["data-disk"] = data_disk_program(WiredMachine::folder());
  tools["etcd"] = fmt::format(kEtcd, options_.path, joined(go_settings(options_), " "));
  if (ahead_ != Duration(0)) {
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(ahead_).count();
    const std::string terrace = std::filesystem::read_symlink("/proc/self/exe", error).string();
    // The agent finds these tools, and among them an etcd with the same clock, which is found behind them.
    tools["terraced"] = fmt::format(kWithClock, folder + ":" + options_.path, terrace, seconds, options_.terraced);
    tools["etcd"] = fmt::format(kWithClock, options_.path, terrace, seconds, "etcd");
  }
  for (const auto& [name, text] : tools) {
    const Status<FileError> written = effects().files.write_atomic(join_path(folder, name), text, 0755);
    if (!written.ok()) return Failure{written.error().message};
  }
  return {};
}

Status<> Node::prepare_boot(Contained* process) {
  std::error_code error;
  std::filesystem::create_directories(disk(), error);
  if (error) return Failure{disk() + ": " + error.message()};
  const std::string tools = folder() + "/bin";
  const Status<> written = write_tools(tools);
  if (!written.ok()) return written;
  const std::string terraced = ahead_ == Duration(0) ? options_.terraced : tools + "/terraced";
  process->arguments = {
      "/bin/sh", "-c",
      fmt::format("{}{}{}{}{}", options_.containers ? kDockerMounts : "", kBootstrap,
                  options_.containers ? kDocker : "", options_.preload.empty() ? "" : kPreload, kAgent)};
  process->environment = {"PATH=" + tools + ":" + options_.path,
                          "TERRACED=" + terraced,
                          "ROOT=" + disk(),
                          api_variable_of_nodes(),
                          fmt::format("TERRACE_ROLE_ADDRESS={}", kRoleAddress),
                          "TERRACE_SHARED_FOLDER=" + options_.shared_folder,
                          "REGISTRY=" + options_.registry,
                          fmt::format("HUB={}", kHubAddress),
                          "CGROUP=" + control_group_of(instance().id),
                          "PRELOAD=" + options_.preload};
  for (const std::string& setting : go_settings(options_)) process->environment.push_back(setting);
  return {};
}

Status<> Node::plug(const Volume& volume) {
  if (!has_data_disk() || volume.device == "xvda" || volume.device == "xvdb" || volumes().contains(volume.id))
    return {};
  std::error_code error;
  std::filesystem::create_directories(directory_of(link_to(volume)), error);
  if (!error) std::filesystem::create_directory_symlink(volume.path, link_to(volume), error);
  if (error) return Failure{link_to(volume) + ": " + error.message()};
  return {};
}

Result<bool> Node::unplug(const Volume& volume) {
  const Result<std::string, FileError> mounted = effects().files.read(folder() + "/mounted");
  if (!mounted.ok() && !mounted.error().not_found()) return Failure{mounted.error().message};
  if (mounted.ok() && trim(*mounted) == volume.id) {
    if (up()) return false;
    const Result<int> status = run_briefly({folder() + "/bin/data-disk", "unmount"});
    if (!status.ok() || *status != 0) return Failure{"cannot take Docker's volumes out of " + disk()};
  }
  std::error_code error;
  std::filesystem::remove(link_to(volume), error);
  if (error) return Failure{link_to(volume) + ": " + error.message()};
  return true;
}

Pause Node::pause() const {
  const std::string containers = control_group_of(instance().id);
  return Pause{freeze_command(containers, true), freeze_command(containers, false)};
}

Status<> Node::set_clock(Duration ahead) {
  ahead_ = ahead;
  return {};
}

Status<> Node::set_missing_disks(const std::vector<std::string>& /*uses*/) {
  return Failure{std::string(
      "The nodes of this lab store their data in folders and have no disks. Use a lab with -systemd or -machines.")};
}

Status<> Node::wipe() {
  kill();
  std::error_code error;
  std::filesystem::remove_all(disk(), error);
  if (error) return Failure{disk() + ": " + error.message()};
  return boot();
}

Status<> Node::request_reboot() {
  const std::string folder = disk() + "/run";
  const Status<FileError> made = effects().files.make_directories(folder);
  const Status<FileError> written = effects().files.write_atomic(folder + "/reboot-required", "");
  if (!made.ok() || !written.ok()) return Failure{folder + ": it cannot be written"};
  return {};
}

}  // namespace terrace::lab
