// terrace lab: a cluster on this machine. Each instance of an emulated AWS is a network namespace that runs the agent
// and real etcd. Subcommands inject failures.
#include <filesystem>
#include <functional>
#include <limits>

#include <fmt/format.h>
#include <unistd.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/own_process.h"
#include "base/text.h"
#include "cli/commands/commands.h"
#include "cli/commands/lab/lab_boot.h"
#include "cli/commands/lab/lab_directory.h"
#include "cli/commands/lab/lab_status.h"
#include "cluster/directory/values_file.h"
#include "lab/clock.h"
#include "lab/hub.h"
#include "lab/stand_in.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::json;

int down_subcommand(Context& context, const Arguments& arguments) {
  std::string directory;
  Flags flags("lab down [options]",
              "Stops the lab and removes its directory. Also cleans up after a lab that was killed.");
  with_lab_directory(flags, &directory);
  if (auto code = context.parse(flags, arguments)) return *code;
  if (!is_root_for_lab(context)) return 1;
  Lab lab(context, directory);
  if (!lab.exists()) {
    context.print("There is no lab in " + lab.directory() + ".\n");
    return 0;
  }
  if (!lab.clear()) return 1;
  context.print("The lab was removed.\n");
  return 0;
}

// Runs the lab controller. "lab up" starts it in its own namespaces.
int hub_subcommand(Context& context, const Arguments& arguments) {
  lab::HubOptions options;
  Flags flags("lab hub [options]", "The lab's own process, which \"terrace lab up\" starts.");
  flags.text("dir", &options.directory, "DIR", "The lab's directory.");
  flags.text("terraced", &options.nodes.terraced, "FILE", "The agent.");
  flags.boolean("containers", &options.nodes.containers, "Each node has a Docker Engine.");
  flags.boolean("applications", &options.emulator.applications, "Emulate ECR, PostgreSQL and EFS.");
  flags.text("preload", &options.nodes.preload, "DIR", "Image archives that each engine loads.");
  flags.text("python", &options.emulator.python, "FILE", "A Python interpreter that has moto installed.");
  LabKindFlags nodes;
  nodes.add_to(flags);
  flags.text("image", &options.nodes.image, "FILE", "The machines' image.");
  flags.integer("memory", &options.nodes.memory_mib, "MIB", "The memory of each node.");
  flags.boolean("kvm", &options.nodes.kvm, "Run the machines with KVM.");
  with_account_options(flags, &options.emulator);
  if (auto code = context.parse(flags, arguments)) return *code;
  if (::getpid() != 1)
    return context.fail("This command only runs inside a lab",
                        "\"terrace lab up\" creates a lab, and runs this command in it.");
  options.nodes.kind = nodes.kind();
  options.nodes.scripts = lab::scripts_folder(options.directory);
  options.nodes.path = context.environment.get("PATH");
  lab::Hub hub({context.clock, context.files, context.random, context.loop, context.network}, std::move(options));
  return hub.run();
}

// Runs a program with a shifted clock. The lab wraps a node's programs in it after "lab clock".
int with_clock_subcommand(Context& context, const Arguments& arguments) {
  int seconds = 0;
  Flags flags("lab with-clock [options] PROGRAM [ARGUMENT...]", "Runs a program with a wall clock that is wrong.");
  flags.passes_on();
  flags.integer("seconds", &seconds, "N", "How far ahead of the real time the clock is.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  return context.fail("Running " + rest[0], lab::run_with_clock(std::chrono::seconds(seconds), rest));
}

// ---- Failure injection ---------------------------------------------------------------------------------------------

// The additional flags of a subcommand, and the query that passes them to the lab controller ("&stay=1").
struct Details {
  std::function<void(Flags&)> flags = [](Flags&) {};
  std::function<std::string()> query = [] { return std::string(); };
};

int act(Context& context, const Arguments& arguments, const std::string& verb, const std::string& description,
        const Details& details = {}, bool needs_nodes = true) {
  std::string directory;
  Flags flags("lab " + verb + (needs_nodes ? " [options] NODE..." : " [options] [NODE...]"),
              description +
                  "\n\nNODE is a name (etcd-1), an instance ID or a role, or leader, follower, majority or all. "
                  "\"terrace lab status\" lists the nodes.");
  with_lab_directory(flags, &directory);
  details.flags(flags);
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  if (rest.empty()) rest = {"all", "api"};
  Lab lab(context, directory);
  if (!lab.enter()) return 1;
  const std::string path = fmt::format("/{}?nodes={}{}", verb, fmt::join(rest, ","), details.query());
  const Result<Json> done = lab.control("POST", path);
  if (!done.ok()) return context.fail("The lab could not carry out the command", done.error().message);
  for (const Json& name : (*done)["nodes"]) context.print(verb + " " + name.get<std::string>() + "\n");
  return 0;
}

int kill_subcommand(Context& context, const Arguments& arguments) {
  bool stay = false;
  const Details details = {
      [&](Flags& flags) { flags.boolean("stay", &stay, "Leave them off until \"terrace lab boot\"."); },
      [&] { return stay ? "&stay=1" : ""; }};
  return act(context, arguments, "kill",
             "Simulates a power cut: all processes on the nodes stop at once, and the nodes boot again.", details);
}
int reboot_subcommand(Context& context, const Arguments& arguments) {
  return act(context, arguments, "reboot",
             "Reboots the nodes one at a time, as an update of the operating system does.");
}
int clock_subcommand(Context& context, const Arguments& arguments) {
  Duration ahead{0};
  Duration behind{0};
  const Details details = {[&](Flags& flags) {
                             flags.duration("ahead", &ahead, "DURATION",
                                            "How far to set the clocks ahead, such as 10m or 36h.");
                             flags.duration("behind", &behind, "DURATION", "How far to set the clocks behind.");
                           },
                           [&] { return fmt::format("&ahead={}", whole_seconds(ahead - behind)); }};
  return act(context, arguments, "clock",
             "Simulates a power cut and sets the clocks of the agent and etcd ahead or behind. Without -ahead and "
             "-behind, resets them.",
             details);
}
int boot_subcommand(Context& context, const Arguments& arguments) {
  return act(context, arguments, "boot", "Starts nodes that were stopped with \"terrace lab kill -stay\".");
}
int wipe_subcommand(Context& context, const Arguments& arguments) {
  return act(context, arguments, "wipe", "Simulates a power cut and erases the nodes' data disks.");
}
int disks_subcommand(Context& context, const Arguments& arguments) {
  std::vector<std::string> without;
  const Details details = {[&](Flags& flags) {
                             flags.list("without", &without, "DISK",
                                        "Detach this disk: data or docker. Can be repeated.");
                           },
                           [&] { return without.empty() ? "" : "&without=" + percent_encode(joined(without, ",")); }};
  return act(context, arguments, "disks",
             "Simulates a power cut and detaches disks, which keep their data. Without -without, attaches them again. "
             "Needs a lab with -systemd or -machines.",
             details);
}
int replace_subcommand(Context& context, const Arguments& arguments) {
  bool same_address = false;
  const Details details = {[&](Flags& flags) {
                             flags.boolean(
                                 "same-address", &same_address,
                                 "Power the nodes off permanently, and give their addresses to the replacements.");
                           },
                           [&] { return same_address ? "&same-address=1" : ""; }};
  return act(context, arguments, "replace", "Terminates the instances. Their group launches replacements.", details);
}
int cut_subcommand(Context& context, const Arguments& arguments) {
  return act(context, arguments, "cut",
             "Disconnects nodes from all others and from the API. Nodes named together can still reach each other. "
             "\"api\" makes the API unreachable for all nodes.");
}
int heal_subcommand(Context& context, const Arguments& arguments) {
  return act(context, arguments, "heal", "Reconnects nodes, by default everything that was cut.", {}, false);
}

// Enters the lab. Prints the error and returns false if that fails or the lab has no cluster.
bool enter_own_cluster(Context& context, Lab& lab) {
  if (!lab.enter()) return false;
  return lab.has_cluster() ||
         context.refuse(
             "This lab has no cluster of its own",
             "It was started with -empty. Run terrace in your cluster's directory, through \"terrace lab exec\".");
}

// Runs terrace inside the lab, in the cluster directory.
int inner(Context& context, Lab& lab, std::vector<std::string> words) {
  words.insert(words.begin(), own_program());
  const Result<int> code = lab.run(words);
  return code.ok() ? *code : context.fail("Running terrace in the lab", code.error().message);
}

int scale_subcommand(Context& context, const Arguments& arguments) {
  std::string directory;
  Flags flags("lab scale [options] [ROLE] N",
              "Sets the size of a role, by default etcd's, in cluster.tfvars and applies it.");
  with_lab_directory(flags, &directory);
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  const std::string role = rest.size() == 2 ? rest[0] : "etcd";
  const std::string number = rest.empty() ? "" : rest.back();
  const bool is_number =
      !number.empty() && number.find_first_not_of("0123456789") == std::string::npos && number.size() < 3;
  if (!is_number || (role != "etcd" && role != "worker"))
    return context.fail("Expected a size, or a role and a size", "Usage: terrace lab scale [etcd|worker] N");
  const int size = std::stoi(number);
  if (role == "worker" && size > kMaxLabWorkers)
    return context.fail("Invalid number of workers", fmt::format("The number must be from 0 to {}.", kMaxLabWorkers));
  Lab lab(context, directory);
  if (!enter_own_cluster(context, lab)) return 1;
  const std::string path = lab.cluster() + "/cluster.tfvars";
  const Result<std::string, FileError> values = context.files.read(path);
  if (!values.ok()) return context.fail("Cannot read the lab's cluster.tfvars", values.error().message);
  const std::string text =
      role == "etcd" ? cluster::with_value(*values, "etcd_size", number)
                     : cluster::with_value(*values, "worker_size",
                                           fmt::format("{{ min = 0, desired = {}, max = {} }}", size, kMaxLabWorkers));
  const Status<FileError> written = context.files.write_atomic(path, text);
  if (!written.ok()) return context.fail("Cannot write the lab's cluster.tfvars", written.error().message);
  const int code = inner(context, lab, {"apply", "-auto-approve", role});
  if (code != 0) (void)context.files.write_atomic(path, *values);
  return code;
}

int roll_subcommand(Context& context, const Arguments& arguments) {
  std::string directory;
  Flags flags("lab roll [options] [ROLE]",
              "Replaces every node of a role (by default etcd), one at a time, with \"terrace roll -all\".");
  with_lab_directory(flags, &directory);
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  Lab lab(context, directory);
  if (!enter_own_cluster(context, lab)) return 1;
  return inner(context, lab, {"roll", "-all", "-auto-approve", "-allow-data-loss", rest.empty() ? "etcd" : rest[0]});
}

// Returns the status of the one node that `word` means. Prints the error if there is none.
std::optional<Json> one_lab_node(Context& context, Lab& lab, const std::string& word) {
  const Result<Json> selected = lab.control("POST", "/select?nodes=" + percent_encode(word));
  const Result<Json> status = lab.control("GET", "/status");
  if (!status.ok()) {
    context.fail("The lab is not responding", status.error().message);
    return std::nullopt;
  }
  const Json names = selected.ok() ? (*selected)["nodes"] : Json::array();
  for (const Json& each : (*status)["nodes"]) {
    if (names.size() == 1 && each["name"] == names[0]) return std::optional<Json>(std::in_place, each);
  }
  context.fail(names.size() > 1 ? word + " matches more than one node" : "No node is called " + word,
               "To list the nodes, run \"terrace lab status\".");
  return std::nullopt;
}

int console_subcommand(Context& context, const Arguments& arguments) {
  std::string directory;
  Flags flags("lab console [options] NODE", "Prints what a node has written to its console, in all its boots.");
  with_lab_directory(flags, &directory);
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  Lab lab(context, directory);
  if (!lab.enter()) return 1;
  const std::optional<Json> node = one_lab_node(context, lab, rest[0]);
  if (!node) return 1;
  context.print(end_of_log(context, (*node)["log"], std::numeric_limits<size_t>::max()));
  return 0;
}

int lab_push_subcommand(Context& context, const Arguments& arguments) {
  std::string directory;
  Flags flags(
      "lab push [options] FILE...",
      "Pushes the images in archives of \"docker save\" to the lab's registry, from which nodes pull them under "
      "the same names. Needs a lab with -systemd or -machines.");
  with_lab_directory(flags, &directory);
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  if (!are_image_archives(context, rest)) return 1;
  Lab lab(context, directory);
  if (!lab.enter()) return 1;
  if (!context.files.exists(lab::scripts_folder(lab.directory())))
    return context.fail("This lab has no registry",
                        "Only labs with -systemd or -machines have one. Load the image on each worker: terrace lab "
                        "exec -node=NODE docker load < FILE");
  for (const std::string& archive : rest) {
    if (!push_to_lab(context, lab, archive)) return 1;
  }
  return 0;
}

std::string docker_of(const Json& node) {
  return "unix://" + text_at(node, "disk") + "/run/docker.sock";
}

// This machine's Docker can't reach the lab's registry. Returns that of a plain etcd node, or an empty string.
std::string docker_for_builds(Lab& lab) {
  const Result<Json> status = lab.control("GET", "/status");
  if (!status.ok()) return {};
  for (const Json& node : list_at(*status, "nodes")) {
    if (text_at(node, "role") == "etcd" && text_at(node, "state") != "down" && list_at(node, "shell").empty())
      return docker_of(node);
  }
  return {};
}

int exec_subcommand(Context& context, const Arguments& arguments) {
  std::string directory;
  std::string node;
  Flags flags("lab exec [options] COMMAND [ARGUMENT...]",
              "Runs a command inside the lab, in its cluster's directory and with its emulated AWS: \"terrace lab exec "
              "terrace status\". In a lab that was started with -empty, it runs in the current directory.");
  flags.passes_on();
  with_lab_directory(flags, &directory);
  flags.text("node", &node, "NODE",
             "Run the command on this node. With -systemd or -machines, the node's own program runs as root. In other "
             "labs, a program of this machine runs.");
  bool of_host = false;
  flags.boolean("host", &of_host, "With -node, always run a program of this machine, in the node's network.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  if (of_host && node.empty())
    return context.fail("-host needs -node", "Without -node, the command always runs a program of this machine.");
  Lab lab(context, directory);
  if (!lab.enter()) return 1;
  std::string network;
  std::string docker;
  if (!node.empty()) {
    const std::optional<Json> found = one_lab_node(context, lab, node);
    if (!found) return 1;
    const Arguments shell = (*found)["shell"];
    if (!shell.empty() && (*found)["state"] == "down")
      return context.fail(node + " is down", "To start it, run \"terrace lab boot " + node + "\".");
    if (!shell.empty() && !of_host) {
      rest.insert(rest.begin(), shell.begin(), shell.end());
    } else {
      network = (*found)["network"];
      if (network.empty())
        return context.fail(
            "-host does not work with -machines",
            "Each QEMU machine has its own kernel. Leave out -host, or leave out -node and use the node's address.");
      if (shell.empty()) docker = docker_of(*found);
    }
  }
  if (node.empty() && rest[0] == "terrace" && std::ranges::count(rest, "deploy") > 0) docker = docker_for_builds(lab);
  if (rest[0] == "terrace") rest[0] = own_program();
  const Result<int> code = lab.run(rest, network, {}, docker);
  return code.ok() ? *code : context.fail("Running " + rest[0] + " in the lab", code.error().message);
}

constexpr Command kLabSubcommands[] = {
    {"up", "Create a cluster on this machine", lab_up_command},
    {"status", "Show its nodes and recent events", lab_status_command},
    {"kill", "Cut the power of nodes", kill_subcommand},
    {"boot", "Switch nodes on again", boot_subcommand},
    {"reboot", "Reboot nodes one at a time", reboot_subcommand},
    {"wipe", "Erase the disks of nodes", wipe_subcommand},
    {"disks", "Detach or attach the disks of nodes", disks_subcommand},
    {"clock", "Set the clocks of nodes ahead or behind", clock_subcommand},
    {"replace", "Terminate nodes, so that their group replaces them", replace_subcommand},
    {"cut", "Cut nodes, or the API, off the network", cut_subcommand},
    {"heal", "Reconnect nodes or the API", heal_subcommand},
    {"scale", "Change the size of a role", scale_subcommand},
    {"roll", "Replace every node of a role, one at a time", roll_subcommand},
    {"exec", "Run a command inside the lab", exec_subcommand},
    {"console", "Print the console of a node", console_subcommand},
    {"push", "Push images to the lab's registry", lab_push_subcommand},
    {"down", "Remove the lab", down_subcommand},
    {"hub", "The lab's own process", hub_subcommand},
    {"with-clock", "Run a program with a wrong clock", with_clock_subcommand},
};

}  // namespace

int lab_command(Context& context, const Arguments& arguments) {
  return run_subcommand(
      context, "lab",
      "This command has subcommands for a test cluster on this machine, with real etcd and simulated failures.",
      kLabSubcommands, arguments);
}

}  // namespace terrace::cli
