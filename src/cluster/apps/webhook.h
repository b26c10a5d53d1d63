// Sets, tests and removes the webhook that gets the swarm leader's messages.
#pragma once

#include <string>

#include "cluster/apps/apps.h"

namespace terrace::cluster {

// No error repeats the URL.
Status<> check_webhook_url(const std::string& url);

// Stores the URL, and waits until the swarm leader has sent a test to it. Unless that has arrived, the earlier URL
// comes back.
Status<> set_webhook(Apps& apps, const std::string& url, Duration timeout);
Status<> test_webhook(Apps& apps, Duration timeout);
// Returns whether there was one.
Result<bool> remove_webhook(Apps& apps);

}  // namespace terrace::cluster
