// Renders the input of `docker stack deploy`: the Compose file as JSON. The names of configs and secrets include a hash
// of their content, because Docker rejects a changed one under its old name.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "app/composition.h"
#include "compose/files.h"
#include "docker/labels.h"
#include "records/apps/apps.h"

namespace terrace::inline app {

struct NewSecret {
  std::string name;  // in Docker
  std::string parameter;
  std::string version;
  std::string template_driver;
  std::string part = {};
};

// A variable whose value is a secret, or a host's password.
struct SecretVariable {
  std::string service;
  std::optional<std::string> name;  // a password has none
  std::string secret;               // its name in Docker
};

// What the swarm leader adds to a service of the Compose file.
struct ServiceAddition {
  std::string image;  // with its digest; empty keeps the file's
  std::vector<std::string> constraints;
  std::map<std::string, std::string> labels;
  int lock = 0;             // the port that gives its volumes to one task at a time
  std::string spared = {};  // a fingerprint; if the service still has it, the Compose file leaves the service out
  bool shows_fingerprint = false;  // in a label, as it does with a lock's label
  bool is_withheld = false;        // it is no part of this rendering, which has the id of the whole all the same
  // With one of these fingerprints, it gets no replicas, and these labels. An empty one stands for all others.
  std::map<std::string, std::map<std::string, std::string>> without_tasks = {};
};
using ServiceAdditions = std::map<std::string, ServiceAddition>;  // by service

struct Rendering {
  std::string compose;             // JSON, which is valid YAML
  AppFiles configs;                // written next to the Compose file
  std::vector<NewSecret> secrets;  // created before the deployment
  std::string deploy;              // id of this rendering; every service has it in kDeployLabel
  std::vector<std::string> services;
  std::map<std::string, nlohmann::json> api_settings;  // by service; added after the deployment
  std::map<std::string, nlohmann::json> spared;        // the labels that each service outside of `compose` must get
  // By service. Each changes with what the user has set for the service: its file, image, scale, configs or secrets.
  std::map<std::string, std::string> fingerprints;
  std::vector<SecretVariable> variables;  // `compose` lacks them, so that no id or error depends on their values
};

// Labels the containers of the services, so that Docker replaces their tasks when a mark changes.
void mark_restarts(Composition& composition, const Restarts& restarts);

Result<Rendering, AppProblem> render(const std::string& app, const std::string& version, Composition composition,
                                     const Scales& scales, const SecretVersions& secret_versions,
                                     const ServiceAdditions& additions = {});

// Returns Rendering::compose with the secret variables, and the hashes of the hosts' passwords. `values` are by the
// secrets' names in Docker. `bucket` is the cluster's, and gives each cluster other salts.
std::string with_secret_variables(const Rendering& rendering, const std::map<std::string, std::string>& values,
                                  const std::string& bucket = {});

}  // namespace terrace::inline app
