// Finds public services that do not listen on the port of their label, so that no proxy can reach them. A worker reads
// its tasks' sockets from /proc, which sends the program nothing. These are pure functions.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "docker/docker_view.h"
#include "node/apps/tasks/listeners.h"
#include "node/apps/tasks/worker_report.h"

namespace terrace::node {

// Returns why a connection to this address and port would be refused, or an empty string.
std::string closed_port_cause(const std::vector<ListeningSocket>& listeners, const std::string& address, int port);

// Returns the ports that are not only for the container itself.
std::set<int> reachable_ports(const std::vector<ListeningSocket>& listeners);
// Returns SwarmTask::is_ready. `settings` is the container's Config.
bool is_ready_container(const nlohmann::json& settings, const std::set<int>& open_ports);
// Returns how long after its start Docker first checks the container. It is 0 with a start period, or without a check.
Duration first_check_delay(const nlohmann::json& settings);

// The cause of each service whose running tasks all have a closed port, by application and service.
using ClosedPorts = std::map<std::string, std::map<std::string, std::string>>;
ClosedPorts closed_ports_in(const DockerView& docker, const WorkerReports& reports);

// Returns the full names of the public services that a proxy reaches only by chance.
std::set<std::string> services_on_one_address(const DockerView& docker, const WorkerReports& reports);

}  // namespace terrace::node
