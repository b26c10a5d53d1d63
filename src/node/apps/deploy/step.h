// Decides the next step for one application: a pure function of its desired state, its record and its services in
// Docker. node/apps/deploy/deployer.h performs the step.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "app/render/render.h"
#include "node/apps/runs/runs.h"
#include "node/apps/tasks/tasks.h"
#include "records/apps/apps.h"

namespace terrace::node {

struct AppView {
  std::optional<DesiredApp> desired;
  std::optional<AppRecord> record;
  std::vector<ServiceView> services;
  SecretVersions secrets;         // current versions of the record's secrets, without deleted ones
  std::string alarm;              // a service's alarm that is firing; may be empty
  std::string unread_alarm;       // why an alarm was not seen; may be empty
  std::string error;              // why the last attempt to deploy must be repeated; may be empty
  const RunBook* runs = nullptr;  // null until it is loaded
  std::string name;
  int64_t now = 0;                                       // seconds since 1970
  std::string listing = {};                              // as in AppRecord, but the current one
  bool awaits_proxies = false;                           // ProxyStates::may_miss() its services
  std::map<std::string, std::string> closed_ports = {};  // ObservedState::closed_ports()
  bool has_live_runs = false;
  bool is_stopped = false;  // its rollouts start no task and no migration
  bool is_filling = false;  // a task is in its first start on a new volume
  // The services whose volumes may be half filled, each with cut_off_advice().
  std::map<std::string, std::string> cut_off = {};
  bool has_stopping_tasks = false;
  bool has_unstopped_tasks = false;    // see unstopped_tasks.h
  bool has_networks_on_nodes = false;  // only for a removal
};

enum class AppMove : uint8_t {
  kNothing,
  kLookUp,        // look up the tags of a new request; `next` is not used
  kMix,           // choose the services that the rollback of `next` keeps
  kDeploy,        // submit `next.target` to Docker
  kWriteRecord,   // only write `next`
  kPrune,         // write `next`, then remove what its target does not use
  kRemove,        // remove the services
  kDeleteRecord,  // the services are gone: delete the record
};

struct AppStep {
  AppMove move = AppMove::kNothing;
  AppRecord next;  // for kDeploy, still without the results of rendering
};

AppStep next_step(const AppView& view);

// Notes which services of the record's rendering are done.
AppRecord with_done_services(AppRecord record, const std::vector<ServiceView>& services);

// Notes the public names of the record's rendering, once Docker has it.
AppRecord with_hosts(AppRecord record, const std::vector<ServiceView>& services);

// Returns the step after the target of `record` has failed: a rollback to the last good version, then one to its
// values of secrets, or else the phase kFailed. `service` is the one that has failed, if there is one.
AppStep step_after_failure(const AppRecord& record, const std::string& why, int64_t now,
                           const ServiceView& service = {});

// Returns the services that a rendering would change or start, or that are still starting.
std::set<std::string> changing_services(const AppRecord& record, const Rendering& rendering,
                                        const std::vector<ServiceView>& services);

// These two complete a record while its target is submitted. `managed` names a secret that never gets its old value
// back. The record has no `waits` yet when the first part is noted.
void follow_secrets(AppRecord& record, SecretVersions current, const std::string& managed);
void note_rendering(AppRecord& record, const Rendering& rendering);

}  // namespace terrace::node
