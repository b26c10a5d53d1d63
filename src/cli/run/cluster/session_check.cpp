#include "cli/run/cluster/session_check.h"

#include <fmt/format.h>

#include "cli/run/own_process.h"
#include "cli/run/signals.h"
#include "cluster/session_lock.h"

namespace terrace::cli {

bool is_free_of_session_lock(Context& context, aws::Backend& backend, const std::string& bucket) {
  const std::optional<Result<std::optional<cluster::SessionLock>, aws::ApiError>> response =
      run_until_signal(context, cluster::read_session_lock(backend, bucket));
  if (!response) return false;
  if (!response->ok()) {
    context.show(request_failure("Reading the cluster's session lock", response->error()));
    return false;
  }
  const std::optional<cluster::SessionLock>& lock = **response;
  if (!lock || lock->who == user_at_host()) return true;
  return context.refuse(
      "The cluster is locked",
      fmt::format("{} holds the session lock. Nothing was changed. Ask them to unlock the cluster. If they "
                  "can't, remove the lock with \"terrace session unlock -force\".",
                  cluster::describe(*lock)));
}

}  // namespace terrace::cli
