#include "cluster/edits/name_changes.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/types/route53/record_values.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/directory/wanted_stacks.h"
#include "cluster/edits/uses.h"
#include "cluster/names/domains.h"
#include "cluster/names/zone_records.h"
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

Result<ZoneRecords> read_zone(Directory& directory, const std::string& id) {
  TRY(directory.connect());
  return directory.query("Reading the records of the zone " + id, list_zone_records(directory.aws(), id));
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

// Returns whether `found` already points where `record` would.
bool has_planned_value(const ZoneRecord& found, const lang::Value& record) {
  std::set<std::string> planned, present;
  for (const char* attribute : {"records", "alias"}) {
    const lang::Value& list = record.attribute(attribute);
    if (!list.has_content()) continue;
    for (const lang::Value& each : list.elements()) {
      if (!each.has_content()) return false;
      planned.insert(
          aws::comparable_target(each.type() == lang::Type::string() ? each.as_string() : lang::text_of(each, "name")));
    }
  }
  for (const std::string& each : found.targets) present.insert(aws::comparable_target(each));
  return !planned.empty() && planned == present;
}

void review_record(const ZoneRecords& zone, const lang::Value& record, Diagnostics& diagnostics) {
  const std::string name = plain_name(lang::text_of(record, "name")), type = lang::text_of(record, "type");
  if (const ZoneRecord* delegation = find_delegation(zone, name);
      delegation != nullptr && !(type == "NS" && delegation->name == name)) {
    diagnostics.error(
        delegation->name + " is delegated to other name servers",
        fmt::format("Nobody would see the record of {}. Nothing was changed.\n\n{}\nUse the zone of those "
                    "servers, or set dns_zone = \"external\" in cluster.tfvars.",
                    name, delegation->line()));
    return;
  }
  std::string same, conflicting, ipv6, hidden;
  for (const ZoneRecord& each : zone) {
    // The delegated zone gets a validation record of its own.
    if (type == "NS" && is_below(each.name, name) && !each.validates_certificates()) hidden += each.line();
    if (each.name != name || (each.type == type && has_planned_value(each, record))) continue;
    if (each.type == type && !each.has_routing_policy && lang::truth_of(record, "allow_overwrite")) {
      same += each.line();
    } else if (each.type == type || each.type == "CNAME" || type == "CNAME" || type == "NS") {
      conflicting += each.line();
    } else if (each.type == "AAAA" && type == "A") {
      ipv6 += each.line();
    }
  }
  if (!hidden.empty())
    diagnostics.error(
        "The delegation of " + name + " would hide records",
        fmt::format("These would stop resolving. Nothing was changed.\n\n{}\nTo keep them, use dns_zone in "
                    "place of dns_parent_zone in cluster.tfvars.",
                    hidden));
  if (!conflicting.empty())
    diagnostics.error(
        name + " already has a record",
        fmt::format("Somebody else has created or changed it. Nothing was changed.\n\n{}\n{}", conflicting,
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
}

// Returns "ZONE NAME TYPE" of the records that the run deletes.
std::set<std::string> removed_records(const Plans& plans) {
  std::set<std::string> removed;
  for (const plan::ResourceChange* change : changes_of_type(plans, "aws_route53_record")) {
    if (removes(*change)) removed.insert(place_of_record(change->before) + " " + lang::text_of(change->before, "type"));
  }
  return removed;
}

// Returns "ZONE NAME" of the records that the states had before the refresh.
std::set<std::string> stored_records(Directory& directory, const Plans& plans) {
  std::set<std::string> stored;
  for (const auto& [stack, plan] : plans) {
    for (const auto& [address, record] : objects_of_type(directory.state(stack), "aws_route53_record"))
      stored.insert(text_at(record, "zone_id") + " " + plain_name(text_at(record, "name")));
  }
  return stored;
}

std::set<std::string> deleted_public_zones(const Plans& plans) {
  std::set<std::string> ids;
  for (const plan::ResourceChange* change : changes_of_type(plans, "aws_route53_zone")) {
    if (removes(*change) && is_public_zone(change->before)) ids.insert(lang::text_of(change->before, "id"));
  }
  return ids;
}

// Returns the value of a record that validates certificates, and otherwise an empty string.
std::string validation_value(const lang::Value& record) {
  const lang::Value& values = record.attribute("records");
  if (!values.has_content() || values.length() != 1) return {};
  const std::string value = values.elements()[0].as_string();
  return aws::is_acm_validation(lang::text_of(record, "type"), value) ? value : "";
}

// The values may name the cluster's own zone as an existing one, and so have it deleted.
void refuse_own_zone_as_existing(const Values& values, const Plans& plans, Diagnostics& diagnostics) {
  for (const plan::ResourceChange* change : changes_of_type(plans, "aws_route53_zone")) {
    if (!removes(*change) || !is_public_zone(change->before)) continue;
    const std::string name = plain_name(lang::text_of(change->before, "name"));
    const auto is_in_it = [&](const PublicDomain& domain) {
      return domain.zone == name || domain.zone == lang::text_of(change->before, "id");
    };
    if (std::ranges::any_of(public_domains(values), is_in_it))
      diagnostics.error("The zone " + name + " is the cluster's own, and this plan deletes it",
                        "Nothing was changed. dns_zone and more_domains must name a zone that terrace has not "
                        "created. Undo the edit in cluster.tfvars.");
  }
}

void warn_of_long_certificate(const Plans& plans, Diagnostics& diagnostics) {
  constexpr size_t kDefaultQuota = 10;
  for (const plan::ResourceChange* change : changes_of_type(plans, "aws_acm_certificate")) {
    if (!makes_an_object(*change)) continue;
    const lang::Value& others = change->after.attribute("subject_alternative_names");
    if (others.is_known() && !others.is_null() && others.length() > kDefaultQuota)
      diagnostics.warning("ACM may refuse this certificate",
                          "Each domain takes two of its names, and ACM allows ten by default. Unless you have raised "
                          "that under Service Quotas, keep four entries in more_domains at most.");
  }
}

}  // namespace

Result<Diagnostics> review_new_names(Directory& directory, const Plans& plans, const Plans& all_plans) {
  Diagnostics diagnostics;
  TRY(refuse_second_zones(directory, plans, diagnostics));
  refuse_own_zone_as_existing(directory.values(), plans, diagnostics);
  warn_of_long_certificate(plans, diagnostics);
  if (public_domains(directory.values()).empty()) return diagnostics;
  std::set<std::string> own_zones;
  for (const auto& [address, zone] : objects_of_type(directory.state("route53"), "aws_route53_zone"))
    own_zones.insert(text_at(zone, "id"));
  // Any other record in the cluster's zones is most likely of a lost state, which another check explains.
  const std::set<std::string> stored = stored_records(directory, plans);
  const std::set<std::string> removed = removed_records(all_plans);
  std::map<std::string, ZoneRecords> zones;
  for (const plan::ResourceChange* change : changes_of_type(plans, "aws_route53_record")) {
    // A record with a routing policy is the operator's, in whichever stack.
    if (!makes_an_object(*change) || !lang::text_of(change->after, "set_identifier").empty()) continue;
    const std::string id = lang::text_of(change->after, "zone_id");
    if (id.empty() || lang::text_of(change->after, "name").empty()) continue;  // not known yet
    if (own_zones.contains(id) && !stored.contains(place_of_record(change->after))) continue;
    if (!zones.contains(id)) {
      zones[id] = TRY(read_zone(directory, id));
      std::erase_if(zones[id], [&](const ZoneRecord& each) {
        return removed.contains(fmt::format("{} {} {}", id, each.name, each.type));
      });
    }
    review_record(zones[id], change->after, diagnostics);
  }
  return diagnostics;
}

Result<Diagnostics> review_deleted_zones(Directory& directory, const Plans& plans) {
  Diagnostics diagnostics;
  const std::set<std::string> removed = removed_records(plans);
  // The platform deletes the records that validate certificates together with its zone.
  const std::set<std::string> platforms = deleted_public_zones(platform_plans(plans));
  for (const plan::ResourceChange* change : changes_of_type(plans, "aws_route53_zone")) {
    const lang::Value& zone = change->before;
    if (!removes(*change) || !is_public_zone(zone) || lang::truth_of(zone, "force_destroy")) continue;
    const std::string id = lang::text_of(zone, "id"), name = plain_name(lang::text_of(zone, "name"));
    const ZoneRecords records = TRY(read_zone(directory, id));
    std::string kept;
    for (const ZoneRecord& each : records) {
      const bool is_built_in = each.name == name && (each.type == "NS" || each.type == "SOA");
      if (is_built_in || (each.validates_certificates() && platforms.contains(id))) continue;
      if (!removed.contains(fmt::format("{} {} {}", id, each.name, each.type))) kept += each.line();
    }
    if (!kept.empty())
      diagnostics.error("Cannot delete the zone " + name,
                        fmt::format("It has records that this run does not delete. Nothing was changed.\n\n{}\nMove "
                                    "those that are in use to another zone, and delete them here.",
                                    kept));
  }
  return diagnostics;
}

Diagnostics deleted_zone_warnings(const Plans& plans) {
  Diagnostics diagnostics;
  for (const plan::ResourceChange* change : changes_of_type(plans, "aws_route53_zone")) {
    if (!removes(*change) || !is_public_zone(change->before)) continue;
    diagnostics.warning("This plan deletes the public zone " + lang::text_of(change->before, "name"),
                        "All its names stop resolving. If a registrar or a parent zone delegates the domain to this "
                        "zone, remove the delegation first. Otherwise another AWS account may be able to take the "
                        "domain over. terrace removes only the delegation in dns_parent_zone.");
  }
  if (!diagnostics.empty()) return diagnostics;
  for (const plan::ResourceChange* change : changes_of_type(plans, "aws_route53_record")) {
    if (change->action == plan::Action::kDelete && lang::text_of(change->before, "type") == "NS")
      diagnostics.warning("This plan deletes the delegation of " + plain_name(lang::text_of(change->before, "name")),
                          "All its names stop resolving, unless another zone or a registrar delegates the domain.");
  }
  return diagnostics;
}

Diagnostics deleted_record_warnings(const Plans& plans) {
  Diagnostics diagnostics;
  const std::set<std::string> deleted_zones = deleted_public_zones(plans);
  std::string addresses;
  for (const plan::ResourceChange* change : changes_of_type(plans, "aws_route53_record")) {
    if (change->action != plan::Action::kDelete || !lang::truth_of(change->before, "allow_overwrite")) continue;
    const std::string name = plain_name(lang::text_of(change->before, "name"));
    if (lang::text_of(change->before, "type") == "A") addresses += "  " + name + "\n";
    const std::string value = validation_value(change->before);
    if (value.empty() || deleted_zones.contains(lang::text_of(change->before, "zone_id"))) continue;
    diagnostics.warning("The record that validates certificates stays in its zone",
                        fmt::format("ACM renews all of the account's certificates for {} with it. Delete it only "
                                    "if there is none:\n  {} CNAME {}",
                                    name.substr(name.find('.') + 1), name, value));
  }
  if (!addresses.empty())
    diagnostics.warning(
        "This plan deletes the records of https_records",
        addresses + "\nThese names stop resolving. terrace does not restore the records that they replaced.");
  return diagnostics;
}

}  // namespace terrace::cluster
