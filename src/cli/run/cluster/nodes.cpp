#include "cli/run/cluster/nodes.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace terrace::cli {

std::optional<std::vector<cluster::Group>> groups_of(Context& context, ClusterAccess& access, const std::string& role) {
  Result<std::vector<cluster::Group>, aws::ApiError> groups =
      context.loop.run(cluster::read_groups(access.aws(), access.values().name, role));
  if (groups) return std::move(*groups);
  access.fail("Reading the cluster's node groups", groups.error());
  return std::nullopt;
}

nlohmann::ordered_json node_json(const cluster::Node& node) {
  return {{"id", node.id},
          {"role", node.role},
          {"private_address", node.private_address},
          {"public_address", node.public_address},
          {"zone", node.zone},
          {"state", node.state},
          {"lifecycle", node.lifecycle},
          {"healthy", node.healthy},
          {"image_id", node.image_id},
          {"instance_type", node.instance_type},
          {"template_version", node.template_version},
          {"launched", node.launched}};
}

int no_nodes(Context& context, ClusterAccess& access, const std::string& role) {
  if (!access.matches_states()) return 1;
  if (!role.empty() && access.stacks().stacks().contains(role) && !access.was_created(role))
    return access.never_created(role);
  return context.fail(
      role.empty() ? "The cluster has no nodes" : "There is no node group " + role,
      role.empty() ? "No node groups exist yet. To create them, run \"terrace up\"."
                   : fmt::format("AWS has no Auto Scaling group {}-{}. To list all nodes, run \"terrace nodes\".",
                                 access.values().name, role));
}

std::string key_path(const std::string& cluster) {
  return "keys/" + cluster + ".pem";
}

void with_identity(Flags& flags, std::string* identity) {
  flags.text("identity", identity, "FILE", "The private key. Defaults to the cluster's key, if it is on this machine.");
}

}  // namespace terrace::cli
