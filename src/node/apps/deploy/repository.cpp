#include "node/apps/deploy/repository.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "app/versions/package.h"

namespace terrace::node {

namespace {

constexpr const char* kStacks = "stacks";

Result<AppPackage, AppProblem> read_stack(const std::string& checkout, const std::string& name, FolderReader& reader,
                                          const Variables& variables) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::path folder = fs::canonical(fs::path(checkout) / kStacks / name, error);
  const fs::path relative = folder.lexically_relative(fs::canonical(checkout, error));
  if (relative.empty() || *relative.begin() == "..")
    return Failure{
        AppProblem{"It is a symbolic link to a folder outside the repository", "Commit the files themselves."}};
  return package_application(
      name, [&reader](const std::string& path) { return reader.read(path); }, variables);
}

}  // namespace

RepositoryView read_repository(FileSystem& files, const std::string& folder,
                               const std::function<Variables(const std::string& app)>& variables) {
  RepositoryView view;
  view.exists = files.exists(folder);
  const std::string stacks = join_path(folder, kStacks);
  const Result<std::vector<DirectoryEntry>, FileError> entries = files.list(stacks);
  if (!entries.ok()) return view;
  for (const DirectoryEntry& each : *entries) {
    if (!each.is_directory || each.name.starts_with('.')) continue;
    FolderReader reader(files, join_path(stacks, each.name));
    const Result<AppPackage, AppProblem> package = read_stack(folder, each.name, reader, variables(each.name));
    if (package.ok()) {
      view.applications[each.name] = package->files;
      view.revisions[each.name] = version_of(reader.taken());
    } else {
      view.broken.push_back(each.name);
      view.problems.push_back(fmt::format("{}/{} of the repository is not deployed: {}. {}", kStacks, each.name,
                                          package.error().summary, package.error().detail));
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
    const std::string revision = view.revisions.contains(name) ? view.revisions.at(name) : version;
    const auto known = desired.find(name);
    const bool is_new = known == desired.end();
    if (!is_new && (!may_change || known->second.repository == revision)) continue;
    DesiredApp next = is_new ? DesiredApp{} : known->second;  // the scales stay
    if (next.is_removed) next.scales.clear();
    next.version = version;
    next.repository = revision;
    next.is_removed = false;
    next.looks_up = next.migrates = true;
    next.request = "repository " + revision;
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
    next.maintenance.reset();
    next.repository.clear();  // an operator may now deploy an application of this name
    next.request = "repository without " + name;
    changes.push_back({name, std::move(next), {}});
  }
  return changes;
}

}  // namespace terrace::node
