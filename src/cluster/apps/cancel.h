// Finds the requests of an application that wait or run, and has the swarm leader cancel one.
#pragma once

#include <string>
#include <vector>

#include "cluster/apps/apps.h"

namespace terrace::cluster {

// Returns the stored requests that the report does not know: those of `app`, or of all if it is empty. Leaves out what
// the credentials may not read.
Result<std::vector<PendingRequest>> unreported_requests(const Apps& apps, const AppsReport& report,
                                                        const std::string& app);

// Stores the cancellation, and returns what it is for. `id` may be empty if the application has only one request.
// Fails with kRefused if the request is unknown, has ended, or can't be cancelled any more.
Result<PendingRequest> request_cancel(Apps& apps, const std::string& app, const std::string& id);

// Returns who has cancelled the request, once nothing of it is left. Fails with kRefused if that came too late.
Result<std::string> await_cancel(Apps& apps, const PendingRequest& request, Duration timeout);

}  // namespace terrace::cluster
