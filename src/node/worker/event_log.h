// Follows Docker's events, to tell whether a container has ended by itself. Docker keeps only its last 256 events, and
// none across its restart. So a missing `kill` counts only where no event can be missing.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "base/clock.h"
#include "docker/swarm_task.h"

namespace terrace::node {

// Its times are wall times.
class EventLog {
 public:
  // Returns the path that lists the next events. They begin with the last known one, unless there is a gap.
  std::string next_path(Duration now) const;
  // Takes the lines of that response.
  void add(const std::string& lines, Duration now);

  Ender ender_of(const std::string& container, Duration started, Duration finished) const;
  // Returns the tasks that have got a signal, and have not ended.
  std::set<std::string> signalled_tasks() const;

 private:
  struct Container {
    std::string task = {};
    bool is_signalled = false;
    std::optional<Duration> complete_since = {};  // of the log, when the container died
    Duration seen{0};
  };

  std::optional<Duration> last_;  // of the last event
  Duration complete_since_{0};
  std::map<std::string, Container> containers_;  // by ID
};

}  // namespace terrace::node
