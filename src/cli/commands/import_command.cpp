// terrace import
#include <algorithm>

#include <fmt/format.h>

#include "apply/import.h"
#include "base/own_process.h"
#include "cli/commands/commands.h"
#include "cli/commands/stack_commands.h"
#include "cli/run/cluster/stack_folder.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/providers/providers.h"
#include "cli/run/run_flags.h"
#include "state/address.h"

namespace terrace::cli {

namespace {

struct Wanted {
  state::Address address;
  std::string text;
  std::string id;
};

// The provider that the configuration gives the resource; an error where the configuration does not have it.
Result<std::string, Diagnostic> provider_of(const plan::Desired& desired, const Wanted& wanted) {
  const std::string name = plan::config_address(wanted.address.resource);
  for (const plan::DesiredResource& resource : desired.resources()) {
    if (!resource.relay && resource.config_address == name) return desired.providers()[resource.provider].address;
  }
  Diagnostic missing;
  missing.summary = fmt::format("Resource address \"{}\" does not exist in the configuration", wanted.text);
  missing.detail = fmt::format(
      "Before an object can be imported, its resource must be written in the configuration. For example:\n\nresource "
      "\"{}\" \"{}\" {{\n  # (resource arguments)\n}}",
      wanted.address.resource.type, wanted.address.resource.name);
  return Failure<Diagnostic>{std::move(missing)};
}

// Does the configuration have this instance? True, too, where only an apply can tell.
bool has_instance(plan::Configured& desired, const Wanted& wanted) {
  plan::ValueTable nothing(desired);
  desired.begin(nothing, false);
  const std::string name = plan::config_address(wanted.address.resource);
  for (uint32_t i = 0; i < desired.resources().size(); ++i) {
    if (desired.resources()[i].relay || desired.resources()[i].config_address != name) continue;
    bool unknown = false;
    const Checked<plan::Expansion> expansion = desired.expand_known(i, unknown);
    if (unknown || expansion.diagnostics.has_errors()) return true;
    return std::any_of(expansion.value.instances.begin(), expansion.value.instances.end(), [&](const auto& instance) {
      return instance.key == wanted.address.key &&
             desired.module_address(instance.module) == wanted.address.resource.module;
    });
  }
  return false;
}

Task<Diagnostics> open_and_import(Context& context, apply::Operation& operation, const Wanted& wanted) {
  Diagnostics diagnostics = co_await operation.open("OperationTypeImport");
  if (diagnostics.has_errors()) co_return diagnostics;
  Result<std::string, Diagnostic> provider = provider_of(operation.desired(), wanted);
  if (!provider) {
    diagnostics.add(provider.error());
    co_return diagnostics;
  }
  if (!has_instance(operation.desired(), wanted)) {
    diagnostics.error("Configuration for import target does not exist",
                      fmt::format("The configuration for the given import {} does not exist. All target instances must "
                                  "have an associated configuration to be imported.",
                                  wanted.text));
    co_return diagnostics;
  }
  context.print(fmt::format("{}: Importing from ID \"{}\"...\n", wanted.text, wanted.id));
  Task<Diagnostics> importing = apply::import_object(operation.run(), operation.session(), wanted.address.resource,
                                                     wanted.address.key, *provider, wanted.id);
  Diagnostics imported = co_await importing;
  bool failed = imported.has_errors();
  diagnostics.append(std::move(imported));
  if (!failed) {
    context.print(fmt::format("{}: Import complete\n", wanted.text) +
                  context.style("\n[green][bold]Import successful![reset]\n") +
                  "\nThe object is now in the state and is managed by terrace. To see whether it matches "
                  "the\nconfiguration, run \"terrace plan\".\n");
  }
  co_return diagnostics;
}

}  // namespace

int import_command(Context& context, const Arguments& arguments) {
  RunFlags run;
  Flags flags("import [options] ADDRESS ID",
              "Imports an existing object into the state, at an address of the configuration. For the format of its "
              "ID, see the documentation of the resource type. For example: terrace import aws_vpc.main "
              "vpc-0123456789abcdef0\n\nIn a cluster directory: import STACK...|all rebuilds "
              "lost states. It finds and imports the objects of these stacks, and of the stacks they depend on, that "
              "no state contains. It changes nothing in AWS.");
  run.add_to(flags, false, false);
  run.add_state_files_to(flags);
  std::string folder;
  bool ignored = false;
  flags.text("config", &folder, "DIR", "The directory with the configuration. Defaults to the working directory.");
  flags.boolean("ignore-remote-version", &ignored, "");
  flags.boolean("only", &run.only, "In a cluster directory: leave out the stacks that the named ones depend on.");
  run.consent.add_auto_approve(flags, "");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  if (is_cluster_directory(context.files) && folder.empty() && run.state.empty())
    return import_stacks(context, run, rest);
  if (!context.check(flags.check_count(rest))) return 1;
  Result<state::Address, std::string> address = state::parse_instance_address(rest[0]);
  if (!address) return context.fail("Invalid address", address.error());
  if (address->resource.mode != state::Mode::kManaged)
    return context.fail("Invalid address", "Data sources can't be imported. They are read during each plan.");
  Wanted wanted{std::move(*address), rest[0], rest[1]};
  Providers providers(context, nullptr);
  if (clean_path(join_path(working_directory(), folder)) == clean_path(working_directory())) folder.clear();
  // The state stays in the working directory.
  if (!folder.empty() && run.state.empty()) run.state = join_path(working_directory(), "terraform.tfstate");
  apply::OperationSettings settings = run.settings(context, folder);
  settings.validates = false;
  apply::Operation operation(providers.effects(join_path(working_directory(), folder)), std::move(settings));
  Diagnostics diagnostics = operation.load();
  context.show(diagnostics);
  if (diagnostics.has_errors()) return 1;
  StackGuard guard(context, running_command());
  if (!guard.may_edit_state(run.lock, run.lock_timeout)) return 1;
  diagnostics = context.loop.run(open_and_import(context, operation, wanted));
  context.show(diagnostics);
  context.show(context.loop.run(operation.close()));
  return diagnostics.has_errors() ? 1 : 0;
}

}  // namespace terrace::cli
