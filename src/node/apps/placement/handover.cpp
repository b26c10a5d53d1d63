#include "node/apps/placement/handover.h"

#include "node/apps/state/observed_state.h"
#include "node/apps/tasks/public_services.h"
#include "node/apps/tasks/service_update.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

Task<std::set<std::string>> Handover::reconcile(std::map<std::string, Leaving> leaving) {
  const Duration now = clock_.monotonic();
  std::set<std::string> finishing, entries;
  for (const auto& [entry, why] : leaving) {
    if (why == Leaving::kFinishing) finishing.insert(entry);
  }
  std::erase_if(leaving, [&](const auto& each) { return finishing.contains(each.first); });
  std::erase_if(since_, [&](const auto& each) { return !leaving.contains(each.first); });
  for (const auto& [entry, why] : leaving) {
    const Duration timeout = SwarmPolicy{}.handover_timeout / (why == Leaving::kSpot ? 2 : 1);
    if (now - since_.try_emplace(entry, now).first->second < timeout) entries.insert(entry);
  }
  if (entries.empty()) co_return finishing;
  Result<std::set<std::string>> paused = co_await catch_exceptions(move_services(entries));
  warnings_.check("moving public services", paused);
  finishing.merge(paused.ok() ? *paused : entries);
  co_return finishing;
}

Task<Result<std::set<std::string>>> Handover::move_services(std::set<std::string> leaving) {
  const Result<DockerView> docker = co_await read_docker_view(docker_);
  if (!docker.ok()) co_return Failure{docker.error()};
  HandoverStep step = next_handover_step(*docker, leaving, clock_.wall());
  for (const Service& service : step.moved) {
    nlohmann::json spec = service.spec;
    force_update(spec);
    log_.write(LogLevel::kInfo,
               service.full_name + " is being rescheduled, because all of its tasks are on nodes that are leaving");
    const Status<> updated = co_await update_service(docker_, service, std::move(spec));
    if (!updated.ok()) co_return Failure{updated.error()};
  }
  co_return std::move(step.paused);
}

}  // namespace terrace::node
