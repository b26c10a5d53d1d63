// A node of the swarm, as GET /nodes lists it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "docker/task_spec.h"

namespace terrace::inline docker {

struct SwarmNode {
  enum class State : uint8_t { kUnknown, kReady, kDown };
  enum class Availability : uint8_t { kActive, kPause, kDrain };

  std::string id = {};
  std::string instance = {};  // these two are labels, and empty until the leader has set them
  std::string role = {};
  Labels labels = {};
  Resources size = {};
  State state = State::kUnknown;
  Availability availability = Availability::kActive;
  std::string address = {};
  std::string hostname = {};
  std::string os = {};
  std::string architecture = {};  // such as "x86_64"
  Labels engine_labels = {};
  uint64_t engine_version = 0;  // such as 28
  bool is_promoted = false;     // it is to be a manager
  bool is_manager = false;
  bool is_reachable = false;  // as a manager
  bool is_leader = false;
  std::string manager_address = {};  // without the port
  uint64_t version = 0;
  nlohmann::json spec = nlohmann::json::object();  // as Docker sent it, for updates

  // Returns whether the swarm has a recent heartbeat of the node.
  bool is_up() const { return state == State::kReady; }
  bool is_down() const { return state == State::kDown; }
  bool is_schedulable() const { return availability == Availability::kActive && is_up(); }
  bool is_drained() const { return availability == Availability::kDrain; }
  const std::string& display_name() const { return instance.empty() ? hostname : instance; }
  const std::string& advertised_address() const { return is_manager ? manager_address : address; }
};

SwarmNode parse_node(const nlohmann::json& object);
std::vector<SwarmNode> parse_nodes(const nlohmann::json& list);

}  // namespace terrace::inline docker
