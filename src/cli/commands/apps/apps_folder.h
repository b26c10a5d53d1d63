// An application's folder on the operator's machine, as `terrace apps check` and `terrace apps deploy` read it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "cli/context.h"
#include "node/apps/versions/package.h"

namespace terrace::cli {

struct LocalApp {
  std::string name;
  std::string version;
  node::AppPackage package;
  std::map<std::string, std::string> secrets;  // the values from its files and variables, by key
};

// The flags that say how a folder is read.
struct AppFolderOptions {
  std::string name;                      // empty for the folder's
  std::vector<std::string> assignments;  // NAME=VALUE

  void add_to(Flags& flags);
};

class AppFolder {
 public:
  // `path` is a folder from the command line, or a Compose file in it.
  AppFolder(Context& context, const std::string& path, AppFolderOptions options);

  const std::string& name() const { return name_; }
  // Checks what needs no variables: that the folder exists, and the flags.
  Status<AppProblem> check() const;
  // Makes every check that needs no cluster.
  Result<LocalApp, AppProblem> read(Variables variables) const;

 private:
  Context& context_;
  std::string folder_;
  std::string file_;  // the Compose file, if the command line named it
  std::string name_;
  std::vector<std::string> assignments_;
};

void print_warning(Context& context, const std::string& sentences);
void print_warnings(Context& context, const LocalApp& app);

// Returns what Docker gets of a version, with the contents of its configs. Secrets appear by their keys only.
nlohmann::json describe_version(const node::Composition& composition);
// Returns such a description as YAML, with one value in each line.
std::string description_text(const nlohmann::json& description);

int apps_check_command(Context& context, const Arguments& arguments);

}  // namespace terrace::cli
