// Implements SwarmEngine (swarm_agent.h) with Docker's API.
#pragma once

#include <string>

#include "base/file_system.h"
#include "base/readiness.h"
#include "node/swarm/docker_engine.h"
#include "node/swarm/swarm_agent.h"

namespace terrace::node {

class DockerSwarm final : public SwarmEngine {
 public:
  // `networks` is the address pool for the networks of a new swarm. `record` is the path of the engine's SwarmRecord.
  DockerSwarm(DockerEngine& docker, Readiness& readiness, FileSystem& files, std::string address, std::string networks,
              std::string record)
      : docker_(docker),
        readiness_(readiness),
        files_(files),
        address_(std::move(address)),
        networks_(std::move(networks)),
        record_(std::move(record)) {}

  Task<Result<Engine>> poll(bool confirm) override;
  Task<Status<>> init(bool force) override;
  Task<Status<>> join(std::vector<std::string> addresses, std::string token) override;
  Task<Status<>> leave() override;
  Task<Status<>> change(SwarmEntry entry) override;
  Task<Status<>> remove(std::string entry) override;
  Task<Status<>> set_heartbeat(Duration period) override;
  Result<std::optional<SwarmRecord>> record() override;
  Status<> write_record(const SwarmRecord& record) override;

 private:
  Task<Result<Engine>> read_info();
  Task<Status<>> read_swarm(Engine* engine);
  Task<Status<>> post(std::string path, nlohmann::json body);

  DockerEngine& docker_;
  Readiness& readiness_;
  FileSystem& files_;
  std::string address_;
  std::string networks_;
  std::string record_;
  Engine last_info_;
  int reuses_left_ = 0;  // of last_info_
};

// Returns the prefix length of the networks that are cut from `pool`: a 256th of it, from a /24 to a /20. Each node and
// each task on a network takes one address, so a /24 as the ingress network ends at about 250 nodes.
int subnet_bits(const std::string& pool);

// Parse the responses to GET /info and GET /nodes.
Engine engine_of(const nlohmann::json& info);
std::vector<SwarmEntry> entries_of(const nlohmann::json& nodes);

}  // namespace terrace::node
