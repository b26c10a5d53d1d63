// What the subcommands of `terrace apps` share.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include "cli/run/cluster/cluster_access.h"
#include "cluster/apps/app_listing.h"
#include "cluster/apps/data/backups.h"
#include "cluster/apps/data/restore_request.h"
#include "cluster/apps/deploy.h"

namespace terrace::cli {

using cluster::Apps;

inline constexpr Duration kDataJobTimeout = std::chrono::hours(12);

// The flags and the arguments of a subcommand, and the run of its operation.
class AppsCommand {
 public:
  AppsCommand(Context& context, Flags& flags) : context_(context), flags_(flags) {}

  // Adds -detach, -json and -timeout.
  void add_wait_flags(Duration usual = std::chrono::minutes(10));
  // Adds -cluster, and parses. An exit code means that the command is over.
  std::optional<int> parse(const Arguments& arguments);

  // Opens the cluster and calls `operation` with its Apps, as run_query() does.
  template <typename Operation>
  int run(bool changes, Operation operation) {
    return run_query(context_, json, [&](cluster::Directory& directory) -> Result<int> {
      Apps apps = TRY(Apps::open(directory, cluster_name, changes));
      auto result = operation(apps);
      if (changes && !result.ok()) return request_exit_code(context_, Failure{result.error()});
      return context_.exit_code(std::move(result));
    });
  }
  // Waits for a request and prints its result. Returns 0 if it succeeded, 1 if it failed or another request replaced
  // it, and 2 if it is still running in the cluster.
  Result<int> await(Apps& apps, const cluster::AppRequest& request) const;
  // Waits for a job on data, and calls `conclude` with its end. Returns such an exit code.
  int await_job(Apps& apps, const cluster::JobName& name, const cluster::JobWatcher& conclude,
                const cluster::JobWatcher& watch = {}) const;
  // Prints the error of a wait, and returns such an exit code.
  int end_wait(const Error& error) const;

  Arguments rest;
  std::optional<std::string> cluster_name;
  bool detach = false;
  bool json = false;
  Duration timeout{0};

 private:
  Context& context_;
  Flags& flags_;
};

// Returns whether the arguments are those of a group's default command.
bool has_no_subcommand(const Arguments& arguments);

// Reads the value of -since or -until: an age such as "10m", or a time. Returns RFC 3339, or nothing for no value.
Result<std::string> parse_moment(const Context& context, const std::string& flag, const std::string& value);

// Asks for a secret, or reads it from standard input. A single line loses its line break.
Result<std::string> read_secret_value(Context& context, const std::string& prompt);

// Plans the stacks with the application's entry, asks, and then writes it to cluster.tfvars and applies them. Fails
// with the lines for the operator if it can't ask.
Status<> offer_listing(Context& context, cluster::Directory& directory, const cluster::MissingListing& missing,
                       cluster::Consent consent);

// Adds the flags of a command that replaces data.
void add_restore_flags(Flags& flags, bool* skips_backup, cluster::Consent& consent);
// Returns the value of -node, or an empty string if it is not given.
Result<std::string> one_node(const std::vector<std::string>& given);
// Returns a sentence with the command that undoes a restore, after a space. May be empty.
std::string undo_advice(const DataJobReport& job, const std::optional<RestoreScope>& scope,
                        const std::string& secrets_flag);

// These two are for one application, or for all if `app` is empty.
void print_requests(Context& context, const AppsReport& report, const std::string& app);
Status<> warn_of_unreported_requests(const Apps& apps, const AppsReport& report, const std::string& app);

int apps_cancel_command(Context& context, const Arguments& arguments);
int apps_check_command(Context& context, const Arguments& arguments);
int apps_deploy_command(Context& context, const Arguments& arguments);
int apps_rollback_command(Context& context, const Arguments& arguments);
int apps_scale_command(Context& context, const Arguments& arguments);
int apps_restart_command(Context& context, const Arguments& arguments);
int apps_stop_command(Context& context, const Arguments& arguments);
int apps_start_command(Context& context, const Arguments& arguments);
int apps_maintenance_command(Context& context, const Arguments& arguments);
int apps_top_command(Context& context, const Arguments& arguments);
int apps_history_command(Context& context, const Arguments& arguments);
int apps_remove_command(Context& context, const Arguments& arguments);
int apps_logs_command(Context& context, const Arguments& arguments);
int apps_run_command(Context& context, const Arguments& arguments);
int apps_exec_command(Context& context, const Arguments& arguments);
int apps_forward_command(Context& context, const Arguments& arguments);
int apps_secret_command(Context& context, const Arguments& arguments);
int apps_login_command(Context& context, const Arguments& arguments);
int apps_logout_command(Context& context, const Arguments& arguments);
int apps_backup_command(Context& context, const Arguments& arguments);
int apps_backups_command(Context& context, const Arguments& arguments);
int apps_restore_command(Context& context, const Arguments& arguments);
int apps_import_command(Context& context, const Arguments& arguments);
int apps_copy_command(Context& context, const Arguments& arguments);
int apps_volumes_command(Context& context, const Arguments& arguments);

}  // namespace terrace::cli
