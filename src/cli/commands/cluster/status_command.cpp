// terrace status: shows the health of the cluster and the status of each stack and node group. Changes nothing.
#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "base/json_fields.h"
#include "cli/commands/cluster/status_page.h"
#include "cli/commands/cluster/status_report.h"
#include "cli/commands/commands.h"
#include "cli/error_causes.h"
#include "cli/run/cluster/nodes.h"
#include "cli/views/health_view.h"
#include "cli/views/table.h"
#include "cli/views/versions_view.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;

// Formats the ages of a group's nodes: "3 days", or "2 hours to 3 days".
std::string ages(const cluster::Group& group, int64_t now_s) {
  if (group.nodes.empty()) return "-";
  const std::string newest = age_text(group.nodes.back().launched_s, now_s);
  const std::string oldest = age_text(group.nodes.front().launched_s, now_s);
  return newest == oldest ? oldest : newest + " to " + oldest;
}

std::string lock_text(const StackStatus& status) {
  if (!status.lock) return "";
  return fmt::format("{} since {}", status.lock->who, status.lock->created);  // table_text() escapes it
}

void print_groups(const Context& context, const ClusterStatus& status) {
  if (status.facts.groups.empty()) return;
  int64_t now = whole_seconds(context.clock.wall());
  std::vector<std::vector<std::string>> rows = {
      {"GROUP", "DESIRED", "IN SERVICE", "ZONES", "AGE", "IMAGE", "TEMPLATE", "CONFIGURATION", "OUT OF DATE"}};
  for (const cluster::Group& group : status.facts.groups) {
    std::set<std::string> zones;
    for (const cluster::Node& node : group.nodes) zones.insert(node.zone);
    auto config = status.configs.find(group.role);
    const bool known = config != status.configs.end();
    const std::size_t old = status.outdated_nodes(group);
    rows.push_back({group.role, std::to_string(group.desired), std::to_string(group.in_service()),
                    zones.empty() ? "-" : fmt::format("{}", fmt::join(zones, ", ")), ages(group, now),
                    image_text(status.facts, group.image_id, now), "v" + group.template_version,
                    known ? config->second.version.substr(0, 8) + " of " + config->second.modified : "-",
                    old == 0 ? "-" : fmt::format("{} of {}", old, group.nodes.size())});
  }
  context.print("\n" + table_text(rows, context.terminal.color()));
}

void print_text(const Context& context, const ClusterStatus& status) {
  bool color = context.terminal.color();
  context.print(verdict_text(status.verdict, color) + "\n");
  context.print(context.style("[bold]") + status.cluster + context.style("[reset]") +
                fmt::format("  {}, account {}\n", status.region, status.account));
  if (status.session_lock) context.print("session lock: " + visible(cluster::describe(*status.session_lock)) + "\n");
  std::vector<std::vector<std::string>> rows = {{"STACK", "OBJECTS", "STATUS", "LOCK"}};
  for (const StackStatus& stack : status.facts.stacks)
    rows.push_back({stack.name, stack.objects == 0 ? "-" : std::to_string(stack.objects),
                    stack_sentence(status.facts, stack), lock_text(stack)});
  for (const cluster::FolderlessState& each : status.facts.folderless_states)
    rows.push_back({each.name, std::to_string(each.objects), "no folder", ""});
  context.print("\n" + table_text(rows, color));
  std::set<std::string> causes;  // that were printed in full
  for (const StackStatus& stack : status.facts.stacks) {
    for (const std::string& drift : stack.drifted) context.print(fmt::format("\n{}: drifted: {}", stack.name, drift));
    const auto has_failed = [&](const StackStatus& other) {
      return other.condition == Condition::kError && std::ranges::count(stack.needs, other.name) > 0;
    };
    if (stack.condition == Condition::kError && std::ranges::any_of(status.facts.stacks, has_failed)) continue;
    std::set<std::string> own;  // the causes that this stack has named
    for (const std::string& error : stack.errors) {
      const std::string cause = general_cause(error);
      if (!cause.empty() && !own.insert(cause).second) continue;
      const bool is_new = cause.empty() || causes.insert(cause).second;
      context.print(fmt::format("\n{}: {}", stack.name, is_new ? error : brief_error(error)));
    }
    if (!stack.drifted.empty() || !stack.errors.empty()) context.print("\n");
  }
  print_groups(context, status);
  if (!status.facts.machines.empty()) context.print("\n" + versions_summary(status.facts.machines, color));
}

void add_directory_json(const cluster::HealthFacts& facts, Json& json) {
  json["refused_edits"] = Json::array();
  for (const cluster::HealthFacts::Message& each : facts.refused_edits)
    json["refused_edits"].push_back({{"summary", each.summary}, {"detail", each.detail}});
  json["states_without_folder"] = Json::array();
  for (const cluster::FolderlessState& each : facts.folderless_states)
    json["states_without_folder"].push_back({{"name", each.name},
                                             {"state", each.place},
                                             {"objects", each.objects},
                                             {"destroy_command", each.destroy_command},
                                             {"keep_command", each.keep_command}});
  json["additions_checked"] = facts.additions.unchecked.empty() && facts.additions_skipped.empty();
  json["additions"] = Json::array();
  for (const cluster::Addition& each : facts.additions.found)
    json["additions"].push_back({{"stack", each.stack},
                                 {"address", each.address},
                                 {"id", each.id},
                                 {"kind", each.kind},
                                 {"addition", each.text},
                                 {"command", each.command}});
}

void print_json(const Context& context, const ClusterStatus& status) {
  Json json = {{"cluster", status.cluster}, {"region", status.region}, {"account", status.account}};
  json["health"] = verdict_json(status.verdict);
  json["session_lock"] = nullptr;
  if (status.session_lock) json["session_lock"] = Json::parse(cluster::session_lock_json(*status.session_lock));
  json["stacks"] = Json::array();
  for (const StackStatus& each : status.facts.stacks) {
    Json stack = {{"name", each.name},
                  {"status", name_of(each.condition)},
                  {"objects", each.objects},
                  {"add", each.counts.create},
                  {"change", each.counts.update},
                  {"destroy", each.counts.destroy},
                  {"drifted", each.drifted},
                  {"errors", each.errors}};
    stack["lock"] = nullptr;
    if (each.lock) {
      stack["lock"] = {{"who", each.lock->who}, {"operation", each.lock->operation}, {"created", each.lock->created}};
    }
    json["stacks"].push_back(std::move(stack));
  }
  add_directory_json(status.facts, json);
  std::map<std::string, Json> versions;  // by instance
  for (const Machine& each : status.facts.machines) {
    if (each.versions != NodeVersions()) versions[each.id] = json_of(each.versions);
  }
  json["groups"] = Json::array();
  for (const cluster::Group& group : status.facts.groups) {
    Json one = {{"name", group.name},         {"role", group.role},
                {"min", group.min},           {"desired", group.desired},
                {"max", group.max},           {"in_service", group.in_service()},
                {"image_id", group.image_id}, {"template_version", group.template_version}};
    auto config = status.configs.find(group.role);
    const auto image = status.facts.images.find(group.image_id);
    one["image_created"] = image == status.facts.images.end() ? Json() : Json(image->second.created);
    one["configuration"] = nullptr;
    if (config != status.configs.end())
      one["configuration"] = {{"version", config->second.version}, {"modified", config->second.modified}};
    one["outdated"] = config == status.configs.end() ? std::vector<std::string>() : config->second.outdated;
    one["nodes"] = Json::array();
    for (const cluster::Node& node : group.nodes) {
      one["nodes"].push_back(node_json(node));
      if (versions.contains(node.id)) one["nodes"].back()["versions"] = versions.at(node.id);
    }
    json["groups"].push_back(std::move(one));
  }
  json["certificates"] = Json::array();
  for (const cluster::CertificateReport& report : status.facts.certificates) {
    if (!report.certificate) continue;
    json["certificates"].push_back({{"file", report.file},
                                    {"state", to_string(report.state)},
                                    {"not_after", pki::moment_text(report.certificate->validity.not_after)},
                                    {"days_left", report.days_left}});
  }
  context.print(json_text(json, 2) + "\n");
}

}  // namespace

int status_command(Context& context, const Arguments& arguments) {
  bool json = false;
  bool check = false;
  std::string page;
  Flags flags(
      "status [options] [STACK...|all]",
      "Shows whether the cluster is healthy, and lists its problems, worst first. Then shows for each stack whether it "
      "exists, matches the configuration, has drifted or is locked, and for each node group the state of its "
      "instances. Also names what was added by hand to security groups, route tables and roles. Makes no changes and "
      "takes no locks.");
  flags.boolean("check", &check,
                "For monitors: print only the verdict, and exit with 0 if the cluster is healthy, 2 if it has a "
                "problem, or 1 if terrace cannot tell.");
  flags.boolean("json", &json, "Print the status as JSON.");
  flags.text("html", &page, "FILE", "Also write the status to this file, as a web page.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  const std::optional<ClusterStatus> status = read_status(context, rest);
  if (!status) return 1;
  if (json) {
    print_json(context, *status);
  } else if (check) {
    context.print(verdict_text(status->verdict, context.terminal.color()));
  } else {
    print_text(context, *status);
  }
  if (!page.empty() && !write_status_page(context, page, *status)) return 1;
  if (check) return status->verdict.exit_code();
  return status->is_complete() ? 0 : 1;
}

}  // namespace terrace::cli
