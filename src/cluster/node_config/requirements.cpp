#include "cluster/node_config/requirements.h"

#include <algorithm>
#include <array>
#include <optional>

#include <fmt/format.h>

#include "cluster/node_config/words.h"

namespace terrace::cluster::node_config {

namespace {

struct Requirement {
  const char* programs;
  const char* key;
  const char* allowed;  // a pattern, or after "!" one of what is refused. A missing setting is an empty string
  const char* traits;   // that the node must all have
  const char* reason;   // what would happen otherwise
  const char* advice;
  Severity severity = Severity::kError;
};

constexpr const char* kRemove = "Remove the setting.";
constexpr const char* kRestore = "Restore the platform's unit, and put your changes into a drop-in.";
constexpr const char* kNoLogs = "The log driver would fail, and no container would start.";
constexpr const char* kMoreLogFiles = R"(Set it to "2" or more, or set "compress" to "false".)";
constexpr const char* kAddLogOption = "Add it to \"log-opts\".";
constexpr const char* kDiskMounts = "var-lib-docker.mount var-lib-etcd.mount opt-data.mount var-opt-data.mount";

// The traits: "swarm", "no-flannel" and "pinned" follow the cluster's values. The log driver's name is one, and
// "remote-logs" and "compressed-logs" describe it. "only-fd" is a Docker that has only the sockets of docker.socket.
// "updates" is a Zincati that is on. Earlier platforms lack "recent" and "volumes", and so these settings.
constexpr std::array kRequirements = {
    // Docker
    Requirement{"dockerd", "data-root", "|/var/lib/docker/*", "",
                "Images and volumes would miss their disks, and the agent would not find them.", kRemove},
    Requirement{"dockerd", "features.containerd-snapshotter", "false", "recent",
                "Docker 29 would keep images in /var/lib/containerd, on the system's disk.", "Set it to false."},
    Requirement{"dockerd", "storage-driver", "|overlay2", "",
                "Docker's disk has ext4, where other drivers do not start, or copy each layer.", kRemove},
    Requirement{"dockerd", "storage-opts", "", "", "overlay2 has no option on ext4, so Docker would not start.",
                kRemove},
    Requirement{"dockerd", "log-driver", "!none", "", "Backups would fail, because the agent reads their output.",
                kRemove},
    Requirement{"dockerd", "log-opts.cache-disabled", "!1|t|T|true|True|TRUE", "remote-logs",
                "Backups would fail, because the agent reads their output.", kRemove},
    Requirement{"dockerd", "log-opts.max-size", "!|-1", "recent json-file",
                "The logs of containers could fill Docker's disk.",
                R"(Add "log-opts": {"max-size": "10m", "max-file": "3"}.)"},
    Requirement{"dockerd", "log-opts.max-size", "!0+([.]0+)? ?[A-Za-z]*", "json-file", kNoLogs,
                "Write a size above 0."},
    Requirement{"dockerd", "log-opts.max-file", "!|1", "json-file compressed-logs", kNoLogs, kMoreLogFiles},
    Requirement{"dockerd", "log-opts.max-file", "!1", "local compressed-logs", kNoLogs, kMoreLogFiles},
    Requirement{"dockerd", "log-opts.gelf-address", ".+", "gelf", kNoLogs, kAddLogOption},
    Requirement{"dockerd", "log-opts.awslogs-group", ".+", "awslogs", kNoLogs, kAddLogOption},
    Requirement{"dockerd", "log-opts.splunk-url", ".+", "splunk", kNoLogs, kAddLogOption},
    Requirement{"dockerd", "log-opts.splunk-token", ".+", "splunk", kNoLogs, kAddLogOption},
    Requirement{"dockerd", "iptables", "!false", "", "Containers would reach nothing outside.", kRemove},
    Requirement{"dockerd", "ip-masq", "!false", "no-flannel", "Containers would reach nothing outside.", kRemove},
    Requirement{"dockerd", "ip-forward", "!false", "",
                "Containers reach nothing outside, unless the system turns forwarding on.", kRemove,
                Severity::kWarning},
    Requirement{"sysctl", "net.ipv4.ip_forward", "!0", "", "Containers would reach nothing outside.", kRemove},
    Requirement{"dockerd", "bridge", "!none", "swarm", "The agent's psql would not reach the database.", kRemove},
    Requirement{"dockerd", "live-restore", "!true", "swarm", "The node could not join the swarm.", kRemove},
    Requirement{"dockerd", "firewall-backend", "!nftables", "swarm", "The node could not join the swarm.", kRemove},
    Requirement{"dockerd", "userns-remap", "", "",
                "etcd, the proxy and backups could not use the node's network and files.", kRemove},
    Requirement{"dockerd", "rootless", "!true", "", "The system starts Docker as root.", kRemove},
    Requirement{"dockerd", "hosts", "|(.* )?(fd://|unix://(/(var/)?run/docker[.]sock)?)( .*)?", "",
                "The agent would not reach Docker.", "Add fd:// as a host."},
    Requirement{"dockerd", "ListenStream", "(.* )?((/var)?/run|%t)/docker[.]sock( .*)?", "only-fd",
                "The agent would not reach Docker.", "Add ListenStream=/run/docker.sock to docker.socket."},
    Requirement{"docker.service docker.socket containerd.service", "state", "!masked", "", "No container would run.",
                "Remove the empty file or the link."},
    // The updaters
    Requirement{"locksmithd", "REBOOT_STRATEGY", "off", "",
                "Flatcar would reboot by itself, without the lock, the drain, the window and a hold.",
                "Write REBOOT_STRATEGY=off in update.conf."},
    Requirement{"update_engine", "SERVER", R"(["']?disabled["']?)", "pinned",
                "A node would download updates despite os_version, and start one at its next reboot.",
                "Write SERVER=disabled in update.conf."},
    Requirement{"zincati", "updates.strategy", "fleet_lock", "updates",
                "Zincati would reboot without the lock, the drain, the window and a hold.",
                "Set it to \"fleet_lock\"."},
    Requirement{"zincati", "updates.fleet_lock.base_url", "http://(127[.]0[.]0[.]1|localhost):9977/?", "updates",
                "Zincati would not ask the agent before a reboot.", "Set it to \"http://127.0.0.1:9977/\"."},
    Requirement{"zincati", "updates.enabled", "false", "pinned", "A node would download updates despite os_version.",
                "Set it to false."},
    // The agent
    Requirement{"terraced.service", "state", "enabled", "", "The node would not join the cluster.", kRestore},
    Requirement{"terrace-configure.service", "state", "enabled", "",
                "Docker would start before a boot has applied its changes.", kRestore},
    Requirement{"terrace-etcd.service", "state", "!missing|masked", "", "etcd would not run.", kRestore},
    // The mounts
    Requirement{"terrace-disks.service", "state", "enabled", "", "A new node's disks would not be formatted.",
                kRestore},
    Requirement{kDiskMounts, "state", "!missing|masked", "", "The disk would not be mounted.", kRestore},
    Requirement{kDiskMounts, "Where", "!link", "", "systemd mounts nothing at a link.",
                "Remove the link at that path."},
    Requirement{"var-lib-docker.mount", "What", "/dev/disk/by-label/docker|LABEL=docker", "",
                "Docker's data would miss the disk that the agent watches.", "Write /dev/disk/by-label/docker."},
    Requirement{"var-lib-etcd.mount opt-data.mount var-opt-data.mount", "What", "/dev/disk/by-label/data|LABEL=data",
                "", "The data would miss the disk that is kept for it.", "Write /dev/disk/by-label/data."},
    Requirement{kDiskMounts, "Type", "|auto|ext4", "", "The mount fails, unless prepare-disks makes that file system.",
                "Write ext4; a disk with btrfs gets its own drop-in.", Severity::kWarning},
    Requirement{kDiskMounts, "Options", "!(.*,)?ro(,.*)?", "", "Nothing could be stored on the disk.", "Remove ro."},
    Requirement{"var-lib-docker.mount", "Options", "!(.*,)?noexec(,.*)?", "", "No container would start.",
                "Remove noexec."},
    Requirement{"var-opt-data.mount", "Options", "(.*,)?context=.*:container_file_t:.*", "",
                "SELinux would keep containers from their volumes.",
                "Add context=system_u:object_r:container_file_t:s0."},
    Requirement{"docker.service", "needs", "(.* )?var-lib-docker[.]mount( .*)?", "",
                "Without its own disk, Docker would fill the system's.",
                "Keep RequiresMountsFor=/var/lib/docker, and give your drop-in another name."},
    Requirement{"terrace-etcd.service", "needs", "(.* )?var-lib-etcd[.]mount( .*)?", "",
                "Without its disk, etcd would start with no data.", "Keep RequiresMountsFor=/var/lib/etcd."},
    Requirement{"terrace-data.target", "state", "enabled", "",
                "Without the data disk, applications would start with no data.", kRestore},
    Requirement{"terrace-data.target", "RequiredBy", "(.* )?docker[.]service( .*)?", "",
                "Without the data disk, applications would start with no data.", kRestore},
    Requirement{"terrace-data.target", "needs", "(.* )?(var-)?opt-data[.]mount( .*)?", "",
                "Without the data disk, applications would start with no data.", kRestore},
    Requirement{"terrace-data.target", "needs", "(.* )?var-lib-docker-volumes[.]mount( .*)?", "volumes",
                "Volumes would miss the data disk, and applications would start with no data.", kRestore},
    Requirement{"var-lib-docker-volumes.mount", "state", "!missing|masked", "", "Docker would not start.", kRestore},
    Requirement{"var-lib-docker-volumes.mount", "What", "(/var)?/opt/data/docker-volumes/?", "",
                "Volumes would miss the data disk, and applications would start with no data.", kRestore},
    Requirement{"var-lib-docker-volumes.mount", "Options", "(.*,)?r?bind(,.*)?", "", "The mount would fail.",
                "Add bind."},
    Requirement{"var-lib-docker-volumes.mount", "Options", "!(.*,)?ro(,.*)?", "", "Nothing could be stored in volumes.",
                "Remove ro."}};

// Returns the setting if it breaks the requirement.
std::optional<Given> fault_in(const FinalSettings& settings, const Requirement& requirement, const std::string& name) {
  const auto program = settings.programs.find(name);
  const auto is_true = [&](const std::string& trait) { return settings.traits.contains(trait); };
  if (program == settings.programs.end() || !std::ranges::all_of(words_of(requirement.traits), is_true))
    return std::nullopt;
  const GivenValues& values = program->second.values;
  const auto value_of = [&](const char* key) { return values.contains(key) ? values.at(key) : Given(); };
  // A unit that is not there has that one fault. The system has Docker's.
  const std::string state = value_of("state").value;
  const bool is_absent = state == "masked" || (state == "missing" && name != "docker.service");
  if (is_absent && std::string_view(requirement.key) != "state") return std::nullopt;
  Given given = value_of(requirement.key);
  const bool refuses = requirement.allowed[0] == '!';
  if (matches(given.value, requirement.allowed + (refuses ? 1 : 0)) != refuses) return std::nullopt;
  if (given.place.path.empty()) given.place = program->second.place;
  return given;
}

// Names no value, which may be a secret.
std::string fault_text(const std::string& program, const std::string& key, const std::string& value) {
  if (key == "state") return fmt::format("{} is {}.", program, value);
  if (key == "needs") return program + " does not require its mount.";
  return fmt::format(fmt::runtime(value.empty() ? "{} lacks the setting {}." : "{} can't have this value of {}."),
                     program, key);
}

}  // namespace

void check_requirements(const FinalSettings& planned, const FinalSettings& uploaded, std::vector<Problem>& all) {
  constexpr const char* kSummary = "The nodes' configuration changes what the platform relies on";
  Problems problems(all, kSummary, kSummary);
  for (const Requirement& requirement : kRequirements) {
    for (const std::string& program : words_of(requirement.programs)) {
      const std::optional<Given> fault = fault_in(planned, requirement, program);
      if (!fault) continue;
      const std::optional<Given> earlier = fault_in(uploaded, requirement, program);
      const bool is_new = !earlier || earlier->value != fault->value;
      problems.add(is_new && requirement.severity == Severity::kError, fault->place,
                   fmt::format("{} {} {}", fault_text(program, requirement.key, fault->value), requirement.reason,
                               requirement.advice));
    }
  }
}

}  // namespace terrace::cluster::node_config
