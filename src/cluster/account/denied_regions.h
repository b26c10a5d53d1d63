// An organization's policies can deny a whole region. Accounts from AWS's newer sign-up may use only one.
#pragma once

#include <optional>
#include <string>

#include "aws/provider/backend.h"
#include "cluster/finding.h"

namespace terrace::cluster {

bool is_denied_by_organization(const aws::ApiError& error);

// Returns the error for an organization that denies ec2:DescribeAvailabilityZones in the cluster's region.
Finding own_region_denied(const std::string& region);

// These return an error if the organization denies a plain read. The first is about the backend's region.
Task<std::optional<Finding>> examine_own_region(aws::Backend& backend);
Task<std::optional<Finding>> examine_backup_region(aws::Backend& backend, std::string region);

}  // namespace terrace::cluster
