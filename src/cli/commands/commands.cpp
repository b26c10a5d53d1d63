#include "cli/commands/commands.h"

#include "base/text.h"
#include "cli/activity.h"
#include "cli/commands/completion.h"
#include "cli/commands/root_commands.h"
#include "cli/everyday.h"
#include "cli/run/cluster/each_stack.h"
#include "cli/run/cluster/stack_folder.h"
#include "cli/run/cluster_directory.h"
#include "cluster/cluster_directory.h"
#include "cluster/values.h"
#include "hcl/scanner.h"

#include <fmt/format.h>
#include <re2/re2.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>

namespace terrace::cli {
namespace {

constexpr Command kDailyCommands[] = {
    {"apps", "Deploy, inspect, roll back or remove applications, and set their secrets", apps_command},
    {"status", "Show the cluster's health, stacks and node groups", status_command},
    {"events", "Show what has happened in the cluster, and who did it", events_command},
    {"nodes", "List the cluster's nodes", nodes_command},
    {"ssh", "Open a shell on a node", ssh_command},
    {"up", "Create or update stacks and their dependencies", up_command},
    {"roll", "Replace the nodes of a role one at a time", roll_command},
    {"dashboard", "Show the status of the cluster in a browser", dashboard_command},
    {"menu", "Operate the cluster in a full-screen menu", menu_command},
};

constexpr Command kSetupCommands[] = {
    {"new", "Create a cluster directory", new_command, Place::kHere},
    {"doctor", "Check the account and the directory before the first \"up\"", doctor_command},
    {"keys", "Create, find, add or delete the cluster's SSH key", keys_command},
    {"certs", "Create, show, renew or delete the cluster's certificates", certs_command},
    {"permissions", "Print the IAM policy that an operator needs", permissions_command},
    {"backend", "Show where the states are stored, or move them", backend_command},
    {"cloudtrail", "Create, show or delete the CloudTrail trail", cloudtrail_command},
    {"down", "Destroy stacks and the stacks that depend on them", down_command},
    {"lab", "Run a test cluster with real etcd on this machine", lab_command, Place::kHere},
    {"selftest", "Test terrace in your AWS account, on a temporary cluster", selftest_command},
};

constexpr Command kMaintenanceCommands[] = {
    {"alarms", "List or test the alarms that send email to the operators", alarms_command},
    {"webhook", "Set or test the webhook that hears of deploys and problems", webhook_command},
    {"autorepair", "Show, pause or resume the replacement of failed nodes", autorepair_command},
    {"config", "Show, compare or push the configuration of nodes", config_command},
    {"database", "Restore an RDS server to a point in time", database_command},
    {"etcd", "Show the status of etcd, create or restore snapshots", etcd_command},
    {"image", "Compare the newest node image with the images in use", image_command},
    {"session", "Lock or unlock the whole cluster", session_command},
    {"updates", "Show, hold or resume the updates of the nodes' operating system", updates_command},
    {"upgrade", "Update the files of a cluster directory to this version", upgrade_command},
};

constexpr Command kLookupCommands[] = {
    {"elb-name", "Print the DNS names of the load balancers", elb_name_command},
    {"machines", "List the machines registered in etcd", machines_command},
    {"rds-passwords", "Print the database passwords", rds_passwords_command},
    {"vpc-id", "Print the VPC's ID", vpc_id_command},
};

constexpr Command kTerraformCommands[] = {
    {"init", "Prepare a directory for other commands", init_command, Place::kBoth},
    {"validate", "Check whether the configuration is valid", validate_command, Place::kBoth},
    {"plan", "Show the changes that an apply would make", plan_command, Place::kBoth},
    {"apply", "Create or update infrastructure", apply_command, Place::kBoth},
    {"destroy", "Destroy previously-created infrastructure", destroy_command, Place::kBoth},
    {"console", "Evaluate expressions interactively", console_command, Place::kRoot},
    {"fmt", "Reformat configuration files", fmt_command, Place::kHere},
    {"force-unlock", "Remove the locks of a run that crashed", force_unlock_command, Place::kBoth},
    {"get", "Download the modules of a configuration", get_command, Place::kBoth},
    {"graph", "Draw the dependency graph", graph_command, Place::kBoth},
    {"import", "Import existing infrastructure into a state", import_command, Place::kBoth},
    {"metadata", "Describe the language's functions as JSON", metadata_command, Place::kHere},
    {"modules", "List the modules of a configuration", modules_command, Place::kRoot},
    {"output", "Show output values", output_command, Place::kBoth},
    {"providers", "Show which providers a configuration needs", providers_command, Place::kRoot},
    {"refresh", "Update the state to match the real infrastructure", refresh_command, Place::kBoth},
    {"show", "Show the state or a saved plan", show_command, Place::kBoth},
    {"state", "List, show, move and remove objects in a state", state_command, Place::kBoth},
    {"taint", "Mark an object for replacement", taint_command, Place::kRoot},
    {"test", "Run the tests of a module", test_command, Place::kRoot},
    {"untaint", "Remove the mark for replacement", untaint_command, Place::kRoot},
    {"version", "Show the current terrace version", version_command, Place::kHere},
    {"workspace", "List, create, select and delete workspaces", workspace_command, Place::kRoot},
};

struct CommandGroup {
  std::string_view title;
  std::span<const Command> commands;
};

// In the order of "terrace help all".
constexpr CommandGroup kCommandGroups[] = {
    {"Daily", kDailyCommands},   {"Setup", kSetupCommands},         {"Maintenance", kMaintenanceCommands},
    {"Lookup", kLookupCommands}, {"Terraform", kTerraformCommands},
};

// The commands whose first argument is a subcommand.
constexpr std::array<std::string_view, 16> kWithSubcommands = {
    "alarms", "apps", "backend",  "certs",     "cloudtrail", "config", "database", "etcd",
    "keys",   "lab",  "metadata", "providers", "session",    "state",  "webhook",  "workspace"};

// The commands that report their work on standard output, with its warnings. All others print a result there.
constexpr std::array<std::string_view, 14> kReporting = {"apply",  "destroy", "doctor",  "down",    "get",
                                                         "import", "init",    "plan",    "refresh", "roll",
                                                         "test",   "up",      "upgrade", "validate"};

std::array<char, 64> g_running{};  // for running_command(), which must not allocate

void set_running(const std::string& name, const Arguments& arguments) {
  std::string words = name;
  const bool has_subcommands =
      std::find(kWithSubcommands.begin(), kWithSubcommands.end(), name) != kWithSubcommands.end();
  if (has_subcommands && !arguments.empty() && !arguments[0].starts_with('-')) words += " " + arguments[0];
  words.copy(g_running.data(), g_running.size() - 1);
}

std::string list_of(std::span<const Command> commands) {
  std::string text;
  std::size_t width = 15;
  for (const Command& command : commands) width = std::max(width, command.name.size() + 2);
  for (const Command& command : commands) text += fmt::format("  {:<{}}{}\n", command.name, width, command.summary);
  return text;
}

constexpr const char* kProgramUsage = "Usage: terrace [global options] <subcommand> [args]\n\n";

std::string whole_help() {
  std::string lists;
  for (const CommandGroup& group : kCommandGroups)
    lists += fmt::format("\n{} commands:\n{}", group.title, list_of(group.commands));
  return std::string(kProgramUsage) +
         "terrace runs Docker Compose projects on a cluster in your own AWS account. A\n"
         "cluster consists of stacks: Terraform configurations with one state each. In a\n"
         "cluster directory, up, down, plan and output take the names of stacks, or \"all\".\n" +
         lists +
         "\nGlobal options (use these before the subcommand, if any):\n"
         "  -chdir=DIR    Switch to a different working directory before executing the\n"
         "                given subcommand.\n"
         "  -help         Show this help output, or the help for a specified subcommand.\n"
         "  -no-color     Disable colors. Can also follow the subcommand.\n"
         "  -version      An alias for the \"version\" subcommand.\n"
         "\nTo complete commands and options in bash, zsh and fish, run:\n"
         "  terrace -install-autocomplete\n";
}

bool is_help(std::string_view argument) {
  return argument == "-help" || argument == "--help" || argument == "-h" || argument == "help";
}

// Splits the value of TF_CLI_ARGS into words, with a shell's quotes and backslashes.
Arguments shell_words(std::string_view text) {
  Arguments words;
  std::string word;
  bool has_word = false;
  char quote = '\0';
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '\\' && quote != '\'' && at + 1 < text.size()) {
      word += text[++at];
      has_word = true;
    } else if (quote != '\0') {
      if (c == quote) {
        quote = '\0';
      } else {
        word += c;
      }
    } else if (c == '"' || c == '\'') {
      quote = c;
      has_word = true;
    } else if (c == ' ' || c == '\t' || c == '\n') {
      if (has_word) words.push_back(std::exchange(word, {}));
      has_word = false;
    } else {
      word += c;
      has_word = true;
    }
  }
  if (has_word) words.push_back(std::move(word));
  return words;
}

// Removes -no-color from any position in the arguments, and applies it.
void take_no_color(Context& context, Arguments& arguments) {
  const auto is_no_color = [](const std::string& argument) {
    return argument == "-no-color" || argument == "--no-color" || argument == "-no-color=true";
  };
  if (std::erase_if(arguments, is_no_color) > 0) context.terminal.set_color(false);
}

// Prepends the words of TF_CLI_ARGS and TF_CLI_ARGS_COMMAND to the arguments. A subcommand has its own variable, such
// as TF_CLI_ARGS_state_mv.
Arguments with_environment(const Context& context, const std::string& name, Arguments arguments) {
  std::string variable = "TF_CLI_ARGS_" + name;
  Arguments all;
  const bool has_subcommands =
      std::find(kWithSubcommands.begin(), kWithSubcommands.end(), name) != kWithSubcommands.end();
  if (has_subcommands && !arguments.empty() && !arguments[0].starts_with('-')) {
    variable += "_" + arguments[0];
    all.push_back(arguments[0]);
    arguments.erase(arguments.begin());
  }
  for (const std::string& from : {std::string("TF_CLI_ARGS"), variable}) {
    const Arguments words = shell_words(context.environment.get(from));
    all.insert(all.end(), words.begin(), words.end());
  }
  all.insert(all.end(), arguments.begin(), arguments.end());
  return all;
}

// Returns whether the arguments tie the command to the working directory, by a flag or the name of a file.
bool is_about_here(Context& context, const Arguments& arguments) {
  return std::any_of(arguments.begin(), arguments.end(), [&](std::string_view argument) {
    if (!argument.starts_with('-')) {
      const Result<FileInfo, FileError> info = context.files.info(std::string(argument));
      return info && !info->is_directory;
    }
    argument.remove_prefix(argument.starts_with("--") ? 2 : 1);
    argument = argument.substr(0, argument.find('='));
    return argument == "help" || argument == "h" || argument == "state" || argument == "from-module";
  });
}

// Returns the cluster directory that contains the working directory, or an empty string.
std::string cluster_around(Context& context) {
  std::error_code error;
  for (std::filesystem::path at = std::filesystem::current_path(error); at.has_relative_path(); at = at.parent_path()) {
    if (is_cluster_directory(context.files, at.string())) return at.string();
  }
  return {};
}

// Returns whether the arguments name stacks, as in "terrace plan all". Such a command applies to the whole cluster.
bool names_stacks(Context& context, const Command& command, const Arguments& arguments, const std::string& cluster) {
  constexpr std::array<std::string_view, 5> kOnStacks = {"plan", "apply", "destroy", "refresh", "import"};
  if (arguments.empty() || std::find(kOnStacks.begin(), kOnStacks.end(), command.name) == kOnStacks.end()) return false;
  const std::string& last = arguments.back();
  return hcl::is_identifier(last) && selects_stacks(context, last, cluster);
}

// Returns whether the arguments end like those of "terrace import ADDRESS ID". The name of a stack has no dot.
bool has_address_and_id(const Arguments& arguments) {
  if (arguments.size() < 2) return false;
  const std::string before = arguments.size() > 2 ? arguments[arguments.size() - 3] : "";
  const bool is_flag_value = before.ends_with("-var") || before.ends_with("-var-file");
  const std::string& address = arguments[arguments.size() - 2];
  return !is_flag_value && !address.starts_with('-') && address.find('.') != std::string::npos;
}

// Changes from a subfolder to the cluster directory, as git does. Prints the error and returns false if the command
// needs a single stack.
bool enter_cluster(Context& context, const Command& command, const Arguments& arguments) {
  if (command.place == Place::kHere || is_about_here(context, arguments)) return true;
  if (is_cluster_directory(context.files)) {
    const bool lists = command.name == "state" && !arguments.empty() && arguments[0] == "list";
    const bool is_for_root = command.place == Place::kRoot || (command.name == "state" && !lists) ||
                             (command.name == "import" && has_address_and_id(arguments));
    if (!is_for_root || command.name == "workspace") return true;
    if (command.name == "state" && (arguments.empty() || arguments[0].starts_with('-'))) return true;
    const std::vector<std::string> stacks = stack_names(context);
    std::string line(command.name);
    if (command.name == "console" || command.name == "import")
      line += fmt::format(" -var-file=../../{}", cluster::kValuesFile);
    for (const std::string& argument : arguments) line += " " + argument;
    static const RE2 kSplitAssignment(R"((?s) --?var[= ][^= ]*( .*)?$)", RE2::Latin1);  // a secret may follow
    RE2::Replace(&line, kSplitAssignment, " -var NAME=VALUE");
    return context.refuse("This command works on one stack",
                          fmt::format("Choose the stack with -chdir. For example:\n\n  terrace -chdir=stacks/{} "
                                      "{}\n\nThe stacks are: {}.",
                                      stacks.empty() ? "NAME" : stacks.back(), line, fmt::join(stacks, ", ")));
  }
  if (command.place == Place::kRoot) return true;
  const std::string cluster = cluster_around(context);
  const bool is_for_root = command.place == Place::kBoth && has_configuration(context);
  if (cluster.empty() || (is_for_root && !names_stacks(context, command, arguments, cluster))) return true;
  Flags::set_origin(std::filesystem::current_path().string());
  std::filesystem::current_path(cluster);
  return true;
}

// Checks a command that runs in a stack's folder. In the cluster directory, ClusterAccess does.
bool may_open_state(Context& context, const Command& command, const Arguments& arguments) {
  constexpr std::array<std::string_view, 9> kWithoutState = {"fmt", "get",  "lab",      "metadata", "modules",
                                                             "new", "test", "validate", "version"};
  if (std::ranges::count(kWithoutState, command.name) > 0 || std::ranges::any_of(arguments, is_help)) return true;
  // It leaves the recorded state where it is.
  if (command.name == "init" && std::ranges::count(arguments, "-reconfigure") > 0) return true;
  if (command.name == "init" && !require_own_states(context)) return false;
  // `state rm` splits a copied state.
  return require_own_state(
      context, command.name == "state" ? stacks::StateCheck::kLocations : stacks::StateCheck::kLocationsAndCopies);
}

int run_command(Context& context, const Command& command, const Arguments& arguments) {
  context.typed = arguments;
  if (!enter_cluster(context, command, arguments) || !may_open_state(context, command, arguments)) return 1;
  const bool is_for_programs = std::any_of(arguments.begin(), arguments.end(), [](std::string_view argument) {
    if (argument.starts_with("--")) argument.remove_prefix(1);
    return argument == "-json" || argument == "-json=1" || argument.starts_with("-json=t") ||
           argument.starts_with("-json=T");
  });
  context.is_for_programs = is_for_programs;
  context.terminal.set_for_result(is_for_programs || std::ranges::count(kReporting, command.name) == 0);
  // No status line for JSON output, or for commands that draw on the terminal themselves.
  const bool draws = command.name == "menu" || command.name == "lab" || command.name == "dashboard";
  if (context.activity == nullptr || draws || is_for_programs) return command.run(context, arguments);
  context.activity->begin(std::string("Running terrace ") + running_command());
  const int code = command.run(context, arguments);
  context.activity->end();
  return code;
}

// The commands of docker compose that "terrace apps" has under another name.
constexpr std::pair<std::string_view, std::string_view> kComposeCommands[] = {
    {"up", "deploy"},   {"down", "remove"},    {"rm", "remove"},     {"ps", "status"},    {"config", "check"},
    {"ls", "list"},     {"cp", "copy"},        {"stats", "top"},     {"build", "deploy"}, {"pull", "deploy"},
    {"push", "deploy"}, {"compose", "deploy"}, {"secrets", "secret"}};

int unknown_command(const Context& context, std::string_view name) {
  std::vector<std::string_view> names;
  for (const Command& command : commands()) names.push_back(command.name);
  std::string meant(similar_name(name, names));
  const auto parent = std::ranges::find_if(
      commands(), [&](const Command& command) { return subcommands_of(context, command).contains(std::string(name)); });
  if (parent != commands().end()) meant = fmt::format("{} {}", parent->name, name);
  for (const auto& [composes, ours] : kComposeCommands) {
    if (composes == name) meant = fmt::format("apps {}", ours);
  }
  context.terminal.print_error(
      fmt::format("terrace has no command named \"{}\".{}\n\n"
                  "To see all of terrace's top-level commands, run:\n  terrace help all\n\n",
                  without_value(name), meant.empty() ? "" : fmt::format(" Did you mean \"{}\"?", meant)));
  return 1;
}

// `words` are those after "help": none, "all", or a command with or without its subcommand.
int show_help(Context& context, const Arguments& words) {
  const bool has_topic = !words.empty() && !words[0].starts_with('-') && !is_help(words[0]);
  if (!has_topic || words[0] == "all") {
    context.print(has_topic ? whole_help() : kProgramUsage + overview_text());
    return 0;
  }
  const auto command = std::ranges::find(commands(), words[0], &Command::name);
  if (command == commands().end()) return unknown_command(context, words[0]);
  Arguments arguments = {"-help"};
  if (words.size() > 1 && !subcommands_of(context, *command).empty()) arguments.insert(arguments.begin(), words[1]);
  return command->run(context, arguments);
}

}  // namespace

const char* running_command() {
  return g_running.data();
}

std::span<const Command> commands() {
  static const std::vector<Command> all = [] {
    std::vector<Command> joined;
    for (const CommandGroup& group : kCommandGroups) std::ranges::copy(group.commands, std::back_inserter(joined));
    return joined;
  }();
  return all;
}

std::string_view similar_name(std::string_view word, const std::vector<std::string_view>& names) {
  const auto distance = [word](std::string_view name) { return edit_distance(word, name); };
  const auto nearest = std::ranges::min_element(names, {}, distance);
  if (nearest == names.end() || distance(*nearest) >= 3) return "";
  return *nearest == "down" || *nearest == "destroy" ? "" : *nearest;
}

int run_subcommand(Context& context, std::string_view parent, std::string_view description,
                   std::span<const Command> subcommands, const Arguments& arguments) {
  const std::string help =
      fmt::format("Usage: terrace [global options] {} <subcommand> [options] [args]\n\n{}\n{}{}{}", parent, description,
                  examples_text(parent), kSubcommandsHeading, list_of(subcommands));
  if (!arguments.empty()) {
    for (const Command& command : subcommands) {
      if (command.name == arguments[0]) return command.run(context, Arguments(arguments.begin() + 1, arguments.end()));
    }
    if (is_help(arguments[0])) {
      context.print(help);
      return 0;
    }
    std::vector<std::string_view> names;
    for (const Command& command : subcommands) names.push_back(command.name);
    std::string_view meant = similar_name(arguments[0], names);
    for (const auto& [composes, ours] : kComposeCommands) {
      if (parent == "apps" && composes == arguments[0]) meant = ours;
    }
    context.terminal.print_error(fmt::format("terrace has no command named \"{} {}\".{}\n\n", parent,
                                             without_value(arguments[0]),
                                             meant.empty() ? "" : fmt::format(" Did you mean \"{}\"?", meant)));
  }
  context.terminal.print_error(help);
  return 127;
}

int run(Context& context, Arguments arguments) {
  if (context.environment.is_set("COMP_LINE")) return complete(context);
  take_no_color(context, arguments);
  size_t at = 0;
  for (; at < arguments.size() && arguments[at].starts_with('-'); ++at) {
    std::string_view flag = arguments[at];
    if (flag.starts_with("--")) flag.remove_prefix(1);
    if (flag.starts_with("-chdir=")) {
      const std::string directory(flag.substr(7));
      context.chdir = join_path(context.chdir, directory);
      if (chdir(directory.c_str()) != 0) {
        context.terminal.print_error(
            fmt::format("Error handling -chdir option: chdir {}: {}\n", directory, std::strerror(errno)));
        return 1;
      }
    } else if (flag == "-chdir") {
      context.terminal.print_error(
          "Invalid -chdir option: must include an equals sign followed by a directory path, like -chdir=example\n");
      return 1;
    } else if (flag == "-version" || flag == "-v") {
      return version_command(context,
                             Arguments(arguments.begin() + static_cast<std::ptrdiff_t>(at) + 1, arguments.end()));
    } else if (flag == "-install-autocomplete") {
      return install_autocomplete(context);
    } else if (flag == "-uninstall-autocomplete") {
      return uninstall_autocomplete(context);
    } else if (is_help(flag)) {
      break;
    } else {
      const bool is_profile = flag == "-profile" || flag.starts_with("-profile=");
      context.terminal.print_error(fmt::format(
          "Unknown global option {}.\n{}\nTo see all global options, run:\n  terrace help all\n", without_value(flag),
          is_profile ? "For AWS, set AWS_PROFILE. For a Compose file, set COMPOSE_PROFILES in its .env.\n" : ""));
      return 1;
    }
  }
  arguments.erase(arguments.begin(), arguments.begin() + static_cast<std::ptrdiff_t>(at));
  if (arguments.empty()) {
    (void)show_help(context, {});
    return 127;
  }
  if (is_help(arguments[0])) return show_help(context, Arguments(arguments.begin() + 1, arguments.end()));
  const std::string name = arguments[0];
  arguments = with_environment(context, name, Arguments(arguments.begin() + 1, arguments.end()));
  take_no_color(context, arguments);
  set_running(name, arguments);
  for (const Command& command : commands()) {
    if (command.name == name) return run_command(context, command, arguments);
  }
  return unknown_command(context, name);
}

}  // namespace terrace::cli
