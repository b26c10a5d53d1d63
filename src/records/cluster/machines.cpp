#include "records/cluster/machines.h"

#include <algorithm>
#include "records/storage/fields.h"

namespace terrace::inline records {

std::string role_of(const Machine& machine) {
  const auto found = machine.metadata.find("role");
  return found == machine.metadata.end() ? "" : found->second;
}

void describe(Fields& fields, Machine& machine) {
  fields.required("id", machine.id);
  fields.required("address", machine.address);
  fields.always("metadata", machine.metadata);
  fields.optional("restarted", machine.restarted);
  auto ahead_s = static_cast<int32_t>(machine.clock_ahead_s);  // any node may write it, and sums must not overflow
  fields.optional("clock_ahead_seconds", ahead_s);
  machine.clock_ahead_s = ahead_s;
  fields.optional("booted", machine.booted);
  if (fields.is_reading() || machine.versions != NodeVersions()) fields.always("versions", machine.versions);
  describe(fields, machine.swarm);
  describe(fields, machine.condition);
  fields.layout = Layout::kBare;
}

void describe(Fields& fields, Machines& machines) {
  std::ranges::sort(machines, {}, [](const Machine& each) { return std::pair(role_of(each), each.id); });
  fields.layout = Layout::kIndented;
  fields.always("version", 1);
  fields.required("machines", machines);
}

}  // namespace terrace::inline records
