#include "cli/views/versions_view.h"

#include <map>
#include <vector>

#include "cli/views/table.h"
#include "node/health/health_updates.h"

namespace terrace::cli {

namespace {

std::vector<std::string> version_cells(const Machine& machine) {
  const NodeVersions& versions = machine.versions;
  const char* no_update = versions == NodeVersions() ? "unknown" : "-";
  return {role_of(machine), node::system_text(versions) + (versions.pinned.empty() ? "" : " (pinned)"),
          versions.docker.empty() ? "unknown" : versions.docker, versions.update.empty() ? no_update : versions.update};
}

}  // namespace

std::string versions_table(const Machines& machines, bool color) {
  std::vector<std::vector<std::string>> rows = {{"MACHINE", "ROLE", "OS", "DOCKER", "WAITING UPDATE"}};
  for (const Machine& each : machines) {
    rows.push_back(version_cells(each));
    rows.back().insert(rows.back().begin(), each.id);
  }
  return table_text(rows, color);
}

std::string versions_summary(const Machines& machines, bool color) {
  std::map<std::vector<std::string>, size_t> counts;
  for (const Machine& each : machines) ++counts[version_cells(each)];
  std::vector<std::vector<std::string>> rows = {{"NODES", "ROLE", "OS", "DOCKER", "WAITING UPDATE"}};
  for (const auto& [cells, count] : counts) {
    rows.push_back(cells);
    rows.back().insert(rows.back().begin(), std::to_string(count));
  }
  return table_text(rows, color);
}

}  // namespace terrace::cli
