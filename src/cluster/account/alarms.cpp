#include "cluster/account/alarms.h"

#include <fmt/format.h>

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

}  // namespace terrace::cluster
