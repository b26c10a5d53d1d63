// The table of commands: names, one-line summaries, and the function of each. main calls run().
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "cli/context.h"

namespace terrace::cli {

using CommandFunction = int (*)(Context&, const Arguments&);

// Where a command works.
enum class Place : uint8_t {
  kCluster,  // in a cluster directory, which is found from any folder in it
  kBoth,     // there, or on the root module of the working directory
  kRoot,     // on one root module; in a cluster directory that of a stack has to be named
  kHere,     // in any directory
};

struct Command {
  std::string_view name;
  std::string_view summary;
  CommandFunction run;
  Place place = Place::kCluster;
};

// Every command, in the order of the help text.
std::span<const Command> commands();

// Runs the command line (without the program's name): global flags, then a command. Gives the exit code.
int run(Context& context, Arguments arguments);

// The words of the command that runs, without its arguments: "state mv". Empty before.
const char* running_command();

// The one of `names` that `word` was probably meant to be, or empty. Never "down" or "destroy".
std::string_view similar_name(std::string_view word, const std::vector<std::string_view>& names);

// "There is no command ..." for a command with subcommands (`state`, `aws`): dispatches to the one named first.
int run_subcommand(Context& context, std::string_view parent, std::string_view description,
                   std::span<const Command> subcommands, const Arguments& arguments);

// One function a command; each stands in the file of its name.
int apps_command(Context& context, const Arguments& arguments);
int backend_command(Context& context, const Arguments& arguments);
int certs_command(Context& context, const Arguments& arguments);
int cloudtrail_command(Context& context, const Arguments& arguments);
int config_command(Context& context, const Arguments& arguments);
int console_command(Context& context, const Arguments& arguments);
int events_command(Context& context, const Arguments& arguments);
int dashboard_command(Context& context, const Arguments& arguments);
int doctor_command(Context& context, const Arguments& arguments);
int down_command(Context& context, const Arguments& arguments);
int elb_name_command(Context& context, const Arguments& arguments);
int fmt_command(Context& context, const Arguments& arguments);
int graph_command(Context& context, const Arguments& arguments);
int image_command(Context& context, const Arguments& arguments);
int import_command(Context& context, const Arguments& arguments);
int lab_command(Context& context, const Arguments& arguments);
int keys_command(Context& context, const Arguments& arguments);
int alarms_command(Context& context, const Arguments& arguments);
int webhook_command(Context& context, const Arguments& arguments);
int autorepair_command(Context& context, const Arguments& arguments);
int updates_command(Context& context, const Arguments& arguments);
int machines_command(Context& context, const Arguments& arguments);
int metadata_command(Context& context, const Arguments& arguments);
int modules_command(Context& context, const Arguments& arguments);
int menu_command(Context& context, const Arguments& arguments);
int new_command(Context& context, const Arguments& arguments);
int nodes_command(Context& context, const Arguments& arguments);
int output_command(Context& context, const Arguments& arguments);
int permissions_command(Context& context, const Arguments& arguments);
int providers_command(Context& context, const Arguments& arguments);
int database_command(Context& context, const Arguments& arguments);
int rds_passwords_command(Context& context, const Arguments& arguments);
int etcd_command(Context& context, const Arguments& arguments);
int roll_command(Context& context, const Arguments& arguments);
int selftest_command(Context& context, const Arguments& arguments);
int session_command(Context& context, const Arguments& arguments);
int show_command(Context& context, const Arguments& arguments);
int ssh_command(Context& context, const Arguments& arguments);
int state_command(Context& context, const Arguments& arguments);
int status_command(Context& context, const Arguments& arguments);
int taint_command(Context& context, const Arguments& arguments);
int test_command(Context& context, const Arguments& arguments);
int untaint_command(Context& context, const Arguments& arguments);
int upgrade_command(Context& context, const Arguments& arguments);
int up_command(Context& context, const Arguments& arguments);
int version_command(Context& context, const Arguments& arguments);
int vpc_id_command(Context& context, const Arguments& arguments);
int workspace_command(Context& context, const Arguments& arguments);

}  // namespace terrace::cli
