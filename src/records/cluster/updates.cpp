#include "records/cluster/updates.h"

#include "records/cluster/node_condition.h"
#include "records/storage/fields.h"

namespace terrace::inline records {

void describe(Fields& fields, NodeVersions& versions) {
  fields.optional("os", versions.os);
  fields.optional("release", versions.release);
  fields.optional("docker", versions.docker);
  fields.optional("update", versions.update);
  fields.optional("pinned", versions.pinned);
  // Any node may have written them.
  for (std::string* each : {&versions.os, &versions.release, &versions.docker, &versions.update, &versions.pinned})
    *each = one_line(*each);
}

void describe(Fields& fields, UpdateHold& hold) {
  fields.always("who", hold.who);
  fields.optional("why", hold.why);
  fields.required("time", AsTime{hold.time_s});
}

void describe(Fields& fields, UpdateRequest& request) {
  fields.layout = Layout::kIndented;
  fields.format(1);
  fields.required("request", request.id);
  fields.optional("hold", request.hold);
  fields.optional("dismissed", request.dismissed);
}

void describe(Fields& fields, FailedUpdate& failed) {
  fields.required("id", failed.id);
  fields.required("node", failed.instance);
  fields.always("role", failed.role);
  fields.always("update", failed.update);
  fields.always("why", failed.why);
}

void describe(Fields& fields, UpdateReport& report) {
  fields.always("request", report.request);
  fields.optional("hold", report.hold);
  fields.optional("failed", report.failed);
  fields.optional("rebooting", report.rebooting);
}

}  // namespace terrace::inline records
