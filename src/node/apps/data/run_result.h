// Fetches the result of a data step from the log of its run.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "base/loop.h"
#include "node/apps/data/data_runs.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

using ReadyNodes = std::function<std::set<std::string>()>;

// `run` has ended. If it has succeeded, but Docker can't deliver its log, this tries again for a minute.
Task<Result<StepResult>> fetch_run_result(Loop& loop, DockerEngine& docker, DataStep step, Run run,
                                          ReadyNodes ready_nodes);

}  // namespace terrace::node
