// nodes: the instances of the cluster's groups, with their addresses. ssh: a shell on one of them.
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "base/json_fields.h"
#include "base/own_process.h"
#include "base/process_setup.h"
#include "base/stream.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster/nodes.h"
#include "cli/views/table.h"
#include "cluster/aws_cli.h"
#include "cluster/console.h"
#include "cluster/may_change.h"
#include "cluster/secrets/stored_key.h"

namespace terrace::cli {

namespace {

std::string roles_of(const std::vector<cluster::Group>& groups) {
  std::string roles;
  for (const cluster::Group& group : groups) roles += (roles.empty() ? "" : ", ") + group.role;
  return roles;
}

bool is_reachable(const cluster::Node& node) {
  return node.state == "running" || (node.state.empty() && node.in_service());
}

// The node that `wanted` means: an instance id or address, or the oldest running node of a role.
const cluster::Node* choose(const std::vector<cluster::Group>& groups, const std::string& wanted) {
  for (const cluster::Group& group : groups) {
    for (const cluster::Node& node : group.nodes) {
      bool named = node.id == wanted || node.private_address == wanted || node.public_address == wanted;
      if (named || (group.role == wanted && is_reachable(node))) return &node;
    }
  }
  return nullptr;
}

// An instance that has left its group keeps its console for a while, so an id need not be in a group.
int show_console(Context& context, ClusterAccess& access, std::string id, bool json) {
  if (!id.starts_with("i-")) {
    const Result<std::vector<cluster::Group>> groups = access.groups();
    if (!context.check(groups)) return 1;
    const cluster::Node* node = choose(*groups, id);
    if (node == nullptr || id.empty())
      return context.fail(fmt::format("There is no node \"{}\"", id),
                          "-console takes an instance ID, an address or a role. To list them, run \"terrace nodes\".");
    id = node->id;
  }
  const Result<std::string, aws::ApiError> console = context.loop.run(cluster::read_console(access.aws(), id));
  if (!console && console.error().code.starts_with("InvalidInstanceID."))
    return context.fail(fmt::format("There is no node \"{}\"", id),
                        fmt::format("EC2 has no such instance in {}. To list the nodes, run \"terrace nodes\".",
                                    access.values().region));
  if (!console) return context.fail(cluster::request_failed("Reading the console of " + id, console.error()));
  if (json) {
    context.print(json_text(nlohmann::ordered_json{{"id", id}, {"output", *console}}, 2) + "\n");
  } else if (console->empty()) {
    context.terminal.print_error(fmt::format("EC2 has no console output of {} yet. Try again in a minute.\n", id));
  } else {
    context.print(*console + (console->ends_with('\n') ? "" : "\n"));
  }
  return 0;
}

// Returns ssh's ProxyCommand for a node. Prints the error and returns nullopt if there is no way through a tunnel.
std::optional<std::string> tunnel_command(Context& context, ClusterAccess& access, const cluster::Node& node) {
  nlohmann::json params;
  params["Filters"][0] = {{"Name", "vpc-id"}, {"Values", nlohmann::json::array({node.vpc_id})}};
  params["Filters"][1] = {{"Name", "state"}, {"Values", nlohmann::json::array({"create-complete"})}};
  const aws::ApiResult found =
      context.loop.run(access.aws().client().call_all("ec2", "DescribeInstanceConnectEndpoints", std::move(params)));
  if (!found) {
    context.fail(cluster::request_failed("Reading the Instance Connect Endpoint", found.error()));
  } else if (list_at(*found, "InstanceConnectEndpoints").empty()) {
    context.fail("The cluster has no Instance Connect Endpoint",
                 "cluster.tfvars sets ssh_tunnel, but that change has not been applied. Run \"terrace up etcd\".");
  } else if (find_program(context.environment.get("PATH"), "aws").empty()) {
    context.fail("The AWS CLI is not installed",
                 "With ssh_tunnel, ssh connects through the AWS CLI. Install version 2 of the AWS CLI.");
  } else {
    const std::string endpoint = text_at(found->at("InstanceConnectEndpoints")[0], "InstanceConnectEndpointId");
    std::string command =
        cluster::aws_command("ec2-instance-connect open-tunnel", access.values().region, access.values().profile) +
        cluster::aws_option("instance-id", node.id) + cluster::aws_option("instance-connect-endpoint-id", endpoint);
    RE2::GlobalReplace(&command, "%", "%%");  // ssh expands the others
    return command;
  }
  return std::nullopt;
}

// Only a lab's QEMU machines with a real image run sshd. Prints the error and returns false for any other node.
bool accepts_ssh_in_lab(Context& context, const cluster::Node& node, const Arguments& command) {
  constexpr int kSshPort = 22;
  const SocketAddress to{node.private_address, kSshPort};
  if (context.loop.run(connect_stream(context.network, to, std::chrono::seconds(3))).ok()) return true;
  std::string line = command.empty() ? "sh" : fmt::format("{}", fmt::join(command, " "));
  if (line.starts_with("sudo ")) line.erase(0, line.find(' ') + 1);
  return context.refuse(
      fmt::format("The lab's node {} does not accept ssh", node.id),
      fmt::format("The nodes of a lab run no sshd. Run this outside of the lab instead:\nterrace lab exec -node={} {}",
                  node.id, line));
}

}  // namespace

int nodes_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("nodes [options] [ROLE]", "Lists the cluster's nodes, or those of one role.");
  std::optional<std::string> console;
  flags.call(
      "console", [&](std::string id) { console = std::move(id); }, "ID",
      "Print the console output of this instance instead, without control characters. It shows why a node "
      "does not boot.");
  flags.boolean("json", &json, "Print the result as JSON.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (rest.size() > (console ? 0 : 1))
    return context.fail("Too many command line arguments", "Usage: terrace nodes [-json] [ROLE | -console ID]");
  ClusterAccess access(context);
  if (!context.check(access.connect())) return 1;
  if (console) return show_console(context, access, *console, json);
  std::string role = rest.empty() ? "" : rest[0];
  const Result<std::vector<cluster::Group>> groups = access.groups(role);
  if (!context.check(groups)) return 1;
  if (json) {
    nlohmann::ordered_json list = nlohmann::ordered_json::array();
    for (const cluster::Group& group : *groups) {
      for (const cluster::Node& node : group.nodes) list.push_back(node_json(node));
    }
    context.print(json_text(list, 2) + "\n");
    return 0;
  }
  if (groups->empty()) return context.fail(cluster::no_nodes(access, role));
  std::vector<std::vector<std::string>> rows = {
      {"ID", "ROLE", "PRIVATE", "PUBLIC", "ZONE", "TYPE", "STATE", "AGE", "IMAGE"}};
  int64_t now = whole_seconds(context.clock.wall());
  for (const cluster::Group& group : *groups) {
    for (const cluster::Node& node : group.nodes) {
      rows.push_back({node.id, node.role, node.private_address.empty() ? "-" : node.private_address,
                      node.public_address.empty() ? "-" : node.public_address, node.zone, node.instance_type,
                      node.in_service() ? node.lifecycle : node.lifecycle + (node.healthy ? "" : ", unhealthy"),
                      age_text(node.launched_s, now), node.image_id});
    }
  }
  if (rows.size() == 1) {
    context.print(fmt::format("No instances in {}.\n", roles_of(*groups)));
    return 0;
  }
  context.print(table_text(rows, context.terminal.color()));
  return 0;
}

int ssh_command(Context& context, const Arguments& arguments) {
  std::string user = "core";
  std::string identity;
  bool forwards_agent = false;
  bool has_terminal = false;
  Flags flags(
      "ssh [options] ROLE|ID [COMMAND...]",
      "Opens a shell on a node, or runs a command there. The node is given by its instance ID, its address or a role; "
      "for a role, the oldest running node is used. Runs the system's ssh with your SSH configuration. With "
      "ssh_tunnel in cluster.tfvars, it connects through the AWS CLI and the cluster's Instance Connect Endpoint.");
  flags.passes_on();
  flags.text("user", &user, "NAME", "The user to log in as. Defaults to core.");
  with_identity(flags, &identity);
  flags.boolean(
      "forward-agent", &forwards_agent,
      "Let the node use your SSH agent, as ssh -A does. Anyone who is root there can then log in with your keys.");
  flags.boolean("tty", &has_terminal, "Allocate a terminal for the command, as ssh -t does.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  ClusterAccess access(context);
  if (!context.check(access.connect())) return 1;
  const Result<std::vector<cluster::Group>> groups = access.groups();
  if (!context.check(groups)) return 1;
  const cluster::Node* node = choose(*groups, rest[0]);
  if (node == nullptr) {
    bool is_role =
        std::any_of(groups->begin(), groups->end(), [&](const auto& group) { return group.role == rest[0]; });
    if (groups->empty() || (!is_role && access.stacks().stacks().contains(rest[0])))
      return context.fail(cluster::no_nodes(access, rest[0]));
    return context.fail(is_role ? "No node of " + rest[0] + " is running" : "There is no node " + rest[0],
                        fmt::format("To list all nodes, run \"terrace nodes\". The roles are: {}.", roles_of(*groups)));
  }
  // Nothing listens at the public addresses of a lab.
  const bool is_in_lab = !context.environment.get("TERRACE_IN_LAB").empty();
  std::string address = is_in_lab || node->public_address.empty() ? node->private_address : node->public_address;
  if (address.empty())
    return context.fail("The node has no address", node->id + " is " + node->state + ". Wait until it is running.");
  if (is_in_lab && !accepts_ssh_in_lab(context, *node, Arguments(rest.begin() + 1, rest.end()))) return 1;
  if (identity.empty() && context.files.exists(cluster::key_path(access.values().name)))
    identity = cluster::key_path(access.values().name);
  if (identity.empty() && context.files.exists(cluster::key_path(access.values().name) + ".pub"))
    context.terminal.print_error(
        "The cluster's SSH key is not on this machine. To download it, run \"terrace keys fetch\".\n");

  std::vector<std::string> words = {"ssh"};
  if (forwards_agent) words.emplace_back("-A");
  if (has_terminal) words.emplace_back("-t");
  if (!identity.empty()) words.insert(words.end(), {"-i", identity});
  if (access.values().flag("ssh_tunnel")) {
    const std::optional<std::string> tunnel = tunnel_command(context, access, *node);
    if (!tunnel) return 1;
    words.insert(words.end(), {"-o", "ProxyCommand=" + *tunnel});
    address = node->id;  // a private address is used again, by a node with another host key
  }
  words.insert(words.end(), {"--", user + "@" + address});
  words.insert(words.end(), rest.begin() + 1, rest.end());
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  context.terminal.set_footer("");
  prepare_for_exec();
  execvp(argv[0], argv.data());
  return context.fail("Cannot run ssh", fmt::format("{}. Install an SSH client, or connect with another one to {}@{}.",
                                                    std::strerror(errno), user, address));
}

}  // namespace terrace::cli
