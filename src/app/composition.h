// A version of an application, and its services and volumes as types. The JSON stays the payload for Docker, because a
// changed byte would restart tasks. Only this layer reads it: others use read_services() and read_volumes().
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "docker/service.h"
#include "records/apps/apps.h"

namespace terrace::inline app {

struct AppSecret {
  std::string parameter;  // its key in `terrace apps secret`
  std::string template_driver;
  std::string part = {};  // see database_part()
};

struct Composition {
  nlohmann::json document;                          // for Docker; render() adds the names of configs and secrets
  std::map<std::string, std::string> configs = {};  // contents by key, without external configs
  std::map<std::string, AppSecret> secrets = {};    // by key
  nlohmann::json order = {};                        // the value of compose::kOrderKey
  nlohmann::json exposed = {};                      // and that of compose::kExposeKey
  std::set<std::string> sharing = {};               // that of its AppVersion; the files don't tell
};

struct AppPort {
  int target = 0;     // of a range, the first
  int published = 0;  // the same; 0 lets Docker choose a free one
  int last_published = 0;
  std::string protocol = "tcp";  // in lower case
  bool is_host_mode = false;

  bool publishes(int port) const;
};

struct AppMount {
  enum Type : uint8_t { kBind, kVolume, kTmpfs, kOther };

  Type type = kBind;
  std::string source = {};  // a path, or the key of a volume; empty for a volume without a name
  std::string target = {};
  bool is_read_only = false;
};

// What a service waits for in depends_on.
enum class Condition : uint8_t { kStarted, kHealthy, kCompleted };

struct AppService {
  std::string image = {};
  Labels labels = {};  // those under `deploy`
  ServiceMode mode = ServiceMode::kReplicated;
  uint64_t replicas = 1;
  std::vector<AppPort> ports = {};
  std::vector<AppMount> mounts = {};
  std::set<std::string> config_targets = {};
  std::set<std::string> networks = {};                 // keys
  std::map<std::string, Condition> dependencies = {};  // before 0.4.0, only stored with a service_healthy
  std::vector<std::string> constraints = {};
  uint64_t max_per_node = 0;  // 0 is no limit
  Resources reserved = {};
  bool starts_first = false;  // in an update or in a rollback
  bool has_host_name = false;
  bool has_logging = false;
  bool has_secret_variables = false;
  std::optional<RestartCondition> restart = {};  // nullopt if its file states none
  uint64_t max_attempts = 0;
  std::set<int> exposed = {};  // the TCP ports of `expose`
  Duration stop_grace = kUsualStopGrace;

  bool is_job() const { return mode == ServiceMode::kReplicatedJob || mode == ServiceMode::kGlobalJob; }
  bool is_global() const { return mode == ServiceMode::kGlobal || mode == ServiceMode::kGlobalJob; }
  // Returns whether it is a migration or has a schedule.
  bool is_idle() const;
  bool is_public() const;
};
using AppServices = std::map<std::string, AppService>;  // by name

struct AppVolume {
  std::string name = {};     // in Docker
  bool is_external = false;  // by "external: true"
  bool is_shared = false;
};

// These read the whole document, and accept the forms that commands before 0.4.0 have stored.
AppServices read_services(const Composition& composition);
std::map<std::string, AppVolume> read_volumes(const std::string& app, const Composition& composition);  // by key

// Returns nullopt for an entry of `ports` that Docker would reject.
std::optional<AppPort> read_port(const nlohmann::json& entry);

// Returns whether a network, volume, config or secret is created outside of the application.
bool is_external(const nlohmann::json& definition);
// Returns the name in Docker of a network or volume with this key and definition.
std::string docker_name(const std::string& app, const std::string& key, const nlohmann::json& definition);

// Replaces the images of those of the services that it has.
Composition with_images(Composition composition, const PinnedImages& images);

}  // namespace terrace::inline app
