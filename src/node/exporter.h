// Serves the metrics of this node and its etcd at the node's address, for a Prometheus that runs on the cluster. Also
// writes the list of scrape targets.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "base/log.h"
#include "base/loop.h"
#include "node/runtime/http_server.h"
#include "node/runtime/warn_once.h"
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
    TlsFiles tls;  // client certificate for etcd
    std::string address;
    bool has_etcd;
    std::string targets;  // path of the target list; may be empty
    std::function<std::string()> metrics;
    std::function<std::vector<SwarmPeer>()> nodes;
    Log& log;
  };
  explicit Exporter(Parts parts);
  // Runs until this object is destroyed.
  Task<void> run();

 private:
  Page page(const PageRequest& request) const;
  Task<void> read_etcd();
  Status<std::string> write_targets();

  Parts parts_;
  HttpServer server_;
  std::string etcd_;  // etcd's latest metrics
  std::string written_;
  WarnOnce warnings_{parts_.log};
};

// Returns the scrape targets in the format of Prometheus' file_sd_configs.
std::string targets_text(const std::vector<SwarmPeer>& nodes);

}  // namespace terrace::node
