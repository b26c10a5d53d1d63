#include "cluster/account/denied_regions.h"

#include <fmt/format.h>

namespace terrace::cluster {

namespace {

struct PlainRead {
  const char* service;
  const char* operation;
  const char* finding;
  const char* setting;
};

constexpr PlainRead kOwnRegionRead = {"ec2", "DescribeAvailabilityZones", "region", "region"};

Finding denial(const std::string& region, const PlainRead& read) {
  return {Finding::Level::kError, read.finding,
          fmt::format("the account's organization denies even {}:{} in {}, so it may allow only other regions",
                      read.service, read.operation, region),
          fmt::format("Set {} in cluster.tfvars to one that it allows. An account from AWS's newer sign-up has only "
                      "the region in which its console opens.",
                      read.setting)};
}

Task<std::optional<Finding>> try_read(aws::Backend& backend, std::string region, PlainRead read) {
  aws::CallOptions options;
  options.region = region;
  options.max_attempts = 2;
  const aws::ApiResult response =
      co_await backend.client().call(read.service, read.operation, nlohmann::json::object(), options);
  if (response || !is_denied_by_organization(response.error())) co_return std::nullopt;
  co_return denial(region, read);
}

}  // namespace

bool is_denied_by_organization(const aws::ApiError& error) {
  return error.message.find("service control policy") != std::string::npos;
}

Finding own_region_denied(const std::string& region) {
  Finding finding = denial(region, kOwnRegionRead);
  finding.is_final = true;
  return finding;
}

Task<std::optional<Finding>> examine_own_region(aws::Backend& backend) {
  return try_read(backend, backend.region(), kOwnRegionRead);
}

Task<std::optional<Finding>> examine_backup_region(aws::Backend& backend, std::string region) {
  return try_read(backend, std::move(region), {"s3", "ListBuckets", "backups", "the region of backups"});
}

}  // namespace terrace::cluster
