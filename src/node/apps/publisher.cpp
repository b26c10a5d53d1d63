#include "node/apps/publisher.h"

#include "base/json_fields.h"

namespace terrace::node {

namespace {

std::vector<std::string> unreachable_nodes(const nlohmann::json& nodes) {
  std::vector<std::string> sentences;
  for (const nlohmann::json& node : nodes) {
    const nlohmann::json& manager = object_at(node, "ManagerStatus");
    const std::string instance = instance_of_node(node);
    const std::string name = instance.empty() ? text_at(object_at(node, "Description"), "Hostname") : instance;
    const bool is_unreachable = !manager.empty() && text_at(manager, "Reachability") != "reachable";
    if (is_unreachable || text_at(object_at(node, "Status"), "State") != "ready")
      sentences.push_back(node_down_text(name, !manager.empty()));
  }
  return sentences;
}

}  // namespace

AppsReport build_report(const DesiredState& desired, const ObservedState& observed) {
  AppsReport report;
  for (const auto& [name, app] : desired.apps()) {
    if (const AppRecord* record = observed.record(name))
      report.applications.push_back(report_of(name, app, *record, observed.services(name)));
  }
  report.instances = instances_with_tasks(observed.docker());
  report.problems = unreachable_nodes(observed.docker().nodes);
  return report;
}

Task<Status<std::string>> StatusPublisher::publish(AppsReport report) {
  const std::string content = to_text(report);
  const Duration now = clock_.monotonic();
  if (published_ && content == content_ && now - *published_ < activity_.report_interval())
    co_return Status<std::string>();
  report.time = rfc3339(clock_.wall());
  const std::string key = kAppsStatus;
  const std::string text = to_text(report);
  const Status<std::string> written = co_await store_.put(key, text);
  if (!written.ok()) co_return written;
  published_ = now;
  content_ = content;
  co_return written;
}

}  // namespace terrace::node
