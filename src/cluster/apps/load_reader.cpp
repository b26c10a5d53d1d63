#include "cluster/apps/load_reader.h"

#include <algorithm>

#include "base/age.h"

namespace terrace::cluster {

Result<LoadSamples> LoadReader::read(const Cluster& cluster, int64_t since) {
  constexpr int64_t kLatestSample = 3 * 3600;  // how long the leader may keep one that it can't store
  const int64_t now = whole_seconds(cluster.aws_time());
  since = std::max(since, now - kLoadDays * kLoadDaySeconds);
  days_.erase(days_.begin(), days_.lower_bound(since / kLoadDaySeconds));
  LoadSamples all;
  for (int64_t day = since / kLoadDaySeconds; day <= now / kLoadDaySeconds; ++day) {
    if (!days_.contains(day)) {
      Stored<LoadDay> stored = TRY(cluster.read(load_record(day)));
      days_[day] = stored.value && stored.value->day == day ? std::move(stored.value->samples) : LoadSamples();
    }
    for (const auto& [app, samples] : days_.at(day))
      std::ranges::copy_if(samples, std::back_inserter(all[app]),
                           [&](const LoadSample& each) { return each.time + kLoadSampleSeconds > since; });
    if (now - (day + 1) * kLoadDaySeconds < kLatestSample) days_.erase(day);
  }
  std::erase_if(all, [](const auto& each) { return each.second.empty(); });
  return all;
}

}  // namespace terrace::cluster
