#include "records/cluster/repairs.h"

#include <algorithm>
#include <array>
#include <stdexcept>

#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr std::array kHoldNames = {
    "none",         "paused",       "restoring",      "responds", "outage",  "rebooting", "volumes",
    "data_unknown", "protected",    "suspended",      "stopped",  "booting", "waiting",   "rolling",
    "etcd_quorum",  "swarm_quorum", "group_changing", "denied",   "queued",  "handover",  "other"};
static_assert(kHoldNames.size() == static_cast<size_t>(RepairHold::kOther) + 1);
constexpr std::array kReplacementStates = {"pending", "done", "failed", "dismissed"};

}  // namespace

const char* to_string(RepairHold hold) {
  return kHoldNames.at(static_cast<size_t>(hold));
}

const char* to_string(NodeReplacement::State state) {
  return kReplacementStates.at(static_cast<size_t>(state));
}

void resume_repairs(RepairRecord& record) {
  record.pauses.clear();
  for (NodeReplacement& each : record.replacements) {
    const bool has_failed_successor = std::ranges::count(record.failed, each.successor, &FailedNode::instance) > 0;
    if (each.state != NodeReplacement::State::kFailed && !has_failed_successor) continue;
    each.state = NodeReplacement::State::kDismissed;
    each.peers.clear();
  }
}

void describe(Fields& fields, RepairPause& pause) {
  fields.always("who", pause.who);
  fields.always("why", pause.why);
  fields.always("time", pause.time_s);
}

void describe(Fields& fields, FailedNode& node) {
  fields.required("instance", node.instance);
  fields.required("role", node.role);
  fields.always("hold", AsWord<RepairHold>{node.hold, kHoldNames, RepairHold::kOther});
}

void describe(Fields& fields, NodeReplacement& replacement) {
  fields.required("instance", replacement.instance);
  fields.required("role", replacement.role);
  fields.always("reason", replacement.reason);
  fields.required("time", replacement.time_s);
  fields.required("state", AsWord<NodeReplacement::State>{replacement.state, kReplacementStates});
  fields.always("successor", replacement.successor);
  fields.always("peers", replacement.peers);
}

void describe(Fields& fields, RepairRecord& record) {
  fields.format(1);
  fields.required("pauses", record.pauses);
  fields.always("leader", record.leader);
  fields.always("failed", record.failed);
  fields.required("replacements", record.replacements);
  fields.required("volumes", record.volumes);
}

// Releases up to 9173c602 also kept the record of etcd's roll in this object, so no member is required.
void describe(Fields& fields, RollNotice& notice) {
  fields.always("version", 1);
  fields.always("until", notice.until_s);
}

}  // namespace terrace::inline records
