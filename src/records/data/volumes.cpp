#include "records/data/volumes.h"

#include <array>

#include "records/storage/fields.h"

namespace terrace::inline records {

NodeVolumes VolumeLedger::guarded() const {
  NodeVolumes volumes;
  for (const VolumeHome& home : homes) {
    for (const std::string& instance : home.instances)
      volumes[instance].insert(home.volumes.begin(), home.volumes.end());
  }
  // Any worker can forge the report that a volume is missing.
  for (const VolumeCopy& copy : copies) {
    if (copy.is_found || copy.is_missing) volumes[copy.place.name].insert(copy.name);
  }
  return volumes;
}

void describe_copy_state(Fields& fields, CopyState& state) {
  static constexpr std::array kStates = {"in-use", "unused", "filling", "obsolete", "lost"};
  fields.always("state", AsWord<CopyState>{state, kStates, CopyState::kUnused});
}

void describe(Fields& fields, VolumeCopy& copy) {
  fields.required("app", copy.app);
  fields.required("name", copy.name);
  fields.required("instance", copy.place.name);
  describe_copy_state(fields, copy.state);
  fields.always("id", copy.id);
  fields.always("number", copy.number);
  fields.optional("identity", copy.identity);
  fields.optional("services", copy.services);
  fields.optional("paths", copy.paths);
  fields.optional("empty", copy.is_empty);
  fields.optional("found", copy.is_found);
  fields.optional("missing", copy.is_missing);
  fields.optional("born", copy.born);
  fields.optional("since", copy.since);
  fields.optional("loss", copy.loss);
  fields.optional("loss_request", copy.loss_request);
  static constexpr std::array kFirstStarts = {"over", "open", "cut off"};
  fields.group("first_start", copy.first_start != FirstStart::kOver, [&](Fields& first) {
    first.always("state", AsWord<FirstStart>{copy.first_start, kFirstStarts, FirstStart::kOpen});
    first.optional("task", copy.first_task);
  });
}

void describe(Fields& fields, VolumeHome& home) {
  fields.required("app", home.app);
  fields.required("service", home.service);
  fields.required("volumes", home.volumes);
  fields.always("tasks", home.tasks);
  fields.required("instances", home.instances);
  fields.always("gone", home.gone);
  fields.always("loss", home.loss);
  fields.always("loss_request", home.loss_request);
  fields.optional("awaits_restore", home.awaits_restore);
  fields.optional("moved", home.moved);
}

void describe(Fields& fields, VolumeLedger& ledger) {
  fields.optional("copies", ledger.copies);
  fields.optional("deleted", ledger.deleted);
  fields.required("homes", ledger.homes);
}

}  // namespace terrace::inline records
