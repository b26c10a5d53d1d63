// The swarm agent's access to etcd and to other nodes. Any node can write any key of etcd, so nothing that is read
// there proves anything. Only a response from the address that AWS lists for a node does.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "node/swarm/swarm.h"

namespace terrace::node {

class SwarmRegistry {
 public:
  struct Key {
    std::string text;
    uint64_t revision = 0;  // of its last change; 0 if it is missing
    bool operator==(const Key&) const = default;
  };
  struct Response {
    Contact contact = Contact::kNone;
    SwarmStatus status;  // set only for kDirect
  };

  virtual ~SwarmRegistry() = default;
  // Read and write kSwarmKey. write_key() returns false if the key was changed after `revision`.
  virtual Task<Result<Key>> read_key() = 0;
  virtual Task<Result<bool>> write_key(std::string text, uint64_t revision) = 0;
  // Returns the entries of the registry.
  virtual Task<Result<std::vector<SwarmPeer>>> nodes() = 0;
  // Publishes this node's status in the registry.
  virtual Task<Status<>> report(SwarmStatus status) = 0;
  // Requests the status of `instance` from its agent at `address`.
  virtual Task<Response> ask(std::string instance, std::string address) = 0;
};

}  // namespace terrace::node
