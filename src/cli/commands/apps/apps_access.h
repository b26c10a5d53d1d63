// Gives the `terrace apps` commands access to the cloudinit bucket, where the swarm leader reads the desired state and
// publishes its report.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/commands/apps/apps_cluster.h"
#include "cli/context.h"
#include "node/apps/state/parameters.h"
#include "node/apps/state/report.h"
#include "node/apps/versions/stack_settings.h"
#include "node/apps/versions/versions.h"
#include "records/bucket_store.h"

namespace terrace::cli {

class AppsAccess {
 public:
  explicit AppsAccess(Context& context) : context_(context), cluster_(context) {}

  bool open(bool changes) { return cluster_.open(changes); }

  // Reads what the stacks tell the cluster. Prints the error and returns false on failure.
  bool read_settings();
  // These need read_settings(). The settings are nullopt if the credentials may not read them.
  const std::optional<node::StackSettings>& settings() const { return settings_; }
  const ListedApp* listed(const std::string& app) const { return settings_ ? settings_->find(app) : nullptr; }
  Variables variables(const std::string& app);

  // Returns the swarm leader's latest report. Prints the error and returns nullopt if it cannot be read.
  std::optional<AppsReport> report();
  // Returns the report of one application. Prints the error and returns nullopt if there is none. With `may_wait`, an
  // application whose first deploy still waits has an empty one.
  std::optional<AppReport> report_of(const std::string& app, bool may_wait = false);
  // Prints that there is no such application, and returns false.
  bool refuse_unknown(const std::string& app) const;
  // Returns whether the report is recent, which shows that the swarm still has a leader.
  bool is_recent(const AppsReport& report);
  // Prints that the swarm does not respond, and which nodes are unreachable. Returns `code`.
  int fail_unresponsive(const AppsReport& report, int code) const;

  // Prints that the swarm leader's agent is too old for a feature, and returns false.
  bool refuse_old_agent(const std::string& feature) const;

  // Updates the desired state of `app` and returns the ID of the request. `change` edits the stored state, or returns
  // false to cancel. It is called again after a concurrent write. Prints the error and returns nullopt on failure.
  std::optional<std::string> update_desired(const std::string& app, const std::function<bool(DesiredApp&)>& change);
  // Drops from a stored state what the swarm leader is done with, so that another change does not request it again: the
  // look-up of tags, migrations, and a version or scale that was rolled back. Prints the error and returns false on
  // failure.
  bool follow_report(const std::string& app, DesiredApp* desired);
  // Notifies the swarm leader of a change, so that it reconciles at once.
  bool notify_leader();

  struct Version {
    std::string name;
    std::string time;                  // RFC 3339
    std::optional<bool> has_run = {};  // nullopt if an older agent has deployed it
  };
  // Returns the stored versions, the last deployed one first.
  std::optional<std::vector<Version>> versions(const std::string& app);

  // A request that is damaged or deleted is made up from what the swarm leader reports as running. `object` takes the
  // object that was read. Prints the error and returns false on failure.
  bool read_desired(const std::string& app, DesiredApp* desired, StoredObject* object = nullptr);
  // These print the error and return false if AWS fails. What is missing or damaged is left empty.
  bool read_version(const std::string& app, const std::string& name, std::optional<node::StoredVersion>* version);
  bool read_parameter(const std::string& parameter, std::optional<node::SecretValue>* secret);

  // Stores a version as this user's, and returns its name. Prints the error and returns nullopt on failure.
  std::optional<std::string> add_version(const std::string& app, const std::string& name, AppVersion version);
  // Writes a parameter, and returns its new version. Prints the error and returns nullopt on failure.
  std::optional<std::string> write_parameter(const std::string& parameter, const std::string& value,
                                             const std::string& description, bool exists);

  int fail(const std::string& what, const Error& error) { return cluster_.fail(what, error); }
  int fail(const AppProblem& problem) const { return context_.fail(problem.summary, problem.detail); }
  bool refuse(const std::string& what, const Error& error);
  bool refuse(const AppProblem& problem) const { return context_.refuse(problem.summary, problem.detail); }

  Context& context() { return context_; }
  AppsCluster& cluster() { return cluster_; }
  ErasingStore& store() { return *cluster_.opened().bucket; }
  int64_t now() const;
  Duration aws_time() { return cluster_.opened().aws_time(); }

 private:
  Context& context_;
  AppsCluster cluster_;
  std::optional<node::StackSettings> settings_;
  bool has_request_ = false;  // this command has stored a request
  bool has_woken_ = false;
  bool has_made_up_ = false;  // a request, and warned of it
  bool has_warned_ = false;   // of lost data
};

// Flags that control how a command waits for its request.
struct AppsWaitOptions {
  bool detach = false;
  bool json = false;
  Duration timeout = std::chrono::minutes(10);
  std::string secret;  // the key whose new value the request deploys; may be empty

  void add_to(Flags& flags);
};

// Waits for the request to finish and prints its progress. Returns the exit code: 0 if it succeeded, 1 if it failed or
// another request replaced it, 2 if it is still running in the cluster.
int await_app(AppsAccess& access, const std::string& app, const std::string& request, const AppsWaitOptions& options,
              const std::string& heading = "");

// Returns a sentence for each setting that takes the place of the application's files, or of the value in SSM.
std::vector<std::string> overrides_of(const AppReport& app);

// The subcommands.
int apps_deploy_command(Context& context, const Arguments& arguments);
int apps_rollback_command(Context& context, const Arguments& arguments);
int apps_scale_command(Context& context, const Arguments& arguments);
int apps_remove_command(Context& context, const Arguments& arguments);
int apps_logs_command(Context& context, const Arguments& arguments);
int apps_run_command(Context& context, const Arguments& arguments);
int apps_exec_command(Context& context, const Arguments& arguments);
int apps_secret_command(Context& context, const Arguments& arguments);
int apps_login_command(Context& context, const Arguments& arguments);
int apps_logout_command(Context& context, const Arguments& arguments);

}  // namespace terrace::cli
