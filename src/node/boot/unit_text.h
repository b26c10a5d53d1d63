// What the agent and the plan's checks both know of systemd's files.
#pragma once

#include <string>
#include <vector>

namespace terrace::node {

struct UnitLine {
  std::string text;
  size_t number = 0;  // of its first part
};

// Joins continued lines, and leaves out comments.
std::vector<UnitLine> logical_lines(const std::string& text);

// Returns the names of the folders with drop-ins for `unit`, without ".d", the most specific first:
// a-b@c.service, a-b@.service, a-.service and service.
std::vector<std::string> drop_in_names(const std::string& unit);

// Returns whether a script or a command tells systemd to stop or restart Docker or containerd.
bool restarts_docker(const std::string& commands);

}  // namespace terrace::node
