#include "records/data/disks.h"

#include <algorithm>
#include <array>

#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

constexpr std::array kDiskStates = {"kept", "waiting", "moving", "lost", "retiring", "superseded", "deleted"};
constexpr std::array kDiskSteps = {"", "free", "snapshot", "create", "clear", "release", "attach", "mount"};
constexpr std::array kDiskRequestKinds = {"hand-over", "recover", "give-up"};

}  // namespace

const char* to_string(DiskState state) {
  return kDiskStates.at(static_cast<size_t>(state));
}

const char* to_string(DiskStep step) {
  return kDiskSteps.at(static_cast<size_t>(step));
}

const KeptDisk* DiskBook::disk_of(const Place& place) const {
  const auto found = std::ranges::find_if(disks, [&](const KeptDisk& each) {
    return each.place == place && (each.has_copies() || each.state == DiskState::kLost);
  });
  return found == disks.end() ? nullptr : &*found;
}

std::set<std::string> DiskBook::at_risk(const std::string& instance, std::set<std::string> volumes) const {
  const KeptDisk* disk = disk_of(Place(instance));
  // A node that has given its disk away is still remembered with the volumes that were on it.
  const bool has_no_disk = disk == nullptr && orders.contains(instance) && orders.at(instance).volume.empty();
  if (!has_no_disk && (disk == nullptr || !disk->has_copies() || !disk->is_protected)) return volumes;
  std::erase_if(volumes, [&](const std::string& each) {
    return (has_no_disk || !disk->outside.contains(each)) && (!each.starts_with('/') || is_on_data_disk(each));
  });
  return volumes;
}

bool DiskBook::is_in_handover(const std::string& instance) const {
  return std::ranges::any_of(disks, [&](const KeptDisk& each) {
    if (each.former != Place()) return each.former.name == instance || each.place.name == instance;
    return each.state == DiskState::kMoving && (each.place.name == instance || each.move.successor == instance);
  });
}

bool is_on_data_disk(const std::string& folder) {
  return (folder + "/").starts_with("/opt/data/") || (folder + "/").starts_with("/var/opt/data/");
}

void describe(Fields& fields, DiskMove& move) {
  fields.always("step", AsWord<DiskStep>{move.step, kDiskSteps});
  fields.always("since", move.since);
  fields.required("successor", move.successor);
  fields.always("zone", move.zone);
  fields.optional("own", move.own);
  fields.optional("token", move.token);
  fields.optional("copy", move.copy);
  fields.optional("request", move.request);
}

void describe(Fields& fields, KeptDisk& disk) {
  fields.required("volume", disk.volume);
  fields.required("instance", disk.place.name);
  fields.always("role", disk.role);
  fields.always("zone", disk.zone);
  fields.always("gib", disk.gib);
  fields.required("state", AsWord<DiskState>{disk.state, kDiskStates});
  fields.always("since", disk.since);
  fields.optional("protected", disk.is_protected);
  fields.optional("spare", disk.spare);
  fields.optional("outside", disk.outside);
  fields.optional("snapshot", disk.snapshot.id);
  fields.optional("snapshot_time", disk.snapshot.time);
  if (fields.is_reading() || disk.move != DiskMove()) fields.always("move", disk.move);
  fields.optional("former", disk.former.name);
  fields.optional("arrived", disk.arrived);
  fields.optional("freed", disk.freed);
  fields.optional("missed", disk.missed);
  fields.optional("given_up", disk.given_up);
  fields.optional("avoided", disk.avoided);
  fields.optional("why", disk.why);
  fields.optional("command", disk.command);
  fields.optional("needs_operator", disk.needs_operator);
}

void describe(Fields& fields, DiskEvent& event) {
  fields.required("time", event.time);
  fields.required("kind", event.kind);
  fields.always("volume", event.volume);
  fields.always("instance", event.instance);
  fields.always("text", event.text);
}

void describe(Fields& fields, DiskOutcome& outcome) {
  fields.always("ended", outcome.has_ended);
  fields.optional("error", outcome.error);
}

void describe(Fields& fields, DiskBook& book) {
  fields.format(1);
  fields.required("disks", book.disks);
  fields.optional("orders", book.orders);
  fields.optional("tried", book.tried);
  fields.optional("unkept", book.unkept);
  fields.optional("outcomes", book.outcomes);
  fields.optional("events", book.events);
}

void describe(Fields& fields, DiskRequest& request) {
  fields.required("id", request.id);
  fields.required("kind", AsWord<DiskRequest::Kind>{request.kind, kDiskRequestKinds});
  fields.required("instance", request.instance);
  fields.required("time", request.time);
  fields.optional("successor", request.successor);
  fields.optional("snapshot", request.snapshot);
}

void describe(Fields& fields, DiskRequests& requests) {
  fields.format(1);
  fields.required("requests", requests.requests);
}

void describe(Fields& fields, DiskSettings& settings) {
  fields.required("snapshot_minutes", settings.snapshot_minutes);
}

}  // namespace terrace::inline records
