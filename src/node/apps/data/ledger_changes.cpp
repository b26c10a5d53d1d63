#include "node/apps/data/ledger_changes.h"

#include <fmt/format.h>

#include "app/volumes/copies.h"
#include "node/apps/volumes/ledger.h"

namespace terrace::node {

namespace {

// The old copy becomes obsolete.
VolumeCopy& relocate(VolumeLedger& ledger, VolumeCopy& old, const Place& place, int64_t now) {
  VolumeCopy moved = old;
  // Nothing erases what is left of a lost copy. If there are files, its node reports them.
  old.is_empty = old.is_empty || old.is_lost();
  make_obsolete(old, now);
  moved.place = place;
  moved.state = CopyState::kUnused;
  moved.identity.clear();
  moved.is_missing = false;
  moved.since = now;
  return put_copy(ledger, std::move(moved));
}

void switch_moved(VolumeLedger& ledger, const DataJob& job, const DataView& view) {
  // The new node was lost before its files could be copied back.
  const bool lacks_writes = job.next > 0 && job.steps[job.next - 1].kind == DataStep::kStop;
  for (const std::string& volume : job.step().volumes) {
    if (VolumeCopy* old = own_copy(ledger, job.request.app, volume, job.from)) {
      VolumeCopy& moved = relocate(ledger, *old, job.step().place, view.now);
      if (lacks_writes) {
        moved.loss = fmt::format("{} of {} is back on {}, without what was written after its move to the lost node {}.",
                                 volume, moved.app, moved.place.name, job.from.name);
        moved.loss_request = view.request_of(moved.app);
      }
      // Another application that had it earlier finds it on its new node.
      std::erase_if(ledger.copies, [&](const VolumeCopy& copy) {
        return copy.name == volume && copy.place == job.from && copy.app != job.request.app;
      });
    }
  }
}

// The first step switches all copies, so that no group is placed by a part of them.
void switch_restored(VolumeLedger& ledger, const DataJob& job, int64_t now) {
  const std::string& app = job.request.app;
  for (DataStep step : job.steps) {
    if (step.kind != DataStep::kSwitch) continue;
    // Steps stored before 0.4.0 may name no copies.
    for (const std::string& volume : step.copies.empty() ? step.volumes : std::set<std::string>()) {
      RestoredCopy& copy = step.copies.emplace_back(RestoredCopy{volume, "", volume, copy_id(volume, step.place.name)});
      for (const VolumeCopy* each : copies_of(ledger, app, volume)) copy.id = each->is_lost() ? each->id : copy.id;
    }
    for (const RestoredCopy& copy : step.copies)
      note_restored(ledger, app, copy, step.place, job.request.source.value().time, now);
  }
}

void release(VolumeLedger& ledger, const DataJob& job, int64_t now) {
  const DataStep& step = job.step();
  const DataRequest& request = job.request;
  for (VolumeCopy& copy : ledger.copies) {
    bool is_meant = copy.place == step.place && step.volumes.contains(copy.name);
    // A step stored before 0.4.0 stands for all copies, or without volumes for the lost ones.
    if (step.place == Place())
      is_meant =
          copy.belongs_to(request.app) && copy.name == request.volume && (!step.volumes.empty() || copy.is_lost());
    if (!is_meant || (job.is_automatic && !copy.is_leftover())) continue;
    if (!is_split(ledger, copy.app, copy.name)) unplace(ledger, copy);
    copy.is_empty = true;
    make_obsolete(copy, now);
  }
  for (const std::string& volume : request.volume.empty() ? step.volumes : std::set{request.volume}) {
    if (!job.is_automatic && copies_of(ledger, request.app, volume).empty()) ledger.deleted[volume] = now;
  }
}

}  // namespace

void note_restored(VolumeLedger& ledger, const std::string& app, const RestoredCopy& restored, const Place& place,
                   int64_t saved, int64_t now) {
  VolumeCopy* copy = own_copy(ledger, app, restored.name, place);
  for (VolumeCopy& each : ledger.copies) {
    // The deploy without tasks has placed a new copy, and its node may be lost since.
    const bool is_it = each.id == restored.id || (restored.is_new && each.is_lost() && each.number == restored.number);
    if (copy == nullptr && each.belongs_to(app) && each.name == restored.name && is_it) copy = &each;
  }
  if (copy == nullptr) {
    copy = &put_copy(ledger, {app, restored.name, place, CopyState::kUnused, restored.id, restored.number});
  } else if (copy->place != place || copy->is_missing) {
    copy = &relocate(ledger, *copy, place, now);
  }
  if (restored.is_new) copy->id = restored.id;
  if (saved < copy->born) copy->born = 0;
  copy->is_empty = false;
  copy->first_start = FirstStart::kOver;
  copy->first_task.clear();
  copy->since = now;
  copy->loss = copy->loss_request = "";
  ledger.deleted.erase(restored.name);
}

VolumeLedger ledger_after_step(const DataView& view, const DataJob& job) {
  VolumeLedger ledger = view.ledger;
  if (job.step().kind == DataStep::kRelease) {
    release(ledger, job, view.now);
  } else if (job.request.kind == DataJobKind::kMove) {
    switch_moved(ledger, job, view);
  } else {
    switch_restored(ledger, job, view.now);
  }
  // The services start again before the next pass.
  const bool is_last = job.step().kind == DataStep::kSwitch || job.next + 1 == job.steps.size();
  if (job.holds && is_last && view.is_settled(job.request.app)) settle_app(view, job.request.app, ledger);
  return ledger;
}

}  // namespace terrace::node
