#include "cluster/activities.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "aws/provider/advice.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"

namespace terrace::cluster {

Task<Result<std::vector<ScalingActivity>, aws::ApiError>> read_activities(aws::Backend& backend, std::string group) {
  constexpr int kLatest = 20;
  nlohmann::json params = nlohmann::json::object();
  params["AutoScalingGroupName"] = std::move(group);
  params["MaxRecords"] = kLatest;
  const aws::ApiResult response =
      co_await backend.client().call("autoscaling", "DescribeScalingActivities", std::move(params));
  if (!response) co_return Failure<aws::ApiError>{response.error()};
  std::vector<ScalingActivity> activities;
  for (const nlohmann::json& each : list_at(*response, "Activities")) {
    activities.push_back({whole_seconds(aws::timestamp_at(each, "StartTime")), text_at(each, "Description"),
                          text_at(each, "StatusCode"), text_at(each, "StatusMessage"),
                          aws::launch_advice(text_at(each, "StatusMessage"))});
  }
  // AWS lists activities that are in progress first, whatever their age.
  std::stable_sort(activities.begin(), activities.end(),
                   [](const ScalingActivity& a, const ScalingActivity& b) { return a.started_s > b.started_s; });
  co_return activities;
}

}  // namespace terrace::cluster
