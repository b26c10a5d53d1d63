#include "cluster/edits/name_changes.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/edits/uses.h"
#include "cluster/names/domains.h"
#include "cluster/state_values.h"
#include "lang/members.h"

namespace terrace::cluster {

namespace {

std::vector<const plan::ResourceChange*> changes_of_type(const Plans& plans, std::string_view type) {
  std::vector<const plan::ResourceChange*> found;
  for (const auto& [stack, plan] : plans) {
    for (const plan::ResourceChange& change : plan->changes) {
      const state::ResourceAddress& resource = plan->resource_of(change).address;
      if (resource.type == type && resource.mode == state::Mode::kManaged) found.push_back(&change);
    }
  }
  return found;
}

bool makes_an_object(const plan::ResourceChange& change) {
  return change.action == plan::Action::kCreate || plan::is_replace(change.action);
}

bool is_public_zone(const lang::Value& zone) {
  const lang::Value& vpcs = zone.attribute("vpc");
  return vpcs.is_known() && (vpcs.is_null() || vpcs.length() == 0);
}

// Returns "ZONE NAME".
std::string place_of_record(const lang::Value& record) {
  return lang::text_of(record, "zone_id") + " " + plain_name(lang::text_of(record, "name"));
}

std::string record_line(const nlohmann::json& set) {
  std::vector<std::string> values;
  for (const nlohmann::json& each : list_at(set, "ResourceRecords")) values.push_back(text_at(each, "Value"));
  if (set.contains("AliasTarget")) values.push_back("alias of " + text_at(set["AliasTarget"], "DNSName"));
  return fmt::format("  {} {} {}\n", plain_name(text_at(set, "Name")), text_at(set, "Type"), joined(values));
}

Status<> refuse_second_zones(Directory& directory, const Plans& plans, Diagnostics& diagnostics) {
  for (const plan::ResourceChange* change : changes_of_type(plans, "aws_route53_zone")) {
    if (!makes_an_object(*change) || !is_public_zone(change->after)) continue;
    TRY(directory.connect());
    const std::vector<PublicZone> zones =
        TRY(directory.query("Listing the hosted zones", list_public_zones(directory.aws(), directory.values().name)));
    for (const PublicZone& zone : zones) {
      // The cluster's own zone is being replaced, or its state is lost. Other checks cover both.
      if (zone.is_own || zone.name != plain_name(lang::text_of(change->after, "name"))) continue;
      const Finding finding = second_zone_finding(zone);
      diagnostics.error(finding.text, "Nothing was changed. " + finding.fix);
    }
  }
  return {};
}

Status<> review_record(Directory& directory, const lang::Value& record, Diagnostics& diagnostics) {
  const std::string name = plain_name(lang::text_of(record, "name")), type = lang::text_of(record, "type");
  const nlohmann::json params = {{"HostedZoneId", lang::text_of(record, "zone_id")},
                                 {"StartRecordName", name.starts_with('*') ? "\\052" + name.substr(1) : name}};
  TRY(directory.connect());
  const nlohmann::json listed = TRY(directory.query(
      "Reading the records of " + name, directory.aws().client().call("route53", "ListResourceRecordSets", params)));
  std::string same, conflicting, ipv6;
  for (const nlohmann::json& set : list_at(listed, "ResourceRecordSets")) {
    const std::string its_type = text_at(set, "Type");
    if (plain_name(text_at(set, "Name")) != name) continue;
    if (its_type == type && !set.contains("SetIdentifier") && lang::truth_of(record, "allow_overwrite")) {
      same += record_line(set);
    } else if (its_type == type || its_type == "CNAME" || type == "CNAME" || type == "NS") {
      conflicting += record_line(set);
    } else if (its_type == "AAAA" && type == "A") {
      ipv6 += record_line(set);
    }
  }
  if (!conflicting.empty())
    diagnostics.error(
        name + " already has a record",
        fmt::format("The cluster did not create it. Nothing was changed.\n\n{}\n{}", conflicting,
                    type == "A"
                        ? "To leave it alone, set https_records in cluster.tfvars to the names that the cluster "
                          "is to serve. An A record of a name in that list is replaced."
                        : "Delete the record if nobody needs it, or give the cluster a subdomain of its own."));
  // ACM's record is the same for all certificates of a name.
  if (!same.empty() && !name.starts_with('_'))
    diagnostics.warning("This plan replaces a record of " + name,
                        fmt::format("{}\nWhat it points to stops getting requests. Note it down: terrace does not "
                                    "restore it.",
                                    same));
  if (!ipv6.empty())
    diagnostics.warning(name + " keeps its IPv6 address",
                        ipv6 + "\nClients with IPv6 won't reach the cluster until you delete that record.");
  return {};
}

}  // namespace

Result<Diagnostics> review_new_names(Directory& directory, const Plans& plans) {
  Diagnostics diagnostics;
  TRY(refuse_second_zones(directory, plans, diagnostics));
  const auto has_foreign_zone = [](const PublicDomain& each) { return !each.zone.empty() || !each.parent.empty(); };
  if (std::ranges::none_of(public_domains(directory.values()), has_foreign_zone)) return diagnostics;
  const std::vector<const plan::ResourceChange*> records = changes_of_type(plans, "aws_route53_record");
  std::set<std::string> own_zones = {""}, removed;  // a zone whose ID is unknown is being created
  for (const auto& [address, zone] : objects_of_type(directory.state("route53"), "aws_route53_zone"))
    own_zones.insert(text_at(zone, "id"));
  for (const plan::ResourceChange* change : records) {
    if (removes(*change)) removed.insert(place_of_record(change->before));
  }
  for (const plan::ResourceChange* change : records) {
    if (makes_an_object(*change) && !own_zones.contains(lang::text_of(change->after, "zone_id")) &&
        !lang::text_of(change->after, "name").empty() && !removed.contains(place_of_record(change->after)))
      TRY(review_record(directory, change->after, diagnostics));
  }
  return diagnostics;
}

Diagnostics deleted_names_warnings(const Plans& plans) {
  Diagnostics diagnostics;
  for (const plan::ResourceChange* change : changes_of_type(plans, "aws_route53_zone")) {
    if (!removes(*change) || !is_public_zone(change->before)) continue;
    diagnostics.warning("This plan deletes the public zone " + lang::text_of(change->before, "name"),
                        "All its names stop resolving. If a registrar or a parent zone delegates the domain to this "
                        "zone, remove the delegation first. Otherwise another AWS account may be able to take the "
                        "domain over. terrace removes only the delegation in dns_parent_zone.");
  }
  std::string addresses;
  for (const plan::ResourceChange* change : changes_of_type(plans, "aws_route53_record")) {
    if (change->action != plan::Action::kDelete || !lang::truth_of(change->before, "allow_overwrite")) continue;
    const std::string name = plain_name(lang::text_of(change->before, "name"));
    if (!name.starts_with('_')) {
      addresses += "  " + name + "\n";
      continue;
    }
    diagnostics.warning("This plan deletes a record that other certificates may need",
                        fmt::format("ACM renews all of the account's certificates for {} with it. If there are others, "
                                    "create it again:\n  {} CNAME {}",
                                    name.substr(name.find('.') + 1), name,
                                    change->before.attribute("records").elements()[0].as_string()));
  }
  if (!addresses.empty())
    diagnostics.warning(
        "This plan deletes the records of https_records",
        addresses + "\nThese names stop resolving. terrace does not restore the records that they replaced.");
  return diagnostics;
}

}  // namespace terrace::cluster
