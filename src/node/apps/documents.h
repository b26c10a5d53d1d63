// The stored documents of applications. The bucket holds their versions, desired state and status; etcd holds the
// progress of each rollout. `terrace apps` and the swarm leader read and write them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "compose/files.h"
#include "node/apps/deploy/render.h"

namespace terrace::node {

inline constexpr const char* kAppsPrefix = "etcd/apps/";
inline constexpr const char* kAppVersions = "etcd/apps/versions/";       // NAME/VERSION.json
inline constexpr const char* kDesiredApps = "etcd/apps/wanted/";         // NAME.json
inline constexpr const char* kAppsNotification = "etcd/apps/bell.json";  // rewritten to notify the leader of a request
inline constexpr const char* kAppsStatus = "etcd/apps/status.json";
inline constexpr const char* kLogRequests = "etcd/apps/requests/";  // ID.json
inline constexpr const char* kLogResponses = "etcd/apps/answers/";  // ID.json
inline constexpr const char* kAppRecords = "terrace/apps/";         // in etcd, followed by the name

inline std::string version_key(const std::string& app, const std::string& version) {
  return kAppVersions + app + "/" + version + ".json";
}
inline std::string desired_app_key(const std::string& app) {
  return kDesiredApps + app + ".json";
}

// Images with their digests, by service.
using PinnedImages = std::map<std::string, std::string>;
// The architectures that each service's image is built for, as its registry names them. An unknown image has no entry.
using ImageArchitectures = std::map<std::string, std::set<std::string>>;

// One version of an application. What it deploys never changes, but older programs left out the members from `secrets`.
struct AppVersion {
  AppFiles files;
  std::string who;
  std::string time;                         // RFC 3339
  std::vector<std::string> sources = {};    // names of the files that an operator built it from
  SecretVersions secrets = {};              // of those that came with the deploy; the others follow their parameters
  std::optional<PinnedImages> images = {};  // nullopt until the swarm leader has looked them up
  std::optional<ImageArchitectures> architectures = {};     // the same
  std::map<std::string, std::string> registry_errors = {};  // of the last look-up, by service
  std::optional<bool> has_run = {};  // whether a deploy of it has succeeded; nullopt if older programs stored it
};
std::string to_text(const AppVersion& version);
Result<AppVersion, std::string> parse_app_version(const std::string& text);

// The desired state of an application.
struct DesiredApp {
  std::string request;  // a new id for each request
  std::string version;
  Scales scales;
  bool is_removed = false;
  std::string who;
  std::string time;
  std::string repository;  // the repository's version, if the application comes from there
  bool looks_up = false;   // a deploy: the swarm leader first replaces `version` by one with the tags' current digests
  bool migrates = false;   // a deploy: the version's migrations run first
  bool operator==(const DesiredApp&) const = default;
};
std::string to_text(const DesiredApp& desired);
Result<DesiredApp, std::string> parse_desired_app(const std::string& text);

enum class AppPhase : uint8_t { kDeploying, kRollingBack, kRunning, kRolledBack, kFailed, kRemoving };
std::string to_string(AppPhase phase);  // "rolled back"
inline bool has_ended(AppPhase phase) {
  return phase == AppPhase::kRunning || phase == AppPhase::kRolledBack || phase == AppPhase::kFailed;
}

// The steps of a deploy with migrations: the services that they need are deployed, the migrations run, and then the
// whole version is deployed. Every other rollout has only the last.
enum class AppStage : uint8_t { kWhole, kDependencies, kMigrations };

// The target of a rollout: a version and its replica counts.
struct AppTarget {
  std::string version;
  Scales scales;
  bool operator==(const AppTarget&) const = default;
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
  std::string listing = {};         // ListedApp::revision() at the last deploy; empty if the application was not listed
  std::string credentials_id = {};  // with which its tasks get their role
  std::string failed_task = {};     // whose output may explain `why`
  SecretVersions good_secrets = {};  // that the tasks of `good` had
  SecretVersions kept_secrets = {};  // earlier versions, in place of those in `secrets` with which a rollout failed
  std::map<std::string, std::string> fingerprints = {};  // Rendering::fingerprints
  std::set<std::string> excused = {};  // services that lacked tasks before this rollout, and that it has not changed

  SecretVersions secrets_in_use() const;
  bool operator==(const AppRecord&) const = default;
};
std::string to_text(const AppRecord& record);
Result<AppRecord, std::string> parse_app_record(const std::string& text);

}  // namespace terrace::node
