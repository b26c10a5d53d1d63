// A one-off task of a service.
#pragma once

#include <string>
#include <vector>
#include "cluster/apps/output_delivery.h"
#include "records/apps/runs.h"

namespace terrace::cluster {

// May return null.
const Run* find_run(const AppsReport& report, const std::string& app, const std::string& id);

// Stores the request, which has its service, command and entrypoint. The latter may wait for input: see
// docker/task_input.h.
Result<Run> request_run(Apps& apps, const std::string& app, RunRequest request, bool delivers_output);

// `node` begins a sentence.
Failure<Error> old_agent_for_input(const std::string& node);
// Returns sentences on how to follow and to cancel the run.
std::string continuation_of(const Run& run);

// Returns the run when its task runs, or when it has ended.
Result<Run> await_task(Apps& apps, Run run);

// Returns the run when it has ended. Delivers its output, unless `output` is null. After kTimeout and kInterrupted the
// run continues in the cluster.
Result<Run> await_run(Apps& apps, Run run, OutputDelivery* output);

// Returns the instance and the container of a running task. An empty `instance` stands for any.
Result<std::pair<std::string, std::string>> find_task(Apps& apps, const std::string& app, const std::string& service,
                                                      const std::string& instance);

}  // namespace terrace::cluster
