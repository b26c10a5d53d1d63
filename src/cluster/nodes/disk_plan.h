// Which nodes of a roll pass their volumes on with their data disk, in place of a copy or a loss.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "cluster/nodes/roll_step.h"
#include "records/apps_report.h"
#include "records/data/disks.h"

namespace terrace::cluster {

// A copy of more busy data stops its service for longer than a handover. See docs/reference/performance.md.
inline constexpr uint64_t kMaxCopiedBytes = uint64_t{512} << 20U;

// All members are by instance.
struct DiskPlan {
  NodeVolumes handed;               // to a new node, while the old one runs
  std::set<std::string> copyable;   // those of `handed` that can be copied if the handover fails
  NodeVolumes stopped;              // their other tasks: "shop web.1"
  std::set<std::string> too_large;  // those of `handed` whose disks are larger than a new node's
  NodeVolumes following;            // to another node, after the termination
};

// Returns those of an instance's volumes that outlive it. `now` is in seconds since 1970.
std::set<std::string> surviving(const DiskBook& book, const std::string& instance, std::set<std::string> volumes,
                                int64_t now);

// Takes the volumes that travel with their disks out of those that would be `lost` or `moved`.
DiskPlan plan_disks(const RollView& view, const DiskBook& book, const std::optional<AppsReport>& report, int64_t now,
                    NodeVolumes& lost, NodeVolumes& moved);

// Returns sentences and indented lines, or an empty string.
std::string disk_plan_text(const DiskPlan& plan);
void add_disk_plan(nlohmann::ordered_json& event, const DiskPlan& plan);

}  // namespace terrace::cluster
