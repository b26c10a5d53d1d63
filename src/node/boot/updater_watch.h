// Finds an updater that gets nowhere: it gives no clear answer, does not reach its server, or never ends a download.
#pragma once

#include <optional>
#include <string>

#include "base/clock.h"
#include "node/boot/updaters.h"

namespace terrace::node {

class UpdaterWatch {
 public:
  // `now` is monotonic. `should_update` is false for a node whose updates are turned off.
  void observe(const Result<UpdaterStatus>& status, bool should_update, Duration now);
  // One line, or empty.
  const std::string& problem() const { return problem_; }

 private:
  std::optional<Duration> unclear_since_;
  std::optional<Duration> first_fetch_;  // since a release was last staged
  Duration last_fetch_{0};
  std::string checked_;
  Duration checked_at_{0};
  std::string problem_;
};

}  // namespace terrace::node
