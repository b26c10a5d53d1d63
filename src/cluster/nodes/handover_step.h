// A roll's handover of a data disk: who gets it, and how far it is. The swarm leader does the work.
#pragma once

#include "cluster/nodes/roll_step.h"
#include "records/apps_report.h"
#include "records/cluster/rolls.h"
#include "records/data/disks.h"

namespace terrace::cluster {

// Returns the newest ready new node in the zone of `old`, or null. One without a kept disk comes first.
const Node* successor_of(const RollView& view, const DiskBook& book, const Node& old);

// Returns how many tasks each application runs that has a task or a volume on the instance.
std::map<std::string, uint64_t> tasks_to_restart(const AppsReport& report, const std::string& instance);

struct HandoverState {
  enum class Kind : uint8_t {
    kUnseen,    // the leader has not taken the request
    kWorking,   // within the leader's own time limits
    kUnknown,   // the reports don't tell, or nothing changes by itself
    kStarting,  // the disk has arrived, and tasks are known to be missing
    kDone,
    kFailed,
    kVoid,  // one of the nodes has gone
  };
  Kind kind = Kind::kDone;
  std::string why = {};  // of a wait or a failure, for a person
};

// `report` is null unless it is recent.
HandoverState handover_state(const RollHandover& handover, const RollView& view, const DiskBook& book,
                             const AppsReport* report);

// Returns what a disk that has left its node waits for, for a person.
std::string disk_wait_text(const KeptDisk& disk);

}  // namespace terrace::cluster
