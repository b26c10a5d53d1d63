// simulate-repair: runs auto-repair in simulated clusters. It takes the same options as simulate-swarm.
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "simulation/repair/repair_world.h"

namespace {

using terrace::Duration;
using terrace::simulation::NodeFault;
using terrace::simulation::RepairChaos;
using terrace::simulation::RepairRules;
using terrace::simulation::RepairWorld;
using Event = terrace::simulation::RepairEvent;

template <bool RepairRules::*kRule>
void without(RepairRules& rules) {
  rules.*kRule = false;
}

template <bool terrace::node::RepairPolicy::*kRule>
void without(RepairRules& rules) {
  rules.*kRule = false;
}

template <NodeFault... kFaults>
void with_faults(RepairChaos& chaos) {
  chaos.faults = {kFaults...};
  chaos.pace = 2;
}

template <Event... kEvents>
void with_events(RepairChaos& chaos) {
  chaos.events = {Event::kFault, kEvents...};
}

void unwatched_volumes(RepairChaos& chaos) {
  chaos.workers = 6;
  chaos.old_agents = 0.5;
  chaos.pace = 3;
  chaos.events = {Event::kVolume, Event::kElection, Event::kAgentRestart, Event::kAgentRestart};
}

void docker_outages(RepairChaos& chaos) {
  chaos.workers = 6;
  chaos.pace = 3;
  chaos.faults = {NodeFault::kDockerDown};
  chaos.events = {Event::kVolume, Event::kFault, Event::kFault, Event::kFault};
}

// Without a swarm, whose rule would protect the same members.
void reboots_of_members(RepairChaos& chaos) {
  with_faults<NodeFault::kDead, NodeFault::kRebooting>(chaos);
  chaos.has_swarm = false;
}

void faulty_kept_disks(RepairChaos& chaos) {
  with_faults<NodeFault::kDisk>(chaos);
  with_events<Event::kKeptDisk>(chaos);
}

void rare_faults(RepairChaos& chaos) {
  chaos.members = 5;
  chaos.pace = 0.3;
}

const terrace::simulation::Mutation<RepairRules, RepairChaos> kMutations[] = {
    {"a pause is ignored", without<&RepairRules::obey_pauses>, with_events<Event::kPause>, 2},
    {"the record is overwritten", without<&RepairRules::conditional_writes>, with_events<Event::kPause>, 18},
    {"a restore is ignored", without<&RepairRules::wait_for_restores>, with_events<Event::kRestore>, 4},
    {"a roll is ignored", without<&RepairRules::wait_for_rolls>, with_events<Event::kRoll>, 4},
    {"the group's processes are ignored", without<&RepairRules::obey_the_group>, with_events<Event::kSuspension>, 4},
    {"an outage is ignored", without<&RepairRules::wait_for_outages>, with_events<Event::kOutage>, 4},
    {"volumes are ignored", without<&RepairRules::keep_volumes>, with_events<Event::kVolume>, 2},
    {"a kept disk protects its node", without<&RepairRules::trust_kept_disks>, with_events<Event::kKeptDisk>, 1},
    {"a faulty disk goes to the next node", without<&RepairRules::keep_faulty_disks>, faulty_kept_disks, 1},
    {"a handover is ignored", without<&RepairRules::wait_for_handovers>,
     with_events<Event::kKeptDisk, Event::kHandover, Event::kHandover>, 50},
    {"a node that nobody watched has no volumes", without<&RepairRules::keep_unwatched>, unwatched_volumes, 34},
    {"a gap in the watch is ignored", [](RepairRules& rules) { rules.max_watch_gap = std::chrono::hours(9); },
     docker_outages, 15},
    {"a failed successor stops nothing", without<&RepairRules::stop_after_failure>, with_events<Event::kBadImage>, 4},
    {"nodes are replaced together", without<&RepairRules::one_at_a_time>, with_faults<NodeFault::kDead>, 2},
    {"the agent is not asked", without<&RepairRules::ask_the_agent>, with_faults<NodeFault::kErased>, 1},
    {"the swarm is not asked", without<&RepairRules::ask_the_swarm>, with_faults<NodeFault::kCutOff>, 2},
    {"the other members are not asked", without<&RepairRules::ask_the_members>, with_faults<NodeFault::kCutOff>, 1},
    {"a reboot lock is ignored", without<&RepairRules::wait_for_reboots>, with_faults<NodeFault::kRebooting>, 1},
    {"etcd's quorum is ignored", without<&RepairRules::keep_etcd_quorum>, reboots_of_members, 116},
    {"the swarm's quorum is ignored", without<&RepairRules::keep_swarm_quorum>,
     with_faults<NodeFault::kDead, NodeFault::kDockerDown>, 16},
    {"a silent node gets no time", [](RepairRules& rules) { rules.silence_timeout = Duration{0}; },
     with_faults<NodeFault::kDead>, 1},
    {"a booting node gets no extra time", [](RepairRules& rules) { rules.boot_timeout = rules.silence_timeout; },
     with_events<Event::kTermination>, 6},
    {"a lost mark is awaited forever", [](RepairRules& rules) { rules.mark_timeout = std::chrono::hours(9); },
     rare_faults, 1},
};

int run_scenarios(uint64_t count, uint64_t first) {
  int64_t faults = 0, replacements = 0, failed = 0;
  for (uint64_t seed = first; seed < first + count && failed < 10; ++seed) {
    RepairWorld world(seed, RepairRules{}, false);
    const std::vector<std::string> violations = world.run();
    if (!violations.empty()) fmt::print("seed {}: {}\n", seed, violations.front());
    failed += violations.empty() ? 0 : 1;
    faults += world.faults();
    replacements += world.replacements();
  }
  fmt::print("{} seeds from {}: {} events, {} nodes replaced; {} seeds failed\n", count, first, faults, replacements,
             failed);
  return failed == 0 && 2 * replacements >= static_cast<int64_t>(count) ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  return terrace::simulation::run_command<RepairWorld, RepairRules>(
      {argv + 1, argv + argc}, kMutations, {.scenarios = 2000, .per_mutation = 300}, run_scenarios);
}
