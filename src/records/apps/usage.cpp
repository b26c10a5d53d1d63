#include "records/apps/usage.h"

#include "records/storage/fields.h"

namespace terrace::inline records {

void describe(Fields& fields, TaskLoad& load) {
  fields.optional("millicores", load.millicores);
  fields.required("memory", load.memory);
  fields.optional("written", load.written);
}

void describe(Fields& fields, Space& space) {
  fields.required("used", space.used);
  fields.required("size", space.size);
}

void describe(Fields& fields, NodeLoad& load) {
  fields.required("memory", load.memory);
  fields.always("disks", load.disks);
}

void describe(Fields& fields, TaskUsage& task) {
  fields.required("app", task.app);
  fields.required("task", task.task);
  fields.always("node", task.instance);
  fields.always("state", task.state);
  fields.always("since", AsTime{task.since});
  fields.always("restarts", task.restarts);
  fields.optional("memory_limit", task.memory_limit);
  fields.optional("load", task.load);
}

void describe(Fields& fields, NodeUsage& node) {
  fields.required("node", node.instance);
  fields.always("role", node.role);
  fields.always("up", node.is_up);
  fields.optional("load", node.load);
}

void describe(Fields& fields, Usage& usage) {
  fields.always("tasks", usage.tasks);
  fields.always("nodes", usage.nodes);
}

}  // namespace terrace::inline records
