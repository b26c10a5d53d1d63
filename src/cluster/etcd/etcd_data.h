// Finds the etcd nodes that have no data, and so may be terminated without a quorum. A node writes its report to the
// bucket before it starts etcd for the first time.
#pragma once

#include <set>
#include <string>

#include "cluster/cluster.h"
#include "cluster/health/health_facts.h"

namespace terrace::cluster {

struct EtcdData {
  bool is_blank = false;              // no node has ever written to the bucket
  std::set<std::string> empty_nodes;  // instances that are known to have no data
};

// `facts` has etcd's group and the reports. A node is not empty if anything that could name it is unreadable.
Result<EtcdData> read_etcd_data(const Cluster& cluster, const HealthFacts& facts);

}  // namespace terrace::cluster
