#include "cli/commands/state_edit.h"

#include <filesystem>

#include <fmt/format.h>

#include "base/age.h"
#include "base/text.h"
#include "cli/commands/commands.h"

namespace terrace::cli {

namespace {

RootState::Place state_location(Context& context, const StateEditFlags& flags) {
  RootState::Place place;
  place.flags.state_path = flags.path;
  place.flags.backup_path = flags.backup;
  place.flags.edited_s = whole_seconds(context.clock.wall());
  return place;
}

}  // namespace

void accept_variables(Flags& flags) {
  for (const char* name : {"var", "var-file"})
    flags.call(
        name, [](const std::string&) {}, "VALUE", "");
}

void StateEditFlags::add_to(Flags& flags) {
  flags.text("state", &path, "PATH", "The state file.");
  flags.text("backup", &backup, "PATH", "Where to save a backup of the previous state.");
  flags.boolean("lock", &lock, "With -lock=false, don't lock the state during the operation.");
  flags.duration("lock-timeout", &lock_timeout, "DURATION", "How long to wait for the state lock, such as 30s or 5m.");
  flags.boolean("ignore-remote-version", &ignore_remote_version_, "");
  accept_variables(flags);
}

StateEdit::StateEdit(Context& context, const StateEditFlags& flags, std::string operation)
    : context_(context),
      flags_(flags),
      operation_(std::move(operation)),
      guard_(context, running_command()),
      aws_(context),
      root_(aws_.host, state_location(context, flags)) {}

StateEdit::~StateEdit() {
  if (session_) show(context_.loop.run(session_->unlock()));
}

bool StateEdit::show(const Diagnostics& diagnostics) const {
  context_.show(diagnostics);
  return !diagnostics.has_errors();
}

bool StateEdit::open_second() {
  if (!root_.open()) return false;
  session_ = std::make_unique<state::StateSession>(root_.store(), context_.files, context_.loop, context_.random,
                                                   "errored.tfstate",
                                                   [this](const std::string& text) { context_.print(text); });
  return show(context_.loop.run(lock_and_read()));
}

Task<Diagnostics> StateEdit::lock_and_read() {
  Diagnostics diagnostics;
  if (flags_.lock) {
    Task<Diagnostics> locking = session_->lock(operation_, flags_.lock_timeout);
    diagnostics = co_await locking;
    if (diagnostics.has_errors()) co_return diagnostics;
  }
  Diagnostics opened = co_await session_->open();
  diagnostics.append(std::move(opened));
  std::vector<std::string> creates;
  for (const state::Intent& intent : session_->open_intents())
    creates.push_back(intent.address.instance_text(intent.key));
  if (!diagnostics.has_errors() && !creates.empty())
    diagnostics.error("An earlier run was interrupted",
                      fmt::format("The run was creating {}, and {} does not record the result. Nothing was changed. "
                                  "Run \"terrace apply\" first to complete the state. If the apply can't tell whether "
                                  "an object exists, look for the object and add it with \"terrace import\".",
                                  joined(creates), session_->store().name()));
  co_return diagnostics;
}

bool StateEdit::is_file(const std::string& path) const {
  std::error_code error;
  const std::string own = session_->store().name();
  if (std::filesystem::equivalent(own, path, error)) return true;
  // A state that has only a journal has no file yet.
  const std::filesystem::path real = std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  return !error && real == std::filesystem::weakly_canonical(std::filesystem::absolute(own, error), error);
}

bool StateEdit::save() {
  return show(context_.loop.run(session_->has_leftovers() ? session_->settle() : session_->save()));
}

bool StateEdit::replace(std::string text) {
  if (!show(context_.loop.run(session_->store().write(std::move(text))))) return false;
  // The journal continues the state that was replaced. Without the lock it may belong to an active run.
  if (!session_->has_leftovers() || !flags_.lock) return true;
  const Status<FileError> removed = context_.loop.run(session_->store().journal().remove());
  return removed || context_.refuse("Failed to remove the journal", removed.error().message + ".");
}

int edit_state(Context& context, const StateEditFlags& flags, const std::string& operation,
               const std::function<bool(state::State&)>& change) {
  StateEdit edit(context, flags, operation);
  return edit.open() && change(edit.state()) && edit.save() ? 0 : 1;
}

}  // namespace terrace::cli
