// The planner's parts share one class: each file of src/plan that begins with plan_, refresh.cpp and planner.cpp have
// some of it. Internal to src/plan.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "plan/moves.h"
#include "plan/plan_run.h"
#include "plan/units.h"

namespace terrace::plan {

// Does the target name the instance, its resource, or a module around it?
bool target_matches(std::string_view target, std::string_view address);

// Is the address in one of the scopes? A scope is a module instance, an instance of a resource, or "" for everything.
bool is_in_one_of(const std::set<std::string, std::less<>>& scopes, std::string_view address);

// Returns the prefix of a module instance's address that also contains the unit. An object in that module instance
// can depend on the unit's objects in this scope only, and the other way round.
std::string shared_scope(const std::string& module, const Unit& unit);

// By unit, the scopes in which it is selected.
using Scopes = std::map<uint32_t, std::set<std::string, std::less<>>>;

// An object of the state as its type's value, without marks.
struct Prior {
  state::ObjectPtr object;
  lang::Value value;
  std::vector<lang::PathMarks> marks;
  bool is_unread = false;  // by -minimal-refresh, so far
};

class Planner {
 public:
  Planner(PlanRun& run, PlanOptions options)
      : run_(run),
        plan_(run.plan_),
        desired_(run.desired_),
        session_(run.session_),
        loop_(run.environment_.loop),
        observer_(run.environment_.observer),
        options_(std::move(options)),
        values_(run.desired_) {}

  Task<Diagnostics> make();

 private:
  struct Place {
    const state::ResourceAddress& address;
    state::InstanceKey key;
    std::string deposed;
  };

  // settle and refresh
  Task<void> recover();
  Task<void> recover_one(state::Intent intent);
  // An object that is in the configuration belongs to the provider configuration that its block names.
  void adopt_configured_providers();
  bool is_read(uint32_t unit) const { return active_[unit] || provider_inputs_.contains(unit); }
  Task<void> refresh_all();
  Task<void> refresh_of_provider(std::string provider);
  // Decodes a stored object and, unless the options say otherwise, reads it. `is_changing`: for -minimal-refresh.
  Task<void> refresh_one(uint32_t unit, StoredResource& stored, Place place, schema::Provider* provider,
                         const schema::TypeSchema* type, bool is_changing = false);
  // An object that a `moved` block gave another type, in the terms of that type; null after errors.
  Task<state::ObjectPtr> convert_moved(Place place, state::ObjectPtr object, schema::Provider& provider,
                                       const schema::TypeSchema& type);
  bool decode(const Place& place, const state::ObjectPtr& object, schema::Provider* provider,
              const schema::TypeSchema& type, Prior& prior);
  const Prior* prior(const state::ResourceAddress& address, const state::InstanceKey& key,
                     const std::string& deposed) const;
  const Prior* prior(const state::ObjectPtr& object) const;

  // the walk
  // A -replace without the instance key that its resource has names no instance.
  void warn_of_incomplete_replaces(uint32_t unit, const Expansion& expansion);
  // Whether the plan can do nothing with the unit's objects but destroy them.
  bool is_destroyed(uint32_t unit) const;
  void choose_targets();
  void choose_needs(std::vector<uint32_t> targeted);
  void choose_excludes();
  void spread_create_before_destroy();
  bool is_targeted(const std::string& address) const;
  bool is_excluded(const std::string& address) const;
  bool wanted(uint32_t unit, const std::string& instance_address) const;
  Task<void> walk();
  Task<void> plan_unit(uint32_t unit);
  Task<void> open_unit(uint32_t unit, bool follows_failure);
  Task<void> read_unit(uint32_t unit, std::vector<uint32_t>& ready, std::unique_ptr<Event>& news, size_t& running);
  Task<void> plan_managed(uint32_t unit, const Expansion& expansion, schema::Provider* provider,
                          const schema::TypeSchema* type);
  struct Draft;
  Task<void> plan_instance(Draft& draft);
  bool passes(const Draft& draft, Diagnostics diagnostics);
  void check_imports();
  // An `import` block for an instance that is neither in the configuration nor in the state is an error.
  void check_import_targets(uint32_t unit, const Expansion& expansion);
  void find_prior(Draft& draft);
  Task<bool> import_prior(Draft& draft, lang::Value id);
  ActionReason forced_replacement(const Draft& draft);
  Task<schema::PlanResponse> plan_update(Draft& draft);
  Task<bool> plan_value(Draft& draft);
  void choose_action(Draft& draft);
  void check_destroy(uint32_t unit, const std::string& module, const std::string& name);
  // Takes the object that an `import` block names into the state that the plan starts from; false after errors.
  Task<bool> import_instance(uint32_t unit, state::ResourceAddress address, state::InstanceKey key, lang::Value id,
                             schema::Provider* provider, const schema::TypeSchema& type);
  Task<void> plan_data(uint32_t unit, const Expansion& expansion, schema::Provider* provider,
                       const schema::TypeSchema* type);
  Task<void> read_instance(uint32_t unit, uint32_t resource, DesiredInstance instance, bool pending,
                           schema::Provider* provider, const schema::TypeSchema& type);
  // A destroy evaluates only what configures the providers of its objects.
  void find_provider_inputs();
  Task<void> read_again(uint32_t unit);
  void drop_destroyed_data();
  // What data sources said last time leaves the state that the plan starts from.
  void drop_stored(uint32_t unit);
  // Puts back what a data source said in an instance that -target or -exclude leave out.
  void keep_stored(uint32_t unit, const Place& place, schema::Provider* provider, const schema::TypeSchema& type);
  void values_from_state(uint32_t unit);
  void value_from_state(uint32_t unit, const StoredResource& stored, const state::InstanceKey& key,
                        const state::Instance& instance);
  // In a run that only refreshes, rules that do not hold for what is there are warnings.
  void check_stored(uint32_t unit);
  // Marks a unit as failed, so that its dependents are not evaluated.
  void fail(uint32_t unit);
  // Checks the instance's postconditions, and fails the unit if one does not hold.
  void check_result(uint32_t unit, const DesiredInstance& instance, const lang::Value& value, const std::string& name);
  // Of the state's instances, all but `kept`.
  void plan_orphans(uint32_t unit, std::vector<const state::Instance*> kept);
  void plan_delete(uint32_t resource, const state::InstanceKey& key, const std::string& deposed, ActionReason reason);
  ActionReason orphan_reason(uint32_t unit, const std::string& module, const state::InstanceKey& key, bool moved) const;
  // Plan::changes of a planned unit, by module instance and key.
  using TriggerIndex = std::map<std::pair<std::string, state::InstanceKey>, uint32_t>;
  const TriggerIndex& trigger_index(uint32_t unit);
  // Does replace_triggered_by ask for another object? A place in it that there is not is an error.
  bool triggered(uint32_t unit, const std::string& module, const state::InstanceKey& key);
  // Where the instance was before a `moved` block, or empty.
  std::string previous_address(const std::string& address) const;
  void note_move(ResourceChange& change, const std::string& address) const;
  void show_moves_as_drift();
  void check_moved_targets();
  void warn_of_blocked_moves();
  // Does `destroy = false` let the unit's objects stay when they leave the state?
  bool forgotten(uint32_t unit) const;
  void check_removals();
  // The scopes in which a data source waits for the apply, because something that it depends on changes there.
  std::set<std::string, std::less<>> pending_scopes(uint32_t unit) const;
  bool leaves_out_orphans(uint32_t unit) const;
  void plan_outputs();
  void sort_changes();
  uint32_t planned_resource(uint32_t unit, const state::ResourceAddress& address, const std::string& provider);
  // The address of the provider configuration of a resource in the configuration.
  const std::string& provider_of(uint32_t unit) const {
    return desired_.providers()[desired_.resources()[unit].provider].address;
  }
  void say(Diagnostics diagnostics, const std::string& address, SourceRange range);

  PlanRun& run_;
  Plan& plan_;
  Desired& desired_;
  state::StateSession& session_;
  Loop& loop_;
  PlanObserver* observer_;
  PlanOptions options_;
  bool is_unsettled_ = false;  // a killed run may have made an object that only a person can find
  ValueTable values_;
  Diagnostics diagnostics_;
  MovedObjects moved_;
  std::vector<Removal> removals_;
  Units units_;
  std::vector<bool> active_;                       // by unit; all without targets
  Scopes with_targets_;                            // what the targets take with them
  Scopes with_excludes_;                           // what is left out with the excluded
  std::set<uint32_t> provider_inputs_;             // units, in a destroy
  std::vector<bool> failed_;                       // by unit
  std::vector<std::vector<uint32_t>> changes_of_;  // by unit: Plan::changes
  // Plan::resources: by unit in the root module, by unit and module instance in others.
  std::vector<std::optional<uint32_t>> root_resources_;
  std::map<std::pair<uint32_t, std::string>, std::optional<uint32_t>> module_resources_;
  std::map<std::string, std::vector<std::pair<uint32_t, StoredResource*>>> waiting_refresh_;  // by provider, with units
  std::unordered_map<const state::Object*, Prior> priors_;
  std::map<uint32_t, TriggerIndex> trigger_indexes_;  // by unit
};

}  // namespace terrace::plan
