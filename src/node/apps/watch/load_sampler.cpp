#include "node/apps/watch/load_sampler.h"

#include <algorithm>
#include <set>

#include "app/volumes/users.h"

namespace terrace::node {

namespace {

constexpr int64_t kLongestObservationGap = 60;
constexpr uint64_t kFewestCountedSeconds = 240;  // of an interval

// Returns nullopt unless each volume was measured.
std::optional<uint64_t> size_of_volumes(const AppsReport& report, const std::string& app) {
  if (!report.data) return std::nullopt;
  uint64_t sum = 0;
  for (const VolumeReport& volume : report.data->volumes) {
    if (volume.app != app || volume.is_lost || !is_named_volume(volume.name)) continue;
    if (!volume.bytes) return std::nullopt;
    sum += *volume.bytes;
  }
  return sum;
}

}  // namespace

std::map<std::string, LoadSample> LoadSampler::observe(const AppsReport& report, const Usage& usage,
                                                       const WorkerReports& workers, int64_t now) {
  std::map<std::string, LoadSample> ended;
  if (now / kLoadSampleSeconds != observed_ / kLoadSampleSeconds) {
    for (const auto& [app, sums] : sums_) ended[app] = sample_of(sums);
    sums_.clear();
    counted_seconds_ = 0;
    has_overflow_ = false;
  }
  add_usage(report, usage);
  add_traffic(usage, workers, now - observed_);
  observed_ = now;
  return ended;
}

void LoadSampler::add_usage(const AppsReport& report, const Usage& usage) {
  std::map<std::string, TaskLoad> loads;
  std::set<std::string> unmeasured;
  for (const TaskUsage& task : usage.tasks) {
    if (task.load && task.load->millicores) {
      loads[task.app].millicores = loads[task.app].millicores.value_or(0) + *task.load->millicores;
      loads[task.app].memory += task.load->memory;
    } else if (task.state == "running") {
      unmeasured.insert(task.app);
    }
  }
  for (const AppReport& app : report.applications) {
    Sums& sums = sums_[app.name];
    sums.is_public = sums.is_public || !app.hosts().empty();
    if (const std::optional<uint64_t> bytes = size_of_volumes(report, app.name)) sums.volumes = bytes;
    if (unmeasured.contains(app.name)) continue;
    sums.millicores += loads[app.name].millicores.value_or(0);
    sums.memory += loads[app.name].memory;
    ++sums.count;
  }
}

// A worker that is down answers no request. If all are, nobody knows how many there were.
void LoadSampler::add_traffic(const Usage& usage, const WorkerReports& workers, int64_t elapsed) {
  std::map<std::string, ProxyTraffic> counters;
  bool is_complete = elapsed > 0 && elapsed <= kLongestObservationGap;
  for (const NodeUsage& node : usage.nodes) {
    if (node.role != "worker" || !node.is_up) continue;
    const auto report = workers.find(node.instance);
    if (report != workers.end() && report->second.traffic) counters[node.instance] = *report->second.traffic;
    is_complete = is_complete && counters.contains(node.instance) && counters_.contains(node.instance);
  }
  std::swap(counters, counters_);
  if (!is_complete || counters_.empty()) return;
  counted_seconds_ += static_cast<uint64_t>(elapsed);
  for (const auto& [instance, now] : counters_) {
    ProxyTraffic& before = counters.at(instance);
    if (before.run != now.run) before = ProxyTraffic();
    has_overflow_ = has_overflow_ || now.overflows != before.overflows;
    for (const auto& [app, traffic] : now.apps) {
      if (sums_.contains(app)) sums_.at(app).traffic.add_gain(before.apps[app], traffic);
    }
  }
}

LoadSample LoadSampler::sample_of(const Sums& sums) const {
  constexpr uint64_t kMedian = 50, kSlow = 95;
  LoadSample sample{observed_ / kLoadSampleSeconds * kLoadSampleSeconds};
  sample.volumes = sums.volumes;
  if (sums.count > 0) {
    sample.millicores = sums.millicores / sums.count;
    sample.memory = sums.memory / sums.count;
  }
  if (!sums.is_public || has_overflow_ || counted_seconds_ < kFewestCountedSeconds) return sample;
  sample.seconds = counted_seconds_;
  sample.requests = sums.traffic.requests;
  sample.errors = sums.traffic.errors;
  sample.median_ms = sums.traffic.milliseconds_of(kMedian);
  sample.p95_ms = sums.traffic.milliseconds_of(kSlow);
  return sample;
}

}  // namespace terrace::node
