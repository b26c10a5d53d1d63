// A manual edit of a stored state: locks it, backs it up and rewrites it. `state`, `taint` and `untaint` use it.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "cli/context.h"
#include "cli/flags.h"
#include "cli/run/aws_access.h"
#include "cli/run/cluster/stack_folder.h"
#include "state/session.h"

namespace terrace::cli {

// Flags of the commands that change a state.
struct StateEditFlags {
  std::string path;  // empty for the configured backend
  std::string backup;
  bool lock = true;
  Duration lock_timeout{0};
  void add_to(Flags& flags);

 private:
  bool ignore_remote_version_ = false;  // an option of HCP Terraform; has no effect
};

class StateEdit {
 public:
  StateEdit(Context& context, const StateEditFlags& flags, std::string operation);
  // Unlocks the state.
  ~StateEdit();

  // Locks and reads the state. Prints the error and returns false on failure.
  bool open() { return guard_.may_edit_state(flags_.lock, flags_.lock_timeout) && open_second(); }
  // The same while another state of this command is open.
  bool open_second();
  state::State& state() { return session_->edit(); }
  // Returns whether `path` leads to the file of this state.
  bool is_file(const std::string& path) const;
  // Writes the state, and keeps the previous one as terraform.tfstate.SECONDS.backup, as Terraform does. Prints the
  // error and returns false on failure.
  bool save();
  // Like save(), but writes `text` unchanged, including its serial and lineage.
  bool replace(std::string text);

 private:
  Task<Diagnostics> lock_and_read();
  bool show(const Diagnostics& diagnostics) const;

  Context& context_;
  StateEditFlags flags_;
  std::string operation_;
  StackGuard guard_;
  AwsAccess aws_;
  RootState root_;
  std::unique_ptr<state::StateSession> session_;
};

// Opens the state, lets `change` edit it, and saves it if `change` returns true. Returns the exit code.
int edit_state(Context& context, const StateEditFlags& flags, const std::string& operation,
               const std::function<bool(state::State&)>& change);

// Accepts and ignores -var and -var-file. Terraform needs them to load modules; terrace needs only the root module.
void accept_variables(Flags& flags);

}  // namespace terrace::cli
