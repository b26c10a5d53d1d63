#include "node/apps/watch/outcomes.h"

#include <algorithm>

#include "base/text.h"
#include "node/apps/watch/message_text.h"

namespace terrace::node {

std::vector<std::string> new_outcomes(MessageBook& book, const std::string& cluster, const AppHistory& history) {
  for (const auto& [app, mark] : history.marks) {
    if (book.seen.contains(app) && mark.number < book.seen.at(app)) book.seen.erase(app);  // the history was deleted
  }
  std::vector<std::string> messages;
  std::set<std::string> running;
  for (const HistoryEntry& entry : history.entries) {
    // A move of volumes takes the place of a handover. One of a task has no outcome.
    if (!has_word("deploy rollback secret restore move", entry.change.action) || entry.outcome == outcome::kStarted)
      continue;
    const std::string name = entry.app + " " + entry.name();
    uint64_t& seen = book.seen[entry.app];
    if (entry.outcome == outcome::kRunning) {
      running.insert(name);
    } else if (book.running.contains(name) || (entry.number > seen && entry.change.time >= book.since)) {
      messages.push_back(outcome_text(cluster, entry));
    }
    seen = std::max(seen, entry.number);
  }
  if (!history.entries.empty()) book.running = std::move(running);  // a new leader may not have read it yet
  return messages;
}

std::vector<std::string> new_handovers(MessageBook& book, const std::string& cluster, const DiskBook& disks,
                                       const std::vector<VolumeReport>& volumes) {
  const int64_t told = std::max(book.disk_event, book.since);
  std::vector<std::string> messages;
  for (const DiskEvent& event : disks.events) {
    if (event.time <= told || !has_word("arrived failed", event.kind)) continue;
    book.disk_event = event.time;
    std::set<std::string> places = {event.instance}, apps;
    for (const KeptDisk& disk : disks.disks) {
      if (disk.arrived == event.time) places.insert(disk.place.name);
    }
    for (const VolumeReport& volume : volumes) {
      if (places.contains(volume.instance) && !volume.app.empty()) apps.insert(volume.app);
    }
    messages.push_back(handover_text(cluster, event, apps));
  }
  return messages;
}

}  // namespace terrace::node
