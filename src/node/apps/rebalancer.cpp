#include "node/apps/rebalancer.h"

#include <algorithm>

#include "base/json_fields.h"
#include "node/apps/balance.h"
#include "node/apps/placement.h"

namespace terrace::node {

namespace {

constexpr Duration kNodeSettleTime = std::chrono::minutes(1);

bool has_changes_in_progress(const ObservedState& observed) {
  const auto is_changing = [](const auto& each) { return !has_ended(each.second.phase); };
  const auto is_updating = [](const nlohmann::json& service) {
    return text_at(object_at(service, "UpdateStatus"), "State") == "updating";
  };
  const nlohmann::json& services = observed.docker().services;
  return std::any_of(observed.records().begin(), observed.records().end(), is_changing) ||
         std::any_of(services.begin(), services.end(), is_updating);
}

}  // namespace

void Rebalancer::observe_nodes() {
  std::map<std::string, Duration> since;
  for (const nlohmann::json& node : observed_.docker().nodes) {
    if (!is_schedulable(node)) continue;
    const std::string id = text_at(node, "ID");
    since[id] = schedulable_since_.contains(id) ? schedulable_since_[id] : clock_.monotonic();
  }
  schedulable_since_ = std::move(since);
}

Task<Status<std::string>> Rebalancer::reconcile() {
  if (has_changes_in_progress(observed_)) co_return Status<std::string>();
  const std::function<bool(const std::string&)> is_settled = [this](const std::string& node) {
    return clock_.monotonic() - schedulable_since_[node] >= kNodeSettleTime;
  };
  const std::function<bool(const std::string&, const std::string&)> was_tried = [this](const std::string& service,
                                                                                       const std::string& node) {
    return tried_.contains({service, node});
  };
  std::optional<BalanceStep> step = next_balance_step(observed_.docker(), is_settled, was_tried);
  if (!step) co_return Status<std::string>();
  tried_.insert({step->service, step->node});
  log_.write(LogLevel::kInfo, step->name + " is being rebalanced, because a node has no tasks");
  const DockerEngine::Response updated = co_await docker_.post(std::move(step->path), std::move(step->spec));
  if (!updated.ok()) co_return Failure{updated.error().message};
  co_return Status<std::string>();
}

}  // namespace terrace::node
