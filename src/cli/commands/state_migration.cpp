#include "cli/commands/state_migration.h"

#include <algorithm>

#include <fmt/format.h>

namespace terrace::cli {

namespace {

using Action = StateMigration::Action;

int64_t objects_in(const state::State& state) {
  int64_t count = 0;
  for (const auto& [address, resource] : state.resources) count += std::ssize(resource.instances);
  return count;
}

// Decides how to migrate `source` when the new backend already has the state `destination`.
Action action_for(const state::State& source, const state::State& destination) {
  if (state::same_content(source, destination)) return Action::kSame;
  if (source.lineage != destination.lineage) {
    if (destination.empty()) return Action::kCopied;
    return source.empty() ? Action::kKeepsNewer : Action::kReplacesOther;
  }
  if (source.serial == destination.serial) return Action::kReplacesOther;
  return source.serial > destination.serial ? Action::kReplacesOlder : Action::kKeepsNewer;
}

}  // namespace

std::size_t StateMigration::copied() const {
  return static_cast<std::size_t>(
      std::count_if(workspaces_.begin(), workspaces_.end(), [](const Workspace& each) { return each.is_copied(); }));
}

Diagnostics StateMigration::compare(bool to_is_new) {
  Checked<std::unique_ptr<state::Backend>> from = context_.loop.run(backends_.open(files_, from_, {}));
  Checked<std::unique_ptr<state::Backend>> to = context_.loop.run(backends_.open(files_, to_, {}));
  Diagnostics diagnostics = std::move(from.diagnostics);
  diagnostics.append(std::move(to.diagnostics));
  if (diagnostics.has_errors()) return diagnostics;
  old_backend_ = std::move(from.value);
  new_backend_ = std::move(to.value);
  diagnostics.append(context_.loop.run(read_all(to_is_new)));
  return diagnostics;
}

Task<Diagnostics> StateMigration::read_all(bool to_is_new) {
  Checked<std::vector<std::string>> names = co_await old_backend_->workspaces();
  Diagnostics diagnostics = std::move(names.diagnostics);
  for (const std::string& name : names.value) {
    if (diagnostics.has_errors()) break;
    Workspace workspace;
    workspace.name = name;
    workspace.from = old_backend_->store(name);
    workspace.to = new_backend_->store(name);
    bool found = false;
    Diagnostics read = co_await read_one(workspace, to_is_new, found);
    diagnostics.append(std::move(read));
    if (found) workspaces_.push_back(std::move(workspace));
  }
  co_return diagnostics;
}

Task<Diagnostics> StateMigration::read_one(Workspace& workspace, bool to_is_new, bool& found) {
  Checked<std::optional<std::string>> text = co_await workspace.from->read();
  Diagnostics diagnostics = std::move(text.diagnostics);
  Checked<std::optional<std::string>> destination;
  if (!to_is_new) destination = co_await workspace.to->read();
  diagnostics.append(std::move(destination.diagnostics));
  if (diagnostics.has_errors() || !text.value) co_return diagnostics;
  Result<std::optional<std::string>, FileError> journal = co_await workspace.from->journal().read();
  if (!journal || journal->has_value()) {
    diagnostics.error("An earlier run was interrupted",
                      fmt::format("{} is missing some of its changes. Nothing was changed. Restore the previous "
                                  "backend configuration and run \"terrace plan\" first to complete the state.",
                                  workspace.from->name()));
    co_return diagnostics;
  }
  Checked<state::State> source = state::parse_state(*text.value, workspace.from->name());
  diagnostics.append(std::move(source.diagnostics));
  Checked<state::State> other;
  if (destination.value) other = state::parse_state(*destination.value, workspace.to->name());
  diagnostics.append(std::move(other.diagnostics));
  if (diagnostics.has_errors()) co_return diagnostics;
  workspace.serial = source.value.serial;
  workspace.destination_serial = other.value.serial;
  if (destination.value) workspace.action = action_for(source.value, other.value);
  workspace.objects = objects_in(workspace.action == Action::kKeepsNewer ? other.value : source.value);
  workspace.text = std::move(*text.value);
  found = true;
  co_return diagnostics;
}

Diagnostics StateMigration::copy(bool lock, Duration lock_timeout) {
  return context_.loop.run(copy_all(lock, lock_timeout));
}

Task<Diagnostics> StateMigration::copy_all(bool lock, Duration lock_timeout) {
  Diagnostics diagnostics;
  for (Workspace& workspace : workspaces_) {
    if (!workspace.is_copied()) continue;
    for (state::StateStore* store : {workspace.from.get(), workspace.to.get()}) {
      if (!lock || diagnostics.has_errors()) continue;
      Task<Diagnostics> locking = store->lock("migration", lock_timeout);
      diagnostics.append(co_await locking);
    }
    if (diagnostics.has_errors()) co_return diagnostics;
    Checked<std::optional<std::string>> text = co_await workspace.from->read();
    diagnostics.append(std::move(text.diagnostics));
    if (!diagnostics.has_errors() && text.value != workspace.text)
      diagnostics.error(
          "The state has changed",
          fmt::format("Another run changed {} at the same time. Run the same command again.", workspace.from->name()));
    if (diagnostics.has_errors()) co_return diagnostics;
    Task<Diagnostics> writing = workspace.to->write(workspace.text);
    diagnostics.append(co_await writing);
    if (diagnostics.has_errors()) co_return diagnostics;
  }
  co_return diagnostics;
}

Diagnostics StateMigration::finish(bool moved) {
  Diagnostics diagnostics;
  for (Workspace& workspace : workspaces_) {
    for (state::StateStore* store : {workspace.from.get(), workspace.to.get()})
      diagnostics.append(context_.loop.run(store->unlock()));
  }
  if (!moved || diagnostics.has_errors() || from_.type != "local" || to_.type == "local") return diagnostics;
  for (const Workspace& workspace : workspaces_) {
    const std::string path = backends_.state_name(from_, workspace.name);
    Status<FileError> renamed = files_.rename(path, path + ".backup");
    if (!renamed.ok()) diagnostics.error("Cannot rename the old state file", renamed.error().message + ".");
  }
  return diagnostics;
}

}  // namespace terrace::cli
