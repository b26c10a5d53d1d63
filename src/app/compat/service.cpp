#include "app/compat/service.h"

#include <array>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "compose/security_option.h"

namespace terrace::inline app {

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
                                 "shm_size",
                                 "storage_opt",
                                 "userns_mode",
                                 "uts",
                                 "volume_driver"};
// Keys that only `docker compose` uses, or whose effect is the default here.
constexpr std::array kElsewhere = {"annotations", "attach", "build",    "container_name", "depends_on", "develop",
                                   "expose",      "links",  "platform", "pull_policy",    "restart"};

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

// Converts a list of NAME=VALUE to a mapping. Any other value is returned unchanged, for Docker to validate.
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
    const Result<Variables> read = read_env_file(*text, reading.variables, reading.budget);
    if (!read.ok()) throw AppProblem{fmt::format("{} can't be read", path), read.error().message + "."};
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
      reading.budget.spend(known->second.size());
      environment[variable] = known->second;
    }
  }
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
void adapt_ports(Json& service) {
  static const RE2 kWithAddress("(?:\\[.*\\]|[^:]*):([^:]*):([^:]+)");
  const auto ports = service.find("ports");
  if (ports == service.end() || !ports->is_array()) return;
  for (Json& port : *ports) {
    std::string published, target;
    if (port.is_object()) {
      for (const char* key : {"name", "app_protocol", "host_ip"}) port.erase(key);
    } else if (port.is_string() &&
               RE2::FullMatch(port.get_ref<const std::string&>(), kWithAddress, &published, &target)) {
      port = published.empty() ? target : published + ":" + target;
    }
  }
}

}  // namespace

void adapt_service(const std::string& name, Json& service, const ServiceReading& reading) {
  if (!service.is_object())
    throw AppProblem{fmt::format("{} is not a valid service", name), "A service is a mapping with an image in it."};
  merge_environment(name, service, reading);
  adapt_restart(service);
  adapt_limits(service);
  adapt_ports(service);
  if (text_at(service, "network_mode") == "host") service["networks"] = Json::array({"host"});
  for (const Json& each : take(service, "security_opt")) {
    if (compose::privileges_of(each)) service["security_opt"].push_back(each);
  }
  for (const char* key : kIgnored) service.erase(key);
  for (const char* key : kElsewhere) service.erase(key);
  Json* deploy = member(service, "deploy");
  if (deploy != nullptr) (*deploy)["labels"] = as_mapping(take(*deploy, "labels"));
  if (deploy == nullptr || member(*deploy, "labels") == nullptr)
    throw AppProblem{fmt::format("{} can't be read", name), "\"deploy\" and its labels must be mappings."};
}

}  // namespace terrace::inline app
