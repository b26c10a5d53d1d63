// simulate-updates: updates the nodes of simulated clusters. It takes the same options as simulate-swarm.
#include <string>
#include <vector>

#include <fmt/format.h>

#include "simulation/updates/update_world.h"

namespace {

using terrace::simulation::UpdateChaos;
using terrace::simulation::UpdateRules;
using terrace::simulation::UpdateWorld;
using enum terrace::simulation::UpdateEvent;

template <bool UpdateRules::*kRule>
void without(UpdateRules& rules) {
  rules.*kRule = false;
}

template <bool kIsFlatcar, terrace::simulation::UpdateEvent... kEvents>
void only(UpdateChaos& chaos) {
  chaos = {kIsFlatcar, {kEvents...}};
}

const terrace::simulation::Mutation<UpdateRules, UpdateChaos> kMutations[] = {
    {"the staged partition keeps its priority",
     [](UpdateRules& rules) { rules.ignored_command = "flatcar-setgoodroot"; },
     only<true, kGoodRelease, kHold, kPowerCut>, 1},
    {"the update engine is not reset",
     [](UpdateRules& rules) { rules.ignored_command = "update_engine_client -reset_status"; },
     only<true, kGoodRelease, kHold, kResume>, 1},
    {"Zincati is not restarted",
     [](UpdateRules& rules) { rules.ignored_command = "systemctl try-restart --no-block zincati.service"; },
     only<false, kListedRelease, kGoodRelease>, 1},
    {"a failed release is forgotten", without<&UpdateRules::keeps_failed_releases>, only<true, kBadRelease, kResume>,
     1},
    {"attempts are not counted", without<&UpdateRules::keeps_attempts>, only<false, kGoodRelease, kFailedFinalization>,
     1},
    {"a broken node passes the next trial", without<&UpdateRules::keeps_owed_checks>, only<true, kBadRelease, kResume>,
     1},
    {"the trial resolves no names", without<&UpdateRules::resolves_names>, only<false, kBadRelease, kResume>, 1},
    {"a failed step ends no drain", without<&UpdateRules::ends_drains>, only<true, kGoodRelease, kFailingStep>, 1},
};

int run_scenarios(uint64_t count, uint64_t first) {
  int64_t updates = 0, trials = 0, failed = 0;
  for (uint64_t seed = first; seed < first + count && failed < 10; ++seed) {
    UpdateWorld world(seed, UpdateRules{}, false);
    const std::vector<std::string> violations = world.run();
    if (!violations.empty()) fmt::print("seed {}: {}\n", seed, violations.front());
    failed += violations.empty() ? 0 : 1;
    updates += world.updates();
    trials += world.failed_trials();
  }
  fmt::print("{} seeds from {}: {} updates, {} of them bad; {} seeds failed\n", count, first, updates, trials, failed);
  return failed == 0 && 2 * trials >= static_cast<int64_t>(count) ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  return terrace::simulation::run_command<UpdateWorld, UpdateRules>(
      {argv + 1, argv + argc}, kMutations, {.scenarios = 200, .per_mutation = 50}, run_scenarios);
}
