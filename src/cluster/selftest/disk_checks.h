// The checks of `terrace selftest` for a data disk that outlives its worker. Another check terminates that worker
// between the two.
#pragma once

#include <string>
#include <vector>

#include "cluster/selftest/selftest_steps.h"
#include "records/data/disks.h"

namespace terrace::cluster {

// Returns how long each step of the instance's disk took since its termination: "a new worker 1m40s, the attachment
// 4s". Returns an empty string until the disk has arrived.
std::string disk_step_times(const std::vector<DiskEvent>& events, const std::string& instance, int64_t terminated_s);

class DiskChecks {
 public:
  // `image` has BusyBox.
  DiskChecks(SelftestSteps& steps, std::string image) : steps_(steps), image_(std::move(image)) {}

  CheckResult keep();
  CheckResult come_back(int64_t terminated_s);

 private:
  // Polls the swarm leader's book. Returns the failed check, or nullopt once `is_done` holds.
  std::optional<CheckResult> wait_for_book(const std::string& what,
                                           const std::function<bool(const DiskBook&)>& is_done);

  SelftestSteps& steps_;
  std::string image_;
  std::string worker_;  // that had the volume first
  std::string note_;    // in the volume
};

}  // namespace terrace::cluster
