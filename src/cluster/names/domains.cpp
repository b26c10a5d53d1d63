#include "cluster/names/domains.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "aws/provider/values.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/directory/wanted_stacks.h"
#include "cluster/names/zone_records.h"
#include "cluster/state_values.h"

namespace terrace::cluster {

namespace {

Finding domain_ok(std::string text, std::string fix = {}) {
  return {Finding::Level::kOk, "domain", std::move(text), std::move(fix)};
}

// Only a warning: this machine's resolver may have an old or a private view.
Finding domain_lacks(std::string text, std::string fix) {
  return {Finding::Level::kWarning, "domain", std::move(text), std::move(fix)};
}

Finding lookup_failed(std::string text, std::string fix) {
  return {Finding::Level::kWarning, "lookup", std::move(text), std::move(fix)};
}

std::string delegation_advice(const std::string& domain, const std::set<std::string>& servers) {
  return fmt::format(
      "Delegate {} to the name servers {}, with NS records in its parent zone or at its registrar. ACM issues no "
      "certificate before that.",
      domain, fmt::join(servers, ", "));
}

Task<Finding> examine_zone(aws::Backend& backend, PublicZone zone, Resolver resolver) {
  nlohmann::json params = {{"Id", zone.id}};
  const aws::ApiResult described = co_await backend.client().call("route53", "GetHostedZone", std::move(params));
  if (!described)
    co_return lookup_failed(fmt::format("Cannot read the zone {}: {}", zone.name, described.error().describe()), "");
  std::set<std::string> servers;
  for (const nlohmann::json& each : list_at(object_at(*described, "DelegationSet"), "NameServers"))
    servers.insert(plain_name(each.get<std::string>()));
  if (resolver) co_return delegation_finding(zone.name, servers, resolver(zone.name, DnsType::kNs));
  co_return domain_ok(zone.name + " has a zone; an emulator needs no delegation",
                      delegation_advice(zone.name, servers));
}

// `own` is the name of the cluster's zone.
Task<Finding> examine_domain(aws::Backend& backend, PublicDomain domain, std::string own, std::vector<PublicZone> zones,
                             Resolver resolver, bool is_guided) {
  // The cluster itself writes the delegation into a parent zone, so that zone is the one to check.
  const std::string existing = domain.zone.empty() ? domain.parent : domain.zone;
  const auto zone = std::ranges::find_if(zones, [&](const PublicZone& each) {
    return existing.empty() ? each.is_own && each.name == own : each.id == existing || each.name == existing;
  });
  const auto same = std::ranges::find(zones, own, &PublicZone::name);
  const auto is_own = [&](const PublicZone& each) { return each.is_own && each.name == own; };
  if (domain.zone.empty() && same != zones.end() && std::ranges::none_of(zones, is_own))
    co_return second_zone_finding(*same);
  if (zone != zones.end()) co_return co_await examine_zone(backend, *zone, resolver);
  if (!existing.empty())
    co_return Finding{Finding::Level::kError, "domain", "the account has no public zone " + existing,
                      "Correct it in cluster.tfvars. If the DNS of the domain is not in Route 53, use \"external\"."};
  if (is_guided) co_return domain_ok(own + " gets a zone, and \"terrace up\" prints its name servers");
  co_return domain_lacks(
      own + " has no zone yet, so it is not delegated",
      "Run \"terrace up route53\", and delegate the domain to its output name_servers. If the domain "
      "is in use, set dns_zone instead: a change at the registrar drops its records, such as MX.");
}

// Returns a finding if an existing zone has delegated the domain away.
Task<std::optional<Finding>> examine_subtree(aws::Backend& backend, PublicDomain domain,
                                             std::vector<PublicZone> zones) {
  const std::string existing = domain.zone.empty() ? domain.parent : domain.zone;
  const auto zone =
      std::ranges::find_if(zones, [&](const PublicZone& each) { return each.id == existing || each.name == existing; });
  if (zone == zones.end()) co_return std::nullopt;
  const Result<ZoneRecords, aws::ApiError> records = co_await list_zone_records(backend, zone->id);
  if (!records)
    co_return lookup_failed(fmt::format("Cannot read the zone {}: {}", zone->name, records.error().describe()), "");
  // In a parent zone, the cluster writes the domain's own delegation.
  const ZoneRecord* delegation =
      find_delegation(*records, domain.zone.empty() ? domain.name.substr(domain.name.find('.') + 1) : domain.name);
  if (delegation == nullptr || (domain.zone.empty() && std::ranges::any_of(zones, [&](const PublicZone& each) {
                                  return each.is_own && each.name == delegation->name;
                                })))
    co_return std::nullopt;
  co_return Finding{
      Finding::Level::kError, "domain",
      fmt::format("the zone {} has delegated {} to {}", zone->name, delegation->name, joined(delegation->targets)),
      "Nobody would see the cluster's records. Use the zone of those servers, or set dns_zone = "
      "\"external\" in cluster.tfvars."};
}

bool names_amazon(const std::string& record) {
  static const std::set<std::string> kAmazon = {"amazon.com", "amazonaws.com", "amazontrust.com", "awstrust.com"};
  const std::string value = record.substr(record.find(' ') + 1);
  return kAmazon.contains(std::string(trim(value.substr(0, value.find(';')))));
}

bool share_a_value(const DnsValues& one, const DnsValues& other) {
  return one.ok() && other.ok() && std::ranges::any_of(*one, [&](const auto& each) { return other->contains(each); });
}

Finding record_finding(const std::string& name, const std::string& value, const Resolver& resolver, std::string fix) {
  if (!resolver) return domain_lacks(name + " can't be looked up on an emulator", std::move(fix));
  const std::string asked = name.starts_with('*') ? "terrace-doctor" + name.substr(1) : name;
  const DnsValues found = resolver(asked, DnsType::kCname);
  if (!found.ok()) return domain_lacks(fmt::format("Cannot look up {}: {}", name, found.error()), std::move(fix));
  // An ALIAS record shows only addresses.
  if (found->contains(value) || share_a_value(resolver(asked, DnsType::kA), resolver(value, DnsType::kA)))
    return domain_ok(fmt::format("{} points to {}", name, value));
  return domain_lacks(fmt::format("{} does not point to {}", name, value), std::move(fix));
}

}  // namespace

std::vector<PublicDomain> public_domains(const Values& values) {
  const PublicDomain main{values.text("domain"), values.text("dns_zone"), values.text("dns_parent_zone")};
  if (main.name.empty()) return {};
  std::vector<PublicDomain> domains = {main};
  const auto more = values.all.find("more_domains");
  if (more == values.all.end() || !values.flag("public_https")) return domains;
  for (const auto& [name, zone] : aws::to_json(more->second).get<std::map<std::string, nlohmann::json>>()) {
    domains.push_back(zone.is_string() ? PublicDomain{name, zone.get<std::string>(), ""}
                                       : PublicDomain{name, main.zone, main.parent});
  }
  return domains;
}

Task<Result<std::vector<PublicZone>, aws::ApiError>> list_public_zones(aws::Backend& backend, std::string cluster) {
  nlohmann::json params = nlohmann::json::object();
  const aws::ApiResult listed = co_await backend.client().call_all("route53", "ListHostedZones", std::move(params));
  if (!listed) co_return Failure{listed.error()};
  std::vector<PublicZone> zones;
  for (const nlohmann::json& zone : list_at(*listed, "HostedZones")) {
    const nlohmann::json& config = object_at(zone, "Config");
    const std::string id = text_at(zone, "Id");  // "/hostedzone/ID"
    if (flag_at(config, "PrivateZone")) continue;
    zones.push_back({id.substr(id.rfind('/') + 1), plain_name(text_at(zone, "Name")),
                     text_at(config, "Comment") == "Public names of cluster " + cluster});
  }
  co_return zones;
}

Finding second_zone_finding(const PublicZone& existing) {
  return {Finding::Level::kError, "domain", fmt::format("{} already has a zone, {}", existing.name, existing.id),
          fmt::format("A second zone would lack its records, such as MX. To add the cluster's names to the existing "
                      "zone, set dns_zone = \"{}\" in cluster.tfvars.",
                      existing.id)};
}

Finding delegation_finding(const std::string& domain, const std::set<std::string>& of_zone, const DnsValues& found) {
  const std::string fix = delegation_advice(domain, of_zone);
  if (!found.ok())
    return lookup_failed(fmt::format("Cannot find the name servers of {}: {}", domain, found.error()), fix);
  if (found->empty()) return domain_lacks(domain + " is not delegated to any name server", fix);
  if (std::ranges::includes(of_zone, *found)) return domain_ok(domain + " is delegated to its zone in Route 53");
  return domain_lacks(
      fmt::format("{} is delegated to {}, not to its zone in Route 53", domain, fmt::join(*found, ", ")),
      "The records on those servers, such as MX, stop working when the delegation changes. To keep them there, set "
      "dns_zone = \"external\" in cluster.tfvars. Otherwise copy them first. " +
          fix);
}

Finding caa_finding(const std::string& domain, const Resolver& resolver) {
  for (std::string name = domain; name.find('.') != std::string::npos; name.erase(0, name.find('.') + 1)) {
    const DnsValues found = resolver(name, DnsType::kCaa);
    if (!found.ok())
      return lookup_failed(fmt::format("Cannot read the CAA records of {}: {}", name, found.error()), "");
    // The certificate has a wildcard. Without issuewild, issue counts for that too.
    for (const std::string tag : {"issue ", "issuewild "}) {
      std::vector<std::string> records;
      std::ranges::copy_if(*found, std::back_inserter(records),
                           [&](const auto& each) { return each.starts_with(tag); });
      if (!records.empty() && std::ranges::none_of(records, names_amazon))
        return domain_lacks(fmt::format("the CAA records of {} do not allow Amazon's certificates", name),
                            fmt::format("Add the record {} CAA 0 {}\"amazon.com\".", name, tag));
    }
    if (!found->empty()) break;
  }
  return domain_ok("no CAA record forbids Amazon's certificates for " + domain);
}

Task<std::vector<Finding>> examine_domains(aws::Backend& backend, const Values& values, Resolver resolver) {
  std::vector<Finding> findings;
  const std::vector<PublicDomain> domains = public_domains(values);
  if (domains.empty()) co_return findings;
  const Result<std::vector<PublicZone>, aws::ApiError> zones = co_await list_public_zones(backend, values.name);
  if (!zones) findings.push_back(lookup_failed("Cannot list the zones: " + zones.error().describe(), ""));
  const bool requests_certificate = values.flag("public_https") && values.text("https_certificate_arn").empty();
  std::set<std::string> examined = {kExternalDns};
  for (const PublicDomain& domain : domains) {
    if (zones && examined.insert(domain.zone).second) {
      Finding finding =
          co_await examine_domain(backend, domain, domains.front().name, *zones, resolver, chooses_stacks(values));
      findings.push_back(std::move(finding));
    }
    if (zones && domain.zone != kExternalDns) {
      std::optional<Finding> delegated = co_await examine_subtree(backend, domain, *zones);
      if (delegated) findings.push_back(std::move(*delegated));
    }
    if (resolver && requests_certificate) findings.push_back(caa_finding(domain.name, resolver));
  }
  co_return findings;
}

std::vector<Finding> examine_external_records(const Values& values, const state::State& https, const Resolver& resolver,
                                              bool only_validation) {
  std::vector<Finding> findings;
  for (const PublicDomain& domain : public_domains(values)) {
    if (domain.zone != kExternalDns) continue;
    for (const auto& [address, certificate] : objects_of_type(https, "aws_acm_certificate")) {
      for (const nlohmann::json& option : list_at(certificate, "domain_validation_options")) {
        if (text_at(option, "domain_name") != domain.name) continue;
        const std::string name = plain_name(text_at(option, "resource_record_name"));
        const std::string value = plain_name(text_at(option, "resource_record_value"));
        findings.push_back(
            record_finding(name, value, resolver,
                           fmt::format("Create this record, and keep it for renewals:\n  {} CNAME {}", name, value)));
      }
    }
    if (only_validation) continue;
    for (const auto& [address, balancer] : objects_of_type(https, "aws_lb")) {
      const std::string value = plain_name(text_at(balancer, "dns_name"));
      for (const std::string& name : {domain.name, "*." + domain.name}) {
        findings.push_back(record_finding(name, value, resolver,
                                          fmt::format("If the cluster is to serve it, create this record:\n  {} {} {}",
                                                      name, name == domain.name ? "ALIAS" : "CNAME", value)));
      }
    }
  }
  return findings;
}

}  // namespace terrace::cluster
