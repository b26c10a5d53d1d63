// nodes: the instances of the cluster's groups, with their addresses. ssh: a shell on one of them.
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include <fmt/format.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "base/json_fields.h"
#include "base/process_setup.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster/nodes.h"
#include "cli/run/cluster/ssh_route.h"
#include "cli/views/table.h"
#include "cluster/console.h"
#include "cluster/may_change.h"

namespace terrace::cli {

namespace {

// An instance that has left its group keeps its console for a while, so an id need not be in a group.
int show_console(Context& context, ClusterAccess& access, std::string id, bool json) {
  if (!id.starts_with("i-")) {
    const Result<std::vector<cluster::Group>> groups = access.groups();
    if (!context.check(groups)) return 1;
    const cluster::Node* node = choose_node(*groups, id);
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

// Returns ssh's options for a value of -L.
Result<Arguments> forward_options_of(const std::string& value) {
  static const RE2 kForward(R"((?:127\.0\.0\.1:|localhost:)?(\d+):([\w.-]+):(\d+))");
  int local = 0, remote = 0;
  std::string host;
  if (!RE2::FullMatch(value, kForward, &local, &host, &remote) || !is_port(local) || !is_port(remote))
    return cluster::refuse(fmt::format("Invalid value \"{}\" for -L", value),
                           "The local port is always on 127.0.0.1. Write PORT:HOST:PORT, such as 3000:127.0.0.1:3000.");
  return ssh_forward_options(local, fmt::format("{}:{}", host, remote));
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
  std::string user = kSshUser;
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
  Arguments forwards;
  flags.list("L", &forwards, "PORT:HOST:PORT",
             "While the session lasts, forward the first port, on 127.0.0.1, to a host and port that the node reaches. "
             "It can be repeated.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  // As with ssh, options may also follow the node.
  Arguments command;
  if (auto code = context.parse(flags, Arguments(rest.begin() + 1, rest.end()), &command)) return *code;
  Arguments words = {"ssh"};
  if (forwards_agent) words.emplace_back("-A");
  if (has_terminal) words.emplace_back("-t");
  for (const std::string& each : forwards) {
    const Result<Arguments> options = forward_options_of(each);
    if (!context.check(options)) return 1;
    words.insert(words.end(), options->begin(), options->end());
  }
  ClusterAccess access(context);
  if (!context.check(access.connect())) return 1;
  const Result<SshRoute> route = find_ssh_route(context, access, rest[0], identity, command);
  if (!context.check(route)) return 1;
  words.insert(words.end(), route->options.begin(), route->options.end());
  words.insert(words.end(), {"--", user + "@" + route->host});
  words.insert(words.end(), command.begin(), command.end());
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  context.terminal.set_footer("");
  prepare_for_exec();
  execvp(argv[0], argv.data());
  return context.fail("Cannot run ssh", fmt::format("{}. Install an SSH client, or connect with another one to {}@{}.",
                                                    std::strerror(errno), user, route->host));
}

}  // namespace terrace::cli
