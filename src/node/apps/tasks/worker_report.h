// What only a node can see of itself and its tasks. Each node of the swarm writes it to etcd for the swarm leader.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include <nlohmann/json_fwd.hpp>

#include "docker/swarm_node.h"
#include "docker/swarm_task.h"
#include "docker/volume.h"
#include "node/apps/tasks/traffic.h"
#include "records/apps/usage.h"

namespace terrace::node {

inline constexpr const char* kWorkerReports = "terrace/workers/";  // followed by the instance
inline constexpr size_t kMaxReportedVolumes = 1000;
inline constexpr size_t kMaxReportedExits = 50;
inline constexpr size_t kMaxReportedTasks = 200;
inline constexpr size_t kMaxReportedNetworks = 200;
inline constexpr size_t kMaxReportedPorts = 16;  // of one task

struct NodeVolume {
  std::string identity;  // empty if it can't be read or written
  std::string app = {};  // by its label
  bool is_empty = false;
  bool operator==(const NodeVolume&) const = default;
};
using VolumeInventory = std::map<std::string, NodeVolume>;  // by name

// What is wrong with a node's overlay networks, and stays so.
struct OverlayFaults {
  std::set<std::string> unreachable = {};  // the services with a task to which it has no path, by their full names
  std::string unchecked = {};              // why it can't tell
  std::set<std::string> nameless = {};     // the IDs of its own tasks that Docker's DNS lacks
  bool operator==(const OverlayFaults&) const = default;
};

// How many endpoints a node's Docker knows in each network that it has joined: by network, then by the node's address.
using KnownEndpoints = std::map<std::string, std::map<std::string, uint64_t>>;

struct WorkerReport {
  std::map<std::string, std::string> exits;      // exit_cause() of its last exited tasks, by their ids
  std::set<std::string> unserved;                // the hosts for which its proxy has no server
  std::map<std::string, uint64_t> volumes = {};  // their sizes in bytes, rounded, by name
  std::optional<std::string> routes = {};        // Proxy::loaded_routes()
  std::map<std::string, TaskLoad> tasks = {};    // of the running ones, by their ids
  std::optional<NodeLoad> node = {};
  std::optional<VolumeInventory> inventory = {};                    // nullopt unless it is complete
  std::map<std::string, std::set<std::string>> image_volumes = {};  // filled_image_volumes()
  std::map<std::string, std::string> closed_ports = {};  // closed_port_cause() of its public tasks, by their ids
  // Who has ended the tasks of `exits`, once that is known. A leader of 0.4.0 needs the member.
  std::optional<std::map<std::string, Ender>> enders = {};
  std::map<std::string, std::set<int>> open_ports = {};  // the TCP ports of tasks in their first seconds, by their ids
  std::set<std::string> ready = {};                      // see SwarmTask::is_ready
  std::set<std::string> one_address = {};                // the public tasks that listen on only one of their addresses
  std::string disk = {};  // the ID of the data disk that `inventory` was taken from; empty if that is unknown
  std::map<std::string, uint64_t> first_checks = {};  // first_check_delay() in seconds, by task, unless it is 0
  bool has_probe = false;
  OverlayFaults overlay = {};
  KnownEndpoints endpoints = {};
  std::set<std::string> network_owners = {};  // the applications of which its Docker has a network
  std::optional<ProxyTraffic> traffic = {};   // nullopt while it can't count
  std::set<std::string> signalled = {};       // the tasks that its Docker has begun to stop, by their ids
  std::set<std::string> running = {};         // the tasks with a running container, except those of runs
  bool operator==(const WorkerReport&) const = default;
};
using WorkerReports = std::map<std::string, WorkerReport>;  // by instance

std::string to_text(const WorkerReport& report);
// Never fails. Any node can write the key, so each cause is cut to one short line.
WorkerReport parse_worker_report(const std::string& text);

// Returns the sizes of named volumes. They keep two digits, so that a growing volume rarely changes a report.
std::map<std::string, uint64_t> volume_sizes(const std::vector<Volume>& volumes);

// Returns the paths at which a service's tasks have files in anonymous volumes. `service` is its full name.
std::set<std::string> image_volumes_of(const WorkerReports& reports, const std::string& service);

// Returns the instances that are up, and still have a network of the application.
std::set<std::string> instances_with_networks(const std::vector<SwarmNode>& nodes, const WorkerReports& reports,
                                              const std::string& app);

// Returns why an inspected container has exited, or an empty string if Docker knows only its exit code.
std::string exit_cause(const nlohmann::json& container);

}  // namespace terrace::node
