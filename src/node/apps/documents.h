// What is written down of applications: in the bucket which versions there are, which shall run and how they are, in
// etcd how far the keeper is. `terrace apps` and the keeper read and write these.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node/apps/files.h"
#include "node/apps/render.h"

namespace terrace::node {

inline constexpr const char* kAppsPrefix = "etcd/apps/";
inline constexpr const char* kAppVersions = "etcd/apps/versions/";  // NAME/VERSION.json
inline constexpr const char* kAppsWanted = "etcd/apps/wanted/";     // NAME.json
inline constexpr const char* kAppsBell = "etcd/apps/bell.json";     // another text whenever something was asked for
inline constexpr const char* kAppsStatus = "etcd/apps/status.json";
inline constexpr const char* kLogRequests = "etcd/apps/requests/";  // ID.json
inline constexpr const char* kLogAnswers = "etcd/apps/answers/";    // ID.json
inline constexpr const char* kAppRecords = "terrace/apps/";         // in etcd, with the name behind it

inline std::string version_key(const std::string& app, const std::string& version) {
  return kAppVersions + app + "/" + version + ".json";
}
inline std::string wanted_key(const std::string& app) {
  return kAppsWanted + app + ".json";
}

// One version: it never changes.
struct AppVersion {
  AppFiles files;
  std::string who;
  std::string time;  // RFC 3339
};
std::string to_text(const AppVersion& version);
Result<AppVersion, std::string> parse_app_version(const std::string& text);

// What somebody asked for last.
struct WantedApp {
  std::string request;  // another one each time
  std::string version;
  Scales scales;
  bool is_removed = false;
  std::string who;
  std::string time;
  std::string repository;  // the version there, where the application comes from the repository
  bool operator==(const WantedApp&) const = default;
};
std::string to_text(const WantedApp& wanted);
Result<WantedApp, std::string> parse_wanted_app(const std::string& text);

enum class AppPhase : uint8_t { kDeploying, kGoingBack, kRunning, kRolledBack, kFailed, kRemoving };
std::string to_string(AppPhase phase);  // "rolled back"

// What a deploy is of: a version with its scales.
struct AppTarget {
  std::string version;
  Scales scales;
  bool operator==(const AppTarget&) const = default;
};

// How far the keeper is with one application.
struct AppRecord {
  std::string request;  // the one that it answers
  AppPhase phase = AppPhase::kDeploying;
  AppTarget target;                   // what was given to Docker last
  std::string deploy;                 // its rendering; empty before
  std::vector<std::string> services;  // of it
  Stamps secrets;                     // that it was rendered with
  int64_t since = 0;                  // of the phase, in seconds since 1970
  AppTarget good;                     // what ran last; without a version for none
  std::string failed;                 // the version that did not run, and why
  std::string why;
  bool operator==(const AppRecord&) const = default;
};
std::string to_text(const AppRecord& record);
Result<AppRecord, std::string> parse_app_record(const std::string& text);

}  // namespace terrace::node
