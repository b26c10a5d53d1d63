// Collects the proxies' lines on public requests. Any container can reach a worker's port, but not etcd. So the swarm
// leader stores its LogRequest in etcd under a random name, and asks each worker for the lines of that name.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/random.h"
#include "node/apps/tasks/tasks.h"
#include "node/etcd/etcd_client.h"
#include "node/runtime/http_server.h"
#include "node/swarm/docker_engine.h"
#include "records/logs.h"

namespace terrace::node {

inline constexpr const char* kRequestLogsPath = "/requests";

// The worker's side.
Task<Page> serve_request_logs(DockerEngine& docker, EtcdClient& etcd, std::vector<std::string> endpoints,
                              std::string instance, PageRequest asked);

// The swarm leader's side.
class RequestLogs {
 public:
  RequestLogs(Loop& loop, Network& network, Random& random, EtcdClient& etcd, std::string endpoint)
      : loop_(loop), network_(network), random_(random), etcd_(etcd), endpoint_(std::move(endpoint)) {}

  // The response's error names the workers that have not answered.
  Task<LogResponse> collect(LogRequest request, DockerView docker);

 private:
  struct Collection;
  Task<void> ask_next(Collection* collection);

  Loop& loop_;
  Network& network_;
  Random& random_;
  EtcdClient& etcd_;
  std::string endpoint_;
};

// Replaces each "SERVICE@ADDRESS" by the name of the task that had the address at that time, if Docker still lists it.
void name_tasks(const DockerView& docker, const std::string& app, std::vector<LogLine>* lines);

}  // namespace terrace::node
