#include "records/cluster/swarm.h"

#include <array>
#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr std::array kLeavingWords = {"", "scale-in", "spot", "reboot", "disk", "finishing"};

}  // namespace

const char* to_string(Leaving leaving) {
  return kLeavingWords.at(static_cast<size_t>(leaving));
}

void describe(Fields& fields, SwarmRecord& record) {
  fields.required("id", record.id);
  fields.required("generation", record.generation);
}

void describe(Fields& fields, DiskOrder& order) {
  fields.required("number", order.number);
  fields.required("volume", order.volume);
  fields.optional("images", order.images);
}

void describe(Fields& fields, DiskAnswer& answer) {
  fields.always("mounted", answer.mounted);
  fields.optional("volumes", answer.has_volumes);
  fields.optional("btrfs", answer.is_btrfs);
  fields.optional("order", answer.order);
  fields.optional("released", answer.is_released);
  fields.optional("error", answer.error);
}

void describe(Fields& fields, SwarmState& state) {
  fields.layout = Layout::kBare;
  fields.always("id", state.id);
  fields.required("generation", state.generation);
  fields.always("forming", state.forming);
  fields.always("token", state.token);
  fields.always("managers", state.managers);
  fields.always("strays", state.orphans);
  fields.optional("disks", state.disks);
}

void describe(Fields& fields, SwarmObject& object) {
  std::string place = fields.is_reading() || object.state ? "" : "etcd";
  fields.optional("state", place);
  if (place == "etcd") return;
  if (fields.is_reading()) object.state.emplace();
  describe(fields, *object.state);
}

void describe(Fields& fields, SwarmStatus& status) {
  if (fields.is_reading() || status.leaving != Leaving::kNo)
    fields.always("leaving", AsWord<Leaving>{status.leaving, kLeavingWords, Leaving::kNo});
  fields.optional("secret_variables", status.has_secret_variables);
  fields.optional("disk", status.disk);
  if (fields.is_reading() && fields.has("swarm")) status.membership.emplace();
  if (!status.membership) return;
  fields.always("swarm", status.membership->record);
  fields.always("swarm_node", status.membership->node);
  fields.always("manager", status.membership->manager);
}

}  // namespace terrace::inline records
