// How the swarm leader talks to nodes about their data disks. Any worker can write etcd, so neither way trusts it.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/result.h"
#include "base/task.h"
#include "records/cluster/swarm.h"

namespace terrace::node {

using DiskAnswers = std::map<std::string, DiskAnswer>;  // by instance

class DiskNodes {
 public:
  virtual ~DiskNodes() = default;
  // Puts these orders into the swarm's state, unless they are there.
  virtual Task<Status<>> order(DiskOrders orders) = 0;
  // Asks each instance at the address that AWS lists. Those that don't respond, or have no answer, are left out.
  virtual Task<DiskAnswers> ask(std::set<std::string> instances) = 0;
};

}  // namespace terrace::node
