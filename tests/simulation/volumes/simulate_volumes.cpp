// simulate-volumes: runs the swarm leader's decisions on volumes with generated applications, one life per seed.
//   simulate-volumes [SEEDS [FIRST]]     runs SEEDS lives (20000) from the seed FIRST (1)
//   simulate-volumes -seed N             runs one life and prints its trace
//   simulate-volumes -mutations          turns one rule off at a time; a life must then find a violation
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "simulation/volumes/life.h"

namespace {

using terrace::simulation::LeaderPolicy;
using terrace::simulation::Life;
using terrace::simulation::LifeChaos;

void without_faults(LifeChaos& chaos) {
  chaos = {.fault_rate = 0, .reports_volumes = false};
}

void with_rivals(LifeChaos& chaos) {
  chaos = {.rival_rate = 0.5};
}

void with_broken_restores(LifeChaos& chaos) {
  chaos = {.fault_rate = 0.1, .rival_rate = 0.2, .swap_loss_rate = 0.5};
}

void with_deaths(LifeChaos& chaos) {
  chaos = {.disks = {{.aws_rate = 0.2, .death_rate = 0.1}}};
}

void with_old_nodes(LifeChaos& chaos) {
  chaos = {.disks = {{.aws_rate = 0.2, .death_rate = 0.05, .old_share = 1}}};
}

const terrace::simulation::Mutation<LeaderPolicy, LifeChaos> kMutations[] = {
    {"a restore pairs copies by the order of their nodes", [](LeaderPolicy& policy) { policy.restore_by_copy = false; },
     without_faults, 12},
    {"services that share a volume are placed one by one", [](LeaderPolicy& policy) { policy.group_services = false; },
     without_faults, 6},
    {"a run does not take its node from the ledger", [](LeaderPolicy& policy) { policy.hold_runs = false; },
     without_faults, 2},
    {"the ledger forgets a dropped volume", [](LeaderPolicy& policy) { policy.keep_unused_copies = false; },
     without_faults, 21},
    {"a new volume hides earlier data", [](LeaderPolicy& policy) { policy.wait_for_known_data = false; },
     without_faults, 5},
    {"a change does not wait for its turn", [](LeaderPolicy& policy) { policy.await_turn = false; }, with_rivals, 1},
    {"a cancel drops the earlier changes", [](LeaderPolicy& policy) { policy.cancel_singly = false; }, with_rivals, 19},
    {"a new swarm starts half-restored data", [](LeaderPolicy& policy) { policy.stop_in_new_swarm = false; },
     with_broken_restores, 12},
    {"any change ends the stop", [](LeaderPolicy& policy) { policy.refuse_while_stopped = false; },
     with_broken_restores, 27},
    {"a task starts before its disk is kept", [](LeaderPolicy& policy) { policy.disks.keep_before_start = false; },
     with_deaths, 90},
    {"a disk is detached before its release", [](LeaderPolicy& policy) { policy.disks.wait_for_release = false; },
     with_deaths, 1},
    {"a disk is carried in an earlier snapshot",
     [](LeaderPolicy& policy) { policy.disks.carry_fresh_snapshot = false; }, with_deaths, 4},
    {"a disk is deleted before its last snapshot",
     [](LeaderPolicy& policy) { policy.disks.snapshot_before_deletion = false; }, with_deaths, 1},
    {"a disk arrives before its volumes are reported",
     [](LeaderPolicy& policy) { policy.disks.wait_for_inventory = false; }, with_old_nodes, 1},
};

int run_lives(uint64_t count, uint64_t first) {
  constexpr size_t kKindsOfCommands = 17;
  std::map<std::string, int> successes;
  int failed = 0, faults = 0;
  for (uint64_t seed = first; seed < first + count && failed < 20; ++seed) {
    Life life(seed, LeaderPolicy(), false);
    const std::vector<std::string> violations = life.run();
    for (const auto& [command, times] : life.successes) successes[command] += times;
    faults += life.faults();
    if (violations.empty()) continue;
    fmt::print("seed {}: {}\n", seed, violations.front());
    std::fflush(stdout);
    ++failed;
  }
  fmt::print("Commands that succeeded: {}\n{} lives from {}: {} faults; {} lives failed\n", successes, count, first,
             faults, failed);
  if (failed > 0) fmt::print("See one happen: simulate-volumes -seed N\n");
  return failed == 0 && successes.size() == kKindsOfCommands ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  return terrace::simulation::run_command<Life, LeaderPolicy>({argv + 1, argv + argc}, kMutations,
                                                              {.scenarios = 20'000, .per_mutation = 300}, run_lives);
}
