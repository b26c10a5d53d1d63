// Tries whether containers work on this node. Each error is a sentence about the node, without its period.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/readiness.h"
#include "node/runtime/http_server.h"
#include "node/swarm/docker_engine.h"

namespace terrace::node {

// Docker does not tell a node the addresses that the others have in the network ingress, so each serves its own.
inline constexpr const char* kIngressPath = "/ingress";

class ContainerProbes {
 public:
  virtual ~ContainerProbes() = default;
  // Runs a container.
  virtual Task<Status<>> start_container() = 0;
  // Connects through each overlay network of this node to another node.
  virtual Task<Status<>> reach_other_nodes() = 0;
  // Looks up the services of each overlay network, as a container of this node in it does.
  virtual Task<Status<>> resolve_services() = 0;
  // Looks up a name outside of the swarm in the same way.
  virtual Task<Status<>> resolve_outside() = 0;
  // Sends a request for a route, such as "shop.example.com/api", through this node's proxy.
  virtual Task<Status<>> request(std::string route) = 0;
  // Returns for each service why its newest task on this node does not run, or an empty string if it does. Leaves out
  // those whose task was stopped, or created before `since_s`.
  virtual Task<Result<std::map<std::string, std::string>>> services(int64_t since_s) = 0;
};

class DockerProbes final : public ContainerProbes {
 public:
  DockerProbes(DockerEngine& docker, Network& network, Readiness& readiness, std::string root, std::string address,
               std::string outside_name)
      : docker_(docker),
        network_(network),
        readiness_(readiness),
        root_(std::move(root)),
        address_(std::move(address)),
        outside_name_(std::move(outside_name)) {}

  Task<Status<>> start_container() override;
  Task<Status<>> reach_other_nodes() override;
  Task<Status<>> resolve_services() override;
  Task<Status<>> resolve_outside() override;
  Task<Status<>> request(std::string route) override;
  Task<Result<std::map<std::string, std::string>>> services(int64_t since_s) override;
  Task<Page> ingress_address();

 private:
  struct JoinedNetwork {
    nlohmann::json network;  // as Docker describes it
    std::string sandbox;     // a network namespace of this node in it; empty if there is none
  };
  Task<Result<JoinedNetwork>> inspect(std::string id);
  Task<Result<std::vector<JoinedNetwork>>> networks_of_containers();
  Task<bool> resolves(std::string sandbox, std::string name);
  Task<Result<std::vector<std::string>>> ingress_peers(nlohmann::json network);
  Task<Status<>> try_network(JoinedNetwork joined);
  Task<Result<std::string>> sandbox_in(nlohmann::json network);

  DockerEngine& docker_;
  Network& network_;
  Readiness& readiness_;
  std::string root_;
  std::string address_;  // of this node
  std::string outside_name_;
};

}  // namespace terrace::node
