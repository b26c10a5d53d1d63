#include "node/runtime/image_ages.h"

#include "aws/timestamp.h"
#include "aws/to_error.h"
#include "base/json_fields.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

Task<Status<>> ImageAges::read() {
  nlohmann::json params;
  for (const char* role : {"etcd", "worker", "admiral"})
    params["AutoScalingGroupNames"].push_back(cluster_ + "-" + role);
  const aws::ApiResult response = co_await client_.call("autoscaling", "DescribeAutoScalingGroups", std::move(params));
  if (!response.ok()) co_return Failure{aws::to_error(response.error())};
  std::map<std::string, std::string> launched;  // by role
  nlohmann::json filter{{"Name", "image-id"}};
  for (const nlohmann::json& group : list_at(*response, "AutoScalingGroups")) {
    for (const nlohmann::json& tag : list_at(group, "Tags")) {
      if (text_at(tag, "Key") != "LaunchImage") continue;
      launched[text_at(group, "AutoScalingGroupName").substr(cluster_.size() + 1)] = text_at(tag, "Value");
      filter["Values"].push_back(text_at(tag, "Value"));
    }
  }
  if (launched.empty()) {
    created_.clear();
    co_return Status<>();
  }
  // With a filter, a deregistered image is not an error.
  nlohmann::json query{{"Filters", nlohmann::json::array({std::move(filter)})}, {"IncludeDeprecated", true}};
  const aws::ApiResult images = co_await client_.call("ec2", "DescribeImages", std::move(query));
  if (!images.ok()) co_return Failure{aws::to_error(images.error())};
  created_.clear();
  for (const auto& [role, id] : launched) {
    std::optional<Duration>& created = created_[role];
    for (const nlohmann::json& image : list_at(*images, "Images")) {
      if (text_at(image, "ImageId") == id) created = aws::parse_timestamp(text_at(image, "CreationDate"));
    }
  }
  co_return Status<>();
}

Task<void> ImageAges::poll() {
  while (true) {
    const Status<> done = co_await catch_exceptions(read());
    warnings_.check("reading the age of the images", done);
    Duration pause = std::chrono::minutes(done.ok() ? 60 : 5);
    co_await loop_.sleep(pause);
  }
}

}  // namespace terrace::node
