// simulate-swarm: runs the swarm agent's decisions in simulated clusters, one scenario per seed.
//   simulate-swarm [SEEDS [FIRST]]     runs SEEDS scenarios (2000) from the seed FIRST (1)
//   simulate-swarm -seed N             runs one scenario and prints its trace
//   simulate-swarm -mutations [SEEDS [NAME]]
//                                      turns one rule off at a time; the rule's stored seed, or one of the next SEEDS
//                                      (300), must find a violation
//   simulate-swarm -volumes [SEEDS [FIRST]]
//                                      runs scenarios (100) with services that have volumes; one is traced
//   simulate-swarm -scale              counts the requests with 10, 100 and 1,000 workers; they must grow at most
//   linearly
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <vector>

#include "simulation/swarm/swarm_volumes.h"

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

// A worker writes to etcd, and nothing else happens.
void only_forger(SwarmChaos& chaos) {
  chaos = SwarmChaos{};
  chaos.forger = chaos.guarded = true;
}

const Mutation kMutations[] = {
    {"a worker's role comes from the registry", [](SwarmPolicy& policy) { policy.roles_from_aws = false; }, only_forger,
     1},
    {"the status of etcd nodes comes from the registry", [](SwarmPolicy& policy) { policy.ask_members = false; },
     only_forger, 2},
    {"the status of workers comes from the registry", [](SwarmPolicy& policy) { policy.ask_workers = false; },
     only_forger, 1},
    {"a loss that is not certain is not waited for", [](SwarmPolicy& policy) { policy.hurry_only_if_certain = false; },
     [](SwarmChaos& chaos) {
       only_replacements(chaos);
       chaos.departures = true;
     },
     6},
    {"a manager continues alone although the others can return",
     [](SwarmPolicy& policy) { policy.wait_for_managers = false; }, lost_managers, 13},
    {"the generation stays when a manager continues alone",
     [](SwarmPolicy& policy) { policy.raise_generation_first = false; },
     [](SwarmChaos& chaos) {
       only_replacements(chaos);
       chaos.managers = 5;
       chaos.disasters = chaos.power_cuts = true;
     },
     14},
    {"etcd forgets which manager continues alone before the force",
     [](SwarmPolicy& policy) { policy.form_until_forced = false; },
     [](SwarmChaos& chaos) {
       only_replacements(chaos);
       chaos.disasters = chaos.agent_crashes = true;
       chaos.crash_chance = 0.01;
     },
     112},
    {"an entry is removed at once when it has no owner", [](SwarmPolicy& policy) { policy.wait_for_owners = false; },
     [](SwarmChaos& chaos) {
       only_replacements(chaos);
       chaos.workers = 3;
       chaos.power_cuts = chaos.agent_crashes = true;
       chaos.crash_chance = 0.01;
       chaos.calm = std::chrono::minutes(5);  // given more time, a removed node rejoins
     },
     11},
    {"an orphaned node is not notified", [](SwarmPolicy& policy) { policy.notify_orphans = false; },
     [](SwarmChaos& chaos) {
       chaos = SwarmChaos{};
       chaos.removed_entries = true;
     },
     7},
    {"managers are counted by their role", [](SwarmPolicy& policy) { policy.count_members = false; }, lost_managers, 9},
    {"the quorum is not checked before a manager is demoted", [](SwarmPolicy& policy) { policy.keep_quorum = false; },
     [](SwarmChaos& chaos) {
       lost_managers(chaos);
       chaos.departures = true;
     },
     32},
    {"a node is promoted at the address of a dead manager",
     [](SwarmPolicy& policy) { policy.one_manager_an_address = false; },
     [](SwarmChaos& chaos) {
       only_replacements(chaos);
       chaos.managers = 5;
       chaos.same_addresses = chaos.slow_terminations = true;
     },
     1},
    {"a node whose managers are all gone waits for them", [](SwarmPolicy& policy) { policy.leave_when_lost = false; },
     lost_managers, 41},
};

using terrace::node::VolumePolicy;
using terrace::simulation::VolumeWorld;

void only_reboots(SwarmChaos& chaos) {
  chaos = SwarmChaos{};
  chaos.reboots = true;
  chaos.pace = 6;
}

const terrace::simulation::Mutation<VolumePolicy, SwarmChaos> kVolumeMutations[] = {
    {"a worker with a volume may be spare", [](VolumePolicy& policy) { policy.keep_on_scale_in = false; },
     [](SwarmChaos& chaos) { chaos = SwarmChaos{}; }, 55},
    {"a service with a volume is rebalanced", [](VolumePolicy& policy) { policy.keep_on_rebalance = false; },
     only_reboots, 9},
    {"a task is not held with its volume", [](VolumePolicy& policy) { policy.hold_tasks = false; }, only_reboots, 2},
    {"an instance that a listing lacks is gone with its volume",
     [](VolumePolicy& policy) { policy.unlisted_timeout = {}; },
     [](SwarmChaos& chaos) {
       only_reboots(chaos);
       chaos.glitches = true;
       chaos.pace = 30;
     },
     4},
};

int run_volumes(uint64_t count, uint64_t first) {
  int failed = 0;
  int scale_ins = 0;
  int losses = 0;
  for (uint64_t seed = first; seed < first + count; ++seed) {
    VolumeWorld world(seed, VolumePolicy{}, count == 1);
    const std::vector<std::string> violations = world.run();
    scale_ins += world.scale_ins();
    losses += world.losses();
    for (const std::string& violation : violations)
      std::printf("seed %llu: %s\n", static_cast<unsigned long long>(seed), violation.c_str());
    if (!violations.empty() && ++failed == 10) break;
  }
  std::printf("%d workers terminated as spare, %d volumes lost with their nodes; %d seeds failed\n", scale_ins, losses,
              failed);
  return failed == 0 && (count == 1 || (scale_ins > 0 && losses > 0)) ? 0 : 1;
}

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

// Prints the load for each size, and checks it against limits that are constant or linear in the number of workers.
int run_scale() {
  int exceeded = 0;
  for (const uint64_t workers : {10U, 100U, 1000U}) {
    terrace::simulation::SwarmLoad load;
    SwarmWorld world(1, SwarmPolicy{}, false);
    for (const std::string& violation : world.measure(static_cast<int>(workers), &load)) {
      std::printf("%s\n", violation.c_str());
      return 1;
    }
    const auto show = [&](const char* what, uint64_t count, uint64_t passes, uint64_t limit) {
      // The count may include a pass that began before it.
      const bool is_within = count <= limit * (passes == 1 ? 1 : passes + 1);
      if (!is_within) ++exceeded;
      std::printf("  %-48s %6.0f%s\n", what, static_cast<double>(count) / static_cast<double>(passes),
                  is_within ? "" : "  TOO MANY");
    };
    std::printf("%d workers\n", static_cast<int>(workers));
    show("steady leader, a pass: AWS requests", load.leader.aws, load.leader.passes, 0);
    show("steady leader, a pass: etcd requests", load.leader.etcd, load.leader.passes, 2);
    show("steady leader, a pass: keys read", load.leader.keys, load.leader.passes, workers + 4);
    show("steady leader, a pass: Docker polls and changes", load.leader.docker, load.leader.passes, 1);
    show("steady leader, a pass: requests to agents", load.leader.agents, load.leader.passes, 2);
    show("steady worker, a pass: AWS requests", load.worker.aws, load.worker.passes, 0);
    show("steady worker, a pass: keys read", load.worker.keys, load.worker.passes, 1);
    show("all join: the leader's passes", load.join.passes, 1, 10);
    show("all join: its AWS requests", load.join.aws, 1, 10);
    show("all join: its Docker polls and changes", load.join.docker, 1, workers + 10);
    show("all join: its requests to agents", load.join.agents, 1, 2 * workers + 40);
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(load.join_time).count();
    show("all join: virtual seconds", static_cast<uint64_t>(seconds), 1, 20 + workers / 10);
    show("all are terminated: the leader's passes", load.removal.passes, 1, 60);
    show("all are terminated: its AWS requests", load.removal.aws, 1, 10);
    show("bytes of the state", load.state_bytes, 1, 1000);
  }
  return exceeded == 0 ? 0 : 1;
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
  if (argc > 1 && std::strcmp(argv[1], "-scale") == 0) return run_scale();
  if (argc > 1 && std::strcmp(argv[1], "-volumes") == 0) return run_volumes(number(2, 100), number(3, 1));
  if (argc > 1 && std::strcmp(argv[1], "-mutations") == 0) {
    const std::string name = argc > 3 ? argv[3] : "";
    const int membership = terrace::simulation::run_mutations<SwarmWorld>(kMutations, number(2, 300), name);
    return terrace::simulation::run_mutations<VolumeWorld>(kVolumeMutations, number(2, 300), name) | membership;
  }
  return run_seeds(number(1, 2000), number(2, 1));
}
