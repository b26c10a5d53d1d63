// A one-off task of a service.
#pragma once

#include <string>
#include <vector>
#include "cluster/apps/output_delivery.h"
#include "records/runs.h"

namespace terrace::cluster {

// May return null.
const Run* find_run(const AppsReport& report, const std::string& app, const std::string& id);

// Stores the request, which has its service, command and entrypoint.
Result<Run> request_run(Apps& apps, const std::string& app, RunRequest request, bool delivers_output);

// Returns the run when it has ended. Delivers its output, unless `output` is null. After kTimeout and kInterrupted the
// run continues in the cluster.
Result<Run> await_run(Apps& apps, Run run, OutputDelivery* output);

// Returns the instance and the container of a running task. An empty `instance` stands for any.
Result<std::pair<std::string, std::string>> find_task(Apps& apps, const std::string& app, const std::string& service,
                                                      const std::string& instance);

}  // namespace terrace::cluster
