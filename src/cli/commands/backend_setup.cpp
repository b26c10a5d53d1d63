#include "cli/commands/backend_setup.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "base/age.h"
#include "base/own_process.h"
#include "base/text.h"
#include "cli/commands/commands.h"
#include "cli/run/cluster/stack_folder.h"
#include "cli/run/cluster_directory.h"
#include "state/value_json.h"

namespace terrace::cli {

namespace {

// Describes a backend by its type and the location of the default workspace's state.
std::string describe_backend(const state::Backends& backends, const state::BackendChoice& choice) {
  return fmt::format("the backend \"{}\" ({})", choice.type, backends.state_name(choice, state::kDefaultWorkspace));
}

// Says what has changed. Names arguments without their values, which may be secrets.
std::string describe_change(const state::Backends& backends, const state::BackendChoice& before,
                            const state::BackendChoice& desired) {
  const std::string now = describe_backend(backends, desired), earlier = describe_backend(backends, before);
  if (now != earlier || desired.settings.is_null())
    return fmt::format("The configuration now uses {}. Before, it was {}.", now, earlier);
  std::vector<std::string> names;
  for (const lang::Type::Attribute& argument : desired.settings.type().attributes()) {
    if (state::encode_value(desired.settings.attribute(argument.name), argument.type) !=
        state::encode_value(before.settings.attribute(argument.name), argument.type))
      names.push_back(argument.name);
  }
  return fmt::format("These arguments of {} have changed: {}.", now, joined(names));
}

}  // namespace

Diagnostics BackendSetup::run(const config::Module& root) {
  Checked<state::BackendChoice> configured = backends_.configured(files_, root, flags_.config);
  state::BackendChoice& desired = configured.value;
  Diagnostics diagnostics = std::move(configured.diagnostics);
  if (!root.backend && !flags_.config.empty())
    diagnostics.warning("Missing backend configuration",
                        "-backend-config has no effect, because the configuration has no \"backend\" block. The state "
                        "is in a local file. To use the option, add a block, such as:\n\n  terraform {\n    backend "
                        "\"local\" {}\n  }");
  Checked<std::optional<state::RecordedBackend>> recorded = backends_.recorded(files_);
  const bool was_set = recorded.value.has_value() || recorded.diagnostics.has_errors();
  // -reconfigure ignores the recorded backend and overwrites it.
  if (flags_.reconfigure)
    recorded.value.reset();
  else
    diagnostics.append(std::move(recorded.diagnostics));
  if (diagnostics.has_errors()) return diagnostics;
  // New options replace all earlier ones.
  if (flags_.config.empty()) backends_.complete(desired, recorded.value);
  diagnostics.append(backends_.missing_arguments(desired, root.backend ? root.backend->range : SourceRange{}));
  if (diagnostics.has_errors() || (!root.backend && !was_set)) return diagnostics;
  const state::BackendChoice before = recorded.value ? recorded.value->choice : state::BackendChoice{};
  if (before != desired) diagnostics.append(change(before, desired, recorded.value.has_value()));
  if (diagnostics.has_errors()) return diagnostics;
  const bool is_same = recorded.value && root.backend && before == desired;
  if (!is_same || !recorded.value->record.is_of(desired.block)) {
    Status<FileError> written = backends_.record(files_, desired);
    if (!written.ok()) diagnostics.error("Cannot save the backend configuration", written.error().message + ".");
  }
  if (!root.backend)
    done_ = "Successfully unset the backend. terrace will now operate locally.";
  else if (!is_same)
    done_ = fmt::format(
        "Successfully configured the backend \"{}\"! terrace will automatically\nuse this backend unless the backend "
        "configuration changes.",
        desired.type);
  if (root.backend && !diagnostics.has_errors()) diagnostics.append(check_workspace(desired));
  return diagnostics;
}

Diagnostics BackendSetup::change(const state::BackendChoice& before, const state::BackendChoice& desired,
                                 bool was_recorded) {
  if (flags_.reconfigure) return context_.loop.run(backends_.open(files_, desired, {})).diagnostics;
  if (!was_recorded || flags_.migrate || flags_.force_copy) return migrate(before, desired);
  Diagnostics diagnostics;
  diagnostics.error("Backend configuration changed",
                    describe_change(backends_, before, desired) +
                        " Nothing was changed.\n\nTo copy existing states to the new backend, run \"terrace init "
                        "-migrate-state\". To use the new backend without them, run \"terrace init -reconfigure\".");
  return diagnostics;
}

// A misspelled workspace has an empty state, and an apply would create everything again.
Diagnostics BackendSetup::check_workspace(const state::BackendChoice& choice) {
  Checked<std::string> selected = backends_.workspace(files_);
  if (selected.diagnostics.has_errors() || selected.value == state::kDefaultWorkspace) return selected.diagnostics;
  Checked<std::unique_ptr<state::Backend>> backend = context_.loop.run(backends_.open(files_, choice, {}));
  if (backend.diagnostics.has_errors()) return backend.diagnostics;
  Checked<std::vector<std::string>> names = context_.loop.run(backend.value->workspaces());
  Diagnostics& diagnostics = names.diagnostics;
  if (diagnostics.has_errors() || std::ranges::count(names.value, selected.value) > 0) return diagnostics;
  const std::string summary = fmt::format("Currently selected workspace \"{}\" does not exist", selected.value);
  if (names.value.size() > 1) {
    diagnostics.error(summary,
                      fmt::format("The backend has these workspaces: {}. {}, or create it with \"terrace workspace new "
                                  "{}\". Then run \"terrace init\" again.",
                                  joined(names.value),
                                  backends_.workspace_is_fixed() ? "Set TF_WORKSPACE to one of them"
                                                                 : "Run \"terrace workspace select NAME\"",
                                  selected.value));
  } else if (backends_.workspace_is_fixed()) {
    diagnostics.warning(summary,
                        "TF_WORKSPACE selects this workspace, but the backend has only the workspace \"default\".");
  } else if (const Status<FileError> written = backends_.select_workspace(files_, state::kDefaultWorkspace); written) {
    diagnostics.warning(summary, "The backend has only the workspace \"default\", which is now selected.");
  } else {
    diagnostics.error("Failed to select the workspace", written.error().message + ".");
  }
  return diagnostics;
}

Diagnostics BackendSetup::migrate(const state::BackendChoice& before, const state::BackendChoice& desired) {
  StateMigration migration(context_.loop, files_, backends_, before, desired);
  Diagnostics diagnostics = migration.compare();
  // In a plain root module, the user may overwrite any state, as in Terraform.
  if (is_cluster_directory(context_.files, "../.."))
    diagnostics.append(migration.conflicts(std::filesystem::path(working_directory()).filename().string()));
  if (diagnostics.has_errors()) return diagnostics;
  bool moved = true;
  StackGuard guard(context_, running_command());
  if (migration.copied() > 0) {
    moved = approved(before, desired, migration, diagnostics);
    if (moved && !guard.may_edit_state(flags_.lock, flags_.lock_timeout)) {
      diagnostics.error("The states were not copied", "Fix the error above, and run the same command again.");
      return diagnostics;
    }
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
