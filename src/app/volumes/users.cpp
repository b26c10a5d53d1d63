#include "app/volumes/users.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "base/file_system.h"
#include "base/json_fields.h"
#include "compose/labels.h"
#include "compose/stack/stack.h"
#include "docker/placement.h"

namespace terrace::inline app {

namespace {

// Converts a mount of a Compose file to Docker's.
nlohmann::json docker_mount(const std::string& app, const Composition& composition, const AppMount& mount) {
  const char* type = mount.type == AppMount::kBind ? "bind" : mount.type == AppMount::kVolume ? "volume" : "other";
  nlohmann::json converted{
      {"Type", type}, {"Source", mount.source}, {"Target", mount.target}, {"ReadOnly", mount.is_read_only}};
  if (mount.type != AppMount::kVolume || mount.source.empty()) return converted;
  const nlohmann::json& definition = object_at(object_at(composition.document, "volumes"), mount.source.c_str());
  if (compose::is_shared_volume(definition)) converted["Type"] = "shared";  // also before its listing is applied
  converted["Source"] = docker_name(app, mount.source, definition);
  converted["VolumeOptions"] = {
      {"Labels", object_at(definition, "labels")},
      {"DriverConfig", {{"Name", text_at(definition, "driver")}, {"Options", object_at(definition, "driver_opts")}}}};
  return converted;
}

// Returns what placement needs to know of the service that Docker will make of a Compose service.
Service planned_service(const std::string& app, const Composition& composition, const std::string& name,
                        const AppService& written, uint64_t replicas) {
  Service service{.app = app, .name = name, .labels = written.labels};
  service.labels[kDeployLabel] = "";
  service.task = mounts_in(app, composition, written);
  service.task.constraints = written.constraints;
  service.task.max_replicas = written.max_per_node;
  service.task.reserved = written.reserved;
  for (const AppPort& port : written.ports) {
    if (port.is_host_mode) service.ports.push_back({0, static_cast<uint64_t>(port.published), port.protocol, true});
  }
  if (written.is_idle()) {
    service.labels[kIdleLabel] = "true";
    return service;
  }
  service.mode = written.mode;
  (service.is_job() ? service.completions : service.replicas) = replicas;
  if (composition.sharing.contains(name) && replicas <= max_tasks_per_node(service))
    service.labels.emplace(compose::kColocateLabel, "true");
  return service;
}

VolumeUser user_of(const Service& service, const std::set<std::string>& written) {
  VolumeUser user{service.app, service.name};
  for (const Mount& mount : service.task.mounts) {
    const std::string name = mount.source.substr(0, kMaxVolumeNameBytes);
    if (!written.contains(name)) continue;
    user.volumes.insert(name);
    user.mounts[clean_path(mount.target)] = name;
  }
  user.replicas = service.is_job() ? std::min<uint64_t>(service.completions, 1) : wanted_replicas(service);
  user.constraints = service.own_constraints();
  user.reserved = service.task.reserved;
  user.ports = host_ports(service);
  user.per_node = max_tasks_per_node(service);
  user.is_idle = service.labels.contains(kIdleLabel) || service.labels.contains(kDoneLabel);
  user.is_colocated = label_text(service.labels, compose::kColocateLabel) == "true";
  return user;
}

}  // namespace

bool is_named_volume(const std::string& name) {
  const auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '.' || c == '-'; };
  return name.size() < kMaxVolumeNameBytes && std::isalnum(static_cast<unsigned char>(name[0])) != 0 &&
         std::ranges::all_of(name, is_allowed);
}

uint64_t wanted_replicas(const Service& service) {
  if (service.labels.contains(kDoneLabel)) return 0;
  return service.labels.contains(kStoppedLabel) ? label_number(service.labels, kStoppedLabel)
                                                : chosen_replicas(service);
}

VolumeUsers users_in(const std::vector<Service>& services, const std::string& app) {
  std::vector<const Service*> own;
  std::set<std::string> written;  // a service that only reads a folder follows the one that writes it
  for (const Service& service : services) {
    if (service.app != app || service.is_global() || !service.labels.contains(kDeployLabel)) continue;
    own.push_back(&service);
    for (const Mount& mount : service.task.mounts) {
      if (mount.holds_data && !mount.source.empty()) written.insert(mount.source.substr(0, kMaxVolumeNameBytes));
    }
  }
  VolumeUsers users;
  if (written.empty()) return users;
  std::ranges::sort(own, {}, &Service::name);
  for (const Service* service : own) {
    if (VolumeUser user = user_of(*service, written); !user.volumes.empty()) users.push_back(std::move(user));
  }
  return users;
}

TaskSpec mounts_in(const std::string& app, const Composition& composition, const AppService& service) {
  nlohmann::json spec;
  for (const AppMount& mount : service.mounts)
    spec["ContainerSpec"]["Mounts"].push_back(docker_mount(app, composition, mount));
  return parse_task_spec(spec);
}

std::set<std::string> written_volumes_of(const TaskSpec& task) {
  std::set<std::string> volumes;
  for (const Mount& mount : task.mounts) {
    if (mount.holds_data && !mount.is_read_only) volumes.insert(mount.source.empty() ? mount.target : mount.source);
  }
  return volumes;
}

VolumeUsers users_in(const Composition& composition, const std::string& app, const Scales& scales) {
  std::vector<Service> services;
  for (const auto& [name, service] : read_services(composition)) {
    const uint64_t replicas = scales.contains(name) ? scales.at(name) : service.replicas;
    services.push_back(planned_service(app, composition, name, service, replicas));
  }
  return users_in(services, app);
}

const VolumeUser* find_user(const VolumeUsers& users, const std::string& name) {
  const auto found = std::ranges::find(users, name, &VolumeUser::name);
  return found == users.end() ? nullptr : &*found;
}

std::set<std::string> volumes_of(const VolumeUsers& users) {
  std::set<std::string> volumes;
  for (const VolumeUser& user : users) volumes.insert(user.volumes.begin(), user.volumes.end());
  return volumes;
}

std::set<std::string> names_of(const VolumeUsers& users) {
  std::set<std::string> names;
  for (const VolumeUser& user : users) names.insert(user.name);
  return names;
}

std::vector<VolumeUsers> groups_of(const VolumeUsers& users) {
  std::map<std::string, std::vector<const VolumeUser*>> sharing;  // by volume
  for (const VolumeUser& user : users) {
    for (const std::string& volume : user.volumes) {
      if (is_named_volume(volume)) sharing[volume].push_back(&user);
    }
  }
  std::vector<VolumeUsers> groups;
  std::set<const VolumeUser*> seen;
  for (const VolumeUser& first : users) {
    if (!seen.insert(&first).second) continue;
    VolumeUsers& group = groups.emplace_back();
    for (std::vector<const VolumeUser*> open = {&first}; !open.empty();) {
      group.push_back(*open.back());
      open.pop_back();
      for (const std::string& volume : group.back().volumes) {
        for (const VolumeUser* other : std::exchange(sharing[volume], {})) {
          if (seen.insert(other).second) open.push_back(other);
        }
      }
    }
  }
  return groups;
}

}  // namespace terrace::inline app
