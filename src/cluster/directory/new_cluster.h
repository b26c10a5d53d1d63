// `terrace new`: writes a cluster directory from the platform that the binary carries.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/embedded.h"
#include "base/file_system.h"
#include "base/network.h"
#include "base/task.h"
#include "cluster/directory/agent_archives.h"
#include "diag/diagnostic.h"

namespace terrace::cluster {

// The files of platform/ as the binary carries them, with paths such as "stacks/vpc/main.tf" and "cluster/Makefile".
std::span<const EmbeddedFile> platform_files();

struct NewCluster {
  std::string directory;  // where; made if it is not there
  std::string name;       // the cluster's: prefix of buckets, roles and groups
  std::string region;
  std::vector<std::string> allow_ssh_cidrs;  // empty: SSH stays closed
  AgentArchives agents;
  std::map<std::string, std::string> values = {};  // further expressions for cluster.tfvars, by variable
};

// What is wrong with a new cluster's name, which AWS gets in the names of buckets, roles, load balancers, databases,
// groups, parameters and the trail.
std::optional<std::string> cluster_name_problem(std::string_view name);

// What is wrong with a region's name. One that this version does not know, but that is formed like one, may be new.
std::optional<std::string> region_problem(std::string_view region);

// A block that may reach the nodes' port 22: the text itself, with /32 behind a plain address; or what is wrong with
// it.
Result<std::string, std::string> ssh_block(std::string_view text);

// Which values the places of a file of the platform get: "@CLUSTER_NAME@" and its like, by their text.
using Placeholders = std::vector<std::pair<std::string, std::string>>;
std::string filled(std::string text, const Placeholders& values);

// Refuses a wrong name, and a directory that already holds a cluster or anything else.
Diagnostics check_new_cluster(FileSystem& files, const NewCluster& cluster);

// Writes stacks/, modules/, nodes/ and the cluster's own files, cluster.tfvars last; what an interrupted run left is
// completed. Gives the paths written, relative to
// the directory.
Checked<std::vector<std::string>> write_cluster(FileSystem& files, const NewCluster& cluster);

// The operator's own public IPv4 address, asked of https://checkip.amazonaws.com; nullopt where nothing answers with
// one.
Task<std::optional<std::string>> find_public_address(Network& network);

}  // namespace terrace::cluster
