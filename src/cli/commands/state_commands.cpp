// terrace state: list, show, pull, rm, push.
#include "cli/commands/state_commands.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/own_process.h"
#include "cli/commands/commands.h"
#include "cli/commands/state_edit.h"
#include "cli/run/aws_access.h"
#include "cli/run/cluster/cluster_access.h"
#include "cli/run/cluster/each_stack.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/providers/providers.h"
#include "cli/views/state_view.h"
#include "json_format/json_values.h"
#include "json_format/state_json.h"
#include "state/address.h"
#include "state/history.h"

namespace terrace::cli {

using Json = nlohmann::ordered_json;

namespace {

bool has_id(const state::Instance& instance, const std::string& id) {
  return instance.current && text_at(checked_json(to_utf8(instance.current->attributes)), "id") == id;
}

// Lists the objects in the named stacks of a cluster.
int list_stacks(Context& context, const Arguments& names, const std::string& id) {
  ClusterAccess access(context);
  if (!context.check(access.read())) return 1;
  const Result<std::vector<std::string>> selected = access.select(names, true);
  if (!context.check(selected)) return 1;
  std::vector<std::string> failed;
  for (const std::string& name : *selected) {
    if (!access.can_read(name)) failed.push_back(name);
    for (const auto& [address, resource] : access.state(name).resources) {
      for (const auto& [key, instance] : resource.instances) {
        if (id.empty() || has_id(instance, id)) context.print(name + ": " + address.instance_text(key) + "\n");
      }
    }
  }
  print_failed(context, failed, selected->size());
  return failed.empty() ? 0 : 1;
}

int state_list(Context& context, const Arguments& arguments) {
  std::string path;
  std::string id;
  Flags flags("state list [options] [ADDRESS...]",
              "Lists the objects in the state. In a cluster directory: state list [STACK...|all], with the name of the "
              "stack before each object.");
  flags.text("state", &path, "PATH", "The state file.");
  flags.text("id", &id, "ID", "Only list objects with this ID.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (path.empty() && is_cluster_directory(context.files)) return list_stacks(context, rest, id);
  std::optional<state::State> state = read_state(context, path);
  if (!state) return 1;
  if (state->lineage.empty() && state->empty()) {
    return context.fail("No state file was found!",
                        "State management commands require a state file. Run this command in a directory where terrace "
                        "has been run or use the -state flag to point the command to a specific state location.");
  }
  for (const std::string& wanted : rest) {
    Result<state::Address, std::string> address = state::parse_address(wanted);
    if (!address) return context.fail("Invalid address", address.error());
    bool known = std::any_of(state->resources.begin(), state->resources.end(), [&](const auto& one) {
      return std::any_of(one.second.instances.begin(), one.second.instances.end(),
                         [&](const auto& instance) { return address->contains(one.first, instance.first); });
    });
    if (known) continue;
    const char* what = address->is_module() ? "module" : address->has_key ? "resource instance" : "resource";
    return context.fail(
        fmt::format("Unknown {}", what),
        fmt::format("The current state contains no {} {}. If you've just added it to the configuration, "
                    "you must run \"terrace apply\" first to create its entry in the state.",
                    what, wanted));
  }
  for (const auto& [address, resource] : state->resources) {
    for (const auto& [key, instance] : resource.instances) {
      std::string text = address.instance_text(key);
      bool wanted = rest.empty();
      for (const std::string& prefix : rest) {
        wanted = wanted || text == prefix ||
                 (text.starts_with(prefix) && (text[prefix.size()] == '.' || text[prefix.size()] == '['));
      }
      if (!id.empty()) wanted = wanted && has_id(instance, id);
      if (wanted) context.print(text + "\n");
    }
  }
  return 0;
}

int state_show(Context& context, const Arguments& arguments) {
  std::string path;
  Flags flags("state show [options] ADDRESS",
              "Shows one object in the state. \"terrace state list\" lists the addresses.");
  bool json = false;
  flags.boolean("json", &json, "Print it as JSON, including its sensitive values.");
  flags.text("state", &path, "PATH", "The state file.");
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  std::optional<state::State> state = read_state(context, path);
  if (!state) return 1;
  Providers providers(context, nullptr);
  schema::ProviderRegistry& registry = providers.registry(working_directory(), *state);
  for (const auto& [address, resource] : state->resources) {
    for (const auto& [key, instance] : resource.instances) {
      if (address.instance_text(key) != rest[0] || !instance.current) continue;
      if (json) {
        const Json all = {{"format_version", "1.0"},
                          {"resource", json_format::instance_json(registry, address, resource, key, *instance.current)},
                          {"diagnostics", Json::array()}};
        context.print(json_format::json_text(all) + "\n");
        return 0;
      }
      context.print(object_listing(registry, address, resource, key, "", *instance.current, context.terminal.color()) +
                    "\n");
      return 0;
    }
  }
  return context.fail("No instance found for the given address!",
                      "This command requires that the address references one specific instance. To view the available "
                      "instances, use \"terrace state list\".");
}

int state_pull(Context& context, const Arguments& arguments) {
  Flags flags("state pull [options]", "Prints the stored state.");
  accept_variables(flags);
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  AwsAccess aws(context);
  RootState root(aws.host, {});
  std::optional<state::State> state = root.read();
  if (!state) return 1;
  if (root.is_interrupted()) {
    Diagnostics diagnostics;
    diagnostics.warning("The state may be incomplete",
                        "A run is active, or was interrupted. This copy lacks the objects that the run was still "
                        "creating. Before you move the state, complete it with \"terrace apply\".");
    context.show(diagnostics);
  }
  if (!state->lineage.empty()) context.print(state::serialize_state(*state));
  return 0;
}

// Returns the instances that an address matches.
std::vector<std::pair<state::ResourceAddress, state::InstanceKey>> instances_of(const state::State& state,
                                                                                const state::Address& wanted) {
  std::vector<std::pair<state::ResourceAddress, state::InstanceKey>> found;
  for (const auto& [address, resource] : state.resources) {
    for (const auto& [key, instance] : resource.instances) {
      if (wanted.contains(address, key)) found.emplace_back(address, key);
    }
  }
  return found;
}

int no_match(Context& context, const std::string& address) {
  return context.fail("Invalid target address", fmt::format("The state contains no object at \"{}\". Nothing was "
                                                            "changed. To list all objects, run \"terrace state list\".",
                                                            address));
}

int state_rm(Context& context, const Arguments& arguments) {
  StateEditFlags edit;
  bool dry_run = false;
  Flags flags("state rm [options] ADDRESS...",
              "Removes objects from the state without destroying them. terrace no longer manages them. \"terrace state "
              "list\" lists the addresses.");
  flags.boolean("dry-run", &dry_run, "Only show what would be removed.");
  edit.add_to(flags);
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  std::vector<state::Address> wanted;
  for (const std::string& text : rest) {
    Result<state::Address, std::string> address = state::parse_address(text);
    if (!address) return context.fail("Invalid target address", address.error());
    wanted.push_back(std::move(*address));
  }
  int removed = 0;
  int code = edit_state(context, edit, "state-rm", [&](state::State& state) {
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      if (!instances_of(state, wanted[i]).empty()) continue;
      no_match(context, rest[i]);
      return false;
    }
    for (const state::Address& each : wanted) {
      for (const auto& [address, key] : instances_of(state, each)) {
        context.print(fmt::format("{} {}\n", dry_run ? "Would remove" : "Removed", address.instance_text(key)));
        ++removed;
        if (dry_run) continue;
        state.resources.at(address).instances[key] = {};
        state.prune(address, key);
      }
    }
    return !dry_run;
  });
  if (code == 0) context.print(fmt::format("Successfully removed {} resource instance(s).\n", removed));
  return dry_run && removed > 0 ? 0 : code;
}

// Returns why `pushed` must not replace `state`, or an empty string if it may.
std::string push_error(const state::State& pushed, const state::State& state) {
  if (pushed.lineage != state.lineage)
    return fmt::format("Cannot import state with lineage \"{}\" over unrelated state with lineage \"{}\".",
                       pushed.lineage, state.lineage);
  if (pushed.serial < state.serial)
    return fmt::format("Cannot import state with serial {} over newer state with serial {}.", pushed.serial,
                       state.serial);
  if (pushed.serial == state.serial && !state::same_content(state, pushed))
    return fmt::format(
        "Cannot overwrite existing state with serial {} with a different state that has the same "
        "serial.",
        state.serial);
  if (pushed.serial > state.serial && !pushed.history.empty() &&
      state::ancestry(pushed, state) == state::Ancestry::kDiverged)
    return fmt::format("The file (serial {}) and the state (serial {}) have both changed independently.", pushed.serial,
                       state.serial);
  return {};
}

int state_push(Context& context, const Arguments& arguments) {
  StateEditFlags edit;
  bool force = false;
  Flags flags("state push [options] PATH",
              "Replaces the state with the contents of a file, or of standard input with \"-\".");
  flags.boolean("force", &force, "Also replace the state if the lineage differs or the serial is older.");
  edit.add_to(flags);
  Arguments rest;
  if (auto code = context.parse_by_usage(flags, arguments, &rest)) return *code;
  std::string text;
  if (rest[0] == "-") {
    text = context.terminal.read_all();
  } else {
    Result<std::string, FileError> read = context.files.read(rest[0]);
    if (!read) return context.fail("Failed to read the state file", read.error().message);
    text = std::move(*read);
  }
  Checked<state::State> pushed = state::parse_state(text, rest[0]);
  context.show(pushed.diagnostics);
  if (pushed.diagnostics.has_errors()) return 1;
  StateEdit pushing(context, edit, "state-push");
  if (!pushing.open()) return 1;
  const state::State& state = pushing.state();
  if (!state.lineage.empty() && !force) {
    const std::string error = push_error(pushed.value, state);
    if (!error.empty())
      return context.fail("Failed to write state",
                          error + " Nothing was changed. To replace the state anyway, use -force.");
  }
  // Keep the file's serial, so that older copies are still rejected later. A forced push gets the newest serial.
  if (pushed.value.lineage == state.lineage && pushed.value.serial <= state.serial)
    pushed.value.serial = state.serial + (state::same_content(state, pushed.value) ? 0 : 1);
  return pushing.replace(state::serialize_state(pushed.value)) ? 0 : 1;
}

constexpr Command kStateCommands[] = {
    {"list", "List objects", state_list},
    {"show", "Show one object", state_show},
    {"mv", "Move objects to another address", state_mv},
    {"pull", "Print the state", state_pull},
    {"push", "Replace the state with a file", state_push},
    {"replace-provider", "Replace the provider of objects", state_replace_provider},
    {"rm", "Remove objects from the state without destroying them", state_rm},
};

}  // namespace

int state_command(Context& context, const Arguments& arguments) {
  return run_subcommand(context, "state", "This command has subcommands for advanced state management.", kStateCommands,
                        arguments);
}

}  // namespace terrace::cli
