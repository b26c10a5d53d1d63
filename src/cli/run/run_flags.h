// The flags that plan, apply, destroy and refresh share.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "apply/operation.h"
#include "cli/context.h"
#include "cli/flags.h"
#include "cluster/consent.h"
#include "cluster/run/plan_flags.h"

namespace terrace::cluster {
struct ClusterPlan;
struct Intent;
}  // namespace terrace::cluster

namespace terrace::cli {

using cluster::ClusterPlan;

struct RunFlags : cluster::PlanFlags {
  std::string unchanged;  // replaces the message for a plan without changes
  bool lock = true;
  Duration lock_timeout{0};
  int parallelism = 0;  // 0 if not given
  bool input = true;
  bool json = false;
  std::string json_into;
  bool compact_warnings = false;
  cluster::Consent consent;
  bool detailed_exitcode = false;
  bool roll = false;                   // after the apply, replace the nodes that are out of date
  const ClusterPlan* saved = nullptr;  // of `apply FILE`: the run may do this and nothing else
  std::string out;
  std::string html;         // the file of -html
  std::string generated;    // the file of -generate-config-out
  bool is_destroy = false;  // the command is `destroy` or `down`
  // These four are for `up`, which does more in a directory whose values choose the stacks.
  bool is_up = false;
  bool creates_key = false;  // also in another directory
  bool skips_checks = false;
  Duration dns_timeout{0};
  bool force = false;                     // of `down`
  bool has_cluster_lock = false;          // the command has taken it, for more than this run
  std::string listed_app;                 // of a deploy: the run may list it, and do nothing else
  std::function<Status<>()> on_approval;  // may be empty
  std::string state;
  std::string state_out;
  std::string backup;

  // For `destroy` and `down`, whose names say that they delete data.
  void set_destroy_command() { destroy = is_destroy = consent.allow_data_loss = true; }

  // Returns what the guards need to know.
  cluster::Intent intent() const;

  void add_to(Flags& flags, bool planning, bool applying);
  void add_variables_to(Flags& flags);    // only -var and -var-file
  void add_state_files_to(Flags& flags);  // only -backup and -state-out
  void add_data_loss_to(Flags& flags);    // only -allow-data-loss
  // Loads the configuration in the working directory. The sources of its modules may depend on variables.
  Checked<std::shared_ptr<config::Configuration>> load_configuration(Context& context) const;
  // Validates the addresses of -target and -replace, and rejects flags that exclude each other. Normalizes the
  // addresses to the form that plans use. As in Terraform, an address that matches nothing is not an error. Also sets
  // the parallelism of `context`.
  Diagnostics check(Context& context);
  // Opens the file of -json-into for `context`. The file is truncated, or created readable only by its owner. Prints
  // the error and returns false on failure.
  bool open_json_file(Context& context) const;
  // Returns the settings for a run in `directory`, or in the working directory if it is empty.
  apply::OperationSettings settings(Context& context, const std::string& directory) const;
  // The same for a stack of the cluster in the working directory, with the values of cluster.tfvars.
  apply::OperationSettings stack_settings(Context& context, const std::string& directory) const;
};

}  // namespace terrace::cli
