// The alarms of the stack alarms, their SNS topic, and who gets its mails.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/cluster_directory.h"

namespace terrace::cluster {

std::string alarm_topic_arn(aws::Backend& backend, const std::string& cluster);

// The addresses that have confirmed their subscription, in lower case. nullopt if the topic does not exist.
using AlarmRecipients = std::optional<std::set<std::string>>;
Task<Result<AlarmRecipients, aws::ApiError>> read_alarm_recipients(aws::Backend& backend, std::string cluster);

std::vector<std::string> unconfirmed_addresses(std::vector<std::string> wanted, const std::set<std::string>& confirmed);

struct ClusterAlarms {
  nlohmann::json alarms;
  std::vector<std::string> recipients;
  std::vector<std::string> unconfirmed;
};
Result<ClusterAlarms> read_alarms(Directory& directory);

// Sets off the alarm for etcd's quorum, and returns its name.
Result<std::string> trigger_test_alarm(const Cluster& cluster, const ClusterAlarms& found);

}  // namespace terrace::cluster
