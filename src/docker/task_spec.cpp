#include "docker/task_spec.h"

#include <algorithm>
#include <array>

#include "base/file_system.h"
#include "compose/labels.h"
#include "compose/syntax.h"
#include "docker/fields.h"
#include "docker/task_input.h"

namespace terrace::inline docker {

namespace {

using Json = nlohmann::json;

bool is_local_volume(const Mount& mount) {
  if (label_text(mount.labels, compose::kDisposableLabel) == "true") return false;
  const Json& driver = object_at(mount.volume_options, "DriverConfig");
  const std::string name = text_at(driver, "Name");
  const std::string type = text_at(object_at(driver, "Options"), "type");
  const bool is_elsewhere = type == "nfs" || type == "nfs4" || type == "efs" || type == "cifs" || type == "tmpfs";
  // A plugin may keep its data on the node, too.
  return !(name.empty() || name == "local") || !is_elsewhere;
}

// Sockets, devices and the kernel's files are not kept on a disk.
bool is_on_disk(const std::string& path) {
  return std::ranges::none_of(std::array{"/dev/", "/proc/", "/run/", "/sys/", "/var/run/"},
                              [&](const char* folder) { return (path + "/").starts_with(folder); });
}

Mount parse_mount(const Json& object) {
  Mount mount;
  const std::string type = text_at(object, "Type");
  if (!type.empty() && type != "bind") mount.type = type == "volume" ? Mount::kVolume : Mount::kOther;
  mount.source = text_at(object, "Source");
  mount.target = text_at(object, "Target");
  mount.is_read_only = flag_at(object, "ReadOnly");
  mount.volume_options = object_at(object, "VolumeOptions");
  mount.labels = string_map_at(mount.volume_options, "Labels");
  if (mount.type == Mount::kBind) mount.holds_data = !mount.is_read_only && is_on_disk(mount.source);
  if (mount.type == Mount::kVolume) mount.holds_data = is_local_volume(mount);
  if (mount.type == Mount::kBind) mount.folder = clean_path(mount.source);
  const Json& options = object_at(object_at(mount.volume_options, "DriverConfig"), "Options");
  if (mount.type == Mount::kVolume && compose::has_bind_option(text_at(options, "o")))
    mount.folder = clean_path(text_at(options, "device"));
  return mount;
}

void read_container_spec(const Json& container, TaskSpec& spec) {
  spec.has_container = !container.empty();
  spec.image = text_at(container, "Image");
  spec.labels = string_map_at(container, "Labels");
  spec.mounts = parse_each(list_at(container, "Mounts"), parse_mount);
  std::erase_if(spec.mounts, [](const Mount& each) {
    const bool is_input = each.source.empty() && each.labels.contains(kInputVolumeLabel);  // no data to keep
    return is_input || (each.source == kProbeFolder && each.is_read_only);
  });
  for (Mount& mount : spec.mounts) {
    if (spec.labels.contains(kDataRunLabel)) mount.holds_data = false;
    if (mount.holds_data)
      spec.volumes.insert((mount.source.empty() ? mount.target : mount.source).substr(0, kMaxVolumeNameBytes));
  }
  spec.command = strings_at(container, "Command");
  spec.arguments = strings_at(container, "Args");
  spec.environment = strings_at(container, "Env");
  for (const Json& each : list_at(container, "Secrets")) spec.secrets.insert(text_at(each, "SecretName"));
  for (const Json& each : list_at(container, "Configs")) spec.configs.insert(text_at(each, "ConfigName"));
  const Json& check = list_at(object_at(container, "Healthcheck"), "Test");
  spec.has_health_check = !check.empty() && check[0] != "NONE";
  spec.has_probe = check.size() > 1 && check[1] == kProbeProgram;
  if (container.contains("StopGracePeriod"))
    spec.stop_grace = std::chrono::nanoseconds(number_at(container, "StopGracePeriod"));
}

}  // namespace

Resources parse_resources(const Json& resources) {
  return {static_cast<int64_t>(number_at(resources, "NanoCPUs")),
          static_cast<int64_t>(number_at(resources, "MemoryBytes"))};
}

TaskSpec parse_task_spec(const Json& object) {
  TaskSpec spec;
  read_container_spec(object_at(object, "ContainerSpec"), spec);
  const Json& placement = object_at(object, "Placement");
  spec.constraints = strings_at(placement, "Constraints");
  spec.max_replicas = number_at(placement, "MaxReplicas");
  const Json& resources = object_at(object, "Resources");
  spec.reserved = parse_resources(object_at(resources, "Reservations"));
  spec.memory_limit = number_at(object_at(resources, "Limits"), "MemoryBytes");
  for (const Json& each : list_at(object, "Networks")) {
    spec.networks.insert(text_at(each, "Target"));
    for (const std::string& alias : strings_at(each, "Aliases")) spec.alias = alias;  // Docker appends the name
  }
  const Json& policy = object_at(object, "RestartPolicy");
  const std::string condition = text_at(policy, "Condition");
  if (condition == "none") spec.restart = RestartCondition::kNone;
  if (condition == "on-failure") spec.restart = RestartCondition::kOnFailure;
  spec.max_attempts = number_at(policy, "MaxAttempts");
  spec.has_restart_policy = !condition.empty();
  return spec;
}

}  // namespace terrace::inline docker
