// Repairs what Docker leaves wrong in the kernel, on a node that runs tasks:
// - A VXLAN interface in the node's own namespace. Docker has one there only for a moment. If it ends in that moment,
//   it can never set up that network again (moby/libnetwork#1765).
// - A network without its permanent entry for a peer. The kernel forgets a learned one after five idle minutes
//   (moby/moby#53663). What a packet has taught it may be outdated, so the peer's node is always taken from Docker.
// It also reports the tasks without a name. Docker keeps a container's service only in memory until its start (create
// in moby's cluster/executor/container/adapter.go), and forgets it in a restart. And it counts the endpoints that
// Docker knows, so that the swarm leader can compare the nodes.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "base/loop.h"
#include "node/apps/tasks/worker_report.h"
#include "node/runtime/first_seen.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

class OverlayKeeper {
 public:
  struct Parts {
    Loop& loop;
    DockerEngine& docker;
    Processes& processes;
    FileSystem& files;
    Log& log;
    std::string root;     // of the node's file system
    std::string address;  // this node's
  };
  explicit OverlayKeeper(Parts parts) : parts_(std::move(parts)) {}

  // Runs passes for ever.
  Task<void> run();
  const OverlayFaults& faults() const { return faults_; }
  const KnownEndpoints& endpoints() const { return endpoints_; }

 private:
  struct BrokenPath {
    std::string key;
    std::string service;              // empty for an endpoint that is no task
    std::vector<std::string> repair;  // a command; empty if none is known
  };
  struct Findings {
    std::vector<BrokenPath> paths;
    std::set<std::string> nameless;  // the IDs of tasks
  };
  Task<void> pass();
  Task<Status<>> remove_leftovers();
  Task<Status<>> count_endpoints(std::vector<DirectoryEntry> namespaces);
  Task<Status<>> check_paths(std::vector<DirectoryEntry> namespaces);
  Task<Status<>> check_network(std::string name, Findings& found);
  Task<Result<nlohmann::json>> network_of(std::string name);
  Task<Result<nlohmann::json>> call(std::vector<std::string> words);

  Parts parts_;
  OverlayFaults faults_;
  KnownEndpoints endpoints_;
  FirstSeen leftovers_;  // by name and index
  FirstSeen broken_;     // by BrokenPath::key
  FirstSeen failing_;    // its checks
  Status<> paths_checked_;
  Duration next_path_check_{0};  // monotonic
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
