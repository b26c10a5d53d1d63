// Runs of migrations, schedules and one-off commands: the book that the swarm leader keeps, and the requests of
// `terrace apps run`.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include "records/storage/document.h"

namespace terrace::inline records {

enum class RunKind : uint8_t { kMigration, kSchedule, kManual, kData };  // kData is a step of a DataJob
enum class RunState : uint8_t { kPending, kRunning, kSucceeded, kFailed, kLost, kSkipped };

// How a node's attempt to get a task's image, and to create its container, has ended.
enum class Preparation : uint8_t {
  kUnknown,   // it goes on, or the task was stopped
  kStuck,     // it has failed, but the task starts as soon as the node has the image
  kRejected,  // it has failed, and the task has never had a container
  kDone,
};

struct Run {
  std::string app;
  std::string id;
  std::string service;
  RunKind kind = RunKind::kManual;
  std::string version = {};
  std::vector<std::string> command = {};  // empty for the service's own
  std::string swarm = {};                 // that it was meant for
  int64_t started = 0;                    // times are seconds since 1970
  int64_t timeout = 0;                    // in seconds
  uint64_t attempts = 0;                  // to create its service
  RunState state = RunState::kPending;
  int64_t ended = 0;
  std::string instance = {};
  std::optional<int> exit_code = {};
  std::string why = {};
  bool is_undone = false;        // a migration whose data was restored or created anew since
  uint64_t retries = 0;          // that a migration has left after this run
  bool delivers_output = false;  // its task keeps all output on its node, for records/apps/run_output.h
  std::string who = {};
  int64_t sent = 0;                          // the time of its request, in milliseconds
  std::vector<std::string> entrypoint = {};  // empty for the service's own
  std::string cancelled_by = {};
  Preparation preparation = Preparation::kUnknown;  // of a job's run that has failed
  std::string image = {};                           // of the same
  bool operator==(const Run&) const = default;

  // Returns whether it is a failed migration that gets another run.
  bool is_retried() const { return state == RunState::kFailed && exit_code.has_value() && retries > 0; }
  bool is_active() const { return state == RunState::kPending || state == RunState::kRunning; }
  std::string name() const { return app + "_run_" + id; }  // of its service in Docker
};

// Everything about runs that outlives a leader.
struct RunBook {
  struct Schedule {
    std::string line;
    int64_t handled = 0;  // no time up to this one is due any more
    bool operator==(const Schedule&) const = default;
  };
  std::vector<Run> runs;                                             // the oldest first
  std::map<std::string, std::map<std::string, Schedule>> schedules;  // by application and service
  std::set<std::string> waiting = {};  // the names of the requested runs that a leader has accepted, and not begun
  bool operator==(const RunBook&) const = default;
};

// The application and the id are in its key, which a policy can restrict.
struct RunRequest {
  std::string service;
  std::vector<std::string> command;
  int64_t started = 0;
  bool delivers_output = false;
  std::string who = {};  // these three are as in Run
  int64_t sent = 0;
  std::vector<std::string> entrypoint = {};

  Run run(std::string app, std::string id) const;
};

std::string to_string(RunKind kind);    // "migration"
std::string to_string(RunState state);  // "succeeded"

// What the status shows of a run. That excludes its command, which may hold a password.
void describe(Fields& fields, Run& run);
void describe(Fields& fields, RunBook& book);
void describe(Fields& fields, RunRequest& request);

}  // namespace terrace::inline records
