// terrace autorepair: shows and pauses the automatic replacement of failed nodes, and replaces those that it keeps.
#include <algorithm>
#include <functional>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/nodes.h"
#include "cli/run/cluster/operation.h"
#include "cli/run/own_process.h"
#include "cli/views/health_view.h"
#include "cli/views/table.h"
#include "cluster/etcd/etcd_data.h"
#include "cluster/health/health_nodes.h"
#include "cluster/nodes/roll_effects.h"

namespace terrace::cli {

namespace {

using ReplacementState = NodeReplacement::State;

constexpr size_t kMaxPauseReasonBytes = 200;

// The record of auto-repair, and the nodes that it is about. Each method prints its error.
class RepairAccess {
 public:
  explicit RepairAccess(Context& context) : context_(context), access_(context) {}

  bool open(bool changes) {
    if (!access_.connect() || (changes && !access_.may_change())) return false;
    facts = context_.loop.run(cluster::read_health_facts(access_.aws(), access_.values(), access_.bucket("cloudinit"),
                                                         cluster::HealthDepth::kFormation));
    for (const cluster::Unreadable& each : facts.unreadable) {
      if (each.part == cluster::Unreadable::Part::kGroups)
        return context_.refuse("Cannot read the cluster's node groups", each.why);
    }
    if (!facts.groups.empty()) return read();
    no_nodes(context_, access_, "");
    return false;
  }

  const cluster::Node* find(const std::string& id) const {
    for (const cluster::Group& group : facts.groups) {
      const auto found = std::ranges::find(group.nodes, id, &cluster::Node::id);
      if (found != group.nodes.end()) return &*found;
    }
    return nullptr;
  }

  int no_such_node(const std::string& id) const {
    return context_.fail(fmt::format("There is no node \"{}\"", visible(id)),
                         "Give an instance ID of this cluster. To list them, run \"terrace nodes\".");
  }

  // Applies `edit` to the newest record. etcd's leader may write it at the same time.
  bool change(const std::function<void(RepairRecord&)>& edit) {
    const Result<RepairRecord> changed = access_.cluster().update(kRepairs, edit);
    if (changed.ok()) facts.repairs = *changed;
    return context_.check(changed);
  }

  bool terminate(const std::string& id) {
    return context_.check(cluster::terminate_node(access_.cluster(), id, false));
  }

  // Returns whether etcd's recent report shows a quorum.
  bool etcd_works() const {
    const cluster::Verdict verdict = cluster::judge_health(facts).about({cluster::HealthArea::kEtcd});
    return std::ranges::none_of(verdict.problems, [](const cluster::Problem& each) {
      return each.level == cluster::Problem::Level::kCritical || each.level == cluster::Problem::Level::kUnknown;
    });
  }

  // Returns whether an etcd node is known to have no data, or nullopt after an error.
  std::optional<bool> has_no_data(const std::string& id) {
    const Result<cluster::EtcdData> data = cluster::read_etcd_data(access_.cluster(), facts);
    return context_.check(data) ? std::optional(data->empty_nodes.contains(id)) : std::nullopt;
  }

  cluster::HealthFacts facts;  // `repairs` is set after open()

 private:
  bool read() {
    Result<Stored<RepairRecord>> stored = cluster::unless_no_bucket(access_.cluster().read(kRepairs));
    if (stored.ok()) facts.repairs = stored->value.value_or(RepairRecord());
    if (!stored.ok() && stored.error().code == Error::kDamaged)
      stored.error().message = "The record of auto-repair is damaged";
    return context_.check(stored);
  }

  Context& context_;
  ClusterAccess access_;
};

void print_repairs_json(const Context& context, const RepairAccess& access, const cluster::Verdict& verdict) {
  using Json = nlohmann::ordered_json;
  const RepairRecord& record = *access.facts.repairs;
  const auto time = [](int64_t seconds) { return rfc3339(std::chrono::seconds(seconds)); };
  Json pauses = Json::array(), replacements = Json::array();
  for (const auto& [target, each] : record.pauses) {
    if (target == kAllNodes || access.find(target) != nullptr)
      pauses.push_back({{"node", target}, {"who", each.who}, {"why", each.why}, {"time", time(each.time_s)}});
  }
  for (const NodeReplacement& each : record.replacements)
    replacements.push_back({{"node", each.instance},
                            {"role", each.role},
                            {"time", time(each.time_s)},
                            {"state", to_string(each.state)},
                            {"successor", each.successor},
                            {"reason", each.reason}});
  const Json json = {{"pauses", std::move(pauses)},
                     {"replacements", std::move(replacements)},
                     {"volumes", record.volumes},
                     {"problems", verdict_json(verdict)["problems"]}};
  context.print(json_text(json, 2) + "\n");
}

int repair_status_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("autorepair status [options]",
              "Shows whether auto-repair is paused, which failed nodes it is not replacing and why, and its last "
              "replacements.");
  flags.boolean("json", &json, "Print the result as JSON.");
  if (auto code = context.parse(flags, arguments)) return *code;
  RepairAccess access(context);
  if (!access.open(false)) return 1;
  const bool etcd_works = access.etcd_works();
  cluster::Verdict verdict{cluster::repair_problems(access.facts, etcd_works), ""};
  std::erase_if(verdict.problems, [](const cluster::Problem& each) { return each.code == "node_replaced"; });
  if (json) {
    print_repairs_json(context, access, verdict);
    return 0;
  }
  const RepairRecord& record = *access.facts.repairs;
  const bool color = context.terminal.color();
  context.print(record.pauses.contains(kAllNodes) ? "Auto-repair is paused.\n"
                : etcd_works                      ? "Auto-repair is not paused.\n"
                             : "Auto-repair is not paused, but needs a leader of etcd. Run \"terrace status\".\n");
  context.print(problems_text(verdict, color));
  std::vector<std::vector<std::string>> rows = {{"REPLACED", "ROLE", "AGE", "STATE", "SUCCESSOR", "REASON"}};
  for (const NodeReplacement& each : record.replacements)
    rows.push_back({each.instance, each.role, age_text(each.time_s, access.facts.now_s), to_string(each.state),
                    each.successor.empty() ? "-" : each.successor, each.reason});
  context.print(rows.size() == 1 ? "\nNo node has been replaced.\n" : "\n" + table_text(rows, color));
  return 0;
}

int repair_pause_command(Context& context, const Arguments& arguments) {
  std::string why;
  Flags flags("autorepair pause [options] [ID]",
              "Stops the automatic replacement of one node, or of all nodes, until you resume it. Auto Scaling still "
              "replaces an instance that fails EC2's status checks.");
  flags.text("why", &why, "TEXT", "The reason, which \"terrace status\" shows.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() > 1) return context.fail("Too many command line arguments", "Give one instance ID, or none for all.");
  if (why.size() > kMaxPauseReasonBytes)
    return context.fail("Invalid value for -why", fmt::format("The limit is {} bytes.", kMaxPauseReasonBytes));
  RepairAccess access(context);
  if (!access.open(true)) return 1;
  const std::string target = rest.empty() ? kAllNodes : rest[0];
  const bool is_for_all = target == kAllNodes;
  if (!is_for_all && access.find(target) == nullptr) return access.no_such_node(target);
  const bool changed = access.change([&](RepairRecord& record) {
    std::erase_if(record.pauses,
                  [&](const auto& each) { return each.first != kAllNodes && access.find(each.first) == nullptr; });
    record.pauses[target] = {user_at_host(), why, access.facts.now_s};
  });
  if (!changed) return 1;
  for (const NodeReplacement& each : access.facts.repairs->replacements) {
    if (each.state != ReplacementState::kPending || access.find(each.instance) == nullptr) continue;
    if (each.instance == target)
      return context.fail("The replacement of " + target + " has already begun",
                          "The pause is stored, but the node's group is about to terminate it.");
    if (is_for_all) context.print(fmt::format("The replacement of {} has already begun.\n", each.instance));
  }
  context.print(fmt::format("Auto-repair is paused for {}. To resume it, run \"terrace autorepair resume{}\".\n",
                            is_for_all ? "all nodes" : target, is_for_all ? "" : " " + target));
  return 0;
}

int repair_resume_command(Context& context, const Arguments& arguments) {
  Flags flags("autorepair resume [ID]",
              "Ends the pause of one node. Without an ID, ends all pauses, and lets auto-repair try again after a "
              "replacement has failed.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() > 1) return context.fail("Too many command line arguments", "Give one instance ID, or none for all.");
  RepairAccess access(context);
  if (!access.open(true)) return 1;
  const std::string target = rest.empty() ? kAllNodes : rest[0];
  const bool is_for_all = target == kAllNodes;
  const auto& pauses = access.facts.repairs->pauses;
  if (!is_for_all && !pauses.contains(target) && access.find(target) == nullptr) return access.no_such_node(target);
  if (!is_for_all && pauses.contains(kAllNodes))
    return context.fail(
        "Auto-repair is paused for all nodes",
        "It cannot be resumed for a single node. To resume it for all, run \"terrace autorepair resume\".");
  const bool changed = access.change([&](RepairRecord& record) {
    if (is_for_all) {
      resume_repairs(record);
    } else {
      record.pauses.erase(target);
    }
  });
  if (!changed) return 1;
  context.print(fmt::format("Resumed auto-repair for {}.\n", is_for_all ? "all nodes" : target));
  return 0;
}

int repair_replace_command(Context& context, const Arguments& arguments) {
  bool approved = false;
  Flags flags(
      "autorepair replace [options] ID",
      "Terminates a failed node that auto-repair has not replaced, so that its group launches a new one. This deletes "
      "the node's disks. An etcd node that may have data is not terminated while it is a voting member, or while etcd "
      "has no quorum.");
  flags.boolean("auto-approve", &approved, "Don't ask for confirmation.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() != 1)
    return context.fail(rest.empty() ? "Node missing" : "Too many command line arguments", "Give one instance ID.");
  const std::string& id = rest[0];
  RepairAccess access(context);
  const auto may_replace = [&] {
    if (!access.open(true)) return false;
    const cluster::Node* node = access.find(id);
    if (node == nullptr) return access.no_such_node(id) == 0;
    if (node->lifecycle.starts_with("Terminat"))
      return context.refuse(id + " is already terminating", "Its group launches the new node by itself.");
    if (node->role != "etcd") return true;
    const std::optional<bool> has_no_data = access.has_no_data(id);
    if (!has_no_data) return false;
    if (*has_no_data) return true;
    if (!access.etcd_works())
      return context.refuse("etcd may need the data of " + id,
                            "No recent report shows a quorum. Nothing was changed. Run \"terrace etcd status\".");
    const bool votes = std::ranges::any_of(access.facts.etcd->members, [&](const MemberReport& each) {
      return each.member.name == id && each.member.healthy && !each.member.learner;
    });
    return !votes || context.refuse(id + " is a healthy member of etcd",
                                    "Nothing was changed. To replace members, run \"terrace roll -all etcd\".");
  };
  if (!may_replace()) return 1;
  const auto volumes = access.facts.repairs->volumes.find(id);
  const std::string loss = volumes == access.facts.repairs->volumes.end()
                               ? "Its disks are deleted."
                               : fmt::format("Its disks are deleted, with the data in {}.",
                                             visible(joined({volumes->second.begin(), volumes->second.end()})));
  if (!approved) {
    const std::string question = fmt::format("Do you want to terminate the {} node {}?", access.find(id)->role, id);
    if (!context.check(confirm(context, {"Replacement", question, loss}))) return 1;
    if (!may_replace()) return 1;  // the question may have been open for long
  }
  if (!access.terminate(id)) return 1;
  context.print(fmt::format("{} is terminating, and its group launches a new node. {}\n", id, loss));
  return 0;
}

constexpr Command kAutorepairSubcommands[] = {
    {"status", "Show past replacements, and why failed nodes are kept", repair_status_command},
    {"pause", "Stop replacing one node, or all nodes", repair_pause_command},
    {"resume", "End a pause, or try again after a failed replacement", repair_resume_command},
    {"replace", "Replace a failed node that auto-repair has not replaced", repair_replace_command},
};

}  // namespace

int autorepair_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "autorepair",
                        "This command has subcommands for auto-repair. Auto-repair replaces nodes that have long been "
                        "unreachable or cannot use their disks, one at a time. It runs on the node of etcd's leader.",
                        kAutorepairSubcommands, arguments);
}

}  // namespace terrace::cli
