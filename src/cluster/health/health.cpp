#include "cluster/health/health.h"

#include <algorithm>

#include "cluster/health/health_https.h"
#include "cluster/health/health_upkeep.h"
#include "cluster/health/unused_disks.h"

namespace terrace::cluster {

Verdict judge_health(const HealthFacts& facts) {
  // After an edit of the name or the region, the groups were looked for in the wrong place.
  const bool has_groups =
      facts.has(Unreadable::Part::kGroups) && (facts.refused_edits.empty() || !facts.groups.empty());
  Verdict verdict = node::judge_cluster(facts, has_groups);
  if (has_groups) verdict.add(https_problems(facts));
  verdict.add(unused_disk_problems(facts));
  verdict.add(upkeep_problems(facts, verdict));
  return verdict;
}

}  // namespace terrace::cluster
