#include "node/apps/placement/rebalancer.h"

#include <algorithm>

#include <fmt/format.h>

#include "docker/labels.h"
#include "node/apps/tasks/balance.h"
#include "node/apps/tasks/service_update.h"

namespace terrace::node {

namespace {

constexpr Duration kNodeSettleTime = std::chrono::minutes(1);
constexpr int kMaxMoves = 4;  // their new tasks may all start on one node
// A move can fail for a passing reason, such as a full disk. The delay doubles with each attempt.
constexpr Duration kFirstMoveRetry = std::chrono::minutes(1);
constexpr Duration kLastMoveRetry = std::chrono::minutes(30);
constexpr Duration kOneNodeLimit = std::chrono::minutes(3);  // for a new node to settle, and for a move

std::tuple<std::string, std::string, std::string> attempt_at(const Imbalance& imbalance) {
  return {imbalance.service->id, label_text(imbalance.service->labels, kDeployLabel), imbalance.node};
}

}  // namespace

void Rebalancer::observe() {
  const DockerView& docker = observed_.docker();
  const Duration now = clock_.monotonic();
  std::set<std::string> schedulable;
  for (const SwarmNode& node : docker.nodes) {
    if (node.is_schedulable()) schedulable.insert(node.id);
  }
  schedulable_.observe(schedulable, now);
  // The extra task of a move hides an imbalance.
  if (std::ranges::any_of(docker.services, is_moving)) return;
  std::set<std::string> on_one_node;
  std::set<Attempt> open;
  for (const Imbalance& imbalance : imbalances(docker)) {
    open.insert(attempt_at(imbalance));
    if (imbalance.is_on_one_node) on_one_node.insert(imbalance.service->full_name);
  }
  on_one_node_.observe(on_one_node, now);
  std::erase_if(retries_, [&](const auto& each) { return !open.contains(each.first); });
}

Task<Status<>> Rebalancer::reconcile() {
  const DockerView& docker = observed_.docker();
  for (const Service& service : docker.services) {
    std::optional<nlohmann::json> spec = end_move(service, docker.tasks, clock_.wall());
    if (spec) co_return co_await update_service(docker_, service, std::move(*spec));
  }
  if (std::ranges::count_if(docker.services, is_moving) >= kMaxMoves) co_return Status<>();
  const std::vector<Imbalance> found = imbalances(docker);
  for (const Imbalance& imbalance : found) {
    const Service& service = *imbalance.service;
    if (is_moving(service)) continue;
    const std::string app = service.app;
    const AppRecord* record = observed_.record(app);
    const std::vector<ServiceView> views = observed_.services(app);
    const auto view = std::ranges::find(views, service.name, &ServiceView::name);
    // An update of the service would run its completed tasks again.
    if (view == views.end() || view->phase != ServicePhase::kRunning || view->has_ended_tasks) continue;
    const Attempt attempt = attempt_at(imbalance);
    const Retry retry = retries_.contains(attempt) ? retries_.at(attempt) : Retry{};
    if ((record != nullptr && !has_ended(record->phase)) || clock_.monotonic() < retry.at) continue;
    if (!schedulable_.has_lasted(imbalance.node, kNodeSettleTime, clock_.monotonic())) continue;
    log_.write(LogLevel::kInfo, service.full_name + " is being rebalanced, because a node has no tasks");
    const Status<> begun = co_await update_service(docker_, service, begin_move(service));
    const Duration delay = std::clamp(2 * retry.delay, kFirstMoveRetry, kLastMoveRetry);
    if (begun.ok()) retries_[attempt] = {delay, clock_.monotonic() + delay};
    if (begun.ok()) history_.note_move(app, "a task of " + service.name + ", to a node that has none");
    co_return begun;
  }
  co_return Status<>();
}

void Rebalancer::add_to(AppsReport& report) const {
  for (AppReport& app : report.applications) {
    for (ServiceView& service : app.services) {
      if (service.containers.size() != 1) continue;
      if (!on_one_node_.has_lasted(app.name + "_" + service.name, kOneNodeLimit, clock_.monotonic())) continue;
      service.warnings[warning_code::kOneNode] =
          fmt::format("All tasks of {} are on {}, although another node is ready. That node may lack room for one.",
                      service.name, service.containers.begin()->first);
    }
  }
}

}  // namespace terrace::node
