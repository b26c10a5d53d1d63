// The status of the applications, which the swarm leader publishes and `terrace apps` prints.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include "base/clock.h"
#include "records/apps/apps.h"
#include "records/apps/runs.h"
#include "records/apps/usage.h"
#include "records/cluster/repairs.h"
#include "records/data/data_report.h"
#include "records/pending.h"

namespace terrace::inline records {

inline constexpr Duration kRunTimeout = std::chrono::hours(1);  // unless the service has its own

enum class ServicePhase : uint8_t {
  kStarting,
  kRunning,
  kDone,     // a job or a one-off service has completed
  kFailed,   // Docker aborted the update, or will not start a task again
  kIdle,     // a migration or a scheduled service: only its runs have tasks
  kStopped,  // by an operator
};
std::string to_string(ServicePhase phase);

// kUnknown stands for the states of later versions.
enum class AppState : uint8_t { kRunning, kDeploying, kFailed, kRolledBack, kDegraded, kRemoving, kStopped, kUnknown };
std::string to_string(AppState state);

// A task is named as its container is, but without the application: SERVICE.SLOT.ID, or SERVICE.NODE.ID if it is
// global.
inline std::string service_of_task(const std::string& name) {
  return name.substr(0, name.find('.'));
}

// The times of the last three crashes of one replica.
struct CrashLoop {
  Duration first{0};
  Duration last{0};
  bool has_started = true;  // false if the last task was rejected, as without its image
  bool operator==(const CrashLoop&) const = default;
};

struct ServiceView {
  std::string name;  // as in the Compose file
  std::string image;
  std::optional<std::string> digest;  // empty if the image is not pinned; reports from before 0.4.0 may lack it
  std::vector<std::string> ports;     // "5080 -> 5000/tcp"
  std::map<std::string, std::set<uint64_t>> published;  // the ports that it has on nodes, by protocol
  std::vector<std::string> hosts;                       // its public names
  std::string version;                                  // of the application
  std::string deploy;                                   // id of the rendering that created it
  std::string alarm;                                    // CloudWatch alarm that can fail a rollout; may be empty
  Duration watch{0};                                    // how long that alarm is watched
  std::string schedule;                                 // a cron line; may be empty
  Duration timeout{0};                                  // of its runs
  std::map<std::string, std::string> containers;        // a running one on each instance
  bool is_global = false;
  bool has_ended_tasks = false;  // by design; any update of the service would run them again
  uint64_t desired = 0;          // tasks
  uint64_t running = 0;
  ServicePhase phase = ServicePhase::kStarting;
  std::string why;                  // Docker's reason why it is not running
  std::vector<std::string> errors;  // of its tasks, the newest first: "web.1 on i-1, 2026-12-23T10:00:00Z: ..."
  std::string failed_task;          // the newest of this version that has exited, while the service does not run
  std::string volume_loss;          // a sentence, if a task runs without the data that it had
  std::map<std::string, std::string> warnings;  // sentences by code, about what the counts of tasks do not show
  bool has_volumes = false;                     // local ones, so that its old task stops before a new one starts
  std::map<std::string, std::string> commands;  // that settle some of the warnings, by code
  std::set<std::string> separate_volumes;       // of which its replicas would each get a copy
  std::string registry_error;                   // of the deploy that has kept its digest, or has found none
  std::string awaits = {};                      // what a task that has started must do before it counts as running
  // The report leaves out the rest.
  std::optional<CrashLoop> crash_loop;  // the latest, however old
  std::string last_error;               // of a task of this version
  Duration started{0};                  // when its newest running task did
  bool has_health_check = false;
  bool is_up = false;                  // all tasks run as its last update wants, however briefly
  bool has_crashed = false;            // a task of its last update has, and its update_config does not allow that
  std::optional<Duration> tried = {};  // when a container has begun that does not run yet; 0 if one has exited
  Duration watched_until{0};           // a deploy that has changed it can't succeed earlier
  uint64_t retries = 0;                // of a migration
  bool finishes = false;               // it is one of services_that_finish()
  bool operator==(const ServiceView&) const = default;
};

// The codes of ServiceView::warnings. A reader must accept codes that it does not know.
namespace warning_code {
inline constexpr const char* kCrashLoop = "crash_loop";
inline constexpr const char* kIsolated = "isolated";           // a task's node has left Docker's gossip
inline constexpr const char* kUnreachable = "unreachable";     // another node has no path to one of its tasks
inline constexpr const char* kNoServers = "no_servers";        // a proxy does not find the running tasks
inline constexpr const char* kClosedPort = "closed_port";      // no running task listens on its public port
inline constexpr const char* kStopped = "stopped";             // for a restore or a move
inline constexpr const char* kVolumeLost = "volume_lost";      // and its task waits for a restore
inline constexpr const char* kOneNode = "one_node";            // has all replicas
inline constexpr const char* kVolumeSplit = "volume_split";    // its services have different copies
inline constexpr const char* kUnplaced = "unplaced";           // no node has or takes its volumes
inline constexpr const char* kImageVolume = "image_volume";    // an image's own VOLUME has files
inline constexpr const char* kRepeats = "repeats";             // it has no `restart`, ends with 0, and is restarted
inline constexpr const char* kServerDone = "server_done";      // it is done, but looks like a server
inline constexpr const char* kOneAddress = "one_address";      // it is public, and listens on one of its addresses
inline constexpr const char* kCutOff = "first_start_cut_off";  // its volume may be half filled
}  // namespace warning_code

// A task that was told to stop, and is within its stop_grace_period.
struct StoppingTask {
  std::string name;  // "worker.1"
  std::string instance;
  Duration grace{0};

  // Returns "worker.1 on i-1 to stop, for up to 20m00s".
  std::string text() const;
};

// What keeps an application from running. Only a restore or a deploy ends kHalfRestored.
enum class StopCause : uint8_t { kNone, kJob, kHalfRestored };

struct AppReport {
  std::string name;
  std::string version;  // last submitted to Docker
  AppState state = AppState::kUnknown;
  std::string request;  // id of the request that this status belongs to
  std::string who;
  int64_t since = 0;      // seconds since 1970
  Scales scales;          // overrides of the Compose file
  std::string failed;     // the version that failed
  std::string why;        // the reason of that failure
  bool is_ended = false;  // the request has reached a final state
  std::vector<ServiceView> services;
  std::optional<std::vector<Run>> runs = {};    // the oldest first; reports from before 0.4.0 may lack it
  std::string failed_task = {};                 // whose output may explain `why`
  std::set<std::string> rejected_secrets = {};  // whose latest values failed, so that the tasks have earlier ones
  bool has_lost_listing = false;                // it was listed, and the list is gone; see DesiredApp::unlists
  Restarts restarts = {};
  std::optional<Change> maintenance = {};        // that has turned it on
  std::string maintenance_id = {};               // of its last change, also to off
  std::optional<HistoryEntry> last_deploy = {};  // or rollback
  std::set<std::string> missing_volumes = {};    // as in AppRecord
  std::set<std::string> awaited_volumes = {};    // whose data its tasks wait for
  std::string waiting = {};                      // why its rollout has not reached Docker yet
  std::string failed_run = {};                   // as in AppRecord
  StopCause stop = StopCause::kNone;
  std::string undo = {};                       // the command that ends kHalfRestored
  std::set<std::string> kept_services = {};    // that the rollback has left on their new definition
  std::set<std::string> cut_off_volumes = {};  // whose first start was cut off
  std::vector<StoppingTask> stopping = {};
  StoppedServices stopped = {};  // by an operator

  // These two count tasks, without those of the services that are done.
  uint64_t running() const;
  uint64_t desired() const;
  uint64_t done() const;  // services
  std::set<std::string> hosts() const;
  bool is_degraded() const;  // it has failed, or lacks tasks outside of a deploy
  bool has_warnings() const;
  // Returns whether a deploy is still going on after all of its time limits. `now` is in seconds since 1970.
  bool is_overdue(int64_t now) const;
};

// The command line of 0.4.0 still tells the kind from the message. So the wording must fit problem_of_0_4_0().
struct SwarmProblem {
  enum Kind : uint8_t {
    kFailure,  // also stands for the kinds of later versions
    kNotice,   // needs no operator
    kNodeDown,
    kVolumeLoss,  // repeats a ServiceView::volume_loss
    kUnreadable,  // deploys wait for an object in the bucket
    kFailedRotation,
  };
  std::string message;  // whole sentences
  Kind kind = kFailure;
  std::string subject = {};  // the instance that is down, or the application whose password is not rotated
};

struct AppsReport {
  std::string time;  // RFC 3339
  std::vector<AppReport> applications;
  std::vector<SwarmProblem> problems;
  std::vector<std::string> instances = {};             // that run tasks
  std::optional<NodeVolumes> volumes = {};             // reports from before 0.4.0 may lack it
  std::optional<std::string> domain = {};              // of public HTTPS; empty while that is off, nullopt as above
  std::optional<std::set<std::string>> prepared = {};  // see prepared_instances()
  std::optional<std::vector<std::string>> more_domains = {};  // nullopt as above
  std::string blocked = {};  // a sentence, if no application is changed until an object in the bucket can be read
  std::set<std::string> objects = {};          // the keys of the leader's own records that have been written
  std::optional<DataReport> data = {};         // nullopt while the leader can't tell
  std::set<std::string> features = {};         // a constant list, by which commands tell the agent's version
  std::set<std::string> lagging_proxies = {};  // the workers that take requests, and have not loaded the routes yet
  std::set<std::string> architectures = {};    // of the workers: "amd64", "arm64"
  std::optional<Usage> usage = {};             // reports from before 0.4.0 may lack it
  std::vector<PendingRequest> requests = {};   // the oldest first
  std::string container_network = {};          // 0.4.0 does not report it
  std::string webhook_error = {};              // sentences, while messages can't be delivered
};

void describe(Fields& fields, AppReport& app);
void describe(Fields& fields, AppsReport& report);

}  // namespace terrace::inline records
