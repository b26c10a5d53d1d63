#include "node/apps/service.h"

#include <array>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

// Keys that swarm mode silently ignores, or rejects without naming them.
constexpr std::array kIgnored = {"blkio_config",
                                 "cgroup",
                                 "cgroup_parent",
                                 "cgroupns_mode",
                                 "cpu_count",
                                 "cpu_percent",
                                 "cpu_period",
                                 "cpu_quota",
                                 "cpu_rt_period",
                                 "cpu_rt_runtime",
                                 "cpu_shares",
                                 "cpuset",
                                 "devices",
                                 "domainname",
                                 "device_cgroup_rules",
                                 "external_links",
                                 "gpus",
                                 "group_add",
                                 "ipc",
                                 "mac_address",
                                 "mem_swappiness",
                                 "memswap_limit",
                                 "network_mode",
                                 "oom_kill_disable",
                                 "pid",
                                 "post_start",
                                 "pre_stop",
                                 "privileged",
                                 "runtime",
                                 "security_opt",
                                 "shm_size",
                                 "storage_opt",
                                 "userns_mode",
                                 "uts",
                                 "volume_driver"};
// Keys that only `docker compose` uses, or whose effect is the default here.
constexpr std::array kElsewhere = {"annotations", "attach", "container_name", "depends_on",  "develop",
                                   "expose",      "links",  "platform",       "pull_policy", "restart"};

Json take(Json& object, const char* key) {
  const auto found = object.find(key);
  if (found == object.end()) return nullptr;
  Json value = std::move(*found);
  object.erase(found);
  return value;
}

// Returns the object under `key`, and creates it if it is missing. A value of another type is left for Docker to
// reject.
Json* member(Json& object, const char* key) {
  Json& value = object[key];
  if (value.is_null()) value = Json::object();
  return value.is_object() ? &value : nullptr;
}

void check_image(const std::string& name, Json& service, std::vector<std::string>& warnings) {
  const bool is_built = !take(service, "build").is_null();
  const std::string image = text_at(service, "image");
  if (!image.empty()) {
    if (is_built) warnings.push_back(fmt::format("{} runs {} as it was pushed: nodes build nothing.", name, image));
    return;
  }
  if (is_built)
    throw AppProblem{fmt::format("{} is to be built", name),
                     "Nodes only run images. Build and push it, and name it under image."};
  throw AppProblem{fmt::format("{} has no image", name), "Set \"image\", for example image: nginx:1.27."};
}

void check_mounts(const std::string& name, const Json& service) {
  for (const Json& mount : list_at(service, "volumes")) {
    std::string source = text_at(mount, "source");
    if (mount.is_string()) source = mount.get<std::string>().substr(0, mount.get<std::string>().find(':'));
    if (mount.is_object() && text_at(mount, "type") != "bind") continue;
    if (!source.starts_with('.') && !source.starts_with('~')) continue;
    throw AppProblem{fmt::format("{} mounts {} of this machine", name, source),
                     "Nodes don't have that folder. Use a config or a volume."};
  }
}

bool is_password(const std::string& variable, const Json& value) {
  const std::string text = value.is_string() ? ascii_lower(value.get<std::string>()) : "";
  if (text.empty() || text == "1" || text == "true" || text == "yes") return false;  // MYSQL_RANDOM_ROOT_PASSWORD
  const std::string name = ascii_upper(variable);
  return name.ends_with("PASSWORD") || name.ends_with("SECRET") || name.ends_with("SECRET_KEY") ||
         name.ends_with("TOKEN");
}

// Reads env files first, because values in the Compose file override them.
void merge_environment(const std::string& name, Json& service, const ServiceReading& reading) {
  Json files = take(service, "env_file");
  if (!files.is_null() && !files.is_array()) files = Json::array({std::move(files)});
  Json environment = Json::object();
  for (const Json& each : files) {
    const std::string path = each.is_string() ? each.get<std::string>() : text_at(each, "path");
    const std::optional<std::string> text = reading.read(path);
    if (!text && text_at(each, "required") == "false") continue;
    if (!text)
      throw AppProblem{fmt::format("{} names {}, which is not in its folder", name, path),
                       "All files of an application must be in its folder."};
    const Result<Variables, std::string> read = read_env_file(*text, reading.variables);
    if (!read.ok()) throw AppProblem{fmt::format("{} can't be read", path), read.error() + "."};
    for (const auto& [variable, value] : *read) environment[variable] = value;
  }
  Json own = as_mapping(take(service, "environment"));
  if (!own.is_null() && !own.is_object()) {
    service["environment"] = std::move(own);
    return;
  }
  for (const auto& [variable, value] : own.items()) {
    const auto known = reading.variables.find(variable);
    if (!value.is_null()) {
      environment[variable] = value;
    } else if (known != reading.variables.end()) {
      environment[variable] = known->second;
    }
  }
  std::string passwords;
  for (const auto& [variable, value] : environment.items()) {
    if (is_password(variable, value)) passwords += (passwords.empty() ? "" : ", ") + variable;
  }
  if (!passwords.empty())
    reading.warnings.push_back(
        fmt::format("{} has {} in its environment, which everybody who may use Docker can read. A secret is safer.",
                    name, passwords));
  if (!environment.empty()) service["environment"] = std::move(environment);
}

// Converts Compose's `restart` to swarm mode's restart policy.
void adapt_restart(Json& service) {
  const std::string restart = text_at(service, "restart");
  if (restart.empty()) return;
  Json* deploy = member(service, "deploy");
  if (deploy == nullptr || deploy->contains("restart_policy")) return;
  const size_t colon = restart.find(':');
  const std::string word = restart.substr(0, colon);
  Json policy{{"condition", word == "no" || word == "false" ? "none" : word == "on-failure" ? word : "any"}};
  if (colon != std::string::npos) policy["max_attempts"] = number_at(Json{{"n", restart.substr(colon + 1)}}, "n");
  (*deploy)["restart_policy"] = std::move(policy);
}

// Moves a value to the key where swarm mode reads it, unless that key is already set.
void move_to(Json& service, const char* key, std::initializer_list<const char*> place, const char* name) {
  Json value = take(service, key);
  if (value.is_null()) return;
  Json* at = &service;
  for (const char* part : place) at = at == nullptr ? nullptr : member(*at, part);
  if (at != nullptr && !at->contains(name)) (*at)[name] = std::move(value);
}

void adapt_limits(Json& service) {
  move_to(service, "scale", {"deploy"}, "replicas");
  move_to(service, "cpus", {"deploy", "resources", "limits"}, "cpus");
  move_to(service, "mem_limit", {"deploy", "resources", "limits"}, "memory");
  move_to(service, "pids_limit", {"deploy", "resources", "limits"}, "pids");
  move_to(service, "mem_reservation", {"deploy", "resources", "reservations"}, "memory");
}

// Adapts published ports. A swarm listens on all addresses of its nodes, even if the file names one.
void adapt_ports(const std::string& name, Json& service, std::vector<std::string>& warnings) {
  static const RE2 kWithAddress("(\\[.*\\]|[^:]*):([^:]*):([^:]+)");
  const auto ports = service.find("ports");
  if (ports == service.end() || !ports->is_array()) return;
  for (Json& port : *ports) {
    std::string address, published, target;
    if (port.is_object()) {
      for (const char* key : {"name", "app_protocol"}) port.erase(key);
      address = text_at(port, "host_ip");
      published = std::to_string(number_at(port, "published"));
      port.erase("host_ip");
    } else if (port.is_string() &&
               RE2::FullMatch(port.get_ref<const std::string&>(), kWithAddress, &address, &published, &target)) {
      port = published.empty() ? target : published + ":" + target;
    }
    if (!address.empty() && address != "0.0.0.0" && address != "[::]" && !published.empty())
      warnings.push_back(fmt::format("{} listens on port {} of every address of the nodes, not only at {}.", name,
                                     published, address));
  }
}

void reject_sharing(const std::string& name, const Json& service) {
  if (service.contains("extends"))
    throw AppProblem{fmt::format("{} extends another service", name),
                     "Copy the settings, or share them with a YAML anchor."};
  if (service.contains("volumes_from"))
    throw AppProblem{fmt::format("{} takes volumes from another service", name),
                     "Name the volume under volumes, in both services."};
}

// Warns about other names of a service: only the service name resolves.
void warn_of_names(const std::string& name, const Json& service, std::vector<std::string>& warnings) {
  std::vector<std::pair<std::string, std::string>> others = {{name, text_at(service, "container_name")}};
  for (const Json& link : list_at(service, "links")) {
    const std::string text = link.is_string() ? link.get<std::string>() : "";
    if (const size_t colon = text.find(':'); colon != std::string::npos)
      others.emplace_back(text.substr(0, colon), text.substr(colon + 1));
  }
  for (const auto& [service_name, other] : others) {
    if (!other.empty() && other != service_name)
      warnings.push_back(fmt::format("Other services reach {0} by the name {0}, not by {1}.", service_name, other));
  }
}

}  // namespace

Json as_mapping(Json value) {
  if (!value.is_array()) return value;
  Json mapping = Json::object();
  for (const Json& each : value) {
    if (!each.is_string()) return value;
    const std::string text = each.get<std::string>();
    const size_t equals = text.find('=');
    mapping[text.substr(0, equals)] = equals == std::string::npos ? Json() : Json(text.substr(equals + 1));
  }
  return mapping;
}

void adapt_service(const std::string& name, Json& service, const ServiceReading& reading) {
  if (!service.is_object())
    throw AppProblem{fmt::format("{} is not a valid service", name), "A service is a mapping with an image in it."};
  reject_sharing(name, service);
  check_image(name, service, reading.warnings);
  check_mounts(name, service);
  merge_environment(name, service, reading);
  for (const auto& [key, condition] : object_at(service, "depends_on").items()) {
    if (text_at(condition, "condition") == "service_started") continue;
    reading.warnings.push_back(fmt::format(
        "{} starts without waiting for {}: services start together here, and try again until they work.", name, key));
  }
  adapt_restart(service);
  adapt_limits(service);
  adapt_ports(name, service, reading.warnings);
  warn_of_names(name, service, reading.warnings);
  if (text_at(service, "network_mode") == "host") {
    service.erase("network_mode");
    service["networks"] = Json::array({"host"});
  }
  std::string ignored;
  for (const char* key : kIgnored) {
    if (!take(service, key).is_null()) ignored += (ignored.empty() ? "" : ", ") + std::string(key);
  }
  if (!ignored.empty())
    reading.warnings.push_back(
        fmt::format("{} runs without {}, which Docker's swarm mode does not support.", name, ignored));
  for (const char* key : kElsewhere) service.erase(key);
  Json* deploy = member(service, "deploy");
  if (deploy != nullptr) (*deploy)["labels"] = as_mapping(take(*deploy, "labels"));
  if (deploy == nullptr || member(*deploy, "labels") == nullptr)
    throw AppProblem{fmt::format("{} can't be read", name), "\"deploy\" and its labels must be mappings."};
}

}  // namespace terrace::node
