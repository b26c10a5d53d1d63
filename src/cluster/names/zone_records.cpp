#include "cluster/names/zone_records.h"

#include <fmt/format.h>
#include <algorithm>
#include "aws/types/route53/record_values.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/names/domains.h"

namespace terrace::cluster {

std::string ZoneRecord::line() const {
  return fmt::format("  {} {} {}{}\n", name, type, is_alias ? "alias of " : "", joined(targets));
}

bool ZoneRecord::validates_certificates() const {
  return aws::is_acm_validation(type, joined(targets));
}

Task<Result<ZoneRecords, aws::ApiError>> list_zone_records(aws::Backend& backend, std::string zone_id) {
  nlohmann::json params = {{"HostedZoneId", zone_id}};
  const aws::ApiResult listed =
      co_await backend.client().call_all("route53", "ListResourceRecordSets", std::move(params));
  if (!listed) co_return Failure{listed.error()};
  ZoneRecords records;
  for (const nlohmann::json& set : list_at(*listed, "ResourceRecordSets")) {
    std::vector<std::string> values;
    for (const nlohmann::json& each : list_at(set, "ResourceRecords")) values.push_back(text_at(each, "Value"));
    if (set.contains("AliasTarget")) values.push_back(text_at(set["AliasTarget"], "DNSName"));
    records.push_back({plain_name(text_at(set, "Name")), text_at(set, "Type"), values, set.contains("AliasTarget"),
                       set.contains("SetIdentifier")});
  }
  co_return records;
}

bool is_below(const std::string& name, const std::string& domain) {
  return name.ends_with("." + domain);
}

const ZoneRecord* find_delegation(const ZoneRecords& records, const std::string& name) {
  const auto apex = std::ranges::find(records, "SOA", &ZoneRecord::type);
  const auto found = std::ranges::find_if(records, [&](const ZoneRecord& each) {
    return each.type == "NS" && apex != records.end() && each.name != apex->name &&
           (each.name == name || is_below(name, each.name));
  });
  return found == records.end() ? nullptr : &*found;
}

}  // namespace terrace::cluster
