// Deploys one version of an application on the swarm leader: reads it from the bucket, creates its secrets and runs
// `docker stack deploy`.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "app/registry/logins.h"
#include "app/render/render.h"
#include "app/stack_settings.h"
#include "app/versions/defaults.h"
#include "app/versions/versions.h"
#include "app/volumes/image_volumes.h"
#include "aws/client.h"
#include "base/file_system.h"
#include "node/apps/deploy/shared_folders.h"
#include "node/apps/state/observed_state.h"
#include "node/apps/tasks/volumes.h"
#include "node/apps/volumes/rollout.h"
#include "node/runtime/settings.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

class AppDeployment {
 public:
  struct Parts {
    FileSystem& files;
    Random& random;
    Processes& processes;
    aws::Client& client;
    BucketStore& store;
    DockerEngine& docker;
    const Settings& settings;
    const ObservedState& observed;
    const VolumeLedger& volumes;
    std::function<Task<Status<RolloutRefusal>>(PlacementRequest)> place;  // changes `volumes`
    const StackSettings& stacks;
    Log& log;
    std::string folder;  // on tmpfs, root only: holds the files while Docker reads them
    std::function<std::string(const std::string& app)> database_problem;  // returns sentences, or nothing
    Network& network;
  };
  explicit AppDeployment(Parts parts)
      : parts_(std::move(parts)), shared_(parts_.client, parts_.files, parts_.processes, parts_.settings) {}

  // Gives the desired version its new secrets, looks up its tags, and chooses its defaults. Returns the result's name.
  Task<Result<std::string, DeploymentError>> look_up(std::string app, DesiredApp desired);
  // Chooses the services that a rollback keeps. If there are any, stores the mix, which the returned record has as its
  // target and as its good version.
  Task<Result<AppRecord, DeploymentError>> mix(std::string app, AppRecord record);
  // Adds the digests that Docker runs, and their architectures, to a version that was deployed before 0.4.0.
  Task<Status<>> keep_running_images(std::string app, std::string version);
  // Deploys those services of the record's target that wait for no other. Returns the record, updated with the
  // rendering. The services of other versions stay, unless a new service needs their port or volume. With `is_stopped`,
  // they get no replicas.
  Task<Result<AppRecord, DeploymentError>> deploy(std::string app, DesiredApp desired, AppRecord record,
                                                  bool is_stopped);

 private:
  struct Loaded {
    StoredVersion stored;
    Composition composition;
    std::optional<ListedApp> listed;
    Logins logins;
    std::optional<Listing> listing = {};  // once it has been applied to the composition
  };
  // Both return a version; only load() checks it against its listing, and reads its logins.
  Task<Result<Loaded, DeploymentError>> read(std::string app, std::string version);
  Task<Result<Loaded, DeploymentError>> load(std::string app, std::string version);
  Task<Status<DeploymentError>> check_rollout(std::string app, const Loaded& loaded, const AppRecord& record);
  Task<Status<DeploymentError>> add_listing(std::string app, Loaded& loaded, AppRecord& record);
  // Returns the versions that the application's services have, by name. One that can't be read is left out.
  Task<Result<std::map<std::string, ReadVersion>, DeploymentError>> read_versions(std::string app,
                                                                                  std::set<std::string> names);
  struct VersionsOfServices {
    std::map<std::string, std::string> names;     // by service
    std::map<std::string, ReadVersion> versions;  // by name
    std::map<std::string, const ReadVersion*> by_service() const;
  };
  Task<Result<VersionsOfServices, DeploymentError>> read_versions_of(std::string app,
                                                                     std::map<std::string, std::string> names);
  // Changes `loaded`, but does not store it. Only a deploy of files can be refused.
  Task<Status<DeploymentError>> add_image_mounts(std::string app, Loaded& loaded, DesiredApp desired,
                                                 AppRecord& record);
  Task<Status<DeploymentError>> add_paths_of_deploy(std::string app, Loaded& loaded, DesiredApp desired,
                                                    AppRecord& record, std::map<std::string, VolumePaths> images,
                                                    KeptPaths& paths);
  Task<void> add_paths_of_scale(std::string app, AppServices services, Scales scales, KeptPaths& paths);
  // Return the VOLUMEs of a service's containers, and by image those of the services with one replica. The second
  // also gives the version the start checks of the `unchecked` services.
  Task<Result<VolumePaths>> paths_of_tasks(std::string app, std::string name);
  Task<Result<std::map<std::string, VolumePaths>, DeploymentError>> inspect_images(std::string app, Loaded& loaded,
                                                                                   AppRecord& record,
                                                                                   std::set<std::string> unchecked);
  // Succeeds once the nodes have the images of the services that stop first.
  Task<Status<DeploymentError>> pull_first(std::string app, const Loaded& loaded, AppRecord& record);
  // Notes the rendering in the record. The first part also plans the record's migrations and waits.
  Result<Rendering, AppProblem> render_next_part(const std::string& app, const Loaded& loaded,
                                                 const DesiredApp& desired, const SecretVersions& secrets,
                                                 bool is_stopped, AppRecord& record) const;
  Task<Result<SecretVersions>> secrets_in_effect(std::string app, std::set<std::string> keys, StagedSecrets staged);
  Task<Result<std::string, DeploymentError>> secret_value(std::string app, NewSecret secret);
  Task<Status<DeploymentError>> fill_in_variables(std::string app, Rendering& rendering);
  Task<Status<DeploymentError>> create_secrets(std::string app, std::vector<NewSecret> secrets);
  Task<Status<DeploymentError>> free_volumes(std::string app, Composition next, std::vector<std::string> starting);
  // Makes every change in Docker that a deploy has, and none unless the rendering is admitted.
  Task<Status<DeploymentError>> submit(std::string app, const Loaded& loaded, Rendering rendering);
  // `services` are those of the whole version.
  Task<Status<DeploymentError>> deploy_stack(std::string app, Rendering rendering, Logins logins,
                                             std::vector<std::string> services);
  Task<Status<DeploymentError>> run_docker(std::string app, std::string folder, std::vector<std::string> services);
  Task<Status<DeploymentError>> adjust_services(std::string app, std::vector<std::string> services, Rendering rendering,
                                                std::map<std::string, nlohmann::json> abandoned,
                                                std::vector<Service> before);
  std::map<std::string, nlohmann::json> abandoned_tasks(const std::string& app) const;
  Task<Status<DeploymentError>> remove_service(Service service, std::string reason);
  std::vector<Service> services_besides(const std::string& app, const std::vector<std::string>& kept) const;

  Parts parts_;
  SharedFolders shared_;
  std::optional<bool> detaches_;  // whether `docker stack deploy` has the flag --detach
};

// `listed` is null for an application that is not listed.
Variables platform_variables(const Settings& settings, const ListedApp* listed);

}  // namespace terrace::node
