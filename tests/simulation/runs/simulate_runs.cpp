// simulate-runs: runs the decisions about migrations, schedules and one-off commands, with leaders that are killed or
// frozen at any step.
//   simulate-runs [SEEDS [FIRST]]     runs SEEDS scenarios (10000) from the seed FIRST (1); a single one is traced
//   simulate-runs -mutations          turns one rule off at a time; some seed must find a violation
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <set>

#include "node/apps/runs/runs.h"
#include "simulation/scenario.h"

namespace terrace::simulation {
namespace {

using node::RunTask;

constexpr int64_t kFirstSecond = 1'800'000'000;
constexpr int64_t kFaultsEnd = kFirstSecond + 2400;

struct RunChaos {};

class RunWorld : public Scenario {
 public:
  RunWorld(uint64_t seed, node::RunPolicy policy, bool trace, void (* /*focus*/)(RunChaos&) = nullptr)
      : Scenario(seed, trace), policy_(policy) {
    app_ = {"v0", "r0", true, true, {}, {{"migrate", {"", 600}}, {"report", {"*/5 * * * *", 400}}, {"web", {"", 300}}}};
  }

  std::vector<std::string> run() {
    while (!over_ && (!calm_ || has_open_work())) {
      time_ += 1 + draw_below(40);
      calm_ = time_ >= kFaultsEnd;
      if (time_ > kFaultsEnd + 3 * 3600) violated("a run never ends");
      if (!calm_) inject_event();
      run_docker();
      if (!calm_ || draw() < 0.5) deploy();
      lead();
    }
    for (const std::string& name : accepted_) {
      const bool is_open = std::ranges::count(book_.runs, name, &Run::name) > 0;  // the schedule never stops
      if (!reported_.contains(name) && !is_open) violated(name + " was dropped without a report");
    }
    return violations_;
  }
  size_t runs() const { return started_.size(); }

 private:
  struct Leader {
    RunBook book;
    uint64_t etag = 0;
    bool is_loaded = false;
  };

  bool has_open_work() const {
    return !requests_.empty() || !app_.migrations.empty() ||
           std::ranges::any_of(book_.runs, [](const Run& run) { return run.is_active() && run.service != "report"; });
  }

  void inject_event() {
    const double event = draw();
    if (event < 0.1) {
      Run request{"shop", std::to_string(time_), "web"};
      request.started = time_;
      accepted_.insert(request.name());
      requests_.push_back(std::move(request));
    } else if (event < 0.12) {
      ++faults_;
      say("a new swarm");
      ++swarm_;
      services_.clear();
    } else if (event < 0.13) {
      ++faults_;
      say("an outage");
      time_ += draw_below(5000);
    }
  }

  void deploy() {
    if (!app_.migrations.empty()) {
      const Run* run = node::migration_run(book_, "shop", "migrate", app_.version, app_.request);
      if (run == nullptr || run->is_active()) return;
      app_.migrations.clear();
      app_.is_settled = app_.is_good = true;
    } else if (!calm_ && draw() < 0.05) {
      app_ = {"v" + std::to_string(draw_below(3)), std::to_string(time_), false, false, {"migrate"}, app_.services};
    }
  }

  void run_docker() {
    for (auto& [name, task] : services_) {
      if (task.is_stopped || draw() < 0.6) continue;
      if (task.state == RunTask::State::kWaiting) {
        if (!started_.insert(name).second) violated(name + " starts twice");
        task.state = RunTask::State::kRunning;
      } else if (task.state == RunTask::State::kRunning) {
        task.state = draw() < 0.1 ? RunTask::State::kLost : RunTask::State::kEnded;
        if (task.state == RunTask::State::kEnded) task.exit_code = draw() < 0.8 ? 0 : 3;
        if (task.exit_code == 0) succeeded_.insert(name);
      }
    }
  }

  bool is_killed() {
    if (calm_ || draw() >= 0.08) return false;
    ++faults_;
    return true;
  }

  void check(const RunBook& next) {
    std::set<std::string> migrated;
    for (const Run& run : next.runs) {
      accepted_.insert(run.name());
      if (!run.is_active()) reported_.insert(run.name());
      if (run.state == RunState::kSucceeded && !succeeded_.contains(run.name()))
        violated(run.name() + " has not succeeded");
      const bool is_done = run.service == "migrate" && run.state == RunState::kSucceeded;
      if (run.service == "migrate" && migrated.contains(run.version)) violated(run.version + " is migrated again");
      if (is_done) migrated.insert(run.version);
    }
  }

  void create(const Run& run) {
    say("creating " + run.name());
    services_.try_emplace(run.name());
  }

  // One pass, in the order of RunKeeper. Two nodes take turns, and each may believe that it still leads.
  void lead() {
    if (!delayed_.empty() && (draw() < 0.3 || time_ - delayed_since_ > 120)) {
      // The request of a frozen leader arrives late. An engine that has left its swarm does not take it.
      if (delayed_swarm_ == swarm_ && time_ - delayed_since_ <= 300)
        std::ranges::for_each(delayed_, [&](const Run& run) { create(run); });
      delayed_.clear();
    }
    Leader& leader = leaders_[!calm_ && draw() < 0.2 ? 1 : 0];
    if (!leader.is_loaded || (calm_ && leader.etag != etag_)) leader = {book_, etag_, true};
    node::RunView view{time_, std::to_string(swarm_), {{"shop", app_}}, services_, requests_};
    const node::RunStep step = next_run_step(policy_, view, leader.book);
    if (step.book != leader.book) {
      leader.is_loaded = false;
      if (leader.etag != etag_ || is_killed()) return;
      check(step.book);
      book_ = step.book;
      ++etag_;
    }
    if (is_killed()) {
      delayed_ = step.create;
      delayed_since_ = time_;
      delayed_swarm_ = swarm_;
      return;
    }
    for (const Run& run : step.create) create(run);
    if (is_killed()) return;
    for (const std::string& name : step.stop) services_.at(name) = {RunTask::State::kLost, true};
    for (const std::string& name : step.remove) services_.erase(name);
    if (!calm_ && draw() < 0.7) return;  // deleting the requests fails
    std::erase_if(requests_, [&](const Run& request) {
      return std::ranges::count(step.book.runs, request.name(), &Run::name) > 0;
    });
  }

  node::RunPolicy policy_;
  int64_t time_ = kFirstSecond;
  int swarm_ = 0;
  node::RunApp app_;
  RunBook book_;  // in the bucket
  uint64_t etag_ = 0;
  std::vector<Run> requests_;
  std::map<std::string, RunTask> services_;
  Leader leaders_[2];
  std::vector<Run> delayed_;
  int64_t delayed_since_ = 0;
  int delayed_swarm_ = 0;
  // Names of runs.
  std::set<std::string> accepted_, started_, succeeded_, reported_;
};

const Mutation<node::RunPolicy, RunChaos> kRunMutations[] = {
    {"a run of a lost swarm is created again", [](node::RunPolicy& policy) { policy.lose_with_swarm = false; }, nullptr,
     4},
    {"the service of a run goes at its end", [](node::RunPolicy& policy) { policy.keep_ended_services = false; },
     nullptr, 166},
    {"a request is forgotten when its run ends", [](node::RunPolicy& policy) { policy.remember_requests = false; },
     nullptr, 14},
};

int run_run_seeds(uint64_t count, uint64_t first) {
  size_t runs = 0;
  int faults = 0;
  int failed = 0;
  for (uint64_t seed = first; seed < first + count && failed < 10; ++seed) {
    RunWorld world(seed, {}, count == 1);
    const std::vector<std::string> violations = world.run();
    runs += world.runs();
    faults += world.faults();
    failed += violations.empty() ? 0 : 1;
    if (!violations.empty())
      std::printf("seed %llu: %s\n", static_cast<unsigned long long>(seed), violations[0].c_str());
  }
  std::printf("%zu runs, %d faults; %d seeds failed\n", runs, faults, failed);
  return failed == 0 && runs > 0 ? 0 : 1;
}

}  // namespace
}  // namespace terrace::simulation

int main(int argc, char** argv) {
  using namespace terrace::simulation;
  if (argc > 1 && std::strcmp(argv[1], "-mutations") == 0) return run_mutations<RunWorld>(kRunMutations, 2000, "");
  return run_run_seeds(argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 10000,
                       argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 1);
}
