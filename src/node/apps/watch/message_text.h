// The texts of the messages to the webhook, in the markup that Slack and Mattermost share.
#pragma once

#include <set>
#include <string>

#include "node/health/verdict.h"

namespace terrace::node {

// `cause` and `command` may be empty. No part can mention anybody, link anywhere or hold a task's output.
std::string message_text(const std::string& cluster, const std::string& headline, const std::string& cause,
                         const std::string& command);

// These take the name of the cluster.
std::string outcome_text(const std::string& cluster, const HistoryEntry& entry);
std::string handover_text(const std::string& cluster, const DiskEvent& event, const std::set<std::string>& apps);
// `apps` are those that lack tasks because of the problem.
std::string problem_text(const std::string& cluster, const Problem& problem, const std::set<std::string>& apps);

}  // namespace terrace::node
