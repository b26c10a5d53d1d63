#include "plan/edges.h"

#include <algorithm>
#include <map>
#include <optional>

namespace terrace::plan {

namespace {

// Why one step waits for another, the weakest reason first. "Users" are the objects that depend on an object.
enum class Reason : uint8_t {
  kUsersFirst,     // an object without a successor is deleted after its users have changed
  kDeletionFirst,  // where that is impossible or it has no such users: before its users and dependencies change
  kReplacement,    // the old object goes before those changes, or with create_before_destroy after its dependencies'
  kChangeOver,     // with create_before_destroy, it goes after its users have changed
  kConfiguredUse,  // an object is deleted after its users in the configuration
  kStoredUse,      // and after its users in the state
};

// An edge that gives way if it is part of a cycle.
struct Link {
  uint32_t node;
  uint32_t needed;
  Reason reason;
  uint32_t deleted;  // the unit whose deletion it orders
};

// Steps that are ordered together. Their group nodes are added on first use.
struct Batch {
  std::vector<uint32_t> nodes;
  std::optional<uint32_t> start;  // all of them wait for it
  std::optional<uint32_t> end;    // it waits for all of them
};

// The steps of some objects of one resource.
struct Steps {
  uint32_t unit = 0;
  uint32_t resource = 0;  // a planned resource that group nodes are shown as
  Batch applied;          // creates, updates and reads
  Batch deleted;          // all deletions; each is also in one of the following
  Batch replaced;         // before the new object is created
  Batch deposed;          // with create_before_destroy
  Batch removed;          // without a successor
};

bool is_applied(Action action) {
  return action == Action::kCreate || action == Action::kUpdate || action == Action::kRead || is_replace(action);
}

// The create of a create-then-forget takes the old object out of the state itself.
bool is_deleted(Action action) {
  return action == Action::kDelete || action == Action::kDeleteThenCreate || action == Action::kCreateThenDelete;
}

bool are_equal(const state::Dependencies& left, const state::Dependencies& right) {
  return left == right || (left && right && *left == *right);
}

// Creates, updates and reads follow the configuration. Deletions are then linked with the steps of each object's
// dependencies. docs/internals/decisions/0004-groups-between-resources.md has the rules.
class Edges {
 public:
  Edges(Plan& plan, const Units& units, const std::vector<std::vector<uint32_t>>& changes_of, bool has_outside_users)
      : plan_(plan),
        units_(units),
        changes_of_(changes_of),
        applied_(units.size()),
        apply_node_(plan.changes.size()),
        delete_node_(plan.changes.size()),
        waits_for_users_(units.size(), has_outside_users) {}

  ExecutionGraph make() {
    graph_.reserve(plan_.changes.size() + units_.size());
    for (const uint32_t unit : units_.order()) {
      if (!units_[unit].in_check) add_applies(unit, applied_nodes(units_[unit].needs));
    }
    if (add_deletions()) link_deletions();
    add_checks();
    if (links_.empty()) return std::move(graph_);
    while (true) {
      ExecutionGraph linked = graph_;
      for (const Link& link : links_) {
        if (is_in_force(link)) linked.add_edge(link.node, link.needed);
      }
      if (!weaken_cycles(linked)) return linked;
    }
  }

 private:
  // Returns a node that stands for all of `nodes`: none, the only one, or a group.
  std::optional<uint32_t> join(const std::vector<uint32_t>& nodes, Step step, uint32_t resource) {
    if (nodes.empty()) return std::nullopt;
    if (nodes.size() == 1) return nodes[0];
    const uint32_t group = graph_.add(step, resource);
    for (const uint32_t node : nodes) graph_.add_edge(group, node);
    return group;
  }

  uint32_t resource_of(uint32_t unit) const {
    return changes_of_[unit].empty() ? 0 : plan_.changes[changes_of_[unit][0]].resource;
  }

  std::vector<uint32_t> applied_nodes(const std::vector<uint32_t>& units) const {
    std::vector<uint32_t> nodes;
    for (const uint32_t unit : units) {
      if (const std::optional<uint32_t> node = applied_[unit]) nodes.push_back(*node);
    }
    return nodes;
  }

  void add_applies(uint32_t unit, std::vector<uint32_t> needed) {
    if (!units_[unit].in_config) return;
    const auto count = std::ranges::count_if(
        changes_of_[unit], [this](uint32_t index) { return is_applied(plan_.changes[index].action); });
    // Many instances with many needs meet in one node.
    if (count != 1) applied_[unit] = join(needed, Step::kCreatesDone, resource_of(unit));
    if (count == 0) return;
    if (const std::optional<uint32_t> all = applied_[unit]) needed = {*all};
    std::vector<uint32_t> nodes;
    for (const uint32_t index : changes_of_[unit]) {
      const Action action = plan_.changes[index].action;
      if (!is_applied(action)) continue;
      const Step step = action == Action::kRead     ? Step::kReadData
                        : action == Action::kUpdate ? Step::kUpdate
                                                    : Step::kCreate;
      nodes.push_back(graph_.add(step, index));
      for (const uint32_t need : needed) graph_.add_edge(nodes.back(), need);
      apply_node_[index] = nodes.back();
    }
    applied_[unit] = join(nodes, Step::kCreatesDone, resource_of(unit));
  }

  // Adds the deletions, ordered within their instance. Returns whether there are any.
  bool add_deletions() {
    bool found = false;
    std::optional<uint32_t> successor;  // an instance's current object comes before its deposed ones
    for (uint32_t index = 0; index < plan_.changes.size(); ++index) {
      const ResourceChange& change = plan_.changes[index];
      const ResourceChange& before = plan_.changes[index == 0 ? 0 : index - 1];
      if (change.deposed.empty() || before.resource != change.resource || before.key != change.key)
        successor = apply_node_[index];
      if (change.action == Action::kForget) graph_.add(Step::kForget, index);
      if (!is_deleted(change.action)) continue;
      found = true;
      const uint32_t node =
          graph_.add(change.action == Action::kCreateThenDelete ? Step::kDeleteReplaced : Step::kDelete, index);
      delete_node_[index] = node;
      if (!successor) continue;
      if (change.action == Action::kDeleteThenCreate)
        graph_.add_edge(*successor, node);
      else if (change.deposed.empty())
        graph_.add_edge(node, *successor);
      else
        links_.push_back({node, *successor, Reason::kChangeOver, 0});
    }
    return found;
  }

  // The data sources of `check` blocks are read when everything else is done.
  void add_checks() {
    std::vector<uint32_t> checking, others;
    for (const uint32_t unit : units_.order()) (units_[unit].in_check ? checking : others).push_back(unit);
    if (checking.empty()) return;
    std::vector<uint32_t> all = applied_nodes(others);
    for (const std::optional<uint32_t>& node : delete_node_) {
      if (node) all.push_back(*node);
    }
    const std::optional<uint32_t> rest = join(all, Step::kCreatesDone, resource_of(checking[0]));
    for (const uint32_t unit : checking) {
      std::vector<uint32_t> needed = applied_nodes(units_[unit].needs);
      if (rest) needed.push_back(*rest);
      add_applies(unit, std::move(needed));
    }
  }

  const state::Object* object_of(const ResourceChange& change) const {
    const state::Instance* instance = plan_.prior_state.find(plan_.resource_of(change).address, change.key);
    if (instance == nullptr) return nullptr;
    return (change.deposed.empty() ? instance->current : instance->deposed.at(change.deposed)).get();
  }

  void collect(uint32_t index, Steps& steps) const {
    const ResourceChange& change = plan_.changes[index];
    steps.unit = plan_.resource_of(change).unit;
    steps.resource = change.resource;
    if (const std::optional<uint32_t> node = apply_node_[index]) steps.applied.nodes.push_back(*node);
    const std::optional<uint32_t> node = delete_node_[index];
    if (!node) return;
    steps.deleted.nodes.push_back(*node);
    if (change.action == Action::kDeleteThenCreate)
      steps.replaced.nodes.push_back(*node);
    else if (change.action != Action::kDelete || !change.deposed.empty() || object_of(change)->create_before_destroy)
      steps.deposed.nodes.push_back(*node);
    else
      steps.removed.nodes.push_back(*node);
  }

  void link_deletions() {
    // Consecutive objects of a resource in one module instance, if they have the same dependencies.
    struct Users {
      Steps steps;
      state::Dependencies stored;
      state::Dependencies configured;
    };
    std::vector<Users> all;
    const std::vector<state::Dependencies> configured = dependencies_of(units_, *plan_.prior_state.pool);
    for (uint32_t index = 0; index < plan_.changes.size(); ++index) {
      if (!apply_node_[index] && !delete_node_[index]) continue;
      const ResourceChange& change = plan_.changes[index];
      const PlannedResource& resource = plan_.resource_of(change);
      const std::string& module = resource.address.module;
      collect(index, steps_[{resource.unit, ""}]);
      if (module.find('[') != std::string::npos) collect(index, steps_[{resource.unit, module}]);
      const state::Object* object = object_of(change);
      const bool is_configured = apply_node_[index] || plan_.mode == Mode::kDestroy || !change.deposed.empty();
      Users next{{}, object ? object->dependencies : nullptr, is_configured ? configured[resource.unit] : nullptr};
      if (all.empty() || all.back().steps.resource != change.resource || !are_equal(all.back().stored, next.stored) ||
          all.back().configured != next.configured)
        all.push_back(std::move(next));
      collect(index, all.back().steps);
    }
    if (units_.has_long_chains()) link_chains();
    for (Users& users : all) {
      link_users(users.steps, users.stored, Reason::kStoredUse);
      if (!are_equal(users.stored, users.configured)) link_users(users.steps, users.configured, Reason::kConfiguredUse);
    }
  }

  // In long chains, the lists of dependencies leave out distant ones. The order then passes from link to link.
  void link_chains() {
    for (uint32_t unit = 0; unit < units_.size(); ++unit)
      users_deleted_.push_back(graph_.add(Step::kDestroysDone, resource_of(unit)));
    for (uint32_t unit = 0; unit < units_.size(); ++unit) {
      for (const uint32_t need : units_[unit].needs)
        links_.push_back({users_deleted_[need], users_deleted_[unit], Reason::kConfiguredUse, need});
      const auto own = steps_.find({unit, ""});
      if (own == steps_.end() || own->second.deleted.nodes.empty()) continue;
      links_.push_back(
          {start_of(own->second.deleted, own->second), users_deleted_[unit], Reason::kConfiguredUse, unit});
    }
  }

  void link_users(Steps& users, const state::Dependencies& dependencies, Reason use) {
    if (!dependencies) return;
    const std::string& module = plan_.resources[users.resource].address.module;
    for (const std::string* address : *dependencies) {
      const std::optional<uint32_t> unit = units_.find(*address);
      if (!unit || *unit == users.unit) continue;
      if (!users_deleted_.empty() && !users.deleted.nodes.empty())
        links_.push_back({users_deleted_[*unit], end_of(users.deleted, users), Reason::kConfiguredUse, *unit});
      // Within one module, an object depends only on those of its own module instance.
      const bool is_local =
          module.find('[') != std::string::npos && units_[*unit].module_path == units_[users.unit].module_path;
      const auto found = steps_.find({*unit, is_local ? std::string_view(module) : ""});
      if (found != steps_.end()) link_pair(users, found->second, use);
    }
  }

  void link_pair(Steps& users, Steps& used, Reason use) {
    const auto link = [&](Batch& waiting, Batch& needed, Reason reason, uint32_t deleted) {
      if (waiting.nodes.empty() || needed.nodes.empty()) return;
      links_.push_back({start_of(waiting, used), end_of(needed, used), reason, deleted});
      if (reason == Reason::kUsersFirst) waits_for_users_[deleted] = true;
    };
    link(used.deleted, users.deleted, use, used.unit);
    link(used.deposed, users.applied, Reason::kChangeOver, used.unit);
    link(users.deposed, used.applied, Reason::kReplacement, users.unit);
    link(users.applied, used.replaced, Reason::kReplacement, used.unit);
    link(used.applied, users.replaced, Reason::kReplacement, users.unit);
    link(used.removed, users.applied, Reason::kUsersFirst, used.unit);
    link(users.applied, used.removed, Reason::kDeletionFirst, used.unit);
    link(used.applied, users.removed, Reason::kDeletionFirst, users.unit);
  }

  uint32_t start_of(Batch& batch, const Steps& shown_as) {
    if (batch.nodes.size() == 1) return batch.nodes[0];
    if (!batch.start) {
      batch.start = graph_.add(Step::kDestroysDone, shown_as.resource);
      for (const uint32_t node : batch.nodes) graph_.add_edge(node, *batch.start);
    }
    return *batch.start;
  }

  uint32_t end_of(Batch& batch, const Steps& shown_as) {
    if (!batch.end) batch.end = join(batch.nodes, Step::kDestroysDone, shown_as.resource);
    return batch.end.value_or(0);
  }

  bool is_in_force(const Link& link) const {
    if (link.reason == Reason::kUsersFirst) return waits_for_users_[link.deleted];
    return link.reason != Reason::kDeletionFirst || !waits_for_users_[link.deleted];
  }

  // In each cycle, gives up the links with the weakest reason. Returns false if there is no cycle.
  bool weaken_cycles(const ExecutionGraph& linked) {
    const std::vector<uint32_t> component = linked.components();
    const auto is_in_cycle = [&](const Link& link) {
      return is_in_force(link) && component[link.node] == component[link.needed];
    };
    std::map<uint32_t, Reason> weakest;
    for (const Link& link : links_) {
      if (!is_in_cycle(link)) continue;
      Reason& reason = weakest.try_emplace(component[link.node], link.reason).first->second;
      reason = std::min(reason, link.reason);
    }
    std::vector<bool> waits_for_users = waits_for_users_;
    std::erase_if(links_, [&](const Link& link) {
      if (!is_in_cycle(link) || link.reason != weakest.at(component[link.node])) return false;
      if (link.reason == Reason::kUsersFirst) waits_for_users[link.deleted] = false;
      return true;
    });
    waits_for_users_ = std::move(waits_for_users);
    return !weakest.empty();
  }

  Plan& plan_;
  const Units& units_;
  const std::vector<std::vector<uint32_t>>& changes_of_;
  ExecutionGraph graph_;  // without the links; it has no cycle
  std::vector<Link> links_;
  std::vector<std::optional<uint32_t>> applied_;      // by unit: the node after which it is as planned
  std::vector<std::optional<uint32_t>> apply_node_;   // by change
  std::vector<std::optional<uint32_t>> delete_node_;  // by change
  std::vector<bool> waits_for_users_;                 // by unit: whether kUsersFirst holds, or kDeletionFirst
  std::vector<uint32_t> users_deleted_;               // by unit, with long chains only: a group node
  std::map<std::pair<uint32_t, std::string_view>, Steps> steps_;  // by unit and module instance; "" is all of them
};

}  // namespace

void make_edges(Plan& plan, const Units& units, const std::vector<std::vector<uint32_t>>& changes_of,
                bool has_outside_users) {
  if (std::ranges::any_of(plan.changes, [](const ResourceChange& change) { return change.action != Action::kNoOp; }))
    plan.graph = Edges(plan, units, changes_of, has_outside_users).make();
}

}  // namespace terrace::plan
