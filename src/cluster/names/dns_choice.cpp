#include "cluster/names/dns_choice.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/json_fields.h"

namespace terrace::cluster {

namespace {

bool is_within(const std::string& name, const std::string& domain) {
  return name == domain || name.ends_with("." + domain);
}

// What a zone has of a domain.
struct ZoneContents {
  std::set<std::string> servers;   // its own
  bool has_names = false;          // at or below the domain
  bool is_delegated_away = false;  // at or above the domain
};

Result<ZoneContents> read_zone(const Host& host, aws::Backend& backend, const PublicZone& zone,
                               const std::string& domain) {
  const nlohmann::json params = {{"HostedZoneId", zone.id}};
  const nlohmann::json listed = TRY(host.query("Reading the records of " + zone.name,
                                               backend.client().call_all("route53", "ListResourceRecordSets", params)));
  ZoneContents contents;
  for (const nlohmann::json& set : list_at(listed, "ResourceRecordSets")) {
    const std::string name = plain_name(text_at(set, "Name"));
    contents.has_names = contents.has_names || is_within(name, domain);
    if (text_at(set, "Type") != "NS") continue;
    if (name != zone.name && is_within(domain, name)) contents.is_delegated_away = true;
    if (name != zone.name) continue;
    for (const nlohmann::json& each : list_at(set, "ResourceRecords"))
      contents.servers.insert(plain_name(text_at(each, "Value")));
  }
  return contents;
}

bool is_served_elsewhere(const PublicZone& zone, const ZoneContents& contents, const Resolver& resolver) {
  if (contents.is_delegated_away || !resolver) return contents.is_delegated_away;
  const DnsValues servers = resolver(zone.name, DnsType::kNs);
  return servers.ok() && !std::ranges::includes(contents.servers, *servers);
}

// A lookup that fails may hide a live site.
bool may_be_in_use(const std::string& domain, const Resolver& resolver) {
  return resolver && std::ranges::any_of(std::array{DnsType::kNs, DnsType::kA, DnsType::kCname}, [&](DnsType type) {
           const DnsValues found = resolver(domain, type);
           return !found.ok() || !found->empty();
         });
}

}  // namespace

Result<DnsChoice> choose_dns(const Host& host, aws::Backend& backend, const std::string& domain) {
  std::vector<PublicZone> zones = TRY(host.query("Listing the hosted zones", list_public_zones(backend, "")));
  std::erase_if(zones, [&](const PublicZone& each) { return !is_within(domain, each.name); });
  std::ranges::stable_sort(zones, std::greater(), [](const PublicZone& each) { return each.name.size(); });
  const Resolver resolver = resolver_for(backend);
  bool is_taken = false;
  for (const PublicZone& zone : zones) {
    const ZoneContents contents = TRY(read_zone(host, backend, zone, domain));
    is_taken = is_taken || contents.is_delegated_away || zone.name == domain;
    if (is_served_elsewhere(zone, contents, resolver)) continue;
    const std::string name = std::ranges::count(zones, zone.name, &PublicZone::name) > 1 ? zone.id : zone.name;
    return DnsChoice{contents.has_names ? PublicDomain{domain, name, ""} : PublicDomain{domain, "", name}};
  }
  return DnsChoice{{domain, is_taken || may_be_in_use(domain, resolver) ? kExternalDns : "", ""}, true};
}

std::string dns_text(const PublicDomain& domain) {
  if (domain.zone == kExternalDns)
    return fmt::format("The DNS of {} stays where it is. \"terrace up\" prints the records that you add there.",
                       domain.name);
  if (!domain.zone.empty())
    return fmt::format("The cluster adds *.{} to the zone {}. Names with their own records don't change.", domain.name,
                       domain.zone);
  if (!domain.parent.empty())
    return fmt::format("{} gets a zone, and the cluster delegates to it in {}.", domain.name, domain.parent);
  return fmt::format("{} gets a zone. \"terrace up\" prints the NS records that you add to its parent.", domain.name);
}

}  // namespace terrace::cluster
