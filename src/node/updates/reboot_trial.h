// What worked on a node before its reboot must work again before the next node reboots. Until its containers run and
// reach other nodes, the node takes no tasks and no requests, unless it is the only one of its role.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "base/clock.h"
#include "base/file_system.h"
#include "base/log.h"
#include "node/updates/container_probes.h"
#include "records/storage/document.h"

namespace terrace::node {

// How long a node must work after an update. Meanwhile the swarm's leader gives it tasks again.
inline constexpr Duration kUpdateObservation = std::chrono::minutes(2);

struct WorkingParts {
  std::string boot;  // boot_identity()
  int64_t time_s = 0;
  bool is_update = false;
  bool has_substitute = false;  // another node of its role runs containers
  bool starts_containers = false;
  bool reaches_nodes = false;
  bool resolves_services = false;
  bool resolves_outside = false;
  std::set<std::string> routes = {};
  std::set<std::string> services = {};
};
void describe(Fields& fields, WorkingParts& parts);

class RebootTrial {
 public:
  // Continues the trial that the file `path` has from an earlier boot. If the file can't be read, the trial fails.
  RebootTrial(ContainerProbes& probes, FileSystem& files, const Clock& clock, Log& log, std::string path,
              std::string boot);

  // Notes what works now. Call this before the drain.
  Task<Status<>> prepare(bool is_update, bool has_substitute, std::set<std::string> routes);
  // Tries what has not worked again yet. `routes` are those that still exist; nullopt until they are known.
  Task<void> check(std::optional<std::set<std::string>> routes);
  // What an update has broken is still due after the next one. Else a broken node would pass it for all others.
  void end();

  // Returns why the node has not passed, or an empty string.
  const std::string& trouble() const { return trouble_; }
  bool is_prepared() const { return due_ && !is_on(); }
  bool is_for_only_node() const { return is_prepared() && !due_->has_substitute; }
  bool keeps_tasks_away() const { return is_on() && due_->has_substitute && !has_network_; }
  bool keeps_requests_away() const { return is_on() && due_->has_substitute && !due_->routes.empty(); }

 private:
  bool is_on() const { return due_ && due_->boot != boot_; }
  std::string failed_path() const { return path_ + ".failed"; }
  Task<bool> works_before(Task<Status<>> probe);
  Task<Status<>> try_parts(WorkingParts& due);

  ContainerProbes& probes_;
  FileSystem& files_;
  const Clock& clock_;
  Log& log_;
  std::string path_;
  std::string boot_;
  std::optional<WorkingParts> due_;
  bool has_network_ = false;
  std::optional<Duration> works_since_;  // monotonic
  std::string trouble_;
};

}  // namespace terrace::node
