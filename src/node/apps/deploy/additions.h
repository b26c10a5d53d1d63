// What the swarm leader adds to the services of a version, and which of them a rollout changes. These are pure
// functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "app/registry/logins.h"
#include "app/render/render.h"
#include "docker/docker_view.h"
#include "node/apps/runs/start_order.h"
#include "node/apps/volumes/ledger.h"

namespace terrace::node {

struct AdditionFacts {
  const std::string& app;
  const AppVersion& version;
  const Composition& composition;  // with its defaults
  const Logins& logins;
  const AppRecord& record;
  const DockerView& docker;
  const std::vector<ServiceView>& running;
  const VolumeLedger& volumes;
  bool is_stopped = false;
};

// Each service of the version has an entry.
ServiceAdditions additions_for(const AdditionFacts& facts);

// `whole` is the rendering of all services. A deploy that creates empty volumes also runs what is done again.
RolloutPlan plan_rollout(const Composition& composition, const Rendering& whole, const DesiredApp& desired,
                         const AppRecord& record, const std::vector<ServiceView>& running);

// Notes the plan's migrations in the record, and lets the services that are done run again if the plan changes them.
// Returns the services that the first part leaves out.
std::set<std::string> begin_rollout(const Composition& composition, const RolloutPlan& plan, const Waits& waits,
                                    const std::vector<ServiceView>& running, AppRecord& record,
                                    ServiceAdditions& added);

}  // namespace terrace::node
