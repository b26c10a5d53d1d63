// machines: the nodes as they registered themselves in etcd; until one has, as their groups know them.
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/timestamp.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/views/table.h"
#include "cli/views/versions_view.h"
#include "cluster/health/health_facts.h"
#include "cluster/may_change.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::ordered_json;

std::string metadata_text(const Machine& machine) {
  std::string text;
  for (const auto& [key, value] : machine.metadata) text += fmt::format("{}{}={}", text.empty() ? "" : ",", key, value);
  return text;
}

// What the node of etcd says of itself, as far as its group knows it.
Machine machine_of(const cluster::Node& node, const std::string& cluster, const std::string& region) {
  return {node.id,
          node.private_address,
          {{"env", cluster},
           {"platform", "ec2"},
           {"provider", "aws"},
           {"region", region},
           {"role", node.role},
           {"zone", node.zone}}};
}

using Conditions = std::map<std::string, NodeCondition>;

// Returns the conditions of the nodes that have problems. A member whose etcd is down has no registry entry, but
// stores its problems in the bucket. Returns nullopt after printing an error.
std::optional<Conditions> conditions_of(Context& context, ClusterAccess& access, const std::vector<Machine>& machines) {
  Conditions conditions;
  for (const Machine& machine : machines) {
    if (!machine.condition.problems.empty()) conditions[machine.id] = machine.condition;
  }
  const Result<Conditions> stored =
      cluster::unless_no_bucket(context.loop.run(cluster::read_member_conditions(*access.cluster().bucket)));
  if (!context.check(in_step("Reading the problems of etcd's nodes", stored))) return std::nullopt;
  if (stored->empty()) return conditions;
  const Result<std::vector<cluster::Group>> groups = access.groups("etcd");
  if (!context.check(groups)) return std::nullopt;
  for (const cluster::Group& group : *groups) {
    for (const cluster::Node& each : group.nodes) {
      if (const auto found = stored->find(each.id); found != stored->end()) conditions[each.id] = found->second;
    }
  }
  return conditions;
}

}  // namespace

int machines_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags(
      "machines [options]",
      "Lists the machines registered in etcd with their metadata and versions, as last reported by the leader, and the "
      "problems that nodes report. Before the first one is registered, lists the instances of the node groups "
      "instead.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  ClusterAccess access(context);
  if (!context.check(access.connect())) return 1;
  const Result<Stored<Machines>> registry = cluster::unless_no_bucket(access.cluster().read(kMachines));
  if (!context.check(registry)) return 1;
  Machines machines = registry->value.value_or(Machines());
  if (!registry->value) {
    const Result<std::vector<cluster::Group>> groups = access.groups();
    if (!context.check(groups)) return 1;
    for (const cluster::Group& group : *groups) {
      for (const cluster::Node& each : group.nodes)
        machines.push_back(machine_of(each, access.values().name, access.values().region));
    }
    if (!json && groups->empty()) return context.fail(cluster::no_nodes(access, ""));
  }

  const std::optional<Conditions> conditions = conditions_of(context, access, machines);
  if (!conditions) return 1;
  if (json) {
    Json list = Json::array();
    for (const Machine& machine : machines) {
      list.push_back({{"id", machine.id}, {"address", machine.address}, {"metadata", machine.metadata}});
      if (machine.versions != NodeVersions()) list.back()["versions"] = json_of(machine.versions);
    }
    Json whole = {{"source", registry->value ? "etcd" : "groups"}, {"machines", std::move(list)}};
    for (const auto& [id, condition] : *conditions) {
      for (const NodeProblem& each : condition.problems)
        whole["problems"].push_back({{"id", id}, {"code", each.code}, {"message", each.message}});
    }
    context.print(json_text(whole, 2) + "\n");
    return 0;
  }
  if (registry->value) {
    const std::optional<Duration> published = aws::parse_timestamp(registry->object.modified);
    context.print(
        fmt::format("Machines registered in etcd, reported {} ago:\n\n",
                    age_text(published ? whole_seconds(*published) : 0, whole_seconds(context.clock.wall()))));
  } else {
    context.print("No machines are registered in etcd yet. Instances of the node groups:\n\n");
  }
  std::vector<std::vector<std::string>> rows = {{"MACHINE", "IP", "METADATA"}};
  for (const Machine& machine : machines) rows.push_back({machine.id, machine.address, metadata_text(machine)});
  context.print(table_text(rows, context.terminal.color()));
  if (registry->value) context.print("\n" + versions_table(machines, context.terminal.color()));
  rows = {{"MACHINE", "PROBLEM", "MESSAGE"}};
  for (const auto& [id, condition] : *conditions) {
    for (const NodeProblem& each : condition.problems) rows.push_back({id, each.code, each.message});
  }
  if (rows.size() > 1) context.print("\n" + table_text(rows, context.terminal.color()));
  return 0;
}

}  // namespace terrace::cli
