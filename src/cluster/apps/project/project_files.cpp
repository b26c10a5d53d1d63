#include "cluster/apps/project/project_files.h"

#include <fmt/format.h>

#include "cluster/apps/project/build_context.h"
#include "cluster/directory/secret_files.h"
#include "compose/syntax.h"

namespace terrace::cluster {

namespace {

namespace fs = std::filesystem;
using Kind = compose::LocalPath::Kind;

constexpr int kMaxLinks = 8;
constexpr size_t kMaxFolders = 10'000;

bool has_path_below(const std::set<std::string>& paths, const fs::path& folder) {
  const std::string prefix = folder.string() + "/";
  const auto next = paths.lower_bound(prefix);
  return next != paths.end() && next->starts_with(prefix);
}

}  // namespace

std::string absolute_path(const std::string& path, const std::string& folder, const std::string& home) {
  const bool is_in_home = !home.empty() && (path == "~" || path.starts_with("~/"));
  return clean_path(is_in_home ? home + path.substr(1) : join_path(folder, path));
}

ProjectFiles::ProjectFiles(fs::path folder, const FolderReader& reader, WorkTree& tree,
                           const std::vector<std::string>& uploads, std::string home)
    : folder_(std::move(folder)), reader_(reader), tree_(tree), home_(std::move(home)) {
  for (const std::string& path : uploads) {
    std::error_code error;
    uploads_.insert(place_of(path));
    uploads_.insert(fs::canonical(place_of(path), error));
  }
}

fs::path ProjectFiles::place_of(const std::string& path) const {
  std::error_code error;
  const fs::path whole = clean_path(join_path(folder_.string(), path));
  const fs::path parent = fs::weakly_canonical(whole.parent_path(), error);
  return error ? whole : parent / whole.filename();
}

fs::path ProjectFiles::target_of(const std::string& path) const {
  std::error_code error;
  const fs::path whole = absolute_path(path, folder_, home_), target = fs::weakly_canonical(whole, error);
  return error ? whole : target;
}

uint64_t ProjectFiles::size_of(const std::string& path) const {
  std::error_code error;
  const uintmax_t size = std::filesystem::file_size(folder_ / path, error);
  return error ? 0 : size;
}

std::string ProjectFiles::start_of(const std::string& path) const {
  constexpr size_t kMaxBytes = 64U << 10U;
  return start_of_file(absolute_path(path, folder_, home_), kMaxBytes);
}

compose::Privacy ProjectFiles::privacy_of_place(const std::string& path) const {
  return is_cluster_secret(absolute_path(path, folder_, home_)) ? compose::Privacy::kOfCluster
                                                                : compose::Privacy::kNone;
}

std::string ProjectFiles::place_outside(const std::string& path) const {
  const std::string target = target_of(path);
  return reader_.is_in_project(target) ? "" : target;
}

compose::LocalContext ProjectFiles::look_at_context(const std::string& path, const std::string& dockerfile,
                                                    const std::vector<std::string>& secrets) {
  const auto [known, is_new] = contexts_.try_emplace({path, dockerfile});
  if (!is_new) return known->second;
  BuildContext context{target_of(path), {}, {}, folder_};
  if (!dockerfile.empty()) context.dockerfile = place_of(absolute_path(dockerfile, folder_, home_));
  for (const std::string& each : secrets) context.secrets.insert(target_of(each));
  return known->second = find_private_files(context);
}

bool ProjectFiles::is_uploaded(const fs::path& path) const {
  for (fs::path each = path; each != each.parent_path(); each = each.parent_path()) {
    if (uploads_.contains(each)) return true;
  }
  return false;
}

bool ProjectFiles::is_requested(const std::string& path) const {
  return is_uploaded(place_of(path));
}

Kind ProjectFiles::kind_of(const std::string& path) {
  std::error_code error;
  const fs::file_status status = fs::status(place_of(path), error);
  if (status.type() == fs::file_type::none)
    throw AppProblem{fmt::format("{} can't be read", compose::shown_path(path)), error.message() + "."};
  return !fs::exists(status) ? Kind::kMissing : fs::is_directory(status) ? Kind::kFolder : Kind::kFile;
}

std::string ProjectFiles::shown(const Entry& entry) const {
  return compose::shown_path(clean_path(join_path(mounted_, entry.name)));
}

compose::LocalPath ProjectFiles::look_at(const std::string& path) {
  mounted_ = path;
  found_ = {kind_of(path)};
  folders_ = 0;
  const Entry entry{place_of(path), ""};
  std::error_code error;
  if (!fs::exists(fs::symlink_status(entry.path, error))) return found_;
  if (!reader_.is_in_project(entry.path) && !is_uploaded(entry.path))
    throw AppProblem{fmt::format("{} is outside of the project", shown(entry)),
                     fmt::format("Move it into the project, or add -upload={}.", shown(entry))};
  add(entry, is_uploaded(entry.path) ? std::nullopt : tree_.list(entry.path.parent_path(), entry.path));
  return std::move(found_);
}

void ProjectFiles::add(const Entry& entry, const WorkTree::Listing& listed) {
  if (found_.files.size() > compose::kMaxShippedFiles) return;
  std::error_code error;
  const fs::file_status status = fs::symlink_status(entry.path, error);
  if (error) throw AppProblem{shown(entry) + " can't be read", error.message() + "."};
  if (listed && is_uploaded(entry.path)) return add(entry, std::nullopt);
  if (fs::is_directory(status)) return add_folder(entry, listed);
  if (listed && !listed->contains(entry.path) && (fs::is_regular_file(status) || fs::is_symlink(status)))
    return found_.ignored.push_back(entry.name);
  if (fs::is_symlink(status)) return follow_link(entry);
  if (!fs::is_regular_file(status))
    throw AppProblem{shown(entry) + " is not a file", "A socket, a pipe or a device can't be shipped. Remove it."};
  found_.files.push_back({entry.name, static_cast<uint32_t>(status.permissions() & fs::perms::all)});
}

void ProjectFiles::add_folder(const Entry& entry, const WorkTree::Listing& listed) {
  std::error_code error;
  if (listed && listed->contains(entry.path)) {  // a repository of its own
    if (!fs::exists(entry.path / ".git", error))
      throw AppProblem{shown(entry) + " is a submodule that is not checked out",
                       "Run \"git submodule update --init\"."};
    return add_folder(entry, tree_.list(entry.path, entry.path));
  }
  if (listed && !has_path_below(*listed, entry.path) && !has_path_below(uploads_, entry.path)) {
    if (!fs::is_empty(entry.path, error)) found_.ignored.push_back(entry.name);
    return;
  }
  if (++folders_ > kMaxFolders)
    throw AppProblem{compose::shown_path(mounted_) + " has too many folders",
                     fmt::format("The limit is {}. Copy it into the image with \"build\".", kMaxFolders)};
  std::set<std::string> names;
  for (fs::directory_iterator each(entry.path, error); !error && each != fs::directory_iterator();
       each.increment(error))
    names.insert(each->path().filename());
  if (error)
    throw AppProblem{shown(entry) + " can't be read",
                     error.message() + ". If it is a folder for data, add it to .gitignore, and it becomes a volume."};
  names.erase(".git");
  for (const std::string& name : names) add({entry.path / name, join_path(entry.name, name), entry.links}, listed);
}

// Git's rules apply to the link, and to its target.
void ProjectFiles::follow_link(const Entry& entry) {
  std::error_code error;
  const fs::path target = fs::canonical(entry.path, error);
  if (error || entry.links == kMaxLinks)
    throw AppProblem{shown(entry) + (error ? " is a broken link" : " is a link in a cycle"),
                     "Correct it, or remove it."};
  if (!reader_.is_in_project(target))
    throw AppProblem{shown(entry) + " is a link out of the project",
                     fmt::format("Copy its target there, or add -upload={}.", shown(entry))};
  const bool is_root = target == tree_.root();
  add({target, entry.name, entry.links + 1}, tree_.list(is_root ? target : target.parent_path(), target));
}

}  // namespace terrace::cluster
