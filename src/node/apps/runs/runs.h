// Runs: migrations, schedules and one-off commands. A run is a service with one task that is never restarted. A pure
// function decides which runs begin and how they have ended; node/apps/runs/run_keeper.h and the simulation use it.
//
// No run starts twice. It is recorded before its service is created, Docker refuses a second service of its name, and
// that service stays until long after the run's end is recorded. A run of another swarm is lost, and never repeated.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "records/apps/runs.h"

namespace terrace::node {

// The task of a run's service.
struct RunTask {
  enum class State : uint8_t { kWaiting, kRunning, kEnded, kLost };
  State state = State::kWaiting;
  bool is_stopped = false;  // the service has no replica any more
  std::string instance = {};
  std::optional<int> exit_code = {};  // nullopt if no container ran
  std::string error = {};
  bool is_live = false;  // see live_runs()
  Preparation preparation = Preparation::kUnknown;
  std::string image = {};
};

struct RunApp {
  struct Service {
    std::string schedule;
    int64_t timeout = 0;
    uint64_t retries = 0;  // of a migration
  };
  std::string version;
  std::string request;
  bool is_settled = false;              // no rollout is in progress
  bool is_good = false;                 // and its version is one that ran
  std::vector<std::string> migrations;  // that are due
  std::map<std::string, Service> services;
};

struct RunView {
  int64_t now = 0;
  std::string swarm;                     // changes whenever services may have been lost
  std::map<std::string, RunApp> apps;    // without those that are being removed
  std::map<std::string, RunTask> tasks;  // by Run::name()
  std::vector<Run> requests;             // of `terrace apps run`
  // The runs that the jobs on data need now. Their other runs are stopped. nullopt while that is unknown.
  std::optional<std::vector<Run>> data_runs = {};
  std::set<std::string> deferred = {};                // the names of the requested runs that wait for earlier requests
  std::map<std::string, std::string> cancelled = {};  // who has asked for that, by Run::name()
};

// Only the simulation turns a rule off, to show that it is needed.
struct RunPolicy {
  bool lose_with_swarm = true;
  bool keep_ended_services = true;
  bool remember_requests = true;
};

struct RunStep {
  RunBook book;  // to be stored first, by compare-and-swap
  std::vector<Run> create;
  std::vector<std::string> stop;    // services that get no replica, and keep their names
  std::vector<std::string> remove;  // services
};
RunStep next_run_step(const RunPolicy& policy, const RunView& view, RunBook book);

// Returns the run of a migration that counts for a request: one that has succeeded for the version, or else the
// request's last. Returns null if there is none yet.
const Run* migration_run(const RunBook& book, const std::string& app, const std::string& service,
                         const std::string& version, const std::string& request);

}  // namespace terrace::node
