#include "cluster/account/https.h"

#include <algorithm>

#include "base/json_fields.h"

namespace terrace::cluster {

Task<Result<HttpsTargets, aws::ApiError>> read_https_targets(aws::Backend& backend, std::string cluster, Group group) {
  const std::string part = ":targetgroup/" + cluster + "-https/";
  const auto arn = std::ranges::find_if(group.target_groups,
                                        [&](const std::string& each) { return each.find(part) != std::string::npos; });
  if (arn == group.target_groups.end()) co_return HttpsTargets();
  nlohmann::json params = {{"TargetGroupArn", *arn}};
  const aws::ApiResult described = co_await backend.client().call("elbv2", "DescribeTargetHealth", std::move(params));
  if (!described && described.error().code == "TargetGroupNotFound") co_return HttpsTargets();
  if (!described) co_return Failure<aws::ApiError>{described.error()};
  std::map<std::string, TargetHealth> targets;
  for (const nlohmann::json& each : list_at(*described, "TargetHealthDescriptions")) {
    const nlohmann::json& health = object_at(each, "TargetHealth");
    targets[text_at(object_at(each, "Target"), "Id")] = {text_at(health, "State"), text_at(health, "Description"),
                                                         text_at(health, "Reason")};
  }
  co_return HttpsTargets(std::move(targets));
}

bool are_unused(const std::map<std::string, TargetHealth>& targets) {
  return !targets.empty() &&
         std::ranges::all_of(targets, [](const auto& each) { return each.second.reason == "Target.NotInUse"; });
}

}  // namespace terrace::cluster
