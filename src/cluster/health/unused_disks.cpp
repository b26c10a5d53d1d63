#include "cluster/health/unused_disks.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/age.h"
#include "cluster/edits/prices.h"
#include "node/health/health_disks.h"
#include "node/health/health_nodes.h"

namespace terrace::cluster {

namespace {

Problem superseded_disk(const HealthFacts& facts, KeptDisk disk) {
  disk.command = deletion_command(facts.region, facts.profile, disk.volume);
  return node::disk_problem(
      disk, Problem::Level::kNotice, "disk_superseded", "is no longer used",
      fmt::format("It may have writes that its volumes now lack. It costs {} a month until you delete it.",
                  disk_price_text(disk.gib)));
}

void add_strays(const HealthFacts& facts, const DiskBook& book, std::vector<Problem>& problems) {
  const auto is_being_copied = [](const KeptDisk& each) { return each.move.step == DiskStep::kCreate; };
  for (const TaggedVolume& each : facts.ebs_volumes) {
    if (!each.instance.empty() || disk_with_volume(book, each.id) != nullptr) continue;
    // The book learns the ID of a copy after EC2 has created it.
    if (!each.snapshot.empty() && std::ranges::any_of(book.disks, is_being_copied)) continue;
    problems.push_back({Problem::Level::kNotice, HealthArea::kUpkeep, "disk_stray",
                        fmt::format("The disk {} has the cluster's tags, but no node uses it", each.id),
                        fmt::format("terrace has no record of it, and leaves it alone. It has {} GiB, may hold "
                                    "volumes, and costs {} a month until you delete it.",
                                    each.gib, disk_price_text(each.gib)),
                        deletion_command(facts.region, facts.profile, each.id)});
  }
  std::vector<std::string> ids;
  std::map<std::string, uint64_t> sizes;  // the snapshots of one volume share their blocks
  for (const TaggedSnapshot& each : facts.ebs_snapshots) {
    const auto needs_it = [&](const KeptDisk& disk) { return disk.snapshot.id == each.id; };
    if (!each.is_leaders || disk_with_volume(book, each.volume) != nullptr || std::ranges::any_of(book.disks, needs_it))
      continue;
    ids.push_back(each.id);
    sizes[each.volume] = each.gib;
  }
  if (ids.empty()) return;
  uint64_t gib = 0;
  for (const auto& each : sizes) gib += each.second;
  problems.push_back({Problem::Level::kNotice, HealthArea::kUpkeep, "snapshot_stray",
                      fmt::format("No disk of the cluster needs {}", count_text(ids.size(), "snapshot")),
                      fmt::format("terrace has no record of {}. Until you delete them, they cost {} a month if "
                                  "their disks were full.",
                                  node::some_of(ids), snapshot_price_text(gib)),
                      deletion_command(facts.region, facts.profile, ids.front())});
}

}  // namespace

std::vector<Problem> unused_disk_problems(const HealthFacts& facts) {
  std::vector<Problem> problems;
  if (!facts.disks) return problems;
  const bool has_volumes = facts.has(Unreadable::Part::kEbs);
  for (const KeptDisk& disk : facts.disks->disks) {
    const bool may_exist = !has_volumes || std::ranges::count(facts.ebs_volumes, disk.volume, &TaggedVolume::id) > 0;
    if (disk.state == DiskState::kSuperseded && may_exist) problems.push_back(superseded_disk(facts, disk));
  }
  if (has_volumes) add_strays(facts, *facts.disks, problems);
  return problems;
}

}  // namespace terrace::cluster
