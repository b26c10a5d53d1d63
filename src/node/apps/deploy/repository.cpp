#include "node/apps/deploy/repository.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "app/versions/package.h"

namespace terrace::node {

namespace {

constexpr const char* kStacks = "stacks";

Result<AppPackage, AppProblem> read_stack(const std::string& checkout, const std::string& name, FolderReader& reader,
                                          const Variables& variables, const std::string& container_network) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::path folder = fs::canonical(fs::path(checkout) / kStacks / name, error);
  const fs::path relative = folder.lexically_relative(fs::canonical(checkout, error));
  if (relative.empty() || *relative.begin() == "..")
    return Failure{
        AppProblem{"It is a symbolic link to a folder outside the repository", "Commit the files themselves."}};
  return package_application(name, [&reader](const std::string& path) { return reader.read(path); }, variables,
                             {.container_network = container_network});
}

}  // namespace

RepositoryView read_repository(FileSystem& files, const std::string& folder,
                               const std::function<Variables(const std::string& app)>& variables,
                               const std::string& container_network) {
  RepositoryView view;
  view.exists = files.exists(folder);
  const std::string stacks = join_path(folder, kStacks);
  const Result<std::vector<DirectoryEntry>, FileError> entries = files.list(stacks);
  if (!entries.ok()) return view;
  for (const DirectoryEntry& each : *entries) {
    if (!each.is_directory || each.name.starts_with('.')) continue;
    FolderReader reader(files, join_path(stacks, each.name));
    const Result<AppPackage, AppProblem> package =
        read_stack(folder, each.name, reader, variables(each.name), container_network);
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

std::vector<RepositoryChange> changes_of(const RepositoryView& view, const AllChanges& all, bool may_change,
                                         std::vector<std::string>* problems) {
  std::vector<RepositoryChange> changes;
  if (!view.exists) return changes;
  const auto add = [&](const std::string& app, const std::string& id, AppChange change, const AppFiles& files) {
    change.change = {id, change.removes ? "remove" : "deploy", "", 0, {"repository"}};
    if (!all.contains(app) || all.at(app).find_dropped(id) == nullptr)
      changes.push_back({app, std::move(change), files});
  };
  for (const auto& [name, files] : view.applications) {
    const std::string version = version_of(files);
    const std::string revision = view.revisions.contains(name) ? view.revisions.at(name) : version;
    if (all.contains(name) && (!may_change || all.at(name).expected().repository == revision)) continue;
    add(name, "repository " + revision, {.version = NewVersion{version, true, true}, .repository = revision}, files);
  }
  if (!may_change) return changes;
  std::vector<std::string> gone;
  for (const auto& [name, each] : all) {
    const DesiredApp app = each.expected();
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
  // An operator may then deploy an application of this name.
  for (const std::string& name : gone) add(name, "repository without " + name, {.removes = true, .repository = ""}, {});
  return changes;
}

}  // namespace terrace::node
