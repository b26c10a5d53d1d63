// Runs an execution graph. apply.cpp orders the steps; each executor_*.cpp implements one part. Internal to src/apply.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "apply/apply.h"
#include "plan/plan_run.h"

namespace terrace::apply {

using lang::Path;
using lang::Value;
using plan::Action;
using plan::Node;
using plan::PlannedResource;
using plan::ResourceChange;
using plan::Step;
using state::InstanceKey;
using state::Object;
using state::ObjectPtr;
using state::Outcome;

// A step in progress, for the "Still creating..." reports.
struct Running {
  const ResourceChange* change = nullptr;
  const PlannedResource* resource = nullptr;
  std::string address;
  Step step = Step::kCreate;
  std::string deposed;
  std::string id;
  Duration started{0};
  int64_t reported = 0;  // tens of seconds
};

// The state that the progress task shares with the executor. The task may outlive the executor by a second.
struct Ticker {
  bool stopped = false;
  std::unordered_map<uint32_t, Running> running;  // by node
  Observer* observer = nullptr;
};

class Executor {
 public:
  Executor(plan::PlanRun& run, state::StateSession& session, Loop& loop, Random& random, Options options)
      : run_(run),
        plan_(run.plan()),
        graph_(run.plan().graph),
        session_(session),
        state_(session.edit()),
        loop_(loop),
        random_(random),
        options_(std::move(options)),
        values_(run.desired()) {}

  Task<ApplyResult> execute();

 private:
  // The result of one step.
  struct Outcomes {
    bool failed = false;
    std::string id;
    bool tolerated = false;  // its dependents run despite the failure
  };
  // The configuration and the planned value of a change, evaluated with the values known so far.
  struct Resolved {
    bool failed = false;
    schema::Provider* provider = nullptr;
    const schema::TypeSchema* type = nullptr;
    Value prior;  // null for a create
    std::vector<lang::PathMarks> prior_marks;
    Value config;
    Value planned;
    std::vector<lang::PathMarks> marks;
    std::string private_data;
  };

  void prepare();
  void prepare_values();
  void prepare_order();
  void record_moves();
  Task<void> run_ready_steps();
  Task<void> run_held_steps();
  void make_ready(uint32_t node);
  void pump();
  void release(uint32_t node);
  void skip(uint32_t node);
  Task<void> run_node(uint32_t node);
  void finish(uint32_t node, bool failed);
  std::string depose(const ResourceChange& change);
  void reinstate(const ResourceChange& change, const std::string& deposed, const std::string& token);
  Task<bool> intend(const ResourceChange& change, const Resolved& resolved, std::string token, bool deposes);
  Task<Outcomes> create(const ResourceChange& change, Resolved resolved);
  Task<Outcomes> update(const ResourceChange& change, Resolved resolved);
  Task<Outcomes> destroy(const ResourceChange& change, std::string deposed);
  Task<Outcomes> read(const ResourceChange& change);
  Outcomes forget(const ResourceChange& change);
  bool has_provisioners(const ResourceChange& change, bool at_destroy) const;
  Task<bool> provision(const ResourceChange& change, Value self, bool at_destroy);
  bool check_request(const ResourceChange& change);
  bool check_result(const ResourceChange& change);
  void settle_checks();
  Task<bool> open_ephemerals(const ResourceChange& change, bool is_made);
  Task<Resolved> resolve(const ResourceChange& change, Step step);
  Checked<Value> final_config(const ResourceChange& change, const plan::DesiredInstance& instance);
  Task<void> resolve_config(const ResourceChange& change, Resolved& resolved);
  bool keep_unchanged(const ResourceChange& change, const Resolved& resolved);
  const plan::DesiredInstance* instance_of(const ResourceChange& change, Diagnostics& diagnostics);
  Task<schema::Provider*> provider_of(const ResourceChange& change);
  const schema::TypeSchema* type_of(const ResourceChange& change);
  std::function<void(const std::string&)> reporter(const ResourceChange& change);
  Value stored_value(const ObjectPtr& object, const schema::TypeSchema& type, const std::string& address);
  std::shared_ptr<Object> make_object(const ResourceChange& change, const schema::TypeSchema& type, const Value& value,
                                      const std::vector<lang::PathMarks>& marks, std::string private_data);
  Value without_unknowns(Value value, const std::string& address);
  void put(const ResourceChange& change, const std::string& deposed, ObjectPtr object, const std::string& token);
  void record(const std::vector<Outcome>& outcomes, const std::string& token);
  void add_diagnostics(Diagnostics diagnostics, const ResourceChange& change);
  std::set<uint32_t> unfinished() const;
  bool needs_any(const std::vector<uint32_t>& needs, const std::set<uint32_t>& units) const;
  void write_outputs();
  bool stopping() const { return journal_failed_ || (options_.interrupt && options_.interrupt->requested); }

  const PlannedResource& resource_of(const ResourceChange& change) const { return plan_.resources[change.resource]; }

  plan::PlanRun& run_;
  plan::Plan& plan_;
  const plan::ExecutionGraph& graph_;
  state::StateSession& session_;
  state::State& state_;
  Loop& loop_;
  Random& random_;
  Options options_;
  plan::ValueTable values_;
  std::optional<TaskGroup> group_;  // of one run_ready_steps()
  std::optional<Event> finished_;   // no step runs or is ready
  ApplyResult result_;
  std::shared_ptr<Ticker> ticker_ = std::make_shared<Ticker>();

  enum class NodeState : uint8_t { kWaiting, kHeld, kStarted, kDone, kFailed, kSkipped };
  std::vector<NodeState> states_;
  std::vector<uint32_t> waiting_;                  // by node: the number of unfinished dependencies
  std::vector<std::vector<uint32_t>> dependents_;  // by node
  std::vector<uint32_t> followed_;                 // by node: the length of the longest chain of dependents
  std::set<std::pair<int64_t, uint32_t>> ready_;   // longest chain first: {-followed_, node}
  int running_ = 0;
  bool journal_failed_ = false;
  std::unordered_map<const ResourceChange*, std::string> deposed_by_;  // keys made for create-then-delete
  std::map<uint32_t, std::map<std::pair<std::string, InstanceKey>, plan::DesiredInstance>> expansions_;  // by unit
};

}  // namespace terrace::apply
