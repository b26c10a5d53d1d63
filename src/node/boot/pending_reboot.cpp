#include "node/boot/pending_reboot.h"

#include "node/boot/file_units.h"
#include "node/runtime/supervisor.h"

namespace terrace::node {

Task<void> PendingReboot::refresh(WaitingFiles files) {
  if (files == checked_ && paths_.empty()) co_return;
  std::map<std::string, UnitState> states = {{kDockerUnit, UnitState()}};
  for (const auto& [path, file] : files) states[file.unit];
  for (auto& each : states) {
    SystemdUnit unit(loop_, each.first);
    const Result<UnitState> state = co_await unit.state();
    if (!state.ok()) co_return;  // the next refresh asks again
    each.second = *state;
  }
  std::vector<std::string> pending;
  for (const auto& [path, file] : files) {
    // The agent starts etcd without a reboot.
    const bool is_own = states.at(file.unit).active == "active" || file.unit == kEtcdUnit;
    const UnitState& state = states.at(is_own ? file.unit : kDockerUnit);
    if (state.active == "active" && state.started && *state.started < file.changed) pending.push_back(path);
  }
  checked_ = std::move(files);
  paths_ = std::move(pending);
}

}  // namespace terrace::node
