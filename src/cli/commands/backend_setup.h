// What `terrace init` does about the block `backend`: remembers what it says, and takes states along where it names
// another place than before.
#pragma once

#include <string>
#include <vector>

#include "cli/context.h"
#include "cluster/states/state_migration.h"
#include "config/module.h"
#include "state/backend.h"

namespace terrace::cli {

using cluster::StateMigration;

// How init was told to go about states that are elsewhere.
struct BackendFlags {
  std::vector<std::string> config;  // of -backend-config: files, or NAME=VALUE
  bool reconfigure = false;         // leave them where they are
  bool migrate = false;             // ask, where a backend was set before, too
  bool force_copy = false;          // ask nothing
  bool input = true;
  bool lock = true;
  Duration lock_timeout{0};
};

class BackendSetup {
 public:
  // `files` shows the directory of the root module.
  BackendSetup(Context& context, FileSystem& files, state::Backends& backends, BackendFlags flags)
      : context_(context), files_(files), backends_(backends), flags_(std::move(flags)) {}

  // Sets the root module up. What was done is in done(), empty where nothing was to do.
  Diagnostics run(const config::Module& root);
  const std::string& done() const { return done_; }

 private:
  Diagnostics change(const state::BackendChoice& before, const state::BackendChoice& desired, bool was_recorded);
  Diagnostics check_workspace(const state::BackendChoice& choice);
  Diagnostics migrate(const state::BackendChoice& before, const state::BackendChoice& wanted);
  bool approved(const state::BackendChoice& before, const state::BackendChoice& wanted, const StateMigration& migration,
                Diagnostics& diagnostics);

  Context& context_;
  FileSystem& files_;
  state::Backends& backends_;
  BackendFlags flags_;
  std::string done_;
};

}  // namespace terrace::cli
