#include "node/boot/pending_reboot.h"

#include "node/runtime/supervisor.h"

namespace terrace::node {

Task<void> PendingReboot::refresh(WaitingFiles files) {
  if (files == checked_ && paths_.empty()) co_return;
  std::map<std::string, UnitState> states;
  std::vector<std::string> pending;
  for (const auto& [path, file] : files) {
    if (!states.contains(file.unit)) {
      SystemdUnit unit(loop_, file.unit);
      const Result<UnitState> state = co_await unit.state();
      if (!state.ok()) co_return;  // the next refresh asks again
      states[file.unit] = *state;
    }
    const UnitState& state = states.at(file.unit);
    if (state.active == "active" && state.started && *state.started < file.changed) pending.push_back(path);
  }
  checked_ = std::move(files);
  paths_ = std::move(pending);
}

}  // namespace terrace::node
