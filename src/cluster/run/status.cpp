#include "cluster/run/status.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/objects.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/text.h"
#include "cluster/edits/database_changes.h"
#include "cluster/edits/node_changes.h"
#include "cluster/nodes/roll_step.h"
#include "cluster/run/folderless_states.h"
#include "cluster/run/local_files.h"
#include "cluster/run/state_checks.h"
#include "cluster/states/erased_states.h"
#include "cluster/states/moved_states.h"
#include "lang/members.h"
#include "node/boot/bootstrap.h"

namespace terrace::cluster {

namespace {

std::size_t objects_of(const state::State& state) {
  std::size_t count = 0;
  for (const auto& [address, resource] : state.resources) {
    if (address.mode == state::Mode::kManaged) count += resource.instances.size();
  }
  return count;
}

// Returns the drifted attributes that an apply would revert. Attributes that AWS or other objects of the cluster fill
// in do not count as drift.
std::vector<std::string> reverted_attributes(const plan::Drift& drift, const plan::ResourceChange& change) {
  std::vector<std::string> names = changed_attributes(drift.before, drift.after);
  std::vector<std::string> planned = changed_attributes(change.before, change.after);
  std::erase_if(
      names, [&](const std::string& name) { return std::find(planned.begin(), planned.end(), name) == planned.end(); });
  return names;
}

bool lacks_addresses(const plan::Plan& plan) {
  bool has_listener = false, needs_address = false;
  for (const plan::ResourceChange& change : plan.changes) {
    const std::string& type = plan.resource_of(change).address.type;
    has_listener = has_listener || (type == "aws_lb_listener" && change.before.has_content());
    if (type != "aws_route53_record") continue;
    if (lang::text_of(change.before, "type") == "A") return false;
    needs_address = needs_address || lang::text_of(change.after, "type") == "A";
  }
  return has_listener && needs_address;
}

// Sets the status of a stack from its plan. A change to a drifted object counts as drift, not as a changed file.
void judge(StackStatus& status, const plan::Plan& plan, const std::vector<PendingChanges>& pending) {
  std::map<std::string, const plan::ResourceChange*> changes;
  for (const plan::ResourceChange& change : plan.changes) {
    const auto covers = [&](const PendingChanges& each) { return each.covers(change); };
    if (change.action != plan::Action::kNoOp && change.action != plan::Action::kRead &&
        std::ranges::none_of(pending, covers))
      changes[plan.address_of(change)] = &change;
  }
  for (const plan::Drift& drift : plan.drift) {
    std::string address = plan.resources[drift.resource].address.instance_text(drift.key);
    auto change = changes.find(address);
    bool gone = drift.action == plan::Action::kDelete;
    if (!gone && change == changes.end()) continue;
    std::vector<std::string> names = gone ? std::vector<std::string>() : reverted_attributes(drift, *change->second);
    if (!gone && names.empty()) continue;
    status.drifted.push_back(gone ? address + " is gone" : address + ": " + joined(names));
    if (change != changes.end()) changes.erase(change);
  }
  status.counts = plan::count_changes(plan);
  status.lacks_addresses = status.name == "https" && lacks_addresses(plan);
  bool outputs = std::any_of(plan.outputs.begin(), plan.outputs.end(),
                             [](const auto& output) { return output.second.action != plan::Action::kNoOp; });
  bool by_files = !changes.empty() || (status.drifted.empty() && outputs);
  status.condition = by_files                  ? Condition::kChanged
                     : !status.drifted.empty() ? Condition::kDrifted
                     : !pending.empty()        ? Condition::kPending
                                               : Condition::kUpToDate;
}

// Returns why the state of a stack may lack objects that a run has created, or an empty string.
std::string why_incomplete(Directory& directory, const HealthFacts& facts, const std::string& name) {
  if (!directory.can_read(name)) return fmt::format("The state of {} cannot be read", name);
  const auto shown = std::ranges::find(facts.stacks, name, &StackStatus::name);
  if (shown != facts.stacks.end() && shown->condition == Condition::kNoState)
    return fmt::format("This directory has no state of {}", name);
  const bool is_known = shown != facts.stacks.end() && shown->condition != Condition::kLocked;
  const bool has_journal =
      is_known ? shown->condition == Condition::kInterrupted : directory.root_state(name).is_interrupted();
  return has_journal ? fmt::format("A run on {} has not finished", name) : "";
}

// Adds what lies beyond the plans of single stacks: refused edits, states without a folder, and additions by hand.
Status<> add_directory_facts(Directory& directory, const Diagnostics& refusal, HealthFacts& facts) {
  for (const Diagnostic& each : refusal.items()) {
    if (each.severity == Severity::kError) facts.refused_edits.push_back({each.summary, each.detail});
  }
  Checked<std::vector<FolderlessState>> folderless = find_folderless_states(directory);
  facts.folderless_states = std::move(folderless.value);
  for (const Diagnostic& each : folderless.diagnostics.items())
    facts.unread_states.push_back({each.summary, each.detail});
  facts.unshared_stacks = unshared_stacks(directory, directory.stacks().order());

  if (const std::optional<MovedStates> moved = find_moved_states(directory, MoveSearch::kDefaultBucket)) {
    warn_of(directory.reporter, *moved);
    facts.additions_skipped = "Another copy of this directory has moved the states";
    return {};
  }
  std::vector<StackObjects> stacks;
  for (const auto& [name, stack] : directory.stacks().stacks()) {
    if (const std::string why = why_incomplete(directory, facts, name); !why.empty()) {
      facts.additions_skipped = why;
      return {};
    }
    const bool is_shown = std::ranges::count(facts.stacks, name, &StackStatus::name) > 0;
    stacks.push_back({name, &directory.state(name), is_shown ? stack.configuration->root : nullptr});
  }
  for (const FolderlessState& each : facts.folderless_states) stacks.push_back({each.name, &each.state});
  facts.additions =
      TRY(directory.until_signal(find_additions(directory.aws(), std::move(stacks), directory.values().profile)));
  return {};
}

class StatusReader {
 public:
  StatusReader(Directory& directory, StacksRun& run) : directory_(directory), run_(run) {}

  Status<> read() {
    TRY(directory_.connect());
    status.cluster = directory_.values().name;
    status.region = directory_.values().region;
    status.account = directory_.account();
    status.time = rfc3339(directory_.loop.clock().wall());
    read_states();
    run_.plan("OperationTypePlan");
    for (StackStatus& each : stacks_) TRY(finish(each));
    run_.close();
    directory_.reporter.progress("Reading the cluster's health");
    TRY(read_health());
    TRY(add_certificate_facts(directory_, status.facts));
    TRY(read_buckets());
    find_lost_states();
    find_erased_states();
    std::vector<std::string> created;
    for (const StackStatus& each : stacks_) {
      if (each.objects > 0) created.push_back(each.name);
    }
    status.costs = monthly_costs(directory_.values(), created, has_site_certificate(directory_), status.facts.groups);
    status.facts.stacks = std::move(stacks_);
    TRY(add_directory_facts(directory_, run_.refusal(), status.facts));
    status.verdict = judge_health(status.facts);
    return {};
  }

  ClusterStatus status;

 private:
  void read_states() {
    const std::vector<std::string> names = run_.selected();
    for (const std::string& name : names) {
      StackStatus stack;
      stack.name = name;
      stack.needs = directory_.stacks().at(name).needs;
      const state::State& state = directory_.state(name);
      stack.objects = objects_of(state);
      if (directory_.can_read(name)) stack.lock = directory_.lock_of(name);
      if (!directory_.can_read(name)) {
        stack.condition = Condition::kUnreadable;
      } else if (stack.lock) {
        stack.condition = Condition::kLocked;
      } else if (directory_.root_state(name).is_interrupted()) {
        stack.condition = Condition::kInterrupted;
      } else if (state.resources.empty()) {
        stack.condition = state.lineage.empty() ? Condition::kNeverCreated : Condition::kTakenDown;
      }
      if (stack.condition != Condition::kUpToDate) run_.leave_out(name);
      stacks_.push_back(std::move(stack));
    }
  }

  Status<> finish(StackStatus& stack) {
    if (stack.condition != Condition::kUpToDate) return {};
    if (const plan::Plan* plan = run_.plan_of(stack.name)) {
      std::vector<PendingChanges> pending;
      if (stack.name == kDatabaseStack) pending = TRY(find_pending_changes(directory_, *plan));
      for (const PendingChanges& each : pending) stack.pending.push_back({each.text(), each.command(status.region)});
      judge(stack, *plan, pending);
      return {};
    }
    const bool is_refused = run_.refusal().has_errors() && !run_.plan_errors(stack.name).has_errors();
    stack.condition = is_refused ? Condition::kChanged : Condition::kError;
    for (const Diagnostic& diagnostic : run_.plan_errors(stack.name).items())
      stack.errors.push_back(diagnostic.summary + ": " + diagnostic.detail);
    return {};
  }

  // Nodes that run prove that their stack was created, and so were the stacks that it depends on. In a directory
  // without any state, nothing is known about the other stacks either.
  void find_lost_states() {
    std::vector<std::string> roles;
    for (const Group& group : status.facts.groups) {
      if (directory_.has_stack(group.role)) roles.push_back(group.role);
    }
    if (roles.empty()) return;
    const std::vector<std::string> proven = directory_.stacks().select(roles, false, false).value;
    const bool has_none = std::ranges::all_of(
        stacks_, [](const StackStatus& each) { return each.condition == Condition::kNeverCreated; });
    for (StackStatus& each : stacks_) {
      if (each.condition == Condition::kNeverCreated && (has_none || std::ranges::count(proven, each.name) > 0))
        each.condition = Condition::kNoState;
    }
  }

  void find_erased_states() {
    for (StackStatus& each : stacks_) {
      if (each.condition != Condition::kNeverCreated) continue;
      const Result<bool> is_erased = has_erased_state(directory_, each.name);
      if (is_erased.ok() && *is_erased) each.condition = Condition::kNoState;
      if (is_erased.ok()) continue;
      status.facts.unread_states.push_back({is_erased.error().message, is_erased.error().detail});
      return;
    }
  }

  // Reads the health facts. Fails if the groups or their images cannot be read, because the tables need them.
  Status<> read_health() {
    status.facts = TRY(directory_.until_signal(
        read_health_facts(directory_.aws(), directory_.values(), directory_.bucket("cloudinit"), HealthDepth::kAll)));
    for (const Unreadable& each : status.facts.unreadable) {
      if (each.part == Unreadable::Part::kGroups) return refuse("Reading the cluster's node groups failed", each.why);
      if (each.part == Unreadable::Part::kImages) return refuse("Reading the nodes' images failed", each.why);
    }
    return {};
  }

  Status<> read_buckets() {
    if (!directory_.was_created("s3")) return {};
    const Cluster& cluster = directory_.cluster();
    status.session_lock =
        TRY(cluster.call("Reading the session lock", read_session_lock(cluster.aws(), cluster.config_bucket())));
    for (const Group& group : status.facts.groups) {
      const std::optional<StoredObject> object =
          TRY(cluster.call("Reading a node configuration",
                           aws::read_object(cluster.aws(), cluster.bucket_name, group.role + "/ignition.json")));
      if (!object) continue;
      NodeConfig& config = status.configs[group.role];
      config.version = node::node_configuration_version(object->body);
      config.modified = object->modified;
      RollView view;
      view.group = group;
      view.configured = nodes_running(status.facts.machines, object->body);
      if (const std::optional<Duration> changed = aws::parse_timestamp(config.modified))
        view.config_changed_s = whole_seconds(*changed);
      for (const Node& node : cluster::outdated_nodes(view)) config.outdated.push_back(node.id);
    }
    return {};
  }

  Directory& directory_;
  StacksRun& run_;
  std::vector<StackStatus> stacks_;
};

}  // namespace

bool ClusterStatus::is_complete() const {
  return std::none_of(facts.stacks.begin(), facts.stacks.end(), [](const StackStatus& status) {
    return status.condition == Condition::kUnreadable || status.condition == Condition::kError;
  });
}

std::size_t ClusterStatus::outdated_nodes(const Group& group) const {
  const auto config = configs.find(group.role);
  return config == configs.end() ? group.outdated().size() : config->second.outdated.size();
}

Result<ClusterStatus> read_status(Directory& directory, StacksRun& run) {
  StatusReader reader(directory, run);
  TRY(reader.read());
  return std::move(reader.status);
}

Result<ClusterStatus> read_health_alone(Host& host, const Cluster& cluster) {
  Values values = cluster.values;
  values.all["container_network"] = lang::Value::string("any");
  HealthFacts facts =
      TRY(host.until_signal(read_health_facts(cluster.aws(), values, cluster.bucket_name, HealthDepth::kAll)));
  facts.wants_https = facts.swarm && !facts.swarm->domain.value_or("").empty();
  Verdict verdict = judge_health(facts);
  return ClusterStatus{values.name,
                       values.region,
                       cluster.aws().account_id,
                       rfc3339(cluster.loop.clock().wall()),
                       std::move(facts),
                       std::move(verdict),
                       {},
                       {},
                       {}};
}

}  // namespace terrace::cluster
