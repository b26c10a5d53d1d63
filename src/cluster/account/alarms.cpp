#include "cluster/account/alarms.h"

#include <fmt/format.h>
#include <algorithm>

#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::cluster {

std::string alarm_topic_arn(aws::Backend& backend, const std::string& cluster) {
  return fmt::format("arn:{}:sns:{}:{}:{}-alarms", backend.partition().id, backend.region(), backend.account_id,
                     cluster);
}

Task<Result<AlarmRecipients, aws::ApiError>> read_alarm_recipients(aws::Backend& backend, std::string cluster) {
  nlohmann::json params = {{"TopicArn", alarm_topic_arn(backend, cluster)}};
  const aws::ApiResult found = co_await backend.client().call_all("sns", "ListSubscriptionsByTopic", std::move(params));
  if (!found && found.error().code == "NotFound") co_return AlarmRecipients();
  if (!found) co_return Failure<aws::ApiError>{found.error()};
  std::set<std::string> addresses;
  for (const nlohmann::json& each : list_at(*found, "Subscriptions")) {
    // The others have "PendingConfirmation" or "Deleted" in place of an ARN.
    if (text_at(each, "Protocol") == "email" && text_at(each, "SubscriptionArn").starts_with("arn:"))
      addresses.insert(ascii_lower(text_at(each, "Endpoint")));
  }
  co_return AlarmRecipients(std::move(addresses));
}

std::vector<std::string> unconfirmed_addresses(std::vector<std::string> wanted,
                                               const std::set<std::string>& confirmed) {
  std::erase_if(wanted, [&](const std::string& each) { return confirmed.contains(ascii_lower(each)); });
  return wanted;
}

Result<ClusterAlarms> read_alarms(Directory& directory) {
  TRY(directory.connect());
  const std::string& name = directory.values().name;
  const std::vector<std::string> wanted = directory.values().texts("alarm_emails");
  const AlarmRecipients confirmed =
      TRY(directory.query("Reading the subscriptions of the alarms", read_alarm_recipients(directory.aws(), name)));
  if (!confirmed)
    return refuse(fmt::format("The cluster {} has no alarms", name),
                  wanted.empty() ? "Set alarm_emails in cluster.tfvars, then run \"terrace up alarms\"."
                                 : "To create them, run \"terrace up alarms\".");
  nlohmann::json params = {{"ActionPrefix", alarm_topic_arn(directory.aws(), name)}};
  const nlohmann::json listed = TRY(directory.query(
      "Reading the alarms", directory.aws().client().call_all("cloudwatch", "DescribeAlarms", std::move(params))));
  return ClusterAlarms{list_at(listed, "MetricAlarms"),
                       {confirmed->begin(), confirmed->end()},
                       unconfirmed_addresses(wanted, *confirmed)};
}

Result<std::string> trigger_test_alarm(const Cluster& cluster, const ClusterAlarms& found) {
  if (found.recipients.empty())
    return refuse("Nobody would receive the email",
                  "No address has confirmed its subscription. Open the link in the email from AWS Notifications.");
  std::string name = cluster.values.name + "-quorum";
  const auto alarm = std::ranges::find_if(found.alarms, [&](const auto& each) { return each["AlarmName"] == name; });
  if (alarm == found.alarms.end())
    return refuse(fmt::format("The alarm {} does not exist", name), "To create it, run \"terrace up alarms\".");
  if (text_at(*alarm, "StateValue") == "ALARM")
    return refuse(
        fmt::format("The alarm {} is already firing", name),
        "CloudWatch sends an email only when an alarm changes its state. To see why it fires, run \"terrace status\".");
  nlohmann::json params = {
      {"AlarmName", name}, {"StateValue", "ALARM"}, {"StateReason", "This is a test by \"terrace alarms test\"."}};
  TRY(cluster.call("Triggering " + name, "cloudwatch", "SetAlarmState", std::move(params)));
  return name;
}

}  // namespace terrace::cluster
