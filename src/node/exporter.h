// Serves the metrics of this node and its etcd at the node's address, for a Prometheus that runs on the cluster, and
// the node's status, request logs and runs' output for the swarm's managers. Also writes the list of scrape targets.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "base/log.h"
#include "base/loop.h"
#include "node/runtime/http_server.h"
#include "node/runtime/warn_once.h"
#include "node/swarm/swarm_documents.h"
#include "node/swarm/swarm_registry.h"

namespace terrace::node {

class Exporter {
 public:
  struct Parts {
    Loop& loop;
    Network& network;
    Readiness& readiness;
    FileSystem& files;
    TlsFiles tls;  // client certificate for etcd
    std::string address;
    std::string role;
    std::string targets;  // path of the target list, which etcd nodes do not write
    std::function<std::string()> metrics;
    std::function<std::string()> status;
    HttpServer::SlowAnswer request_logs;
    HttpServer::SlowAnswer run_output;
    HttpServer::SlowAnswer run_input;
    HttpServer::SlowAnswer input_page;
    HttpServer::SlowAnswer volume_paths;
    std::function<Task<Page>()> ingress_address;
    SwarmRegistry& registry;
    Log& log;
  };
  explicit Exporter(Parts parts);
  // Starts serving, unless it already does.
  Status<> listen();
  // Runs until this object is destroyed.
  Task<void> run();

 private:
  Task<Page> page(PageRequest request) const;
  Task<void> read_etcd();
  Task<Status<>> write_targets();

  Parts parts_;
  HttpServer server_;
  std::string etcd_;  // etcd's latest metrics
  bool is_listening_ = false;
  std::string written_;
  Duration targets_due_{0};
  WarnOnce warnings_{parts_.log};
};

// Returns how often a node reads the whole registry for its targets. For workers the interval grows with the number of
// nodes, so that the load on etcd grows only linearly. Prometheus usually runs on an admiral node.
Duration targets_interval(const std::string& role, size_t nodes);

// Returns the scrape targets in the format of Prometheus' file_sd_configs.
std::string targets_text(const std::vector<SwarmPeer>& nodes);

}  // namespace terrace::node
