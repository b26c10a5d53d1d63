// One instance of the lab: its wire, its metadata service, its disk, and the processes that a machine would run. The
// hub makes one for each instance that the groups list.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "lab/machine.h"
#include "lab/metadata_service.h"
#include "lab/wires.h"
#include "node/program.h"

namespace terrace::lab {

// What all nodes of a lab have in common.
struct NodeOptions {
  std::string terraced;     // the agent's program
  std::string path;         // PATH of their processes
  bool containers = false;  // each node has a Docker Engine
  std::string preload;      // a folder of image archives, which each engine loads at its first start
};

// Removes what the kernel remembers of containers that have ended with their node.
void forget_containers(const std::string& instance);

class Node final : public Machine {
 public:
  // `name` is the lab's own, "etcd-1". `folder` is made.
  Node(const node::ProgramEffects& effects, Wires& wires, Instance instance, std::string name, std::string folder,
       NodeOptions options);
  ~Node() override;
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  Status<std::string> start(const std::string& account, const std::string& region) override;
  // Starts its processes: the first stage by its user-data, then the agent, again where that ends.
  Status<std::string> boot() override;
  void kill() override;
  Status<std::string> wipe() override;
  bool up() override;
  void set_clock(Duration ahead) override { ahead_ = ahead; }
  Status<std::string> request_reboot() override;
  void announce_termination() override { metadata_.set("meta-data/autoscaling/target-lifecycle-state", "Terminated"); }
  Task<void> poll() override;
  const std::optional<nlohmann::json>& health() const override { return health_; }
  const Instance& instance() const override { return instance_; }
  const std::string& name() const override { return name_; }
  int boots() const override { return boots_; }
  std::string disk() const override { return folder_ + "/disk"; }
  std::string log() const override { return folder_ + "/log"; }

 private:
  Status<std::string> write_tools(const std::string& folder);
  Task<std::optional<nlohmann::json>> ask();

  node::ProgramEffects effects_;
  Wires& wires_;
  Instance instance_;
  std::string name_;
  std::string folder_;
  NodeOptions options_;
  MetadataService metadata_;
  Duration ahead_{0};
  pid_t pid_ = 0;
  int boots_ = 0;
  std::optional<nlohmann::json> health_;
};

}  // namespace terrace::lab
