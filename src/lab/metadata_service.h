// The instance metadata service of one node, version 2 alone (EC2 User Guide, "Use the Instance Metadata Service"): a
// token first, then documents with it. Each node of a lab has one in its own network.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/random.h"
#include "node/runtime/http_server.h"

namespace terrace::lab {

class MetadataService {
 public:
  MetadataService(Loop& loop, Readiness& readiness, Random& random);

  // Serves at `address`, with its port, in the network namespace at `network`.
  Status<> start(const std::string& network, const std::string& address);
  // What stands under /latest/`path`.
  void set(const std::string& path, std::string text) { documents_[path] = std::move(text); }
  // Replaces what stands under meta-data/tags/instance.
  void set_tags(const std::map<std::string, std::string>& tags);

 private:
  node::Page answer(const node::PageRequest& request);

  Random& random_;
  node::HttpServer server_;
  std::map<std::string, std::string> documents_;
  std::set<std::string> tokens_;
};

}  // namespace terrace::lab
