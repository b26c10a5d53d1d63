// The SNS topic of the stack alarms, and who gets its mails.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "aws/provider/backend.h"

namespace terrace::cluster {

std::string alarm_topic_arn(aws::Backend& backend, const std::string& cluster);

// The addresses that have confirmed their subscription, in lower case. nullopt if the topic does not exist.
using AlarmRecipients = std::optional<std::set<std::string>>;
Task<Result<AlarmRecipients, aws::ApiError>> read_alarm_recipients(aws::Backend& backend, std::string cluster);

std::vector<std::string> unconfirmed_addresses(std::vector<std::string> wanted, const std::set<std::string>& confirmed);

}  // namespace terrace::cluster
