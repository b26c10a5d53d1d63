#include "node/apps/repository.h"

#include <algorithm>

#include <fmt/format.h>

#include "node/apps/compose.h"

namespace terrace::node {

namespace {

constexpr const char* kStacks = "stacks";

}  // namespace

RepositoryView read_repository(FileSystem& files, const std::string& folder, const Variables& variables) {
  RepositoryView view;
  view.exists = files.exists(folder);
  const std::string stacks = join_path(folder, kStacks);
  const Result<std::vector<DirectoryEntry>, FileError> entries = files.list(stacks);
  if (!entries.ok()) return view;
  for (const DirectoryEntry& each : *entries) {
    if (!each.is_directory || each.name.starts_with('.')) continue;
    FolderReader reader(files, join_path(stacks, each.name));
    const FileReader read = [&reader](const std::string& path) { return reader.read(path); };
    AppProblem problem;
    const Status<AppProblem> name = check_app_name(each.name);
    if (!name.ok()) {
      problem = name.error();
    } else {
      const Result<Composition, AppProblem> composition = read_composition(each.name, read, variables);
      if (!composition.ok()) problem = composition.error();
    }
    if (problem.summary.empty()) {
      view.applications[each.name] = reader.taken();
    } else {
      view.broken.push_back(each.name);
      view.problems.push_back(fmt::format("{}/{} of the repository is not deployed: {}. {}", kStacks, each.name,
                                          problem.summary, problem.detail));
    }
  }
  return view;
}

std::vector<RepositoryChange> changes_of(const RepositoryView& view, const std::map<std::string, DesiredApp>& desired,
                                         bool may_change, std::vector<std::string>* problems) {
  std::vector<RepositoryChange> changes;
  if (!view.exists) return changes;
  for (const auto& [name, files] : view.applications) {
    const std::string version = version_of(files);
    const auto known = desired.find(name);
    const bool is_new = known == desired.end();
    if (!is_new && (!may_change || known->second.repository == version)) continue;
    DesiredApp next = is_new ? DesiredApp{} : known->second;  // the scales stay
    next.version = next.repository = version;
    next.is_removed = false;
    next.request = "repository " + version;
    next.who = "repository";
    changes.push_back({name, std::move(next), files});
  }
  if (!may_change) return changes;
  std::vector<std::string> gone;
  for (const auto& [name, app] : desired) {
    const bool is_broken = std::find(view.broken.begin(), view.broken.end(), name) != view.broken.end();
    if (!app.repository.empty() && !app.is_removed && !is_broken && !view.applications.contains(name))
      gone.push_back(name);
  }
  if (!gone.empty() && view.applications.empty() && view.broken.empty()) {
    problems->push_back(
        "The repository has no folder under stacks/ any more. Its applications keep running. Remove them with "
        "\"terrace apps remove NAME\".");
    return changes;
  }
  for (const std::string& name : gone) {
    DesiredApp next = desired.at(name);
    next.is_removed = true;
    next.repository.clear();  // an operator may now deploy an application of this name
    next.request = "repository without " + name;
    changes.push_back({name, std::move(next), {}});
  }
  return changes;
}

}  // namespace terrace::node
