// Turns what the swarm leader sees every few seconds into one sample of each application for every five minutes.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "node/apps/tasks/worker_report.h"
#include "records/apps/load_history.h"
#include "records/apps_report.h"

namespace terrace::node {

class LoadSampler {
 public:
  // Returns the samples of an interval that has just ended.
  std::map<std::string, LoadSample> observe(const AppsReport& report, const Usage& usage, const WorkerReports& workers,
                                            int64_t now);

 private:
  struct Sums {
    uint64_t millicores = 0;
    uint64_t memory = 0;
    uint64_t count = 0;  // of the observations in these two
    std::optional<uint64_t> volumes;
    Traffic traffic;
    bool is_public = false;
  };

  void add_usage(const AppsReport& report, const Usage& usage);
  void add_traffic(const Usage& usage, const WorkerReports& workers, int64_t elapsed);
  LoadSample sample_of(const Sums& sums) const;

  int64_t observed_ = 0;                          // when observe() was last called
  std::map<std::string, Sums> sums_;              // by application, in this interval
  uint64_t counted_seconds_ = 0;                  // of this interval, in which all proxies have counted
  bool has_overflow_ = false;                     // in this interval
  std::map<std::string, ProxyTraffic> counters_;  // as last seen, by instance
};

}  // namespace terrace::node
