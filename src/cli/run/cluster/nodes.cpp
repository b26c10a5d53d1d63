#include "cli/run/cluster/nodes.h"

#include <nlohmann/json.hpp>

namespace terrace::cli {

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

void with_identity(Flags& flags, std::string* identity) {
  flags.text("identity", identity, "FILE", "The private key. Defaults to the cluster's key, if it is on this machine.");
}

}  // namespace terrace::cli
