#include "cluster/states/state_migration.h"

#include <algorithm>

#include <fmt/format.h>

#include "state/history.h"

namespace terrace::cluster {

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

std::string difference_list(const std::string& heading, const std::vector<std::string>& names) {
  constexpr std::size_t kShown = 10;
  if (names.empty()) return {};
  std::string text = "\n\n" + heading;
  for (std::size_t i = 0; i < std::min(names.size(), kShown); ++i) text += "\n  " + names[i];
  return names.size() > kShown ? text + fmt::format("\n  and {} more", names.size() - kShown) : text;
}

// Returns why the action must not be taken, or an empty string if it loses nothing.
std::string conflict_reason(Action action, const state::State& source, const state::State& destination) {
  if (action == Action::kReplacesOther)
    return source.lineage == destination.lineage ? "have both changed independently" : "were created separately";
  if (source.lineage != destination.lineage || (action != Action::kReplacesOlder && action != Action::kKeepsNewer))
    return {};
  const bool replaces = action == Action::kReplacesOlder;
  if (!replaces && source.resources.empty()) return {};  // no object is left behind
  const state::State& newer = replaces ? source : destination;
  const state::State& older = replaces ? destination : source;
  const state::Ancestry ancestry = state::ancestry(newer, older);
  if (ancestry != state::Ancestry::kUnknown)
    return ancestry == state::Ancestry::kDiverged ? "have both changed independently" : "";
  // Without a history, the newer state must have every object of the older one. To overwrite it, their attributes too.
  const state::Differences lost = state::differences(older, newer);
  if (lost.only_left.empty() && (!replaces || lost.changed.empty())) return {};
  return "may have diverged: they do not record their common history";
}

std::string conflict_text(const StateMigration::Workspace& workspace, const state::State& source,
                          const state::State& destination) {
  const std::string reason = conflict_reason(workspace.action, source, destination);
  if (reason.empty()) return {};
  const std::string from = workspace.from->name();
  const std::string to = workspace.to->name();
  const state::Differences found = state::differences(source, destination);
  return fmt::format("{} (serial {}) and {} (serial {}) {}.", from, source.serial, to, destination.serial, reason) +
         difference_list(fmt::format("Only in {}:", from), found.only_left) +
         difference_list(fmt::format("Only in {}:", to), found.only_right) +
         difference_list("In both, with different values:", found.changed);
}

Task<Diagnostics> require_no_journal(state::StateStore& store) {
  Diagnostics diagnostics;
  Result<std::optional<std::string>, FileError> journal = co_await store.journal().read();
  if (!journal)
    diagnostics.error("Unreadable journal", journal.error().message + ".");
  else if (journal->has_value())
    diagnostics.error("An earlier run was interrupted",
                      fmt::format("{} is missing some of its changes. Nothing was changed. To complete that state, run "
                                  "\"terrace apply\" with the backend configuration that uses it.",
                                  store.name()));
  co_return diagnostics;
}

Task<Diagnostics> require_unchanged(state::StateStore& store, std::optional<std::string> compared) {
  Checked<std::optional<std::string>> text = co_await store.read();
  if (!text.diagnostics.has_errors() && text.value != compared)
    text.diagnostics.error(
        "The state has changed",
        fmt::format("Another run changed {} at the same time. Run the same command again.", store.name()));
  if (text.diagnostics.has_errors()) co_return std::move(text.diagnostics);
  co_return co_await require_no_journal(store);
}

}  // namespace

Diagnostics StateMigration::conflicts(const std::string& stack) const {
  Diagnostics diagnostics;
  for (const Workspace& each : workspaces_) {
    if (each.conflict.empty()) continue;
    // The state in a bucket is the one to keep, because other operators may rely on it.
    const bool has_file = from_.type == "local" || to_.type == "local";
    const std::string file = backends_.state_name(from_.type == "local" ? from_ : to_, each.name);
    const std::string advice =
        has_file ? fmt::format(
                       "To keep the other state, run this in the cluster directory:\n\n  mv stacks/{0}/{1} "
                       "stacks/{0}/{1}.diverged\n\nThen run the same command again. When the configuration has the "
                       "changes of both, \"terrace import {0}\" adds the objects that only this file had.",
                       stack, file)
                 : fmt::format(
                       "Delete the state that is out of date, and run the same command again. Then \"terrace import "
                       "{}\" adds the objects that only the deleted state had.",
                       stack);
    diagnostics.error(fmt::format("The stack {} has two different states", stack),
                      fmt::format("{}\n\nNothing was changed. {}", each.conflict, advice));
  }
  return diagnostics;
}

std::size_t StateMigration::copied() const {
  return static_cast<std::size_t>(
      std::count_if(workspaces_.begin(), workspaces_.end(), [](const Workspace& each) { return each.is_copied(); }));
}

Diagnostics StateMigration::compare(bool to_is_new) {
  Checked<std::unique_ptr<state::Backend>> from = loop_.run(backends_.open(files_, from_, {}));
  Checked<std::unique_ptr<state::Backend>> to = loop_.run(backends_.open(files_, to_, {}));
  Diagnostics diagnostics = std::move(from.diagnostics);
  diagnostics.append(std::move(to.diagnostics));
  if (diagnostics.has_errors()) return diagnostics;
  old_backend_ = std::move(from.value);
  new_backend_ = std::move(to.value);
  diagnostics.append(loop_.run(read_all(to_is_new)));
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
  if (diagnostics.has_errors()) co_return diagnostics;
  // The first run of a configuration leaves a journal without a state, if it is killed.
  Diagnostics interrupted = co_await require_no_journal(*workspace.from);
  diagnostics.append(std::move(interrupted));
  if (diagnostics.has_errors() || !text.value) co_return diagnostics;
  Checked<state::State> source = state::parse_state(*text.value, workspace.from->name());
  diagnostics.append(std::move(source.diagnostics));
  Checked<state::State> other;
  if (destination.value) other = state::parse_state(*destination.value, workspace.to->name());
  diagnostics.append(std::move(other.diagnostics));
  if (diagnostics.has_errors()) co_return diagnostics;
  workspace.serial = source.value.serial;
  workspace.destination_serial = other.value.serial;
  if (destination.value) workspace.action = action_for(source.value, other.value);
  workspace.conflict = conflict_text(workspace, source.value, other.value);
  workspace.destination_text = std::move(destination.value);
  workspace.objects = objects_in(workspace.action == Action::kKeepsNewer ? other.value : source.value);
  workspace.text = std::move(*text.value);
  found = true;
  co_return diagnostics;
}

Diagnostics StateMigration::copy(bool lock, Duration lock_timeout) {
  return loop_.run(copy_all(lock, lock_timeout));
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
    Task<Diagnostics> source = require_unchanged(*workspace.from, workspace.text);
    diagnostics.append(co_await source);
    Task<Diagnostics> destination = require_unchanged(*workspace.to, workspace.destination_text);
    diagnostics.append(co_await destination);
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
      diagnostics.append(loop_.run(store->unlock()));
  }
  if (!moved || diagnostics.has_errors() || from_.type != "local" || to_.type == "local") return diagnostics;
  for (const Workspace& workspace : workspaces_) {
    const std::string path = backends_.state_name(from_, workspace.name);
    Status<FileError> renamed = files_.rename(path, path + ".backup");
    if (!renamed.ok()) diagnostics.error("Cannot rename the old state file", renamed.error().message + ".");
  }
  return diagnostics;
}

}  // namespace terrace::cluster
