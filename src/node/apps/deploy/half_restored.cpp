#include "node/apps/deploy/half_restored.h"

#include <fmt/format.h>

namespace terrace::node {

// refusal_of() lets no other change of that time through before a deploy.
bool is_deployed_since(const DesiredApp& accepted, int64_t since) {
  return accepted.sent >= since * 1000 && !accepted.is_removed && accepted.request != accepted.job;
}

bool stays_stopped(const AppStop& stop, const DesiredApp& accepted) {
  return stop.is_half_restored() && !is_deployed_since(accepted, stop.half_restored_since);
}

// The sender of a deploy that has waited for the restore did not know how that would end.
Refusal refusal_of(const std::string& app, const AppStop& stop) {
  if (!stop.is_half_restored()) return nullptr;
  return [app, since = stop.half_restored_since](const DesiredApp& accepted, const AppChange& change) -> std::string {
    const bool is_later_deploy = change.change.action == "deploy" && change.sent >= since * 1000;
    if (change.removes || is_later_deploy || is_deployed_since(accepted, since)) return "";
    return fmt::format(
        "{0} is stopped, because a restore has failed with its data half replaced. \"terrace apps status {0}\" shows "
        "how to undo that. Then send this operation again.",
        app);
  };
}

}  // namespace terrace::node
