// simulate: runs the etcd agent's decisions in simulated groups, a seed a scenario.
//   simulate [SEEDS [FIRST]]     runs SEEDS scenarios (3000) from the seed FIRST (1)
//   simulate -seed N             runs one scenario and tells what happens in it
//   simulate -mutations [SEEDS [NAME]]
//                                turns one rule off at a time; the rule's stored seed, or one of the next SEEDS
//                                (8000), must find a violation
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <vector>

#include "simulation/etcd/world.h"

namespace {

using terrace::node::Policy;
using terrace::simulation::Chaos;
using terrace::simulation::Drill;
using terrace::simulation::World;

using Mutation = terrace::simulation::Mutation<Policy, Chaos>;

void much_at_once(Chaos& chaos) {
  chaos.early = chaos.terminations = chaos.freezes = chaos.glitches = chaos.lost_answers = true;
  chaos.size = 3;
}

void lost_disks(Chaos& chaos) {
  chaos.wipes = chaos.cuts = chaos.slow_disks = true;
  chaos.size = 3;
}

template <Drill kDrill>
void drill(Chaos& chaos) {
  prepare(chaos, kDrill);
}

const Mutation kMutations[] = {
    {"a dead member is removed without a grace period",
     [](Policy& policy) {
       policy.grace = terrace::Duration{0};
       policy.absences = 1;
     },
     [](Chaos& chaos) { chaos.glitches = true; }, 1},
    {"a node seeds without waiting for the whole group", [](Policy& policy) { policy.wait_for_whole_group = false; },
     [](Chaos& chaos) { chaos.marker_losses = chaos.terminations = true; }, 141},
    {"the marker is written without a condition", [](Policy& policy) { policy.conditional_marker = false; },
     much_at_once, 8044},
    {"a seed serves before the marker is written", [](Policy& policy) { policy.commit_before_serving = false; },
     much_at_once, 62},
    {"a seed serves before it has told of its data", [](Policy& policy) { policy.report_before_serving = false; },
     [](Chaos& chaos) { chaos.early = chaos.cuts = chaos.marker_losses = true; }, 393},
    {"a node without a quorum forms a cluster again", [](Policy& policy) { policy.never_form_again = false; },
     lost_disks, 1},
    {"nobody counts the quorum before a removal", [](Policy& policy) { policy.check_quorum = false; },
     [](Chaos& chaos) { chaos.departures = chaos.terminations = chaos.wipes = true; }, 3123},
    {"a node trusts whatever data lie on its disk", [](Policy& policy) { policy.own_data_only = false; },
     [](Chaos& chaos) { chaos.copied_disks = chaos.terminations = true; }, 3},
    {"a disk that is away is taken for an empty one", [](Policy& policy) { policy.wait_for_disk = false; },
     [](Chaos& chaos) { chaos.absent_disks = true; }, 3},
    {"a node believes any cluster, not the marked one", [](Policy& policy) { policy.marked_cluster_only = false; },
     much_at_once, 419},
    {"a member gives up its data for a marker of another cluster",
     [](Policy& policy) { policy.keep_member_data = false; }, [](Chaos& chaos) { chaos.foreign_markers = true; }, 2},
    {"reports with values of the wrong type are taken for an empty bucket",
     [](Policy& policy) { policy.wait_for_unread_reports = false; },
     [](Chaos& chaos) { chaos.broken_objects = chaos.marker_losses = chaos.terminations = chaos.disasters = true; },
     1272},
    {"a member gives up its data when the others have another certificate authority",
     [](Policy& policy) { policy.keep_data_alone = false; }, [](Chaos& chaos) { chaos.authorities = true; }, 1},
    {"a restore that is over is made again", [](Policy& policy) { policy.newer_restore_only = false; },
     [](Chaos& chaos) { chaos.old_markers = chaos.disasters = chaos.terminations = true; }, 318},
    {"a wiped member starts again under its old id", [](Policy& policy) { policy.rejoin_after_wipe = false; },
     lost_disks, 18},
    {"a node is added as a voter at once", [](Policy& policy) { policy.join_as_learner = false; }, nullptr, 1},
    {"a steady node never uses its caches", [](Policy& policy) { policy.idle_when_steady = false; },
     drill<Drill::kIdle>, 1},
    {"a node stays idle while a member is silent", [](Policy& policy) { policy.idle_only_when_all_respond = false; },
     drill<Drill::kVanishedMember>, 1},
    {"the member of a terminated instance gets the grace period",
     [](Policy& policy) { policy.remove_terminated = false; }, drill<Drill::kTerminatedMember>, 1},
    {"a restore waits for an instance that has not seen the request",
     [](Policy& policy) { policy.restore_notice = policy.restore_patience; }, drill<Drill::kRestoreWithoutTheFirst>, 1},
    {"the only member does not extend its hook", [](Policy& policy) { policy.extend_limit = terrace::Duration{0}; },
     drill<Drill::kSlowSuccessor>, 1},
    {"the only member extends its hook without a limit",
     [](Policy& policy) { policy.extend_limit = std::chrono::hours(48); }, drill<Drill::kStuckSuccessor>, 1},
    {"the only member extends its hook without a successor",
     [](Policy& policy) { policy.extend_for_successor_only = false; }, drill<Drill::kNoSuccessor>, 1},
    {"only an operator restores", [](Policy& policy) { policy.restore_by_itself = false; },
     drill<Drill::kAllTerminated>, 1},
    {"an instance that its group does not list counts as terminated",
     [](Policy& policy) { policy.restore_needs_evidence = false; }, drill<Drill::kUnlistedMember>, 1},
    {"an automatic restore ignores a pause", [](Policy& policy) { policy.restore_obeys_pauses = false; },
     drill<Drill::kPausedRestore>, 1},
    {"automatic restores have no limit", [](Policy& policy) { policy.limit_restores = false; },
     drill<Drill::kAllTerminated>, 1},
    {"a bad snapshot is tried forever", [](Policy& policy) { policy.pass_over_bad_snapshots = false; },
     drill<Drill::kBadSnapshots>, 1},
    {"nobody records a former member", [](Policy& policy) { policy.note_former_members = false; },
     drill<Drill::kFormerMember>, 1},
    {"a node suggests a restore while the cluster forms",
     [](Policy& policy) { policy.forming_patience = terrace::Duration{0}; }, drill<Drill::kIdle>, 1},
};

int run_seeds(uint64_t count, uint64_t first) {
  uint64_t writes = 0;
  uint64_t faults = 0;
  uint64_t restores = 0;
  uint64_t failed = 0;
  for (uint64_t seed = first; seed < first + count; ++seed) {
    World world(seed, Policy{}, false);
    const std::vector<std::string> violations = world.run();
    writes += static_cast<uint64_t>(world.acknowledged());
    faults += static_cast<uint64_t>(world.faults());
    restores += static_cast<uint64_t>(world.restores());
    for (const std::string& violation : violations)
      std::printf("seed %llu: %s\n", static_cast<unsigned long long>(seed), violation.c_str());
    if (!violations.empty() && ++failed == 10) break;
  }
  std::printf("%llu seeds from %llu: %llu faults, %llu acknowledged writes, %llu restores; %llu seeds failed\n",
              static_cast<unsigned long long>(count), static_cast<unsigned long long>(first),
              static_cast<unsigned long long>(faults), static_cast<unsigned long long>(writes),
              static_cast<unsigned long long>(restores), static_cast<unsigned long long>(failed));
  if (failed > 0) std::printf("See one happen: simulate -seed N\n");
  return failed == 0 && faults > count && writes > count ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  const auto number = [&](int index, uint64_t otherwise) {
    return argc > index ? std::strtoull(argv[index], nullptr, 10) : otherwise;
  };
  if (argc > 2 && std::strcmp(argv[1], "-seed") == 0) {
    World world(number(2, 1), Policy{}, true);
    return world.run().empty() ? 0 : 1;
  }
  if (argc > 1 && std::strcmp(argv[1], "-mutations") == 0)
    return terrace::simulation::run_mutations<World>(kMutations, number(2, 8000), argc > 3 ? argv[3] : "");
  return run_seeds(number(1, 3000), number(2, 1));
}
