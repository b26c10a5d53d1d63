#include "cli/commands/backend_setup.h"

#include <filesystem>

#include <fmt/format.h>

#include "base/age.h"
#include "cli/run/cluster_directory.h"
#include "cli/run/own_process.h"

namespace terrace::cli {

namespace {

// Describes a backend by its type and the location of the default workspace's state.
std::string describe_backend(const state::Backends& backends, const state::BackendChoice& choice) {
  return fmt::format("the backend \"{}\" ({})", choice.type, backends.state_name(choice, state::kDefaultWorkspace));
}

}  // namespace

Diagnostics BackendSetup::run(const config::Module& root) {
  Checked<state::BackendChoice> desired = backends_.configured(files_, root, flags_.config);
  Diagnostics diagnostics = std::move(desired.diagnostics);
  Checked<std::optional<state::BackendChoice>> record = backends_.recorded(files_);
  const bool was_set = record.value.has_value() || record.diagnostics.has_errors();
  // -reconfigure ignores the recorded backend and overwrites it.
  if (flags_.reconfigure)
    record.value.reset();
  else
    diagnostics.append(std::move(record.diagnostics));
  if (diagnostics.has_errors()) return diagnostics;
  backends_.complete(desired.value, record.value);
  diagnostics = backends_.missing_arguments(desired.value, root.backend ? root.backend->range : SourceRange{});
  if (diagnostics.has_errors()) return diagnostics;
  const bool is_local = desired.value.type == "local";
  if (is_local && !flags_.config.empty())
    diagnostics.error("Backend settings are not supported here",
                      fmt::format("-backend-config={} was given, but the states are local files. Set their path in the "
                                  "configuration: backend \"local\" {{ path = ... }}.",
                                  flags_.config.front()));
  if (diagnostics.has_errors()) return diagnostics;
  if (record.value ? *record.value == desired.value : is_local && !was_set) return diagnostics;
  if (record.value && !flags_.migrate && !flags_.force_copy) {
    diagnostics.error(
        "Backend configuration changed",
        fmt::format("The configuration now uses {}. Before, it was {}. Nothing was changed.\n\nTo copy "
                    "existing states to the new backend, run \"terrace init -migrate-state\". To use the "
                    "new backend without them, run \"terrace init -reconfigure\".",
                    describe_backend(backends_, desired.value), describe_backend(backends_, *record.value)));
    return diagnostics;
  }
  if (flags_.reconfigure) {
    Checked<std::unique_ptr<state::Backend>> opened = context_.loop.run(backends_.open(files_, desired.value, {}));
    diagnostics = std::move(opened.diagnostics);
  } else {
    diagnostics = migrate(record.value.value_or(state::BackendChoice{}), desired.value);
  }
  if (diagnostics.has_errors()) return diagnostics;
  Status<FileError> written = backends_.record(files_, desired.value);
  if (!written.ok()) diagnostics.error("Cannot save the backend configuration", written.error().message + ".");
  done_ = is_local ? "Successfully unset the backend. terrace will now operate locally."
                   : fmt::format(
                         "Successfully configured the backend \"{}\"! terrace will automatically\nuse this backend "
                         "unless the backend configuration changes.",
                         desired.value.type);
  return diagnostics;
}

Diagnostics BackendSetup::migrate(const state::BackendChoice& before, const state::BackendChoice& desired) {
  StateMigration migration(context_, files_, backends_, before, desired);
  Diagnostics diagnostics = migration.compare();
  // In a plain root module, the user may overwrite any state, as in Terraform.
  if (is_cluster_directory(context_, "../.."))
    diagnostics.append(migration.conflicts(std::filesystem::path(working_directory()).filename().string()));
  if (diagnostics.has_errors()) return diagnostics;
  bool moved = true;
  if (migration.copied() > 0) {
    moved = approved(before, desired, migration, diagnostics);
    if (moved) diagnostics.append(migration.copy(flags_.lock, flags_.lock_timeout));
  }
  const bool failed = diagnostics.has_errors();
  for (const StateMigration::Workspace& each : migration.workspaces()) {
    if (each.action == StateMigration::Action::kKeepsNewer && !failed)
      diagnostics.warning("The newer state was kept",
                          fmt::format("{} has serial {}. {} has serial {}, which is older, so it was not copied.",
                                      each.to->name(), each.destination_serial, each.from->name(), each.serial));
    if (!each.conflict.empty() && !failed) diagnostics.warning("The two states differ", each.conflict);
  }
  diagnostics.append(migration.finish(moved && !failed));
  return diagnostics;
}

bool BackendSetup::approved(const state::BackendChoice& before, const state::BackendChoice& desired,
                            const StateMigration& migration, Diagnostics& diagnostics) {
  if (flags_.force_copy) return true;
  std::string listed;
  for (const StateMigration::Workspace& each : migration.workspaces()) {
    if (!each.is_copied()) continue;
    listed += fmt::format("    {}: {}{}\n", each.name, count_text(each.objects, "object"),
                          each.is_replaced() ? ". THIS REPLACES THE STATE IN THE NEW BACKEND" : "");
    if (!each.conflict.empty()) listed += "\n" + visible(each.conflict) + "\n";
  }
  if (!flags_.input) {
    diagnostics.error(
        "The new backend lacks existing states",
        fmt::format("{} has states that {} does not have:\n{}terrace cannot ask what to do when -input=false is set. "
                    "Nothing was changed. Use -force-copy to copy them, or -reconfigure to start without them.",
                    describe_backend(backends_, before), describe_backend(backends_, desired), listed));
    return false;
  }
  const std::string detail = fmt::format(
      "  {} has states that {} does not have:\n\n{}\n  Enter \"yes\" to copy them, or \"no\" to start without them.",
      describe_backend(backends_, before), describe_backend(backends_, desired), listed);
  context_.print(context_.style("\n[bold]Do you want to copy existing state to the new backend?[reset]") + "\n" +
                 detail + "\n\n" + value_prompt(context_));
  std::optional<std::string> answer = context_.terminal.read_line();
  context_.print("\n");
  if (answer == "yes") return true;
  if (answer != "no") diagnostics.error("Invalid answer", "Only \"yes\" and \"no\" are accepted. Nothing was changed.");
  return false;
}

}  // namespace terrace::cli
