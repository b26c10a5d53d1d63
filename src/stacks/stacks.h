// The stacks of a cluster directory as a graph: which there are, what each needs, and in which order. The commands
// across stacks work on it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "config/module.h"
#include "config/variables.h"
#include "diag/diagnostic.h"
#include "state/backend.h"

namespace terrace::stacks {

// The file at the root of a cluster directory with the values that all stacks share.
inline constexpr const char* kValuesFile = "cluster.tfvars";

// A folder of stacks/ with configuration files. `needs` are the stacks whose state one of its terraform_remote_state
// data sources reads with the cluster's values: that is the only place where a dependency is written.
struct Stack {
  std::string name;
  std::string directory;  // from the cluster directory: "stacks/vpc"
  // What its backend calls its state; of a file the path from the cluster directory.
  std::string state;
  std::optional<std::string> profile;  // of a backend in S3; empty where it names none
  std::vector<std::string> needs;
  // Those data sources by address and key of for_each, and the stack of each; empty for a state of somebody else. One
  // with count = 0 is here, too, and is no dependency.
  std::map<std::string, std::map<std::string, std::string>> reads;
  std::shared_ptr<config::Configuration> configuration;
};

class StackGraph {
 public:
  const std::map<std::string, Stack>& stacks() const { return stacks_; }
  const Stack& at(const std::string& name) const { return stacks_.at(name); }
  // Every stack after those it needs.
  const std::vector<std::string>& order() const { return order_; }

  // The named ones with all they need, or with `dependents` all that needs them, in order; only them with `only`. No
  // name, or "all", means every stack. An unknown name is an error that tells which there are.
  Checked<std::vector<std::string>> select(const std::vector<std::string>& names, bool only, bool dependents) const;

 private:
  friend Checked<StackGraph> find_stacks(FileSystem& files, state::Backends& backends,
                                         const std::map<std::string, std::string>& environment,
                                         const std::vector<config::VariableOption>& options);
  std::map<std::string, Stack> stacks_;
  std::vector<std::string> order_;
};

// Where the values of a stack's variables come from.
config::VariableSources variable_sources(const Stack& stack, const std::map<std::string, std::string>& environment,
                                         const std::vector<config::VariableOption>& options);

// Returns the resources of a stack that have no instance with the cluster's values, such as "module.a.aws_eip.nat". A
// resource whose count or for_each is unknown before a plan is not among them.
std::set<std::string> absent_resources(FileSystem& files, const Stack& stack,
                                       const std::map<std::string, std::string>& environment,
                                       const std::vector<config::VariableOption>& options);

// Reads the stacks of the cluster directory that is the working directory. Circles among them are errors. Values can
// decide what a stack depends on: they come from kValuesFile, TF_VAR_ names in `environment`, and -var and -var-file.
Checked<StackGraph> find_stacks(FileSystem& files, state::Backends& backends,
                                const std::map<std::string, std::string>& environment = {},
                                const std::vector<config::VariableOption>& options = {});

}  // namespace terrace::stacks
