#include "cluster/root_state.h"

#include "config/module.h"
#include "state/session.h"

namespace terrace::cluster {

RootState::RootState(const Host& host, Place place)
    : host_(host), place_(std::move(place)), files_(host.files, place_.directory) {}

void RootState::show(const Diagnostics& diagnostics) {
  if (!place_.quiet) host_.reporter.diagnostics(diagnostics, "", Reporter::Show::kOnce);
}

Task<Diagnostics> RootState::find() {
  if (place_.workspace.empty()) {
    Checked<std::string> selected = host_.backends.workspace(files_);
    if (selected.diagnostics.has_errors()) co_return selected.diagnostics;
    place_.workspace = selected.value;
  }
  Checked<std::unique_ptr<state::Backend>> opened;
  if (!place_.flags.state_path.empty()) {
    state::BackendChoice file;
    opened = co_await host_.backends.open(files_, std::move(file), place_.flags);
  } else {
    // What is wrong elsewhere in the configuration is said by plan.
    Checked<std::shared_ptr<config::Configuration>> loaded;
    if (place_.root == nullptr) loaded = config::load_configuration(files_, ".", host_.backends.data_directory());
    const config::Module no_configuration;
    const config::Module* root = place_.root;
    if (root == nullptr) root = loaded.value && loaded.value->root != nullptr ? loaded.value->root : &no_configuration;
    opened = co_await host_.backends.open(files_, *root, place_.flags);
    // Now, since their places in files go with the configuration.
    show(std::exchange(opened.diagnostics, {}));
  }
  backend_ = std::move(opened.value);
  if (backend_) store_ = backend_->store(place_.workspace);
  co_return opened.diagnostics;
}

bool RootState::open() {
  if (store_) return true;
  const Result<Diagnostics> found = host_.until_signal(find());
  if (found) show(*found);
  return found && store_ != nullptr;
}

std::optional<state::State> RootState::read() {
  if (!open()) return std::nullopt;
  state::StateSession session(*store_, files_, host_.loop, host_.random);
  const Result<Diagnostics> diagnostics = host_.until_signal(session.open());
  if (diagnostics) show(*diagnostics);
  if (!diagnostics || diagnostics->has_errors()) return std::nullopt;
  return session.state();
}

bool RootState::is_interrupted() {
  if (!open()) return false;
  Result<std::optional<std::string>, FileError> journal = host_.loop.run(store_->journal().read());
  return journal && journal->has_value();
}

}  // namespace terrace::cluster
