// A move copies the volumes while their services run, and again after it has stopped them.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "app/volumes/copies.h"
#include "base/age.h"
#include "base/try.h"
#include "node/apps/data/job_kind.h"

namespace terrace::node {

namespace {

constexpr int64_t kRestartTimeoutSeconds = 600;
constexpr int64_t kRestartGraceSeconds = 60;  // for a service that reports an error
constexpr int64_t kSteadySeconds = 10;        // a task that crashes also runs for a moment

struct MoveJob : JobKind {
  Result<DataSteps> next(const DataView& view, BackupState&, DataJob& job) const override {
    if (job.step().kind == DataStep::kPrepare) return plan_move(view, job.request);
    TRY(check_move(view, job.request.app, job.from, job.steps.back().place, job.step().volumes));
    return DataSteps();
  }

  DataSteps undo(const DataView& view, const DataJob& job) const override {
    const Place home(job.request.instance);
    if (job.step().kind != DataStep::kStart || job.from == home) return {};
    // The services may have written something on their new node.
    DataSteps back = plan_handover(job.from, home, job.step().volumes);
    if (!view.reach(job.from).is_ready()) std::erase_if(back, [](const DataStep& each) { return each.is_run(); });
    return view.reach(home).is_ready() ? back : DataSteps();
  }

  std::string why_final(const DataJob& job) const override {
    if (!has_begun(job, DataStep::kSwitch)) return "";
    return "The volumes have moved. It starts the tasks on their new node, and moves them back if that fails.";
  }

  void note(const DataView& view, BackupState& state, DataJob& job, const StepResult& result) const override {
    JobKind::note(view, state, job, result);
    if (job.step().kind == DataStep::kSwitch) job.from = job.step().place;
    if (job.step().kind != DataStep::kCopyOut) return;
    job.previous_snapshot = std::exchange(job.snapshot, result.snapshot);
    job.copied_since = result.since;
  }
};

}  // namespace

const JobKind& move_job() {
  static const MoveJob kJob;
  return kJob;
}

Result<bool> have_started(const DataView& view, const DataJob& job, const std::vector<ServiceView>& services) {
  const Place& place = job.step().place;
  const auto is_there = [&](const std::string& volume) {
    const VolumeCopy* copy = copy_on(view.ledger, volume, place);
    return copy != nullptr && !copy->is_lost();
  };
  if (std::ranges::none_of(job.step().volumes, is_there))
    return Failure{place.name + " is gone, with what the services have written there"};
  const int64_t waited = view.now - job.since;
  for (const ServiceView& each : services) {
    const bool runs = each.desired > 0 && each.running >= each.desired;
    if (!job.awaited.contains(each.name) || (runs && view.now - whole_seconds(each.started) >= kSteadySeconds))
      continue;
    // Only the node can tell what was written there.
    if (!view.reach(place).is_ready() ||
        waited < (runs || each.why.empty() ? kRestartTimeoutSeconds : kRestartGraceSeconds))
      return false;
    return Failure{
        fmt::format("{} does not start on {}{}{}", each.name, place.name, each.why.empty() ? "" : ": ", each.why)};
  }
  return true;
}

}  // namespace terrace::node
