// An application's folder on the operator's machine, as `terrace apps check` and `terrace apps deploy` read it.
#pragma once

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>
#include "app/versions/package.h"
#include "cluster/apps/project/shell_variables.h"
#include "cluster/apps/project/work_tree.h"
#include "cluster/host.h"

namespace terrace::cluster {

struct LocalApp {
  std::string name;
  std::string version;
  app::AppPackage package;
  std::map<std::string, std::string> secrets;  // the values from its files and variables, by key
};

// What the command line says about a project.
struct FolderOptions {
  std::string path;                      // a folder, or a Compose file in it
  std::string origin;                    // where the command was started
  std::string name;                      // may be empty
  std::vector<std::string> assignments;  // NAME=VALUE
  ShellUse shell = ShellUse::kUnstated;
  // These paths start at the folder, or else at the origin.
  std::vector<std::string> files;
  std::vector<std::string> env_files;
  std::vector<std::string> uploads;
  // As they were typed, for advice.
  std::string chdir;
  std::vector<std::string> arguments;
};

class AppFolder {
 public:
  // Checks what needs no variables: that the folder and the named files exist, and the flags.
  static Result<AppFolder, AppProblem> open(const Host& host, Processes& processes, FolderOptions options);

  const std::string& path() const { return options_.path; }  // absolute
  const std::string& given_name() const { return options_.name; }
  // Returns the name of the first Compose file's folder, as an application's name.
  std::string folder_name() const;
  // Fails if the shell would change the project and no flag says how to go on, or if the project's name is incomplete.
  // The methods below take that for granted.
  Status<AppProblem> check_input(const Variables& variables) const;
  // Its name is an application's name, too. Its only folder is its own.
  ProjectOrigin origin(const Variables& variables) const;
  // A record of 0.3.0 has only the end of its remote. Adds the rest, if its folder is on this machine.
  ProjectOrigin completed(ProjectOrigin record) const;
  // Returns the files that a deploy of its folder reads without -f and -env-file.
  NamedFiles default_files() const;
  bool is_linked_worktree() const { return tree_->is_linked(); }
  bool is_in_other_worktree(const std::string& folder) const;
  // Returns the deploy that was typed, with -name. An error shows no value of -set, so that is left to fill in.
  std::string command_with_name(const std::string& name) const;
  // Returns the name that the project gets in a cluster that does not have it.
  std::string new_name(const Variables& variables) const;

  // Makes every check that needs no cluster.
  Result<LocalApp, AppProblem> read(const std::string& name, const Variables& variables,
                                    const std::string& container_network, compose::EarlierMounts earlier = {}) const;

 private:
  AppFolder(const Host& host, Processes& processes, FolderOptions options);
  std::filesystem::path project_directory() const;
  // Adds those of -set, and those of the shell if they are taken.
  Variables with_assignments(Variables variables) const;
  FolderReader reader() const;
  Result<std::string, AppProblem> stated_name(const Variables& variables) const;
  compose::ProjectInput read_input(const Variables& variables) const;
  NamedFiles named_files() const;

  const Host& host_;
  FolderOptions options_;  // all paths start at the folder
  std::shared_ptr<WorkTree> tree_;
};

// May be empty.
std::string home_of(const Host& host);

// Fails if a file that is no part of a project must not leave this machine.
Status<> check_upload(const std::string& path);

}  // namespace terrace::cluster
