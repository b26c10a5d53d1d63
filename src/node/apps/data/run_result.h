// Follows the run of a data step, and fetches the result from its log.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "base/loop.h"
#include "node/apps/data/data_runs.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

using ReadyNodes = std::function<std::set<std::string>()>;

// Returns whether the run of the job's present step has a result. `run` is null until the book has it. Fails if there
// will be none, and with kInterrupted if the run may have done a part of its work.
Result<bool> has_result(const DataView& view, const DataJob& job, const Run* run);
// Returns what a step has done that has failed with `error`.
StepEffect effect_of(const Error& error, const Run* run);

// `run` has ended. If it has succeeded, but Docker can't deliver its log, this tries again for a minute.
Task<Result<StepResult>> fetch_run_result(Loop& loop, DockerEngine& docker, DataStep step, Run run,
                                          ReadyNodes ready_nodes);

}  // namespace terrace::node
