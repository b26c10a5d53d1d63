#include "cli/run/cluster/ssh_route.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "base/own_process.h"
#include "base/stream.h"
#include "base/text.h"
#include "cluster/aws_cli.h"
#include "cluster/may_change.h"
#include "cluster/secrets/stored_key.h"

namespace terrace::cli {

namespace {

bool is_reachable(const cluster::Node& node) {
  return node.state == "running" || (node.state.empty() && node.in_service());
}

Result<cluster::Node> find_ssh_node(cluster::Directory& directory, const std::string& wanted) {
  const std::vector<cluster::Group> groups = TRY(directory.groups());
  if (const cluster::Node* node = choose_node(groups, wanted)) return *node;
  const bool is_role = std::ranges::count(groups, wanted, &cluster::Group::role) > 0;
  if (groups.empty() || (!is_role && directory.has_stack(wanted))) return Failure{cluster::no_nodes(directory, wanted)};
  return cluster::refuse(is_role ? "No node of " + wanted + " is running" : "There is no node " + wanted,
                         fmt::format("To list all nodes, run \"terrace nodes\". The roles are: {}.", roles_of(groups)));
}

// Returns ssh's ProxyCommand for a node.
Result<std::string> tunnel_command(Context& context, cluster::Directory& directory, const cluster::Node& node) {
  nlohmann::json params;
  params["Filters"][0] = {{"Name", "vpc-id"}, {"Values", nlohmann::json::array({node.vpc_id})}};
  params["Filters"][1] = {{"Name", "state"}, {"Values", nlohmann::json::array({"create-complete"})}};
  const aws::ApiResult found =
      context.loop.run(directory.aws().client().call_all("ec2", "DescribeInstanceConnectEndpoints", std::move(params)));
  if (!found) return Failure{cluster::request_failed("Reading the Instance Connect Endpoint", found.error())};
  if (list_at(*found, "InstanceConnectEndpoints").empty())
    return cluster::refuse(
        "The cluster has no Instance Connect Endpoint",
        "cluster.tfvars sets ssh_tunnel, but that change has not been applied. Run \"terrace up etcd\".");
  if (find_program(context.environment.get("PATH"), "aws").empty())
    return cluster::refuse("The AWS CLI is not installed",
                           "With ssh_tunnel, ssh connects through the AWS CLI. Install version 2 of the AWS CLI.");
  const std::string endpoint = text_at(found->at("InstanceConnectEndpoints")[0], "InstanceConnectEndpointId");
  const cluster::Values& values = directory.values();
  std::string command = cluster::aws_command("ec2-instance-connect open-tunnel", values.region, values.profile) +
                        cluster::aws_option("instance-id", node.id) +
                        cluster::aws_option("instance-connect-endpoint-id", endpoint);
  RE2::GlobalReplace(&command, "%", "%%");  // ssh expands the others
  return command;
}

// Only a lab's QEMU machines with a real image run sshd.
Status<> require_sshd_in_lab(Context& context, const cluster::Node& node, const Arguments& command) {
  constexpr int kSshPort = 22;
  const SocketAddress to{node.private_address, kSshPort};
  if (context.loop.run(connect_stream(context.network, to, std::chrono::seconds(3))).ok()) return {};
  std::string line = command.empty() ? "sh" : joined(command, " ");
  if (line.starts_with("sudo ")) line.erase(0, line.find(' ') + 1);
  return cluster::refuse(
      fmt::format("The lab's node {} does not accept ssh", node.id),
      fmt::format("The nodes of a lab run no sshd. Run this outside of the lab instead:\nterrace lab exec -node={} {}",
                  node.id, line));
}

}  // namespace

Result<SshRoute> find_ssh_route(Context& context, cluster::Directory& directory, const std::string& wanted,
                                std::string identity, const Arguments& command) {
  const cluster::Node node = TRY(find_ssh_node(directory, wanted));
  // Nothing listens at the public addresses of a lab.
  const bool is_in_lab = !context.environment.get("TERRACE_IN_LAB").empty();
  SshRoute route{node, is_in_lab || node.public_address.empty() ? node.private_address : node.public_address, {}};
  if (route.host.empty())
    return cluster::refuse("The node has no address", node.id + " is " + node.state + ". Wait until it is running.");
  if (is_in_lab) TRY(require_sshd_in_lab(context, node, command));
  const std::string key = cluster::key_path(directory.values().name);
  if (identity.empty() && context.files.exists(key)) identity = key;
  if (identity.empty() && context.files.exists(key + ".pub"))
    context.terminal.print_error(
        "The cluster's SSH key is not on this machine. To download it, run \"terrace keys fetch\".\n");
  if (!identity.empty()) route.options = {"-i", identity};
  route.is_tunnel = directory.values().flag("ssh_tunnel");
  if (route.is_tunnel) {
    const std::string tunnel = TRY(tunnel_command(context, directory, node));
    route.options.insert(route.options.end(), {"-o", "ProxyCommand=" + tunnel});
    route.host = node.id;  // a private address is used again, by a node with another host key
  }
  return route;
}

Arguments ssh_forward_options(int port, const std::string& target) {
  return {"-o", "ExitOnForwardFailure=yes", "-L", fmt::format("127.0.0.1:{}:{}", port, target)};
}

bool is_port(int number) {
  constexpr int kMaxPort = 65535;
  return number >= 1 && number <= kMaxPort;
}

const cluster::Node* choose_node(const std::vector<cluster::Group>& groups, const std::string& wanted) {
  for (const cluster::Group& group : groups) {
    for (const cluster::Node& node : group.nodes) {
      const bool is_named = node.id == wanted || node.private_address == wanted || node.public_address == wanted;
      if (is_named || (group.role == wanted && is_reachable(node))) return &node;
    }
  }
  return nullptr;
}

std::string roles_of(const std::vector<cluster::Group>& groups) {
  std::string roles;
  for (const cluster::Group& group : groups) roles += (roles.empty() ? "" : ", ") + group.role;
  return roles;
}

}  // namespace terrace::cli
