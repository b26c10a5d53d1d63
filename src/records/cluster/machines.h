// The registry of nodes. Each writes its entry to etcd, and the leader publishes all of them in the bucket.
#pragma once

#include <map>
#include <string>
#include <vector>
#include "records/cluster/node_condition.h"
#include "records/cluster/swarm.h"
#include "records/cluster/updates.h"

namespace terrace::inline records {

struct Machine {
  std::string id;  // of the instance
  std::string address;
  // env, platform, provider, region, role, zone; containers where the node is to run some: "joining", then "active"
  std::map<std::string, std::string> metadata;
  SwarmStatus swarm = {};
  bool restarted = false;     // its agent started again a moment ago, before its earlier registration had expired
  int64_t clock_ahead_s = 0;  // of AWS's clock, rounded to minutes; negative where it is behind
  NodeCondition condition = {};
  int64_t booted = 0;  // when its agent first ran after the last boot; 0 if stored before 0.4.0
  NodeVersions versions = {};
  bool operator==(const Machine&) const = default;
};

using Machines = std::vector<Machine>;

// Returns an empty string if its metadata has none.
std::string role_of(const Machine& machine);

void describe(Fields& fields, Machine& machine);
// Writes them sorted by role and id.
void describe(Fields& fields, Machines& machines);

}  // namespace terrace::inline records
