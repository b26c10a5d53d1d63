// Collects the proxies' lines on public requests from the workers. Runs on the swarm leader.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/random.h"
#include "node/apps/tasks/tasks.h"
#include "node/etcd/etcd_client.h"
#include "records/apps/logs.h"

namespace terrace::node {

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
