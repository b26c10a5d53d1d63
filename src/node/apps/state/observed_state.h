// The swarm leader's view of the running applications: Docker's services, tasks and nodes, their records, and the
// workers' reports.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/apps/state/record_store.h"
#include "node/apps/tasks/closed_ports.h"
#include "node/apps/tasks/tasks.h"
#include "node/apps/tasks/worker_report.h"
#include "node/runtime/first_seen.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

// Returns the path that lists an application's objects of a kind, such as "/secrets".
std::string stack_path(const std::string& kind, const std::string& app);

Task<Result<DockerView>> read_docker_view(DockerEngine& engine);

class ObservedState {
 public:
  ObservedState(DockerEngine& docker, RecordStore records, const Clock& clock)
      : engine_(docker), records_(std::move(records)), clock_(clock) {}

  // Polls Docker, and then reads the records. After an error the previous state of either stays.
  Task<Status<>> refresh();
  // Reads the workers' reports for the next refresh, and the registry if a node is down. Deletes the reports of nodes
  // that have left the swarm.
  Task<Status<>> read_reports(EtcdClient& etcd, std::string endpoint);

  const DockerView& docker() const { return docker_; }
  const WorkerReports& reports() const { return reports_; }
  std::vector<ServiceView> services(const std::string& app) const;
  const std::map<std::string, std::vector<ServiceView>>& services_by_app() const { return services_; }
  // Returns why no proxy can connect to a service of the application, by service.
  std::map<std::string, std::string> closed_ports(const std::string& app) const;
  std::vector<StoppingTask> stopping(const std::string& app) const;
  // Returns apps_with_unstopped_tasks().
  const std::map<std::string, std::string>& unstopped() const { return unstopped_; }
  bool has_records_in_bucket() const { return records_.is_in_bucket(); }
  // Returns the services that the leader may update in place. An update would disturb a rollout, and run a completed
  // task again. They are valid until the next refresh.
  std::vector<const Service*> updatable_services() const;
  const std::map<std::string, AppRecord>& records() const { return records_.records(); }
  // Returns null if the application has no record.
  const AppRecord* record(const std::string& app) const;

  // Fails if the record has changed since it was read, which means that another node has become the leader.
  Task<Status<>> write_record(const std::string& app, const AppRecord& record) { return records_.write(app, record); }
  Task<Status<>> delete_record(const std::string& app) { return records_.write(app, std::nullopt); }

 private:
  DockerEngine& engine_;
  RecordStore records_;
  const Clock& clock_;
  DockerView docker_;
  WorkerReports reports_;
  std::optional<std::set<std::string>> registered_;  // instances
  FirstSeen strangers_;                              // the keys of the reports whose nodes are not in the swarm
  std::map<std::string, std::vector<ServiceView>> services_;
  ClosedPorts closed_ports_;
  std::map<std::string, std::vector<StoppingTask>> stopping_;  // by application
  std::map<std::string, std::string> unstopped_;
};

}  // namespace terrace::node
