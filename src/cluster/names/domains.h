// The cluster's public domains, and what their owners must do before ACM issues a certificate.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "cluster/finding.h"
#include "cluster/names/dns.h"
#include "cluster/values.h"
#include "state/state.h"

namespace terrace::cluster {

inline constexpr const char* kExternalDns = "external";

struct PublicDomain {
  std::string name;
  std::string zone;    // the name or ID of an existing zone, or kExternalDns; empty for the cluster's own zone
  std::string parent;  // the existing zone that delegates to the cluster's own; may be empty
};
// Returns `domain`, and those of `more_domains`.
std::vector<PublicDomain> public_domains(const Values& values);

struct PublicZone {
  std::string id;
  std::string name;
  bool is_own = false;  // the cluster has created it
};
Task<Result<std::vector<PublicZone>, aws::ApiError>> list_public_zones(aws::Backend& backend, std::string cluster);

// For a domain that has a zone, and gets another.
Finding second_zone_finding(const PublicZone& existing);
Finding delegation_finding(const std::string& domain, const std::set<std::string>& of_zone, const DnsValues& found);
// Judges the CAA records of the domain, or else of its nearest parent that has any.
Finding caa_finding(const std::string& domain, const Resolver& resolver);

// These have the name "domain" if DNS shows that something is missing, and "lookup" if it can't tell. Without a
// resolver, nothing is looked up. A finding that is ok may have a fix, for the case that ACM still waits.
Task<std::vector<Finding>> examine_domains(aws::Backend& backend, const Values& values, Resolver resolver);
// Checks the records that the owners of external domains must create for the objects of the stack https.
std::vector<Finding> examine_external_records(const Values& values, const state::State& https, const Resolver& resolver,
                                              bool only_validation);

}  // namespace terrace::cluster
