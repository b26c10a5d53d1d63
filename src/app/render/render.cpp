#include "app/render/render.h"

#include <algorithm>

#include <fmt/format.h>

#include "app/missing_secrets.h"
#include "app/render/api_settings.h"
#include "app/render/listing.h"
#include "app/versions/pairs.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "compose/https_label.h"
#include "compose/interpolation.h"
#include "compose/merge.h"
#include "compose/secret_references.h"
#include "compose/stack/stack.h"
#include "docker/labels.h"

namespace terrace::inline app {

namespace {

using Json = nlohmann::json;

constexpr size_t kMaxDockerNameLength = 64;  // of a config or secret in Docker

std::string name_in_docker(const std::string& app, const std::string& key, const std::string& content) {
  const std::string hash = short_hash(content);
  return fmt::format("{}_{}_{}", app, key.substr(0, kMaxDockerNameLength - app.size() - hash.size() - 2), hash);
}

// Returns the oldest Compose format that supports the services. An engine rejects formats newer than its own.
std::string format_of(const Json& services) {
  const bool is_new = std::any_of(services.begin(), services.end(), [](const Json& service) {
    const Json& networks = object_at(service, "networks");
    return service.contains("oom_score_adj") || std::any_of(networks.begin(), networks.end(), [](const Json& network) {
             return network.is_object() && network.contains("driver_opts");
           });
  });
  const bool limits_processes = std::any_of(services.begin(), services.end(), [](const Json& service) {
    const Json& resources = object_at(object_at(service, "deploy"), "resources");
    return object_at(resources, "limits").contains("pids");
  });
  const bool has_start_interval = std::any_of(services.begin(), services.end(), [](const Json& service) {
    return object_at(service, "healthcheck").contains("start_interval");
  });
  return is_new ? "3.13" : has_start_interval ? "3.12" : limits_processes ? "3.10" : "3.9";
}

void scale(const std::string& app, Json& services, const Scales& scales) {
  for (const auto& [name, count] : scales) {
    if (!services.contains(name)) continue;  // a later version may have removed the service
    Json& deploy = services[name]["deploy"];
    if (text_at(deploy, "mode").starts_with("global"))
      throw AppProblem{fmt::format("{} of {} can't be scaled", name, app),
                       fmt::format("It has mode: {}, which runs one task on each node.", text_at(deploy, "mode"))};
    deploy["replicas"] = count;
  }
}

void make_idle(Json& service) {
  service["deploy"]["replicas"] = 0;
  service["deploy"]["labels"][kIdleLabel] = "true";
}

// Without a delay, Docker can stop the next replica before it notices that the last new task has failed.
void delay_updates(Json& service) {
  if (text_at(service["deploy"], "mode").ends_with("-job")) return;
  service["deploy"]["update_config"].emplace("delay", "1s");
}

void add_to_services(Json& services, const ServiceAdditions& additions) {
  for (const auto& [name, addition] : additions) {
    if (!services.contains(name)) continue;
    Json& service = services[name];
    if (!addition.image.empty()) service["image"] = addition.image;
    for (const std::string& each : addition.constraints) service["deploy"]["placement"]["constraints"].push_back(each);
    for (const auto& [label, value] : addition.labels) service["deploy"]["labels"][label] = value;
    if (addition.lock != 0)
      service["ports"].push_back(
          {{"target", addition.lock}, {"published", addition.lock}, {"protocol", "udp"}, {"mode", "host"}});
  }
}

// A service can become done between two parts of a rollout, which must have the same id. So this comes after that id.
void take_tasks(Json& service, const ServiceAddition& addition, const std::string& fingerprint) {
  const auto found = addition.without_tasks.find(addition.without_tasks.contains(fingerprint) ? fingerprint : "");
  if (found == addition.without_tasks.end()) return;
  for (const auto& [label, value] : found->second) service["deploy"]["labels"][label] = value;
  service["deploy"]["replicas"] = 0;
}

void label(Json& services, const char* label, const std::string& value) {
  for (Json& service : services) service["deploy"]["labels"][label] = value;
}

// `service` lacks the leader's additions. `document` has its pinned image, and the names of configs and secrets.
std::string fingerprint(const Json& document, const std::string& name, Json service) {
  service["image"] = text_at(document.at("services").at(name), "image");
  Json files = Json::array();
  for (const char* part : {"configs", "secrets"}) {
    for (const Json& entry : list_at(service, part)) {
      const std::string key = entry.is_string() ? entry.get<std::string>() : text_at(entry, "source");
      files.push_back(object_at(object_at(document, part), key.c_str()));
    }
  }
  return short_hash(json_text(service) + json_text(files));
}

// Each part of a rollout has another login for ECR. With another id, it would update the services of the earlier parts,
// and Docker would forget that their tasks belong to an update.
std::string rollout_id(Json document) {
  for (Json& service : document["services"]) service["deploy"]["labels"].erase(kLoginLabel);
  return short_hash(json_text(document));
}

std::vector<SecretVariable> take_secret_variables(Json& document) {
  std::vector<SecretVariable> variables;
  for (auto& [name, service] : document["services"].items()) {
    for (const Json& each : compose::take_member(service, compose::kSecretVariablesKey)) {
      const Json& secret = document.at("secrets").at(text_at(each, "source"));
      variables.push_back({name, text_at(each, "variable"), text_at(secret, "name")});
    }
    const std::string password =
        compose::secret_of_variable(text_at(compose::deploy_labels(service), compose::kPasswordLabel));
    if (document["secrets"].contains(password))
      variables.push_back({name, std::nullopt, text_at(document["secrets"][password], "name")});
  }
  return variables;
}

Rendering rendered(const std::string& app, const std::string& version, Composition composition, const Scales& scales,
                   const SecretVersions& secret_versions, const ServiceAdditions& additions) {
  Rendering rendering;
  const AppServices typed = read_services(composition);
  Json& document = composition.document;
  Json& services = document["services"];
  scale(app, services, scales);
  const Json as_written = services;
  add_to_services(services, additions);
  for (auto& [name, service] : services.items()) {
    rendering.services.push_back(name);
    rendering.api_settings[name] = take_api_settings(service);
    if (typed.at(name).is_idle()) make_idle(service);
    delay_updates(service);
  }
  for (const auto& [key, text] : composition.configs) {
    const std::string name = name_in_docker(app, key, text);
    document["configs"][key]["name"] = name;
    const std::string file = short_hash(text);
    document["configs"][key]["file"] = "./" + file;
    rendering.configs[file] = text;
  }
  if (std::optional<AppProblem> missing = missing_secrets(app, parameters_of(composition), secret_versions))
    throw AppProblem(std::move(*missing));
  for (const auto& [key, secret] : composition.secrets) {
    const std::string& secret_version = secret_versions.at(secret.parameter);
    const std::string name = name_in_docker(app, key, secret_version + secret.part);
    document["secrets"][key] = Json{{"external", true}, {"name", name}};
    rendering.secrets.push_back({name, secret.parameter, secret_version, secret.template_driver, secret.part});
  }
  for (const auto& [name, service] : as_written.items())
    rendering.fingerprints[name] = fingerprint(document, name, service);
  document["version"] = format_of(services);
  rendering.variables = take_secret_variables(document);
  compose::escape_dollars(document);  // Docker would substitute variables a second time
  label(services, kVersionLabel, version);
  rendering.deploy = rollout_id(document);
  label(services, kDeployLabel, rendering.deploy);
  for (const auto& [name, addition] : additions) {
    if (!services.contains(name)) continue;
    if (addition.is_withheld) {
      services.erase(name);
      std::erase(rendering.services, name);
      rendering.fingerprints.erase(name);
      continue;
    }
    take_tasks(services[name], addition, rendering.fingerprints.at(name));
    if (addition.labels.contains(kLockLabel) || addition.shows_fingerprint)
      services[name]["deploy"]["labels"][kFingerprintLabel] = rendering.fingerprints.at(name);
    if (addition.spared != rendering.fingerprints.at(name)) continue;
    rendering.spared[name] = {{kVersionLabel, version}, {kDeployLabel, rendering.deploy}};
    services.erase(name);
  }
  rendering.compose = json_text(document, 2) + "\n";
  return rendering;
}

}  // namespace

void mark_restarts(Composition& composition, const Restarts& restarts) {
  Json& services = composition.document["services"];
  for (const auto& [name, mark] : restarts) {
    if (services.contains(name)) set_pair(services[name]["labels"], kRestartLabel, mark);
  }
}

std::string with_secret_variables(const Rendering& rendering, const std::map<std::string, std::string>& values,
                                  const std::string& bucket) {
  Json document = checked_json(rendering.compose);
  for (const SecretVariable& each : rendering.variables) {
    if (!document["services"].contains(each.service)) continue;  // it is spared
    std::string text = values.at(each.secret);
    text.erase(text.find_last_not_of("\r\n") + 1);  // as the shell does with $(cat FILE)
    if (!each.name) {
      // A salt that stays the same for one value leaves the routes alone in other deploys.
      const std::string salt = short_hash(bucket + "/" + each.secret);
      document["services"][each.service]["deploy"]["labels"][compose::kPasswordLabel] =
          text.empty() ? "" : salt + ":" + hex_encode(hmac_sha256(salt, text));
      continue;
    }
    Json value = compose::escape_templates(std::move(text));
    compose::escape_dollars(value);
    Json& environment = document["services"][each.service]["environment"];
    if (!environment.is_object()) environment = Json::object();
    environment[*each.name] = std::move(value);
  }
  return json_text(document, 2) + "\n";
}

Result<Rendering, AppProblem> render(const std::string& app, const std::string& version, Composition composition,
                                     const Scales& scales, const SecretVersions& secret_versions,
                                     const ServiceAdditions& additions) {
  try {
    return rendered(app, version, std::move(composition), scales, secret_versions, additions);
  } catch (const AppProblem& problem) {
    return Failure{problem};
  } catch (const Json::exception& error) {
    return Failure{
        AppProblem{fmt::format("The Compose file of {} can't be read", app), std::string(error.what()) + "."}};
  }
}

}  // namespace terrace::inline app
