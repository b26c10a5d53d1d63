#include "node/apps/volumes/users.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include "base/file_system.h"
#include "base/json_fields.h"
#include "compose/cron.h"
#include "compose/labels.h"
#include "compose/syntax.h"
#include "node/apps/tasks/balance.h"
#include "node/apps/tasks/placement.h"
#include "node/apps/tasks/volumes.h"
#include "node/docker/fields.h"

namespace terrace::node {

namespace {

// Returns what placement needs to know of the service that Docker will make of a Compose service.
Service planned_service(const nlohmann::json& document, const std::string& app, const std::string& name,
                        const Scales& scales) {
  const nlohmann::json& written = document.at("services").at(name);
  const nlohmann::json& deploy = object_at(written, "deploy");
  const nlohmann::json& reserved = object_at(object_at(deploy, "resources"), "reservations");
  Service service{.app = app, .name = name, .labels = string_map_at(deploy, "labels")};
  service.labels[kDeployLabel] = "";
  service.task = mounts_in(app, document, written);
  service.task.constraints = strings_at(object_at(deploy, "placement"), "constraints");
  service.task.max_replicas = number_at(object_at(deploy, "placement"), "max_replicas_per_node");
  service.task.reserved = {static_cast<int64_t>(std::strtod(text_at(reserved, "cpus").c_str(), nullptr) * 1e9),
                           compose::parse_bytes(text_at(reserved, "memory")).value_or(0)};
  for (const nlohmann::json& port : list_at(written, "ports")) {
    if (text_at(port, "mode") == "host")
      service.ports.push_back({0, number_at(port, "published"), port.value("protocol", "tcp"), true});
  }
  uint64_t replicas = deploy.contains("replicas") ? number_at(deploy, "replicas") : 1;
  if (scales.contains(name)) replicas = scales.at(name);
  if (service.labels.contains(compose::kMigrationLabel) || service.labels.contains(compose::kScheduleLabel)) {
    service.labels[kIdleLabel] = "true";
  } else if (text_at(deploy, "mode").starts_with("global")) {
    service.mode = ServiceMode::kGlobal;
  } else if (text_at(deploy, "mode") == "replicated-job") {
    service.mode = ServiceMode::kReplicatedJob;
    service.completions = replicas;
  } else {
    service.replicas = replicas;
  }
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
  user.is_idle = service.labels.contains(kIdleLabel);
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

VolumeUsers users_in(const nlohmann::json& document, const std::string& app, const Scales& scales) {
  std::vector<Service> services;
  for (const auto& [name, service] : object_at(document, "services").items())
    services.push_back(planned_service(document, app, name, scales));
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

}  // namespace terrace::node
