// The steps in which a restore writes its application's request, as an operator would: kCreate, kRedeploy and kRemove.
// None undoes what an operator has asked for since the restore.
#pragma once

#include <optional>

#include "node/apps/data/data_view.h"
#include "records/apps/app_changes.h"

namespace terrace::node {

struct DeployProgress {
  bool is_done = false;
  std::optional<AppChanges> request = {};  // to be written
};

// Takes the changes along that have waited for the restore. Fails if the step does.
Result<DeployProgress> follow_deploy(const DataView& view, const DataJob& job, AppChanges changes);

// Returns whether no deploy or run of the job's application may begin. `desired` may be null.
bool holds_app(const DataJob& job, const DesiredApp* desired);

}  // namespace terrace::node
