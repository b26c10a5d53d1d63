// The stored documents of applications. The bucket holds their versions, their desired state and the
// progress of each rollout. `terrace apps` and the swarm leader read and write them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "records/cluster/history.h"
#include "records/storage/document.h"

namespace terrace::inline records {

// Replica counts by service. They override the Compose file.
using Scales = std::map<std::string, uint64_t>;

// A mark of the last restart, by service. Another mark gives the service new tasks.
using Restarts = std::map<std::string, std::string>;

// Secret versions by parameter. A version changes with the value, but reveals nothing about it.
using SecretVersions = std::map<std::string, std::string>;

// Images with their digests, by service.
using PinnedImages = std::map<std::string, std::string>;
// The architectures that each service's image is built for, as its registry names them. An unknown image has no entry.
using ImageArchitectures = std::map<std::string, std::set<std::string>>;
// The paths of an image's VOLUME instructions, and whether each has files.
using VolumePaths = std::map<std::string, bool>;
// An image's HEALTHCHECK.
struct ImageCheck {
  bool exists = false;
  uint64_t interval_ms = 0;  // 0 is Docker's default
  bool has_start_period = false;
  bool has_start_interval = false;
  bool operator==(const ImageCheck&) const = default;
};

// One version of an application. What it deploys never changes, but for the mounts of app/volumes/image_volumes.h.
// Before 0.4.0, it may lack the members from `secrets`.
struct AppVersion {
  std::map<std::string, std::string> files;  // by path
  std::string who;
  std::string time;                         // RFC 3339
  std::vector<std::string> sources = {};    // names of the files that an operator built it from
  SecretVersions secrets = {};              // of those that came with the deploy; the others follow their parameters
  std::optional<PinnedImages> images = {};  // nullopt until the swarm leader has looked them up
  std::optional<ImageArchitectures> architectures = {};     // the same
  std::map<std::string, std::string> registry_errors = {};  // of the last look-up, by service
  std::optional<bool> has_run = {};  // whether a deploy of it has succeeded; nullopt if stored before 0.4.0
  // The swarm leader sets these three with the images. See app/versions/defaults.h.
  std::set<std::string> defaults = {};             // the services that get the defaults
  std::set<std::string> ending = {};               // those of them that have no `restart`, and may end
  std::set<std::string> without_syn_cookies = {};  // those of them that only the proxies reach from outside
  // `secrets` as the last deploy of files has sent them, whatever was set since. 0.4.0 stored none.
  std::optional<SecretVersions> sent_secrets = {};
  // The services whose replicas share their volumes without a label. The swarm leader sets it with the images.
  std::set<std::string> sharing = {};
  std::set<std::string> first_starts = {};                // the services that get time to fill a new volume
  std::map<std::string, ImageCheck> start_checks = {};    // of the services that get app/versions/start_checks.h
  std::map<std::string, VolumePaths> image_volumes = {};  // by image with its digest; an unknown one has no entry
  std::map<std::string, int64_t> looked_up = {};          // when a service got its digest, in seconds since 1970
  // In Base64, as the files are: the texts in them that came from variables such as DB_PASSWORD. 0.4.0 stored none.
  std::set<std::string> passwords = {};

  // Returns nullopt for an image without a digest, which may be another one by now.
  std::optional<std::string> pinned_image(const std::string& service) const {
    return images && images->contains(service) ? std::optional(images->at(service)) : std::nullopt;
  }
};

inline constexpr size_t kMaxMaintenancePageBytes = 16U << 10U;  // HAProxy's response must fit into its buffer

// While it is on, the proxies answer an application's requests with 503. It changes without a new request.
struct Maintenance {
  bool is_on = false;
  std::string page;  // HTML; empty for the plain one
  Change change;
  bool operator==(const Maintenance&) const = default;
};

// The target of a rollout: a version, its replica counts and its restarts.
struct AppTarget {
  std::string version;
  Scales scales;
  Restarts restarts = {};
  bool operator==(const AppTarget&) const = default;
};

// In AppsReport::features, if the swarm leader knows StoppedServices, StagedSecrets and DataJobKind::kPurge.
inline constexpr const char* kStopFeature = "stop";

// The services that have no tasks and no scheduled runs until they are started. No rollback changes that.
struct StoppedServices {
  bool is_all = false;               // also those of later versions
  std::set<std::string> names = {};  // with `is_all`, the exceptions
  bool operator==(const StoppedServices&) const = default;

  bool contains(const std::string& service) const { return is_all != names.contains(service); }
  bool is_whole() const { return is_all && names.empty(); }
  bool is_none() const { return !is_all && names.empty(); }
};

// SSM writes one parameter at a time. So several secrets keep their earlier versions until one change releases them
// all.
struct StagedSecrets {
  std::string change = {};      // the ID of the last one that has staged any. It stays after its release
  SecretVersions earlier = {};  // empty for a secret that was not set
  bool operator==(const StagedSecrets&) const = default;

  // Returns the versions that a rollout may use, in place of the current ones.
  SecretVersions in_effect(SecretVersions current) const;
  // If a later change has staged them again, `values` are in effect until its own release.
  void release(const std::string& id, const SecretVersions& values);
};

// The volumes that a request may create empty, although terrace knows of their data.
struct EmptyVolumes {
  std::string request;  // later requests keep this, but it does not apply to them
  std::set<std::string> names;
  bool operator==(const EmptyVolumes&) const = default;
};

// The files of -f and -env-file, from the project's folder. Those outside of the project are left out.
struct NamedFiles {
  std::vector<std::string> compose = {};
  std::vector<std::string> env = {};
  bool operator==(const NamedFiles&) const = default;
};

// The Compose project that an application was last deployed from.
struct ProjectOrigin {
  std::string name;        // from `name:` or COMPOSE_PROJECT_NAME; empty if it has none
  std::string path;        // on the machine that deployed it
  std::string repository;  // the name of its git remote, and its path there; empty without a remote
  // Who may deploy it, as FOLDER or FOLDER@REMOTE, each with the rank that -name has given it. 0.3.0 knows none.
  std::map<std::string, uint64_t> folders = {};
  std::optional<NamedFiles> files = {};  // 0.4.0 records none
  std::set<std::string> worktrees = {};  // the paths in worktrees of one repository that may deploy it
  bool operator==(const ProjectOrigin&) const = default;
};

// A request that keeps the version, such as a scale, and so completes one that had not ended.
struct JoinedDeploy {
  std::string request;            // later requests keep this, but it does not apply to them
  std::set<std::string> earlier;  // that request, and those that it has joined
  bool operator==(const JoinedDeploy&) const = default;
};

// The desired state of an application, after a request. See records/apps/app_changes.h.
struct DesiredApp {
  std::string request = {};  // a new id for each request
  std::string version = {};
  Scales scales = {};
  bool is_removed = false;
  std::string who = {};
  std::string time = {};
  std::string repository = {};  // the repository's version, if the application comes from there
  bool looks_up = false;  // a deploy: the swarm leader first replaces `version` by one with the tags' current digests
  bool migrates = false;  // a deploy: the version's migrations run first
  bool unlists = false;   // a deploy: an operator confirms that the cluster no longer lists any application
  std::string job = {};   // the step of a restore that has last written this; later requests keep it
  Restarts restarts = {};
  std::optional<Change> change = {};  // it is outdated unless its id is `request`
  std::optional<Maintenance> maintenance = {};
  std::optional<EmptyVolumes> empty_volumes = {};
  std::optional<ProjectOrigin> project = {};  // nullopt until a command of version 0.3 has deployed it
  int64_t sent = 0;                           // the time of `change`, in milliseconds
  std::optional<JoinedDeploy> joined = {};    // the last one
  std::set<std::string> remarks = {};         // the hashes of those that the last deploy had about its files
  SecretVersions secrets = {};                // the swarm leader first replaces `version` by one that holds these
  std::string pull = {};                      // of the look-up: the pull_policy of all services; may be empty
  std::string removed_version = {};           // of the look-up: the last one, if the application was removed
  StoppedServices stopped = {};
  StagedSecrets staged = {};  // it changes without a new request

  AppTarget target() const { return {version, scales, restarts}; }
  bool needs_look_up() const { return looks_up || !secrets.empty(); }
  bool operator==(const DesiredApp&) const = default;
};

enum class AppPhase : uint8_t { kDeploying, kRollingBack, kRunning, kRolledBack, kFailed, kRemoving };
std::string to_string(AppPhase phase);  // "rolled back"
inline bool has_ended(AppPhase phase) {
  return phase == AppPhase::kRunning || phase == AppPhase::kRolledBack || phase == AppPhase::kFailed;
}
// Whether no deploy runs or is due. A new swarm lacks the services until they are deployed again.
inline bool is_settled(AppPhase phase, bool has_services) {
  return phase == AppPhase::kFailed || (has_ended(phase) && has_services);
}

// Where a deploy with migrations stands: some wait for their dependencies, some run, or all have succeeded. Every other
// rollout has only kWhole.
enum class AppStage : uint8_t { kWhole, kDependencies, kMigrations };

// The services that another one waits for, by what they must have reached.
struct Awaited {
  std::set<std::string> started = {};  // it runs, or has had its time to become healthy
  std::set<std::string> running = {};
  std::set<std::string> healthy = {};  // it has run for its `monitor`
  std::set<std::string> completed = {};
  bool operator==(const Awaited&) const = default;
};
using Waits = std::map<std::string, Awaited>;  // by service

// A service whose work is done, as it was rendered then.
struct DoneService {
  std::string name;
  std::string fingerprint;
  bool looks_like_server = false;
  bool operator==(const DoneService&) const = default;
};

// The progress of an application's rollout.
struct AppRecord {
  std::string request;  // id of the request being processed
  AppPhase phase = AppPhase::kDeploying;
  AppTarget target;                   // last submitted to Docker
  std::string deploy;                 // id of its rendering; empty until Docker accepts it
  std::vector<std::string> services;  // names of the rendered services
  SecretVersions secrets;             // used for the rendering, without those that the version holds
  int64_t since = 0;                  // start of the phase, in seconds since 1970
  AppTarget good;                     // the last target that ran; its version is empty if none did
  std::string failed;                 // the version that failed; `why` has the reason
  std::string why;
  AppStage stage = AppStage::kWhole;
  std::vector<std::string> migrations = {};  // of the target, in their order
  std::string listing = {};  // revision_of() its entry at the last deploy; empty if the application was not listed
  std::string credentials_id = {};   // with which its tasks get their role
  std::string failed_task = {};      // whose output may explain `why`
  SecretVersions good_secrets = {};  // that the tasks of `good` had
  SecretVersions kept_secrets = {};  // earlier versions, in place of those in `secrets` with which a rollout failed
  std::map<std::string, std::string> fingerprints = {};  // Rendering::fingerprints
  std::set<std::string> excused = {};  // services that lacked tasks before this rollout, and that it has not changed
  int64_t retries = 0;                 // of a rollout to `good` that has failed
  bool is_requested = false;           // this rollout is the first for `request`
  std::set<std::string> missing_volumes = {};  // `failed` was refused, because it would have found these empty
  bool is_wave = false;                        // `services` lacks some that are still in `waits`
  // The services and migrations that may not start yet. nullopt until the rollout's first part is in Docker.
  std::optional<Waits> waits = {};
  std::set<std::string> changed = {};  // the services that have changed since the last success
  std::vector<DoneService> done = {};  // in the last good target, or since
  std::string failed_run = {};         // the ID of the migration's run that `why` is about
  std::string failed_service = {};     // that `why` is about; may be empty
  // The services that a rollback leaves on their new definition. nullopt until it has chosen them.
  std::optional<std::set<std::string>> kept = {};
  std::set<std::string> reverted = {};  // the services with a volume that it gives an older image
  std::set<std::string> hosts = {};     // its public names, for a swarm that has lost its services
  StoppedServices stopped = {};         // last submitted to Docker

  bool is_partial() const { return stage != AppStage::kWhole || is_wave; }
  SecretVersions secrets_in_use() const;
  bool operator==(const AppRecord&) const = default;
};

using AppRecords = std::map<std::string, AppRecord>;  // by application

// Each new value notifies the swarm leader of a request.
struct Notification {
  std::string id;
};

void describe(Fields& fields, ImageCheck& check);
void describe(Fields& fields, AppVersion& version);
void describe(Fields& fields, ProjectOrigin& origin);
void describe(Fields& fields, StoppedServices& stopped);
void describe(Fields& fields, DesiredApp& desired);
void describe(Fields& fields, Awaited& awaited);
void describe(Fields& fields, AppRecord& record);
void describe(Fields& fields, AppRecords& records);
void describe(Fields& fields, Notification& notification);

}  // namespace terrace::inline records
