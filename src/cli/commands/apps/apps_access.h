// A command's way to the cluster's applications: the cloudinit bucket, where the keeper listens and publishes. Each
// `terrace apps` command opens one.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/run/cluster_access.h"
#include "node/apps/report.h"
#include "node/runtime/bucket_store.h"

namespace terrace::cli {

class AppsAccess {
 public:
  explicit AppsAccess(Context& context) : context_(context), cluster_(context) {}

  // False after an error was shown: no way to AWS, or containers are off. One that `changes` something honours the
  // session lock.
  bool open(bool changes);

  // What the keeper published last; nothing after an error was shown.
  std::optional<node::AppsReport> report();
  // Of one application; says that there is none.
  std::optional<node::AppReport> report_of(const std::string& app);
  // Whether the keeper publishes still.
  bool is_fresh(const node::AppsReport& report);
  // Says that nobody answers, and which nodes are away. Gives `code`.
  int no_answer(const node::AppsReport& report, int code) const;

  // Writes what is wanted of `app`: `change` is given what was wanted before and says whether to go on. Where somebody
  // else was faster it is called again. Gives the request's id; nothing after an error was shown.
  std::optional<std::string> ask(const std::string& app, const std::function<bool(node::WantedApp&)>& change);
  // Has the keeper look at once.
  bool ring();

  // The versions that the bucket has, the newest first, with the time of each.
  struct Version {
    std::string name;
    std::string time;  // RFC 3339
  };
  std::optional<std::vector<Version>> versions(const std::string& app);

  int fail(const std::string& what, std::string error) const;
  int fail(const node::AppProblem& problem) const { return context_.fail(problem.summary, problem.detail); }
  bool refuse(const std::string& what, std::string error) const;
  bool refuse(const node::AppProblem& problem) const { return context_.refuse(problem.summary, problem.detail); }

  Context& context() { return context_; }
  ClusterAccess& cluster() { return cluster_; }
  node::BucketStore& store() { return *store_; }
  std::string me() const;  // "ada@laptop"
  int64_t now() const;

 private:
  bool leave_out_failed(const std::string& app, node::WantedApp* wanted);

  Context& context_;
  ClusterAccess cluster_;
  std::optional<node::BucketStore> store_;
  bool has_asked_ = false;  // this command has stored a request
};

// How a command follows what it asked for.
struct AppsWaitOptions {
  bool detach = false;
  bool json = false;
  Duration timeout = std::chrono::minutes(10);

  void add_to(Flags& flags);
};

// Waits until the request is carried out, and shows how it goes. Gives the exit code: 0 done, 1 failed or replaced, 2
// the cluster goes on alone.
int await_app(AppsAccess& access, const std::string& app, const std::string& request, const AppsWaitOptions& options,
              const std::string& heading = "");

// One function a subcommand.
int apps_deploy_command(Context& context, const Arguments& arguments);
int apps_rollback_command(Context& context, const Arguments& arguments);
int apps_scale_command(Context& context, const Arguments& arguments);
int apps_remove_command(Context& context, const Arguments& arguments);
int apps_logs_command(Context& context, const Arguments& arguments);
int apps_secret_command(Context& context, const Arguments& arguments);
int apps_login_command(Context& context, const Arguments& arguments);
int apps_logout_command(Context& context, const Arguments& arguments);

}  // namespace terrace::cli
