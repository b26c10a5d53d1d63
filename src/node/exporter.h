// Metrics for a Prometheus that runs on the cluster: this node's own and those of its etcd, at the node's address, and
// a list of all nodes for it to read. node/containers.cpp makes one.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "base/log.h"
#include "base/loop.h"
#include "node/runtime/complaints.h"
#include "node/runtime/http_server.h"
#include "node/swarm/swarm.h"

namespace terrace::node {

inline constexpr int kExporterPort = 9978;

class Exporter {
 public:
  struct Parts {
    Loop& loop;
    Network& network;
    Readiness& readiness;
    FileSystem& files;
    TlsFiles tls;  // what etcd wants to see
    std::string address;
    bool has_etcd;
    std::string targets;  // the list's path; empty for none
    std::function<std::string()> metrics;
    std::function<std::vector<SwarmPeer>()> nodes;
    Log& log;
  };
  explicit Exporter(Parts parts);
  // For as long as this lives.
  Task<void> run();

 private:
  Page page(const PageRequest& request) const;
  Task<void> read_etcd();
  Status<std::string> write_targets();

  Parts parts_;
  HttpServer server_;
  std::string etcd_;  // what it said last
  std::string written_;
  Complaints complaints_{parts_.log};
};

// As Prometheus' file_sd_configs read it.
std::string targets_text(const std::vector<SwarmPeer>& nodes);

}  // namespace terrace::node
