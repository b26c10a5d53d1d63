// Explains what a request of an application waits for, by the swarm leader's report.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "records/apps_report.h"

namespace terrace::inline app {

// Returns null if the request neither waits nor runs.
const PendingRequest* find_request(const AppsReport& report, const std::string& app, const std::string& id);

// Returns the requests that `request` waits for, and then those that they wait for.
std::vector<const PendingRequest*> requests_ahead(const AppsReport& report, const PendingRequest& request);

// Returns "Waiting: the node i-1 is down".
std::string obstacle_text(const std::string& obstacle);

// Returns "Waits for the run 1a2b3c4d (web)", or else what the request is doing.
std::string state_text(const AppsReport& report, const PendingRequest& request);

// Returns the command that gets a request out of the way, or an empty string if it must end by itself.
std::string ending_command(const PendingRequest& request);

// Returns sentences for each request that is ahead: whose it is, what it does, and how to end it.
std::vector<std::string> wait_causes(const AppsReport& report, const PendingRequest& request);

// Returns "To cancel it, run ...".
std::string cancel_advice(const std::string& app, const std::string& id);

// Tells a command's user once about each request and each obstacle that its own request waits for.
class WaitNotes {
 public:
  // Returns the lines that are new.
  std::vector<std::string> news(const AppsReport& report, const PendingRequest& request);

 private:
  std::set<std::string> told_;
};

}  // namespace terrace::inline app
