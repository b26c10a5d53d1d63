// Reads a folder as `docker compose config` does. It finds the Compose files, merges them, selects the profiles, and
// reads the files of env_file and label_file.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "compose/budget.h"
#include "compose/source.h"

namespace terrace::compose {

inline constexpr size_t kMaxSecretBytes = 4096;  // the limit of SSM

struct SecretSource {
  std::string file;                  // empty unless the value is in a file
  std::optional<std::string> value;  // of its variable
};

struct Project {
  std::string name;
  nlohmann::json document;                      // has services, networks, volumes, configs and secrets
  std::map<std::string, std::string> configs;   // contents by key, without external configs
  std::map<std::string, SecretSource> secrets;  // by key, without those that `terrace apps secret` sets
  std::vector<std::string> sources;             // the files that were read, which excludes those of secrets
  std::vector<std::string> warnings;            // whole sentences
};

// `variables` are the platform's, such as TERRACE_CLUSTER. If `file` is not empty, it is the only Compose file, as with
// `docker compose -f`. Throws AppProblem.
Project read_project(const std::string& name, const FileReader& read, const Variables& variables,
                     const std::string& file, Budget& budget);

}  // namespace terrace::compose
