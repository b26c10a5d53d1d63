#include "cli/commands/cluster/status_report.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/objects.h"
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/text.h"
#include "cli/activity.h"
#include "cli/commands/cluster/status_checks.h"
#include "cli/run/cluster/erased_states.h"
#include "cli/run/cluster/local_files.h"
#include "cli/run/stacks/cluster_run.h"
#include "cli/views/plan_listing.h"
#include "cli/views/table.h"
#include "cluster/edits/node_changes.h"
#include "cluster/nodes/roll_step.h"
#include "node/boot/bootstrap.h"

namespace terrace::cli {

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

// Sets the status of a stack from its plan. A change to a drifted object counts as drift, not as a changed file.
void judge(StackStatus& status, const plan::Plan& plan) {
  std::map<std::string, const plan::ResourceChange*> changes;
  for (const plan::ResourceChange& change : plan.changes) {
    if (change.action != plan::Action::kNoOp && change.action != plan::Action::kRead)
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
  bool outputs = std::any_of(plan.outputs.begin(), plan.outputs.end(),
                             [](const auto& output) { return output.second.action != plan::Action::kNoOp; });
  bool by_files = !changes.empty() || (status.drifted.empty() && outputs);
  status.condition = by_files                  ? Condition::kChanged
                     : !status.drifted.empty() ? Condition::kDrifted
                                               : Condition::kUpToDate;
}

class StatusReader {
 public:
  StatusReader(Context& context, const RunFlags& flags)
      : context_(context), access_(context), run_(context, access_, flags) {}

  // Fills `status`. Prints the error and returns false on failure.
  bool read(const Arguments& names) {
    if (!run_.find(names, false) || !access_.connect()) return false;
    status.cluster = access_.values().name;
    status.region = access_.values().region;
    status.account = access_.account();
    status.time = rfc3339(context_.clock.wall());
    read_states();
    run_.plan("OperationTypePlan");
    for (StackStatus& each : stacks_) finish(each);
    run_.close();
    const Doing doing(context_, "Reading the cluster's health");
    if (!read_health() || !add_certificate_facts(context_, access_, status.facts) || !read_buckets()) return false;
    find_lost_states();
    find_erased_states();
    std::vector<std::string> created;
    for (const StackStatus& each : stacks_) {
      if (each.objects > 0) created.push_back(each.name);
    }
    status.costs =
        cluster::monthly_costs(access_.values(), created, has_site_certificate(context_, access_), status.facts.groups);
    status.facts.stacks = std::move(stacks_);
    if (!add_directory_facts(context_, access_, run_.refusal(), status.facts)) return false;
    status.verdict = cluster::judge_health(status.facts);
    return true;
  }

  ClusterStatus status;

 private:
  void read_states() {
    const std::vector<std::string> names = run_.selected();
    for (const std::string& name : names) {
      StackStatus stack;
      stack.name = name;
      stack.needs = access_.stacks().at(name).needs;
      const state::State& state = access_.state(name);
      stack.objects = objects_of(state);
      if (access_.can_read(name)) stack.lock = access_.lock_of(name);
      if (!access_.can_read(name)) {
        stack.condition = Condition::kUnreadable;
      } else if (stack.lock) {
        stack.condition = Condition::kLocked;
      } else if (access_.root_state(name).is_interrupted()) {
        stack.condition = Condition::kInterrupted;
      } else if (state.resources.empty()) {
        stack.condition = state.lineage.empty() ? Condition::kNeverCreated : Condition::kTakenDown;
      }
      if (stack.condition != Condition::kUpToDate) run_.leave_out(name);
      stacks_.push_back(std::move(stack));
    }
  }

  void finish(StackStatus& stack) {
    if (stack.condition != Condition::kUpToDate) return;
    const plan::Plan* plan = run_.plan_of(stack.name);
    if (plan != nullptr) return judge(stack, *plan);
    const bool is_refused = run_.refusal().has_errors() && !run_.plan_errors(stack.name).has_errors();
    stack.condition = is_refused ? Condition::kChanged : Condition::kError;
    for (const Diagnostic& diagnostic : run_.plan_errors(stack.name).items())
      stack.errors.push_back(diagnostic.summary + ": " + diagnostic.detail);
  }

  // Nodes that run prove that their stack was created, and so were the stacks that it depends on. In a directory
  // without any state, nothing is known about the other stacks either.
  void find_lost_states() {
    std::vector<std::string> roles;
    for (const cluster::Group& group : status.facts.groups) {
      if (access_.stacks().stacks().contains(group.role)) roles.push_back(group.role);
    }
    if (roles.empty()) return;
    const std::vector<std::string> proven = access_.stacks().select(roles, false, false).value;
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
      const Result<bool> is_erased = has_erased_state(context_, access_, each.name);
      if (is_erased.ok() && *is_erased) each.condition = Condition::kNoState;
      if (is_erased.ok()) continue;
      status.facts.unread_states.push_back({is_erased.error().message, is_erased.error().detail});
      return;
    }
  }

  // Reads the health facts. Fails if the groups or their images cannot be read, because the tables need them.
  bool read_health() {
    std::optional<cluster::HealthFacts> facts =
        run_until_signal(context_, cluster::read_health_facts(access_.aws(), access_.values(),
                                                              access_.bucket("cloudinit"), cluster::HealthDepth::kAll));
    if (!facts) return false;
    status.facts = std::move(*facts);
    for (const cluster::Unreadable& each : status.facts.unreadable) {
      if (each.part == cluster::Unreadable::Part::kGroups)
        return context_.refuse("Reading the cluster's node groups failed", each.why);
      if (each.part == cluster::Unreadable::Part::kImages)
        return context_.refuse("Reading the nodes' images failed", each.why);
    }
    return true;
  }

  bool read_buckets() {
    if (!access_.was_created("s3")) return true;
    Result<std::optional<cluster::SessionLock>, aws::ApiError> lock =
        context_.loop.run(cluster::read_session_lock(access_.aws(), access_.bucket("config")));
    if (!lock) return access_.refuse("Reading the session lock", lock.error());
    status.session_lock = std::move(*lock);
    for (const cluster::Group& group : status.facts.groups) {
      Result<std::optional<aws::StoredObject>, aws::ApiError> object = context_.loop.run(
          aws::read_object(access_.aws(), access_.bucket("cloudinit"), group.role + "/ignition.json"));
      if (!object) return access_.refuse("Reading a node configuration", object.error());
      if (!object->has_value()) continue;
      NodeConfig& config = status.configs[group.role];
      config.version = node::node_configuration_version((*object)->body);
      config.modified = (*object)->modified;
      cluster::RollView view;
      view.group = group;
      view.configured = cluster::nodes_running(status.facts.machines, (*object)->body);
      if (const std::optional<Duration> changed = aws::parse_timestamp(config.modified))
        view.config_changed_s = whole_seconds(*changed);
      for (const cluster::Node& node : cluster::outdated_nodes(view)) config.outdated.push_back(node.id);
    }
    return true;
  }

  Context& context_;
  ClusterAccess access_;
  ClusterRun run_;
  std::vector<StackStatus> stacks_;
};

}  // namespace

const char* name_of(Condition condition) {
  switch (condition) {
    case Condition::kNeverCreated:
      return "never created";
    case Condition::kNoState:
      return "no state";
    case Condition::kTakenDown:
      return "taken down";
    case Condition::kUpToDate:
      return "in step";
    case Condition::kChanged:
      return "changed in the files";
    case Condition::kDrifted:
      return "drifted";
    case Condition::kInterrupted:
      return "interrupted";
    case Condition::kLocked:
      return "locked";
    case Condition::kUnreadable:
      return "cannot be read";
    case Condition::kError:
      break;
  }
  return "error";
}

const char* condition_text(Condition condition) {
  if (condition == Condition::kUpToDate) return "up to date";
  return condition == Condition::kChanged ? "configuration changed" : name_of(condition);
}

std::string sentence(const StackStatus& status) {
  std::string text = condition_text(status.condition);
  const plan::Counts& counts = status.counts;
  if (status.condition == Condition::kChanged || status.condition == Condition::kDrifted) {
    std::string more;
    if (!status.drifted.empty()) more = fmt::format("{} drifted", status.drifted.size());
    if (counts.create + counts.update + counts.destroy > 0)
      more += fmt::format("{}{} to add, {} to change, {} to destroy", more.empty() ? "" : "; ", counts.create,
                          counts.update, counts.destroy);
    if (!more.empty()) text += " (" + more + ")";
  }
  return text;
}

bool ClusterStatus::is_complete() const {
  return std::none_of(facts.stacks.begin(), facts.stacks.end(), [](const StackStatus& status) {
    return status.condition == Condition::kUnreadable || status.condition == Condition::kError;
  });
}

std::size_t ClusterStatus::outdated_nodes(const cluster::Group& group) const {
  const auto config = configs.find(group.role);
  return config == configs.end() ? group.outdated().size() : config->second.outdated.size();
}

std::string ClusterStatus::image_text(const std::string& id, int64_t now_s) const {
  const auto image = facts.images.find(id);
  if (id.empty()) return "-";
  if (image == facts.images.end()) return id + " (gone)";
  const std::optional<Duration> created = aws::parse_timestamp(image->second.created);
  if (!created) return id;
  return fmt::format("{} ({})", id, age_text(whole_seconds(*created), now_s));
}

std::optional<ClusterStatus> read_status(Context& context, const RunFlags& flags, const Arguments& names) {
  StatusReader reader(context, flags);
  if (!reader.read(names)) return std::nullopt;
  return std::move(reader.status);
}

}  // namespace terrace::cli
