// The state of one root module for commands that neither plan nor apply: where its backend keeps it, for the workspace
// that is selected there.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "apply/directory_view.h"
#include "cluster/host.h"
#include "state/backend.h"
#include "state/state.h"

namespace terrace::cluster {

class RootState {
 public:
  struct Place {
    std::string directory;                 // of the module; empty for the working directory
    const config::Module* root = nullptr;  // where the configuration was read already
    std::string workspace;                 // empty: the one that is selected there
    // Paths of -state and -backup. One of -state names a file, whatever the configuration says.
    state::LocalBackend::Options flags;
    bool quiet = false;  // errors are not shown: for those who can do without the state
  };
  // The configuration outlives it.
  RootState(const Host& host, Place place);

  // Finds the backend. False after an error was shown.
  bool open();
  state::Backend& backend() { return *backend_; }
  const std::string& workspace() const { return place_.workspace; }
  // Of the selected workspace.
  state::StateStore& store() { return *store_; }
  // Opens and reads, with what a killed run's journal says; nothing after an error was shown.
  std::optional<state::State> read();
  // Has a killed run left a journal?
  bool is_interrupted();

 private:
  Task<Diagnostics> find();
  void show(const Diagnostics& diagnostics);

  Host host_;
  Place place_;
  apply::DirectoryView files_;
  std::unique_ptr<state::Backend> backend_;
  std::unique_ptr<state::StateStore> store_;
};

}  // namespace terrace::cluster
