#include "cluster/nodes/role_config.h"

#include <fmt/format.h>
#include "aws/objects.h"
#include "cluster/cluster_lock.h"
#include "cluster/wake_nodes.h"
#include "node/boot/bootstrap.h"

namespace terrace::cluster {

Result<RoleConfig> read_role_config(Directory& directory, const std::string& role) {
  TRY(directory.connect());
  if (!directory.has_stack(role) || !directory.files.exists(directory.folder_of(role) + "/node_variables.tf"))
    return refuse(
        "Unknown role " + role,
        "A role is a stack with nodes, such as etcd, worker or admiral. For example: terrace config show etcd");
  if (!directory.was_created(role)) return Failure{directory.never_created(role)};
  const std::string key = role + "/ignition.json";
  const std::string url = directory.cluster().url_of(key);
  return RoleConfig{url, TRY(directory.query("Reading " + url,
                                             aws::read_object(directory.aws(), directory.bucket("cloudinit"), key)))};
}

Status<> check_same_architecture(const Values& values, const std::string& role, const RoleConfig& config) {
  const std::string type = values.text(role + "_instance_type");
  const Result<node::NodeConfiguration> stored = node::parse_ignition(config.stored ? config.stored->body : "");
  if (type.empty() || !stored.ok() || stored->architecture == architecture_of_type(type)) return {};
  return refuse("A push cannot change the architecture of " + role,
                fmt::format("Its nodes are {1}, and {0}_instance_type is now {2}. Nothing was changed. Run "
                            "\"terrace up -roll {0}\".",
                            role, to_string(stored->architecture), type));
}

Status<> apply_config_now(Directory& directory, const std::string& role) {
  TRY(directory.connect());
  TRY(directory.check_session_lock());
  const Cluster& cluster = directory.cluster();
  ClusterLock lock(cluster, directory.reporter);
  TRY(lock.acquire("config push -now"));
  const RoleConfig config = TRY(read_role_config(directory, role));
  if (!config.stored)
    return refuse("The configuration does not exist",
                  config.url + " is missing. To create it, run \"terrace config push\" without -now.");
  const std::string version = node::node_configuration_version(config.stored->body);
  TRY(cluster.write(kApplyRequest.of(role), {version}));
  if (role == "etcd") wake_etcd_nodes(cluster);
  directory.reporter.say(fmt::format("The nodes of {} will apply configuration {} within a minute.", role, version));
  directory.reporter.say(
      "Changes of Docker, containerd and the mounts wait for each node's reboot. \"terrace status\" lists them.");
  return {};
}

}  // namespace terrace::cluster
