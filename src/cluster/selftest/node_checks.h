// The checks of `terrace selftest` for what only a real node has: its kernel, its updater and its reboot.
#pragma once

#include <optional>
#include <string>

#include "cluster/selftest/selftest_steps.h"

namespace terrace::cluster {

class NodeChecks {
 public:
  // `image` has BusyBox.
  NodeChecks(SelftestSteps& steps, std::string image) : steps_(steps), image_(std::move(image)) {}

  CheckResult virtual_address();
  CheckResult update_lookups();
  CheckResult reboot();

 private:
  // Deploys a task that has the worker's network and its /run.
  std::optional<CheckResult> deploy_on_host();
  // Waits until the worker has rebooted since that time, works again, and has released the reboot lock.
  std::optional<CheckResult> wait_for_reboot(const std::string& worker, int64_t since_s);

  SelftestSteps& steps_;
  std::string image_;
};

}  // namespace terrace::cluster
