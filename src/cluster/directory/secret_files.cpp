#include "cluster/directory/secret_files.h"

#include <algorithm>
#include <fstream>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text.h"
#include "compose/private_files.h"
#include "stacks/stacks.h"

namespace terrace::cluster {

namespace {

namespace fs = std::filesystem;

std::vector<fs::path> entries_of(const fs::path& folder) {
  std::vector<fs::path> paths;
  std::error_code error;
  for (fs::directory_iterator each(folder, error); !error && each != fs::directory_iterator(); each.increment(error))
    paths.push_back(each->path());
  return paths;
}

bool has_project_files(const fs::path& folder) {
  static const RE2 kName(R"((?i)(.*\.)?dockerfile(\..*)?|(docker-)?compose(\..*)?\.ya?ml|\.dockerignore)");
  return std::ranges::any_of(entries_of(folder),
                             [](const fs::path& each) { return RE2::FullMatch(each.filename().string(), kName); });
}

// In a repository, these are all folders with a project's files, and its top if those files are one level below it.
// Elsewhere, it is the nearest one.
std::vector<fs::path> projects_around(const fs::path& directory) {
  std::vector<fs::path> projects;
  std::error_code error;
  for (fs::path folder = directory.parent_path(); folder != folder.parent_path(); folder = folder.parent_path()) {
    const bool is_top = fs::exists(folder / ".git", error);
    if (has_project_files(folder) || (is_top && std::ranges::any_of(entries_of(folder), has_project_files)))
      projects.push_back(folder);
    if (is_top) return projects;
  }
  projects.resize(std::min<size_t>(projects.size(), 1));
  return projects;
}

Status<FileError> append_line(FileSystem& files, const fs::path& file, const std::string& line) {
  const Result<std::string, FileError> text = files.read(file);
  if (!text.ok() && !text.error().not_found()) return Failure{text.error()};
  const char* end = text.ok() && text->find("\r\n") != std::string::npos ? "\r\n" : "\n";
  const bool is_open = text.ok() && !text->empty() && !text->ends_with('\n');
  const Result<std::unique_ptr<AppendFile>, FileError> opened = files.open_append(file, 0644);
  if (!opened.ok()) return Failure{opened.error()};
  return (*opened)->append(fmt::format("{}{}{}", is_open ? end : "", line, end));
}

}  // namespace

fs::path cluster_of_secret(const fs::path& path) {
  static const RE2 kState(R"((\.tfstate[^/]*|[./]tfplan)$)", RE2::Latin1);
  static const RE2 kKey(
      R"((.*?)/(?:keys|certs|keys/[^/]*\.(?:pem|key)(?:\.tmp[^/]*)?|certs/(?:[^/]*/)?[^/]*-key\.pem[^/]*))",
      RE2::Latin1);
  std::error_code error;
  if (std::string directory; RE2::FullMatch(path.native(), kKey, &directory))
    return fs::exists(fs::path(directory + "/") / stacks::kValuesFile, error) ? directory + "/" : "";
  if (!RE2::PartialMatch(path.native(), kState)) return {};
  for (fs::path folder = path; folder != folder.parent_path();) {
    folder = folder.parent_path();
    if (fs::exists(folder / stacks::kValuesFile, error)) return folder / "";
  }
  return {};
}

std::string start_of_file(const fs::path& file, size_t bytes) {
  std::error_code error;
  if (!fs::is_regular_file(file, error)) return {};
  std::ifstream stream(file, std::ios::binary);
  std::string text(bytes, '\0');
  stream.read(text.data(), static_cast<std::streamsize>(bytes));
  text.resize(static_cast<size_t>(stream.gcount()));
  return text;
}

bool is_cluster_secret(const std::string& path) {
  constexpr size_t kFirstLineBytes = 64;
  std::error_code error;
  const fs::path whole = clean_path(fs::absolute(path, error).string());
  return fs::exists(whole, error) &&
         (compose::privacy_of(whole, start_of_file(whole, kFirstLineBytes)) == compose::Privacy::kOfCluster ||
          !cluster_of_secret(whole).empty() || !cluster_of_secret(fs::canonical(whole, error)).empty());
}

std::string docker_ignore_line(const fs::path& relative) {
  std::string line = clean_path(relative.string());
  RE2::GlobalReplace(&line, RE2(R"([*?\[\]\\])", RE2::Latin1), R"(\\\0)");
  return "/" + line;
}

std::vector<std::string> keep_out_of_builds(FileSystem& files, const std::string& directory) {
  std::error_code error;
  const fs::path cluster = fs::canonical(directory, error);
  std::vector<std::string> sentences;
  for (const fs::path& project : projects_around(cluster)) {
    const std::string line = docker_ignore_line(cluster.lexically_relative(project));
    std::set<fs::path> ignore_files = {project / ".dockerignore"};
    for (const fs::path& each : entries_of(project)) {
      if (each.extension() == ".dockerignore") ignore_files.insert(each);
    }
    for (const fs::path& file : ignore_files) {
      const Status<FileError> added = append_line(files, file, line);
      const std::string shown = fs::proximate(file, error);
      sentences.push_back(
          added.ok() ? fmt::format("Added {} to {}, so that no build gets the cluster's keys and states.", line, shown)
                     : fmt::format("Warning: a build would get the cluster's keys and states, because {} can't be "
                                   "written: {}. Add the line {} to it.",
                                   shown, added.error().message, line));
    }
  }
  return sentences;
}

}  // namespace terrace::cluster
