#include "app/composition.h"

#include <algorithm>
#include <cstdlib>

#include <re2/re2.h>

#include "base/duration.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/cron.h"
#include "compose/https_label.h"
#include "compose/stack/stack.h"
#include "compose/syntax.h"
#include "docker/fields.h"

namespace terrace::inline app {

namespace {

using Json = nlohmann::json;

// Versions from before 0.4.0 may have "SOURCE:TARGET:OPTIONS".
AppMount read_mount(const Json& entry) {
  if (entry.is_string()) {
    const std::vector<std::string> parts = split(entry.get<std::string>(), ':');
    const std::string source = parts.size() > 1 ? parts[0] : "";
    return {source.starts_with('/') ? AppMount::kBind : AppMount::kVolume, source,
            parts.empty() ? "" : parts[parts.size() > 1 ? 1 : 0],
            parts.size() > 2 && std::ranges::count(split(parts[2], ','), "ro") > 0};
  }
  AppMount mount{AppMount::kOther, text_at(entry, "source"), text_at(entry, "target"), flag_at(entry, "read_only")};
  const std::string type = text_at(entry, "type");
  if (type.empty() || type == "bind") mount.type = AppMount::kBind;
  if (type == "volume") mount.type = AppMount::kVolume;
  if (type == "tmpfs") mount.type = AppMount::kTmpfs;
  return mount;
}

std::set<std::string> read_network_keys(const Json& service) {
  std::set<std::string> keys;
  for (const auto& [key, settings] : object_at(service, "networks").items()) keys.insert(key);
  for (const Json& key : list_at(service, "networks")) keys.insert(key.is_string() ? key.get<std::string>() : "");
  if (keys.empty()) keys.insert("default");
  return keys;
}

ServiceMode read_mode(const std::string& word) {
  if (word == "global-job") return ServiceMode::kGlobalJob;
  if (word.starts_with("global")) return ServiceMode::kGlobal;
  return word == "replicated-job" ? ServiceMode::kReplicatedJob : ServiceMode::kReplicated;
}

Condition read_condition(const Json& word) {
  if (word == "service_healthy") return Condition::kHealthy;
  return word == "service_completed_successfully" ? Condition::kCompleted : Condition::kStarted;
}

void read_deploy_settings(const Json& deploy, AppService& service) {
  for (const auto& [name, value] : object_at(deploy, "labels").items())
    service.labels[name] = value.is_string() ? value.get<std::string>() : value.is_null() ? "" : json_text(value);
  service.mode = read_mode(text_at(deploy, "mode"));
  if (deploy.contains("replicas")) service.replicas = number_at(deploy, "replicas");
  service.constraints = strings_at(object_at(deploy, "placement"), "constraints");
  service.max_per_node = number_at(object_at(deploy, "placement"), "max_replicas_per_node");
  const Json& reserved = object_at(object_at(deploy, "resources"), "reservations");
  service.reserved = {static_cast<int64_t>(std::strtod(text_at(reserved, "cpus").c_str(), nullptr) * 1e9),
                      compose::parse_bytes(text_at(reserved, "memory")).value_or(0)};
  const Json& policy = object_at(deploy, "restart_policy");
  if (const std::string condition = text_at(policy, "condition"); !policy.empty())
    service.restart = condition == "none"         ? RestartCondition::kNone
                      : condition == "on-failure" ? RestartCondition::kOnFailure
                                                  : RestartCondition::kAny;
  service.max_attempts = number_at(policy, "max_attempts");
  for (const char* key : {"update_config", "rollback_config"})
    service.starts_first = service.starts_first || text_at(object_at(deploy, key), "order") == "start-first";
}

AppService read_service(const Json& written, const Json& dependencies) {
  AppService service{text_at(written, "image")};
  read_deploy_settings(object_at(written, "deploy"), service);
  for (const Json& entry : list_at(written, "ports")) {
    if (std::optional<AppPort> port = read_port(entry)) service.ports.push_back(std::move(*port));
  }
  service.mounts = parse_each(list_at(written, "volumes"), read_mount);
  for (const Json& config : list_at(written, "configs")) service.config_targets.insert(text_at(config, "target"));
  service.networks = read_network_keys(written);
  for (const auto& [other, condition] : dependencies.items()) service.dependencies[other] = read_condition(condition);
  service.stop_grace = parse_duration(text_at(written, "stop_grace_period")).value_or(kUsualStopGrace);
  service.has_host_name = written.contains("hostname");
  service.has_logging = written.contains("logging");
  service.has_secret_variables = written.contains(compose::kSecretVariablesKey);
  return service;
}

}  // namespace

bool AppService::is_public() const {
  return labels.contains(compose::kHttpsLabel);
}

bool AppService::is_idle() const {
  return labels.contains(compose::kMigrationLabel) || labels.contains(compose::kScheduleLabel);
}

bool AppPort::publishes(int port) const {
  return port != 0 && port >= published && port <= last_published;
}

std::optional<AppPort> read_port(const Json& entry) {
  static const RE2 kShort(R"((?:(\d{1,5})(?:-(\d{1,5}))?:)?([\d-]+)(?:/(\w+))?)");
  const auto number = [](const std::string& text) { return static_cast<int>(std::strtol(text.c_str(), nullptr, 10)); };
  AppPort port;
  std::string first, last, target, protocol;
  if (entry.is_object()) {
    port.target = static_cast<int>(number_at(entry, "target"));
    port.published = port.last_published = static_cast<int>(number_at(entry, "published"));
    port.is_host_mode = text_at(entry, "mode") == "host";
    protocol = text_at(entry, "protocol");
  } else if (entry.is_string() &&
             RE2::FullMatch(entry.get_ref<const std::string&>(), kShort, &first, &last, &target, &protocol)) {
    port = {number(target), number(first), number(last.empty() ? first : last)};
  } else {
    return std::nullopt;
  }
  if (!protocol.empty()) port.protocol = ascii_lower(protocol);
  return port;
}

AppServices read_services(const Composition& composition) {
  AppServices services;
  for (const auto& [name, written] : object_at(composition.document, "services").items()) {
    AppService& service = services[name] = read_service(written, object_at(composition.order, name.c_str()));
    for (const std::string& port : strings_at(composition.exposed, name.c_str()))
      service.exposed.insert(static_cast<int>(std::strtol(port.c_str(), nullptr, 10)));
  }
  return services;
}

std::map<std::string, AppVolume> read_volumes(const std::string& app, const Composition& composition) {
  std::map<std::string, AppVolume> volumes;
  for (const auto& [key, definition] : object_at(composition.document, "volumes").items())
    volumes[key] = {docker_name(app, key, definition), flag_at(definition, "external"),
                    compose::is_shared_volume(definition)};
  return volumes;
}

bool is_external(const Json& definition) {
  return flag_at(definition, "external") || !object_at(definition, "external").empty();
}

std::string docker_name(const std::string& app, const std::string& key, const Json& definition) {
  for (const Json* holder : {&definition, &object_at(definition, "external")}) {
    if (!text_at(*holder, "name").empty()) return text_at(*holder, "name");
  }
  return is_external(definition) ? key : app + "_" + key;
}

Composition with_images(Composition composition, const PinnedImages& images) {
  Json& services = composition.document["services"];
  for (const auto& [name, image] : images) {
    if (services.contains(name)) services[name]["image"] = image;
  }
  return composition;
}

}  // namespace terrace::inline app
