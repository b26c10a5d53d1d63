#include "cluster/states/leftovers.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "app/backups/backup_keys.h"
#include "base/json_fields.h"
#include "base/shell.h"
#include "cluster/secrets/certificates.h"
#include "cluster/secrets/stored_key.h"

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

Json parameters_of(const std::string& cluster) {
  return filtered("ParameterFilters",
                  {{"Key", "Name"}, {"Option", "BeginsWith"}, {"Values", Json::array({"/" + cluster + "/"})}});
}

std::vector<Listing> listings_of(const std::string& cluster, const std::string& account) {
  const Json all = Json::object();
  const Json tagged = filtered("Filters", {{"Name", "tag:Cluster"}, {"Values", Json::array({cluster})}});
  const std::string own = cluster + "-";
  return {
      {"VPC", "ec2", "DescribeVpcs", tagged, "Vpcs", "VpcId", ""},
      {"Auto Scaling group", "autoscaling", "DescribeAutoScalingGroups", tagged, "AutoScalingGroups",
       "AutoScalingGroupName", own},
      {"disk", "ec2", "DescribeVolumes", tagged, "Volumes", "VolumeId", ""},
      {"snapshot", "ec2", "DescribeSnapshots", tagged, "Snapshots", "SnapshotId", ""},
      {"bucket", "s3", "ListBuckets", all, "Buckets", "Name", account + "-" + own},
      {"IAM role", "iam", "ListRoles", all, "Roles", "RoleName", own},
      {"hosted zone", "route53", "ListHostedZones", all, "HostedZones", "Name", cluster + "."},
      {"parameter", "ssm", "DescribeParameters", parameters_of(cluster), "Parameters", "Name", ""},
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

Task<Result<std::string, aws::ApiError>> remaining_text(aws::Backend& backend, const Values& values,
                                                        bool keeps_backups) {
  const std::string& cluster = values.name;
  const std::string aws_options =
      "--region " + values.region + (values.profile.empty() ? "" : " --profile " + shell_word(values.profile));
  std::string text;
  const auto pair = co_await read_key_pair(backend, cluster);
  if (!pair) co_return Failure<aws::ApiError>{pair.error()};
  if (pair->has_value())
    text +=
        fmt::format("  the EC2 key pair {}. To delete it and its files in keys/:\n    terrace keys delete\n", cluster);
  Json filter = parameters_of(cluster);
  const aws::ApiResult parameters = co_await backend.client().call_all("ssm", "DescribeParameters", std::move(filter));
  if (!parameters) co_return Failure<aws::ApiError>{parameters.error()};
  std::string commands, keys;
  for (const Json& each : list_at(*parameters, "Parameters")) {
    const std::string name = text_at(each, "Name");
    const std::string deletion = fmt::format("    aws ssm delete-parameter {} --name {}\n", aws_options, name);
    if (name == etcd_ca_parameter(cluster)) {
      text += fmt::format("  the etcd CA in the Parameter Store, {}. To delete it:\n{}", name,
                          keeps_backups ? deletion : "    terrace certs delete\n");
    } else if (name.starts_with(directory_of(app::backup_key_parameter(cluster)) + "/")) {
      keys += keeps_backups ? fmt::format("    the parameter {}\n", name) : deletion;
    } else {
      commands += deletion;
    }
  }
  if (keeps_backups)
    text += "  the keys of the backups. Keep them for as long as the backups:\n" + keys +
            "    certs/ with its passphrase, if the cluster has it\n";
  if (!keeps_backups && !keys.empty())
    text += "  the key of the backups in the Parameter Store. To delete it:\n" + keys;
  if (!commands.empty()) text += "  the applications' secrets in the Parameter Store. To delete them:\n" + commands;
  co_return text;
}

}  // namespace terrace::cluster
