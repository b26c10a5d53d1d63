// Waits for the swarm leader to apply a request. Reports the progress of each service, then the result.
#pragma once

#include <optional>
#include <string>
#include <vector>
#include "cluster/apps/deploy.h"

namespace terrace::cluster {

// Returns the application's report when the request has ended, or nullopt when it is removed. After kTimeout and
// kInterrupted the change continues in the cluster. With `shows_output`, reports the last lines of failed tasks.
Result<std::optional<AppReport>> await_request(Apps& apps, const AppRequest& request, Duration timeout,
                                               bool shows_output);

// Fails unless that report shows a success.
Status<> report_outcome(Apps& apps, const AppRequest& request, const AppReport& app, bool shows_output);

// Returns a sentence for each setting that takes the place of the application's files, or of the value in SSM.
std::vector<std::string> overrides_of(const AppReport& app);

// Reports the last lines of a task that keeps a service from running, or that has lately failed a deploy.
void report_last_failure(Apps& apps, const AppReport& app);

}  // namespace terrace::cluster
