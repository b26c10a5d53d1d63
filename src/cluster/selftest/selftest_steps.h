// The steps that the checks of `terrace selftest` share: commands on its cluster, and waits.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster/groups.h"
#include "cluster/selftest/selftest_cluster.h"

namespace terrace::cluster {

CheckResult check_failed(const aws::ApiError& error);

class SelftestSteps {
 public:
  // `timeout` limits each wait for the cluster.
  SelftestSteps(const Host& host, SelftestCluster& cluster, Duration timeout);

  // These return the failed check, or nullopt on success.
  std::optional<CheckResult> succeeds(const std::vector<std::string>& arguments);
  std::optional<CheckResult> write(const std::string& name, const std::string& text);
  std::optional<CheckResult> set_value(const std::string& name, const std::string& value);
  std::optional<CheckResult> wait_until_healthy();
  std::optional<CheckResult> deploy(const std::string& app, const std::string& compose_file);
  std::optional<CheckResult> read_nodes(const std::string& role, std::vector<Node>& nodes);

  // Runs a shell script as a one-off task of a service.
  CommandRun run_task(const std::string& app, const std::string& service, const std::string& script);
  // Polls until `is_done` holds, or fails with its error. Returns whether it held within `limit`.
  Result<bool, aws::ApiError> poll(const std::string& what, Duration limit,
                                   const std::function<Result<bool, aws::ApiError>()>& is_done);

  Duration timeout() const { return timeout_; }
  std::string timeout_flag() const;
  int64_t now_s();  // by AWS's clock
  // Returns whether services can have virtual addresses. The nodes of a lab may share a kernel without IPVS.
  bool has_ipvs();

  const Host& host;
  SelftestCluster& cluster;

 private:
  Duration timeout_;
};

}  // namespace terrace::cluster
