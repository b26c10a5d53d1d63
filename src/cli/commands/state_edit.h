// One change of a stored state by hand: locked, backed up, written whole. The commands of `state`, taint and untaint
// use it.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "cli/context.h"
#include "cli/flags.h"
#include "cli/run/root_state.h"
#include "state/session.h"

namespace terrace::cli {

// Flags of the commands that change a state.
struct StateEditFlags {
  std::string path;  // empty: where the configuration keeps it
  std::string backup;
  bool lock = true;
  Duration lock_timeout{0};
  void add_to(Flags& flags);

 private:
  bool ignore_remote_version_ = false;  // of HCP Terraform; taken without effect
};

class StateEdit {
 public:
  StateEdit(Context& context, const StateEditFlags& flags, std::string operation);
  // Unlocks.
  ~StateEdit();

  // Locks and reads. False after an error was shown.
  bool open();
  state::State& state() { return session_->edit(); }
  // Writes the state. The one before is kept beside it under the name Terraform gives it
  // (terraform.tfstate.SECONDS.backup). False after an error was shown.
  bool save();
  // The same with this text, serial and lineage included.
  bool replace(std::string text);

 private:
  Task<Diagnostics> lock_and_read();
  bool show(const Diagnostics& diagnostics) const;

  Context& context_;
  StateEditFlags flags_;
  std::string operation_;
  AwsAccess aws_;
  RootState root_;
  std::unique_ptr<state::StateSession> session_;
};

// Opens the state, lets `change` work on it and saves it where `change` gives true. Gives the exit code.
int edit_state(Context& context, const StateEditFlags& flags, const std::string& operation,
               const std::function<bool(state::State&)>& change);

// Terraform needs -var and -var-file to load the modules. To find the state, the root module is enough.
void accept_variables(Flags& flags);

}  // namespace terrace::cli
