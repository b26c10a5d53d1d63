#include "records/volumes.h"

#include "records/fields.h"

namespace terrace::inline records {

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
  fields.required("homes", ledger);
}

}  // namespace terrace::inline records
