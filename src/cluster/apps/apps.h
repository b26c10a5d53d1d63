// The operator's side of the applications: the cloudinit bucket, where the swarm leader reads the desired state and
// publishes its report. The leader puts the requests in order, so they don't take the cluster's lock.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>
#include "app/admission/admission.h"
#include "app/compat/compose.h"
#include "app/parameters.h"
#include "app/stack_settings.h"
#include "app/versions/versions.h"
#include "cluster/cluster_directory.h"
#include "cluster/leader_requests.h"
#include "records/apps_report.h"

namespace terrace::cluster {

// Turn the problem of an application's files into an error.
Failure<Error> refused(const AppProblem& problem);
inline Status<> checked(const Status<AppProblem>& done) {
  return done.ok() ? Status<>() : refused(done.error());
}
template <typename T>
Result<T> checked(Result<T, AppProblem> result) {
  if (!result.ok()) return refused(result.error());
  return std::move(*result);
}

// Fails if the value of -cluster can't be a cluster's name.
Status<> check_cluster_name(const std::string& name);

// Returns the subnets and ports that the nodes use, as far as the values of a cluster's directory tell.
app::TakenAddresses taken_addresses(const Values& values);

// Returns null if the report lacks the application.
const AppReport* find_app(const AppsReport& report, const std::string& app);
// Returns the changes of an application, sorted by what the report says of its last rollout.
AppChanges as_reported(AppChanges changes, const AppReport* app);
// Fails if the swarm leader has reported, and lacks the feature. `ability` completes "The cluster's agents can't".
Status<> require_feature(const AppsReport& report, const char* feature, const std::string& ability);
Result<const ServiceView*> find_service(const AppReport& app, const std::string& service);
// Returns the warnings about files in the images' own volumes, which no deploy or backup keeps.
std::vector<std::string> image_volume_warnings(const AppsReport& report, const std::string& app);
Failure<Error> unknown_app(const std::string& app);
Failure<Error> unknown_service(const std::string& app, const std::string& service);

class Apps {
 public:
  // Opens the cluster of the directory, or the one with that `name`. With `changes`, fails while another user holds the
  // session lock. `directory` outlives the result.
  static Result<Apps> open(Directory& directory, const std::optional<std::string>& name, bool changes);

  // Without a directory, its values have only the name and the region.
  const Cluster cluster;
  Reporter& reporter;

  // Returns whether the cluster directory shows that `app` is not under `applications`.
  bool is_known_as_unlisted(const std::string& app) const;

  // Reads what the stacks tell the cluster.
  Status<> read_settings();
  // These need read_settings(). The settings are nullopt if the credentials may not read them.
  const std::optional<app::StackSettings>& settings() const { return settings_; }
  const ListedApp* listed(const std::string& app) const { return settings_ ? settings_->find(app) : nullptr; }
  Variables variables(const std::string& app) const;
  // Returns the cluster as it will be once `app` is listed. The settings must be known.
  Apps with_listing(const std::string& app, ListedApp entry) const;
  // Returns what the settings and the report tell app::admit(). Both must outlive the result.
  app::AdmissionFacts admission_facts(const AppsReport& report) const;

  // Returns the swarm leader's latest report. Fails if its agent is too old for this terrace.
  Result<AppsReport> report() const;
  // Returns an application's part of it. With `may_wait`, one whose first deploy still waits has an empty report.
  Result<AppReport> report_of(const AppsReport& all, const std::string& app, bool may_wait = false);
  // Returns whether the report is recent, which shows that the swarm still has a leader.
  bool is_recent(const AppsReport& report) const;
  // Otherwise fails, and names the nodes that are unreachable. The code is kTimeout if this command has a request.
  Status<> require_recent(const AppsReport& report) const;

  // A record that is damaged or deleted is made up from what the swarm leader reports as running. `object` takes the
  // object that was read.
  Result<AppChanges> read_changes(const std::string& app, StoredObject* object = nullptr);
  // Returns the state after all changes that wait.
  Result<DesiredApp> read_desired(const std::string& app);
  // Returns a change by this user, with a new ID.
  Change new_change(const std::string& action, const std::string& detail = "") const;
  // Updates the record of `app`, and notifies the swarm leader. `edit` is called again after a concurrent write.
  using Edit = std::function<Status<>(AppChanges&, const AppsReport&)>;
  Status<> edit_changes(const std::string& app, const Edit& edit);
  // Adds the change that `make` returns for the expected state. Returns its ID.
  using MakeChange = std::function<Result<AppChange>(const DesiredApp& expected)>;
  Result<std::string> send_change(const std::string& app, const Change& change, const MakeChange& make);
  // Stores another kind of request.
  template <typename T>
  Status<> send(const Record<T>& record, T request) {
    TRY(send_request(cluster, reporter, Leader::kSwarm,
                     [&] { return run("Sending the operation", record.write(store(), std::move(request))); }));
    has_request_ = true;
    return {};
  }

  struct Version {
    std::string name;
    std::string time;                  // RFC 3339
    std::optional<bool> has_run = {};  // nullopt if an agent before 0.4.0 has deployed it
  };
  // Returns the stored versions, the last deployed one first.
  // A reader may list the versions, but not read them. With `names_suffice`, it then does not learn which have run.
  Result<std::vector<Version>> versions(const std::string& app, bool names_suffice = false) const;
  // Returns nullopt for one that is missing or damaged.
  Result<std::optional<app::StoredVersion>> read_version(const std::string& app, const std::string& name) const;
  // Stores a version as this user's, and returns its name.
  Result<std::string> add_version(const std::string& app, const std::string& name, AppVersion version) const;

  std::string parameter_of(const std::string& app, const std::string& key) const;
  Result<std::optional<app::SecretValue>> read_parameter(const std::string& parameter) const;
  // Returns the parameter's new version.
  Result<std::string> write_parameter(const std::string& parameter, const std::string& value,
                                      const std::string& description, bool exists) const;

  // If the caller is a deploy role, returns sentences about its limits. Otherwise returns an empty string.
  std::string limits_of_caller() const;
  // Return "ACTION failed", with those limits if the request was denied.
  Failure<Error> failed(const std::string& action, const Error& error) const;
  Failure<Error> failed(const std::string& action, const aws::ApiError& error) const;
  // Run a request, and fail like that.
  template <typename T, typename E>
  Result<T> run(const std::string& action, Task<Result<T, E>> request) const {
    Result<T, E> result = cluster.loop.run(std::move(request));
    if (!result.ok()) return failed(action, result.error());
    return std::move(*result);
  }
  Status<> run(const std::string& action, Task<Status<>> request) const;

  ErasingStore& store() const { return *cluster.bucket; }

 private:
  Apps(Cluster opened, Reporter& its_reporter, std::shared_ptr<aws::Backend> named)
      : cluster(std::move(opened)), reporter(its_reporter), named_(std::move(named)) {}
  Status<> check_bucket() const;

  std::shared_ptr<aws::Backend> named_;  // null in a cluster directory
  std::optional<app::StackSettings> settings_;
  bool has_request_ = false;  // this command has stored a request
  bool has_made_up_ = false;  // a request, and warned of it
};

}  // namespace terrace::cluster
