// Waits until a cluster has formed: etcd has a quorum, the nodes have registered, the swarm has a leader, and the load
// balancer has a healthy worker.
#pragma once

#include <functional>
#include <string>
#include <vector>
#include "cluster/cluster_directory.h"
#include "cluster/health/health.h"

namespace terrace::cluster {

inline constexpr std::size_t kConsoleLines = 25;

// Returns whether one of the stacks has a group, or a state that can't be read.
bool has_nodes(const Directory& directory, const std::vector<std::string>& stacks);

class FormationWait {
 public:
  // AWS must be open. Only the nodes of `stacks` and of etcd count.
  FormationWait(Directory& directory, std::vector<std::string> stacks);
  ~FormationWait() { directory_.loop.drop_tasks(); }
  FormationWait(const FormationWait&) = delete;
  FormationWait& operator=(const FormationWait&) = delete;

  // Calls `on_poll` after each reading of the facts.
  Status<> wait(Duration timeout, const std::function<void()>& on_poll);
  // Reads the facts without a wait. Returns whether a group has fewer instances than desired.
  bool lacks_nodes();
  // Returns the ends of the consoles that are worth showing, by node: those of the worst problems first.
  std::vector<std::pair<std::string, std::string>> read_consoles();
  Duration elapsed() const { return directory_.loop.clock().monotonic() - started_; }

  HealthFacts facts;
  Verdict verdict;

 private:
  template <typename T>
  std::optional<T> within(Duration limit, Task<T> task);
  Task<void> end_at(Duration deadline, std::shared_ptr<Event> ended);
  void poll(Duration limit);
  std::string console_end(const std::string& id);

  Directory& directory_;
  std::vector<std::string> stacks_;
  Duration started_;
};

}  // namespace terrace::cluster
