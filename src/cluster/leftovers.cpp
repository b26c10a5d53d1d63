#include "cluster/leftovers.h"

#include <nlohmann/json.hpp>

#include "base/json_fields.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

struct Listing {
  const char* kind;
  const char* service;
  const char* operation;
  Json params;
  const char* list;
  const char* name;
  std::string prefix;  // only names with this prefix count
};

Json filtered(const char* list, Json filter) {
  return {{list, Json::array({std::move(filter)})}};
}

std::vector<Listing> listings_of(const std::string& cluster, const std::string& account) {
  const Json all = Json::object();
  const Json tagged = filtered("Filters", {{"Name", "tag:Cluster"}, {"Values", Json::array({cluster})}});
  const Json below = filtered(
      "ParameterFilters", {{"Key", "Name"}, {"Option", "BeginsWith"}, {"Values", Json::array({"/" + cluster + "/"})}});
  const std::string own = cluster + "-";
  return {
      {"VPC", "ec2", "DescribeVpcs", tagged, "Vpcs", "VpcId", ""},
      {"Auto Scaling group", "autoscaling", "DescribeAutoScalingGroups", tagged, "AutoScalingGroups",
       "AutoScalingGroupName", own},
      {"bucket", "s3", "ListBuckets", all, "Buckets", "Name", account + "-" + own},
      {"IAM role", "iam", "ListRoles", all, "Roles", "RoleName", own},
      {"hosted zone", "route53", "ListHostedZones", all, "HostedZones", "Name", cluster + "."},
      {"parameter", "ssm", "DescribeParameters", below, "Parameters", "Name", ""},
  };
}

}  // namespace

Task<Result<std::vector<std::string>, aws::ApiError>> find_leftovers(aws::Backend& backend, std::string cluster) {
  std::vector<std::string> found;
  const std::vector<Listing> listings = listings_of(cluster, backend.account_id);
  for (const Listing& listing : listings) {
    const aws::ApiResult response =
        co_await backend.client().call_all(listing.service, listing.operation, listing.params);
    if (!response) co_return Failure<aws::ApiError>{response.error()};
    for (const Json& each : list_at(*response, listing.list)) {
      const std::string name = text_at(each, listing.name);
      if (name.starts_with(listing.prefix)) found.push_back(listing.kind + (" " + name));
    }
  }
  co_return found;
}

}  // namespace terrace::cluster
