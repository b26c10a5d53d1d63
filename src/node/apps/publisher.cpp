#include "node/apps/publisher.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "node/apps/tasks/volume_lock.h"
#include "records/apps/messages.h"
#include "records/apps/run_input.h"
#include "records/catalog.h"

namespace terrace::node {

namespace {

constexpr Duration kActiveUsageInterval = std::chrono::seconds(5);

std::vector<SwarmProblem> unreachable_nodes(const std::vector<SwarmNode>& nodes) {
  std::vector<SwarmProblem> problems;
  for (const SwarmNode& node : nodes) {
    const bool is_unreachable = node.is_manager && !node.is_reachable;
    if (!is_unreachable && node.is_up()) continue;
    problems.push_back({fmt::format("The {} {} is down.", node.is_manager ? "manager" : "node", node.display_name()),
                        SwarmProblem::kNodeDown, node.display_name()});
  }
  return problems;
}

SwarmProblem left_alone(const std::string& app, const Error& error) {
  return {fmt::format("{} is left as it is, because {}", app, sentences_of(error))};
}

// Stands in for a record that is missing or can't be read. `services` is not empty.
AppRecord record_from(const std::vector<ServiceView>& services) {
  AppRecord record;
  record.phase = AppPhase::kRunning;
  record.target.version = services.front().version;
  return record;
}

}  // namespace

AppsReport build_report(const DesiredState& desired, const ObservedState& observed) {
  AppsReport report;
  report.instances = instances_with_tasks(observed.docker());
  report.prepared = prepared_instances(observed.docker());
  report.problems = unreachable_nodes(observed.docker().nodes);
  std::set<std::string> names;
  for (const auto& [name, record] : observed.records()) names.insert(name);
  for (const auto& [name, services] : observed.services_by_app()) names.insert(name);
  for (const auto& [name, error] : desired.unreadable()) report.problems.push_back(left_alone(name, error));
  for (const std::string& name : names) {
    const bool has_request = desired.apps().contains(name);
    if (!has_request && desired.is_loaded() && !desired.unreadable().contains(name))
      report.problems.push_back(left_alone(name, kDesiredApp.of(name).lost()));
    const std::vector<ServiceView> services = observed.services(name);
    const AppRecord* record = observed.record(name);
    report.applications.push_back(report_of(name, has_request ? *desired.find(name) : DesiredApp(),
                                            record ? *record : record_from(services), services));
    report.applications.back().stopping = observed.stopping(name);
  }
  for (const Service& service : observed.docker().services) {
    if (!lacks_lock(service)) continue;
    report.problems.push_back({fmt::format("An older agent has deployed {0} of {1}, so two tasks can have its volume "
                                           "after a network failure. Deploy {1} "
                                           "again, which restarts {0}.",
                                           service.name, service.app),
                               SwarmProblem::kNotice});
  }
  return report;
}

Task<Status<>> StatusPublisher::publish(AppsReport report, std::function<Usage()> usage) {
  const std::string content = to_text(report);
  const Duration now = clock_.monotonic();
  const Duration age = published_ && content == content_ ? now - *published_ : Duration::max();
  const bool is_due = age >= activity_.report_interval();
  if (!is_due && (!activity_.is_recent() || age < kActiveUsageInterval)) co_return Status<>();
  std::optional<Usage> current = usage ? std::optional(usage()) : std::nullopt;
  if (!is_due && current == usage_) co_return Status<>();
  report.usage = current;
  // The command line of 0.4.0 refuses what this list lacks. Later ones tell the agent's version by it.
  report.features = {"cancel",        "compose_rules",    "database_parts", "entrypoint",    "folder_volumes",
                     "healthy_order", "history",          "import",         "maintenance",   "request_logs",
                     "restart",       "secret_variables", "verified_urls",  "volume_copies", kDigestsFeature,
                     kInputFeature,   kStopFeature,       kWatchFeature};
  report.time = rfc3339(clock_.wall());
  const Status<> written = co_await kAppsReport.write(store_, std::move(report));
  if (!written.ok()) co_return written;
  published_ = now;
  content_ = content;
  usage_ = std::move(current);
  co_return written;
}

}  // namespace terrace::node
