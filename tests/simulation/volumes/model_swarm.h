// Docker's scheduler and the workers' disks. A task goes to any node that its constraints allow, and gets an empty
// volume where there is none.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "docker/docker_view.h"
#include "node/apps/tasks/worker_report.h"
#include "simulation/volumes/judge.h"

namespace terrace::simulation {

class ModelSwarm {
 public:
  ModelSwarm(Scenario& scenario, Judge& judge) : scenario_(scenario), judge_(judge) {}

  std::string new_instance();
  void join(const std::string& instance, const std::string& zone);
  void stop_docker(const std::string& instance);
  void add_worker(const std::string& zone);
  // Its group launches another in the same zone.
  void replace_worker(const std::string& instance);
  // A new swarm has the same workers, without services and without the labels of holds.
  void rebuild();

  void put_service(const nlohmann::json& spec);
  void remove_services(const std::string& app, const nlohmann::json& kept);
  // Starts and stops tasks. Each that runs reads and writes its volumes.
  void schedule();
  // Runs one task of the service to its end. Returns false if no node meets the constraints.
  bool run_once(const docker::Service& service, const std::vector<std::string>& constraints);
  bool has_all_tasks(const std::string& app) const;
  void report_volumes(const std::string& instance, const std::string& identity);
  void report_volumes();

  int64_t now = 1'000'000;
  docker::DockerView docker;
  node::WorkerReports reports;
  std::map<std::string, Files> disks;  // the mounted ones, by instance
  std::set<std::string> terminated;

 private:
  std::string pick_node(const docker::Service& service, const std::vector<std::string>& constraints);
  void schedule_service(const docker::Service& service);
  void use_volumes(const docker::Service& service, const std::vector<std::string>& instances, bool is_complete);

  Scenario& scenario_;
  Judge& judge_;
  std::set<std::string> open_jobs_;
  int instances_ = 0;
};

}  // namespace terrace::simulation
