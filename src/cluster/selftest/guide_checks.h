// The checks of `terrace selftest` that do with an application what docs/start/getting-started.md does, by its
// commands.
#pragma once

#include <optional>
#include <string>

#include "cluster/selftest/selftest_steps.h"

namespace terrace::cluster {

class GuideChecks {
 public:
  explicit GuideChecks(SelftestSteps& steps) : steps_(steps) {}

  // These return why this machine can't build, or can't import and copy; or nullopt if it can.
  std::optional<std::string> docker_problem() const;
  std::optional<std::string> restic_problem() const;

  CheckResult build();
  CheckResult secret();
  CheckResult query();
  CheckResult import();
  CheckResult copy();
  CheckResult backup();
  CheckResult trial();
  CheckResult restore();

  // Removes the application and its volume, so that their worker can be replaced.
  std::optional<CheckResult> remove();

 private:
  std::optional<CheckResult> deploy(bool has_secret);
  // Runs a script in a task of the application. Fails with `complaint` unless a line of its output is `wanted`.
  std::optional<CheckResult> prints(const std::string& script, const std::string& wanted, const char* complaint);

  SelftestSteps& steps_;
  bool is_built_ = false;
  bool is_deployed_ = false;
  std::string backup_;  // its ID
};

}  // namespace terrace::cluster
