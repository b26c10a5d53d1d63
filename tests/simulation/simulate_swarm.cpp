// simulate-swarm: runs the swarm agent's decisions in simulated clusters, one scenario per seed.
//   simulate-swarm [SEEDS [FIRST]]     runs SEEDS scenarios (2000) from the seed FIRST (1)
//   simulate-swarm -seed N             runs one scenario and prints its trace
//   simulate-swarm -mutations [SEEDS [NAME]]
//                                      turns one rule off at a time; the rule's stored seed, or one of the next SEEDS
//                                      (300), must find a violation
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <vector>

#include "simulation/swarm_world.h"

namespace {

using terrace::node::SwarmPolicy;
using terrace::simulation::SwarmChaos;
using terrace::simulation::SwarmWorld;

using Mutation = terrace::simulation::Mutation<SwarmPolicy, SwarmChaos>;

void lost_managers(SwarmChaos& chaos) {
  chaos.managers = 3;
  chaos.replacements = chaos.disasters = chaos.power_cuts = true;
}

// Replaces nodes so fast that recoveries overlap.
void only_replacements(SwarmChaos& chaos) {
  chaos = SwarmChaos{};
  chaos.workers = 0;
  chaos.replacements = true;
  chaos.pace = 6;
}

const Mutation kMutations[] = {
    {"a manager continues alone although the others can return",
     [](SwarmPolicy& policy) { policy.wait_for_managers = false; }, lost_managers, 5},
    {"the generation stays when a manager continues alone",
     [](SwarmPolicy& policy) { policy.raise_generation_first = false; }, lost_managers, 479},
    {"etcd forgets which manager continues alone before the force",
     [](SwarmPolicy& policy) { policy.form_until_forced = false; },
     [](SwarmChaos& chaos) {
       only_replacements(chaos);
       chaos.disasters = chaos.agent_crashes = true;
       chaos.crash_chance = 0.01;
     },
     48},
    {"an entry is removed at once when it has no owner", [](SwarmPolicy& policy) { policy.wait_for_owners = false; },
     [](SwarmChaos& chaos) {
       only_replacements(chaos);
       chaos.workers = 3;
       chaos.power_cuts = chaos.agent_crashes = true;
       chaos.crash_chance = 0.01;
       chaos.calm = std::chrono::minutes(5);  // given more time, a removed node rejoins
     },
     1},
    {"an orphaned node is not notified", [](SwarmPolicy& policy) { policy.notify_orphans = false; },
     [](SwarmChaos& chaos) { chaos.power_cuts = chaos.freezes = true; }, 58},
    {"managers are counted by their role", [](SwarmPolicy& policy) { policy.count_members = false; }, lost_managers, 4},
    {"the quorum is not checked before a manager is demoted", [](SwarmPolicy& policy) { policy.keep_quorum = false; },
     [](SwarmChaos& chaos) {
       lost_managers(chaos);
       chaos.departures = true;
     },
     14},
    {"a node is promoted at the address of a dead manager",
     [](SwarmPolicy& policy) { policy.one_manager_an_address = false; },
     [](SwarmChaos& chaos) {
       only_replacements(chaos);
       chaos.managers = 5;
       chaos.same_addresses = true;
     },
     1},
    {"a node whose managers are all gone waits for them", [](SwarmPolicy& policy) { policy.leave_when_lost = false; },
     lost_managers, 1},
};

int run_seeds(uint64_t count, uint64_t first) {
  uint64_t faults = 0;
  uint64_t swarms = 0;
  uint64_t forces = 0;
  uint64_t failed = 0;
  for (uint64_t seed = first; seed < first + count; ++seed) {
    SwarmWorld world(seed, SwarmPolicy{}, false);
    const std::vector<std::string> violations = world.run();
    faults += static_cast<uint64_t>(world.faults());
    swarms += static_cast<uint64_t>(world.swarms());
    forces += static_cast<uint64_t>(world.forces());
    for (const std::string& violation : violations)
      std::printf("seed %llu: %s\n", static_cast<unsigned long long>(seed), violation.c_str());
    if (!violations.empty() && ++failed == 10) break;
  }
  std::printf(
      "%llu seeds from %llu: %llu faults, %llu swarms formed, %llu managers continued alone; %llu seeds failed\n",
      static_cast<unsigned long long>(count), static_cast<unsigned long long>(first),
      static_cast<unsigned long long>(faults), static_cast<unsigned long long>(swarms),
      static_cast<unsigned long long>(forces), static_cast<unsigned long long>(failed));
  if (failed > 0) std::printf("See one happen: simulate-swarm -seed N\n");
  return failed == 0 && faults > count && swarms >= count ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  const auto number = [&](int index, uint64_t otherwise) {
    return argc > index ? std::strtoull(argv[index], nullptr, 10) : otherwise;
  };
  if (argc > 2 && std::strcmp(argv[1], "-seed") == 0) {
    SwarmWorld world(number(2, 1), SwarmPolicy{}, true);
    return world.run().empty() ? 0 : 1;
  }
  if (argc > 1 && std::strcmp(argv[1], "-mutations") == 0)
    return terrace::simulation::run_mutations<SwarmWorld>(kMutations, number(2, 300), argc > 3 ? argv[3] : "");
  return run_seeds(number(1, 2000), number(2, 1));
}
