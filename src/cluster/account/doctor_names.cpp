#include "cluster/account/doctor_names.h"

#include <fmt/format.h>

#include "cluster/account/listed_applications.h"

namespace terrace::cluster {

std::vector<WantedName> wanted_names(const Values& values, const std::string& account_id) {
  const std::string& cluster = values.name;
  std::vector<WantedName> names;
  for (const auto& [stack, purpose] :
       {std::pair("s3", "cloudinit"), std::pair("s3", "config"), std::pair("s3", "jenkins"),
        std::pair("s3", "dockerhub"), std::pair("s3", "logs"), std::pair("cloudtrail", "cloudtrail"),
        std::pair("backups", "backups")}) {
    const std::string bucket = values.bucket(account_id, purpose);
    names.push_back({stack, "s3", "HeadBucket", {{"Bucket", bucket}}, "bucket " + bucket, ""});
  }
  for (const char* role : {"etcd", "worker", "admiral"}) {
    const std::string name = cluster + "-" + role;
    names.push_back({"iam", "iam", "GetRole", {{"RoleName", name}}, "role " + name, ""});
    names.push_back({role,
                     "autoscaling",
                     "DescribeAutoScalingGroups",
                     {{"AutoScalingGroupNames", {name}}},
                     "autoscaling group " + name,
                     "AutoScalingGroups"});
  }
  for (const std::string& engine : rds_engines(values)) {
    const std::string name = fmt::format("{}-{}", cluster, engine);
    names.push_back(
        {"rds", "rds", "DescribeDBInstances", {{"DBInstanceIdentifier", name}}, "database " + name, "DBInstances"});
  }
  names.push_back(
      {"cloudtrail", "cloudtrail", "DescribeTrails", {{"trailNameList", {cluster}}}, "trail " + cluster, "trailList"});
  const std::string balancer = cluster + "-https";
  names.push_back({"https",
                   "elbv2",
                   "DescribeLoadBalancers",
                   {{"Names", {balancer}}},
                   "load balancer " + balancer,
                   "LoadBalancers"});
  for (const ListedEntry& app : listed_entries(values)) {
    const std::string role = cluster + "-app-" + app.name;
    const std::string repository = cluster + "/" + app.name;
    const std::string bucket = values.bucket(account_id, "app-" + app.name);
    names.push_back({kApplicationsStack, "iam", "GetRole", {{"RoleName", role}}, "role " + role, ""});
    names.push_back({kApplicationsStack,
                     "ecr",
                     "DescribeRepositories",
                     {{"repositoryNames", {repository}}},
                     "repository " + repository,
                     "repositories"});
    if (app.has_bucket)
      names.push_back({kApplicationsStack, "s3", "HeadBucket", {{"Bucket", bucket}}, "bucket " + bucket, ""});
  }
  return names;
}

}  // namespace terrace::cluster
