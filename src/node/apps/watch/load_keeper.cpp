#include "node/apps/watch/load_keeper.h"

#include <algorithm>

#include "base/age.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

constexpr Duration kLoadObservationInterval = std::chrono::seconds(10);
constexpr size_t kMaxUnstoredIntervals = 24;

}  // namespace

void LoadKeeper::reconcile(const AppsReport& report, const std::function<Usage()>& usage,
                           const WorkerReports& workers) {
  if (observed_ && clock_.monotonic() - *observed_ < kLoadObservationInterval) return;
  observed_ = clock_.monotonic();
  std::map<std::string, LoadSample> samples = sampler_.observe(report, usage(), workers, whole_seconds(clock_.wall()));
  if (samples.empty()) return;
  if (unstored_.size() < kMaxUnstoredIntervals) unstored_.push_back(std::move(samples));
  if (!std::exchange(is_storing_, true)) tasks_.add(store_all());
}

// After an error, the end of the next interval tries again.
Task<void> LoadKeeper::store_all() {
  while (!unstored_.empty()) {
    const Status<> stored = co_await catch_exceptions(store(unstored_.front()));
    warnings_.check("storing the load", stored);
    if (!stored.ok()) break;
    unstored_.pop_front();
  }
  is_storing_ = false;
}

// A damaged day is lost anyway, and must not cost the later samples.
Task<Status<>> LoadKeeper::store(std::map<std::string, LoadSample> samples) {
  const int64_t time = samples.begin()->second.time;
  const Record<LoadDay> record = load_record(time / kLoadDaySeconds);
  Result<Stored<LoadDay>> stored = co_await record.read(store_, IfDamaged::kNoValue);
  if (!stored.ok()) co_return Failure{stored.error()};
  LoadDay day{time / kLoadDaySeconds, {}};
  if (stored->value && stored->value->day == day.day) day = std::move(*stored->value);
  for (const auto& [app, sample] : samples) {
    std::vector<LoadSample>& own = day.samples[app];
    const auto place = std::ranges::lower_bound(own, time, {}, &LoadSample::time);
    if (place == own.end() || place->time != time) own.insert(place, sample);
  }
  stored->object.body.clear();  // it has no other members to keep, and is large
  co_return co_await record.update(store_, stored->object, std::move(day));
}

}  // namespace terrace::node
