// The records of a zone in Route 53. DNS works on subtrees: an NS record hides the zone's names at and below it.
#pragma once

#include <string>
#include <vector>
#include "aws/provider/backend.h"

namespace terrace::cluster {

struct ZoneRecord {
  std::string name;  // as plain_name() returns it
  std::string type;
  std::vector<std::string> targets;  // its values, or the name that it is an alias of
  bool is_alias = false;
  bool has_routing_policy = false;

  std::string line() const;
  bool validates_certificates() const;
};
using ZoneRecords = std::vector<ZoneRecord>;

Task<Result<ZoneRecords, aws::ApiError>> list_zone_records(aws::Backend& backend, std::string zone_id);

bool is_below(const std::string& name, const std::string& domain);

// Returns the NS record with which the zone has delegated `name` away, or null.
const ZoneRecord* find_delegation(const ZoneRecords& records, const std::string& name);

}  // namespace terrace::cluster
