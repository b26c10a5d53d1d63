// An application's folder on the operator's machine, as `terrace apps check` and `terrace apps deploy` read it.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>
#include "cluster/host.h"
#include "node/apps/versions/package.h"

namespace terrace::cluster {

struct LocalApp {
  std::string name;
  std::string version;
  node::AppPackage package;
  std::map<std::string, std::string> secrets;  // the values from its files and variables, by key
};

class AppFolder {
 public:
  // `path` is a folder, or a Compose file in it. An empty `name` stands for the folder's. `assignments` are NAME=VALUE.
  AppFolder(const Host& host, std::string path, std::string name, std::vector<std::string> assignments);

  const std::string& name() const { return name_; }
  // Checks what needs no variables: that the folder exists, and the flags.
  Status<AppProblem> check() const;
  // Makes every check that needs no cluster.
  Result<LocalApp, AppProblem> read(Variables variables) const;

 private:
  const Host& host_;
  std::string folder_;
  std::string file_;  // the Compose file, if the command line named it
  std::string name_;
  std::vector<std::string> assignments_;
};

// Returns what Docker gets of a version, with the contents of its configs. Secrets appear by their keys only.
nlohmann::json describe_version(const node::Composition& composition);

}  // namespace terrace::cluster
