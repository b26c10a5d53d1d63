#include "records/cluster/etcd_recovery.h"

#include <algorithm>
#include <array>

#include "records/storage/fields.h"

namespace terrace::inline records {

int64_t EtcdRecovery::next_restore(uint64_t generation) const {
  int64_t next = 0;
  for (const AutomaticRestore& each : restores) {
    if (each.is_confirmed || each.generation <= generation)
      next = std::max(next, each.time + kAutomaticRestoreInterval_s);
  }
  return next;
}

void describe(Fields& fields, RestoreWait& wait) {
  constexpr std::array kHolds = {"none", "not_terminated", "unreadable", "paused", "too_soon", "no_snapshot", "other"};
  fields.always("generation", wait.generation);
  fields.always("hold", AsWord<RestoreHold>{wait.hold, kHolds, RestoreHold::kOther});
  fields.optional("names", wait.names);
}

void describe(Fields& fields, AutomaticRestore& restore) {
  fields.required("generation", restore.generation);
  fields.required("time", restore.time);
  fields.always("instance", restore.instance);
  fields.required("snapshot", restore.snapshot);
  fields.optional("passed_over", restore.passed_over);
  fields.always("confirmed", restore.is_confirmed);
}

void describe(Fields& fields, EtcdRecovery& recovery) {
  fields.format(1);
  fields.required("terminated", recovery.terminated);
  fields.required("removed", recovery.removed);
  fields.always("wait", recovery.wait);
  fields.required("restores", recovery.restores);
}

}  // namespace terrace::inline records
