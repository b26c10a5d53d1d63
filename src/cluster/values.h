// What the operator has chosen: the values of a cluster directory's variables. Every verb of the operator reads them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/file_system.h"
#include "config/variables.h"
#include "diag/diagnostic.h"
#include "lang/value.h"
#include "stacks/stacks.h"

namespace terrace::cluster {

using stacks::kValuesFile;

struct Values {
  std::string name;
  std::string region;
  std::string profile;                           // empty: as the environment says
  std::vector<std::string> allowed_account_ids;  // empty: every account
  std::map<std::string, lang::Value> all;        // of every variable that a stack declares, defaults included
  std::set<std::string> stated;                  // the names of those that are not left to their defaults
  std::set<std::string> unreadable;              // the stacks for which a value can't be read, as one of the wrong type
  std::vector<SourceFilePtr> sources;            // the files with values: what diagnostics about them point into
  // Of values that no stack declares: errors for options and for names that are nearly a variable's, else warnings.
  Diagnostics unused;

  // A string variable; `otherwise` where no stack declares it or it is null.
  std::string text(const std::string& name, std::string otherwise = {}) const;
  // The same for a number, or with `attribute` for a number in an object.
  double number(const std::string& name, double otherwise) const;
  double number(const std::string& name, const char* attribute, double otherwise) const;
  // Whether a bool is true, or with `attribute` a bool in an object.
  bool flag(const std::string& name, const char* attribute = nullptr) const;
  // The strings of a list, or with `attribute` of a list in an object.
  std::vector<std::string> texts(const std::string& name, const char* attribute = nullptr) const;
  bool has_spot_workers() const { return !texts("worker_spot", "instance_types").empty(); }
  // The arguments of a provider block that means this cluster's account and region.
  nlohmann::json provider_config() const;
  // Returns the name of one of the cluster's buckets: ACCOUNT-CLUSTER-PURPOSE.
  std::string bucket(const std::string& account, const std::string& purpose) const;
};

// The values as a plan would take them: `options` of the command line before cluster.tfvars, that before TF_VAR_ names
// of the environment, and those before the defaults.
Checked<Values> read_values(FileSystem& files, const stacks::StackGraph& stacks,
                            const std::map<std::string, std::string>& environment,
                            const std::vector<config::VariableOption>& options = {});

// Returns a line for standard error about each TF_VAR_ name of `environment` that cluster.tfvars overrides.
std::string overridden_warning(FileSystem& files, const std::map<std::string, std::string>& environment);

}  // namespace terrace::cluster
