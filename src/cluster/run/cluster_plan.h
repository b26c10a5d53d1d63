// The saved plan of a cluster, as `terrace plan all -out=FILE` writes it: the plans of the stacks, and everything that
// is needed to make them again. It holds secrets.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "apply/input_files.h"
#include "cluster/run/plan_flags.h"
#include "diag/diagnostic.h"
#include "stacks/stacks.h"

namespace terrace::cluster {

struct ClusterPlan {
  // A state that the plan starts from, or only reads.
  struct State {
    std::string place;   // as stacks::Stack::state
    std::string digest;  // of its content, lineage and serial
  };
  struct Stack {
    std::string name;
    std::string plan;  // in the format of plan/plan_file.h
  };

  std::string cluster;
  std::string region;
  std::string account;
  std::string directory;           // see directory_cluster()
  std::vector<std::string> names;  // of stacks, as on the command line
  PlanFlags flags;
  std::map<std::string, std::string> environment;  // the TF_VAR_ names
  std::vector<std::string> ephemeral;              // the variables whose values are not saved
  apply::Inputs inputs;
  std::map<std::string, State> states;  // by stack
  std::vector<Stack> stacks;            // in the order of the run
  std::string build;                    // of the program that wrote the file; set by decode_cluster_plan()
};

// Returns "harbor in us-west-2", as cluster.tfvars alone says it.
Checked<std::string> directory_cluster(FileSystem& files, const stacks::StackGraph& stacks);
// Returns the variable that a -var sets, or an empty string for a -var-file.
std::string variable_of(const config::VariableOption& option);

// Returns whether the bytes begin like such a file, of any version.
bool is_cluster_plan(std::string_view bytes);
std::string encode_cluster_plan(const ClusterPlan& plan);
// `name` is for the messages.
Checked<ClusterPlan> decode_cluster_plan(std::string_view bytes, const std::string& name);

}  // namespace terrace::cluster
