// How systemd starts dockerd: its flags, its variables and its file of settings.
#pragma once

#include <string>
#include <vector>

#include "cluster/node_config/environment.h"

namespace terrace::cluster::node_config {

inline constexpr const char* kDaemonJson = "/etc/docker/daemon.json";

struct DockerFlag {
  std::string name;  // the long one, without dashes; empty for a word that is no flag
  std::string value;
  Place place;
  bool has_next_word = false;  // as its value
};

struct DockerStart {
  std::vector<DockerFlag> flags;
  GivenValues variables;
  NodeFile settings;  // daemon.json, or the file of --config-file

  // Returns the last value of a flag, or an empty string.
  std::string value_of(const std::string& flag) const;
};

// Warns if the command is not dockerd.
DockerStart docker_start(NodeFiles& files, std::vector<Problem>& all);

}  // namespace terrace::cluster::node_config
