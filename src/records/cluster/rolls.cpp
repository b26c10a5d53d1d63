#include "records/cluster/rolls.h"

#include "records/storage/fields.h"

namespace terrace::inline records {

void describe(Fields& fields, Launch& launch) {
  std::string architecture = launch.architecture == Architecture::kAmd64 ? "" : to_string(launch.architecture);
  fields.always("template", launch.template_version);
  fields.always("configuration", launch.configuration);
  fields.optional("architecture", architecture);
  launch.architecture = parse_architecture(architecture).value_or(Architecture::kAmd64);
}

void describe(Fields& fields, GroupSize& size) {
  fields.required("desired", size.desired);
  fields.required("max", size.max);
}

void describe(Fields& fields, NarrowedSubnets& subnets) {
  fields.required("usual", subnets.usual);
  fields.required("only", subnets.only);
}

void describe(Fields& fields, RollHandover& handover) {
  fields.required("request", handover.request);
  fields.required("from", handover.from);
  fields.required("to", handover.to);
  fields.optional("tasks", handover.tasks);
  fields.optional("back", handover.is_back);
}

void describe(Fields& fields, RollRecord& record) {
  fields.layout = Layout::kBare;
  fields.optional("before", record.before);
  fields.optional("usual", record.usual);
  fields.optional("grown", record.grown);
  fields.optional("subnets", record.subnets);
  fields.optional("handover", record.handover);
}

void describe(Fields& fields, ClusterLease& lease) {
  fields.layout = Layout::kBare;
  fields.required("id", lease.id);
  fields.always("who", lease.who);
  fields.always("command", lease.command);
  fields.always("process", lease.process);
  fields.always("renewed", lease.renewed);
}

}  // namespace terrace::inline records
