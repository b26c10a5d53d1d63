// What `docker stack deploy` is given of an application: its Compose file as JSON, with names for configs and secrets
// that change with their content, for Docker refuses a changed one under its old name.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/apps/compose.h"

namespace terrace::node {

inline constexpr const char* kStackLabel = "com.docker.stack.namespace";  // Docker's own
inline constexpr const char* kVersionLabel = "terrace.version";
inline constexpr const char* kDeployLabel = "terrace.deploy";

// How many tasks of a service, in place of what the file says.
using Scales = std::map<std::string, uint64_t>;

// What tells one value of a parameter from the next, by parameter. It gives away nothing of the value.
using Stamps = std::map<std::string, std::string>;

struct NewSecret {
  std::string name;  // in Docker
  std::string parameter;
  std::string template_driver;
};

struct Rendering {
  std::string compose;             // JSON, which Compose reads
  AppFiles configs;                // to lie next to it
  std::vector<NewSecret> secrets;  // to be made before
  std::string deploy;              // names this very rendering: every service carries it in kDeployLabel
  std::vector<std::string> services;
};

Result<Rendering, AppProblem> render(const std::string& app, const std::string& version, Composition composition,
                                     const Scales& scales, const Stamps& stamps);

}  // namespace terrace::node
