#include "cluster/directory/ignored_files.h"

#include <algorithm>

#include <fmt/format.h>
#include <fnmatch.h>
#include <re2/re2.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "base/shell.h"
#include "base/text.h"
#include "cluster/directory/agent_archives.h"

namespace terrace::cluster {

namespace {

std::vector<std::string> lines_in(FileSystem& files, const std::string& path) {
  std::vector<std::string> lines;
  const Result<std::string, FileError> text = files.read(path);
  if (!text) return lines;
  for (const std::string& line : split(*text, '\n')) {
    const std::string_view content = trim(line);
    if (!content.empty() && !content.starts_with('#')) lines.emplace_back(content);
  }
  return lines;
}

// Returns the pattern of the files under nodes/ that this directory's version of the module node-config skips.
std::string skipped_node_files(FileSystem& files, const std::string& root) {
  static const RE2 kList(R"((?s)leftovers = \[(.*?)\n  \])");
  static const RE2 kString("\"(.*)\"");
  static const RE2 kWholePattern("leftover = \"(.*)\"");  // of released versions
  const Result<std::string, FileError> text = files.read(join_path(root, "modules/node-config/main.tf"));
  std::string list, pattern;
  if (!text || !RE2::PartialMatch(*text, kList, &list))
    return text && RE2::PartialMatch(*text, kWholePattern, &pattern) ? pattern : "^$";
  std::vector<std::string> names;
  for (const std::string& line : split(list, '\n')) {
    if (RE2::PartialMatch(line, kString, &pattern)) names.push_back(pattern);
  }
  return "(^|/)(" + joined(names, "|") + ")(/|$)";
}

bool is_plan_input(const std::string& path, const RE2& skipped) {
  static const RE2 kConfiguration(R"((stacks|modules)(/[^./][^/]*)+\.tf(\.json)?)");
  static const RE2 kVariables(R"(stacks/[^/]+/(terraform|[^/]*\.auto)\.tfvars(\.json)?)");
  static const RE2 kNodeFile("nodes/[^/]+/(?:files/(.+)|units/([^/]+))");
  std::string file, unit;
  if (RE2::FullMatch(path, kNodeFile, &file, &unit)) return !RE2::PartialMatch(file + unit, skipped);
  return is_agent_path(path) || RE2::FullMatch(path, kConfiguration) || RE2::FullMatch(path, kVariables);
}

// Applies the lines of a .gitignore to one path. The last line that matches decides.
bool matches_gitignore(const std::vector<std::string>& lines, const std::string& path, bool is_directory) {
  bool ignored = false;
  for (std::string pattern : lines) {
    const bool is_negated = pattern.starts_with('!');
    if (is_negated) pattern.erase(0, 1);
    if (pattern.ends_with('/')) {
      if (!is_directory) continue;
      pattern.pop_back();
    }
    const bool is_anchored = pattern.find('/') != std::string::npos;
    if (pattern.starts_with('/')) pattern.erase(0, 1);
    const std::string subject = is_anchored ? path : path.substr(path.rfind('/') + 1);
    const int flags = pattern.find("**") == std::string::npos ? FNM_PATHNAME : 0;
    if (fnmatch(pattern.c_str(), subject.c_str(), flags) == 0) ignored = !is_negated;
  }
  return ignored;
}

void collect_ignored(FileSystem& files, const std::string& root, const std::vector<std::string>& lines,
                     const std::string& folder, bool is_ignored, std::vector<std::string>& paths) {
  const Result<std::vector<DirectoryEntry>, FileError> entries = files.list(join_path(root, folder));
  if (!entries) return;
  for (const DirectoryEntry& entry : *entries) {
    const std::string path = join_path(folder, entry.name);
    const bool ignored = is_ignored || matches_gitignore(lines, path, entry.is_directory);
    if (entry.is_directory)
      collect_ignored(files, root, lines, path, ignored, paths);
    else if (ignored)
      paths.push_back(path);
  }
}

// Returns nullopt if git is missing, or tracks no stack of this directory.
std::optional<std::vector<std::string>> ignored_by_git(aws::ProcessRunner& processes, const std::string& root) {
  const std::string list = "git -c core.fsmonitor=false -C " + shell_word(root) + " ls-files -z ";
  const Result<std::string, std::string> tracked = processes.run(list + "-- stacks");
  if (!tracked || tracked->empty()) return std::nullopt;
  const Result<std::string, std::string> ignored =
      processes.run(list + "--others --ignored --exclude-standard -- stacks modules nodes");
  if (!ignored) return std::nullopt;
  return split(*ignored, '\0');
}

}  // namespace

IgnoredFiles find_ignored_files(FileSystem& files, aws::ProcessRunner& processes, const std::string& root) {
  IgnoredFiles ignored;
  std::optional<std::vector<std::string>> paths = ignored_by_git(processes, root);
  ignored.has_record = files.exists(join_path(root, kIgnoredFilesRecord));
  ignored.is_from_git = paths.has_value();
  if (!paths) {
    paths.emplace();
    const std::vector<std::string> lines = lines_in(files, join_path(root, ".gitignore"));
    for (const char* folder : {"stacks", "modules", "nodes"})
      collect_ignored(files, root, lines, folder, false, *paths);
  }
  const RE2 skipped(skipped_node_files(files, root), RE2::Quiet);
  for (const std::string& path : *paths) {
    if (is_plan_input(path, skipped)) ignored.present.insert(path);
  }
  for (const std::string& path : lines_in(files, join_path(root, kIgnoredFilesRecord))) {
    // A plan downloads a missing agent.
    if (!is_agent_path(path) && !files.exists(join_path(root, path))) ignored.missing.insert(path);
  }
  return ignored;
}

std::set<std::string> missing_node_files(FileSystem& files, const std::string& root, const std::string& role,
                                         const std::string& ignition) {
  std::set<std::string> missing;
  const Result<std::vector<DirectoryEntry>, FileError> folders = files.list(join_path(root, "nodes"));
  if (!folders) return missing;
  const std::vector<std::string> lines = lines_in(files, join_path(root, ".gitignore"));
  const nlohmann::json applied = checked_json(ignition);
  for (const nlohmann::json& file : list_at(object_at(applied, "storage"), "files")) {
    const std::string path = "/files" + text_at(file, "path");
    const auto has_it = [&](const DirectoryEntry& folder) {
      return files.exists(root + "/nodes/" + folder.name + path);
    };
    if (text_at(object_at(file, "contents"), "source").starts_with("data:") &&
        matches_gitignore(lines, "nodes/" + role + path, false) && std::ranges::none_of(*folders, has_it))
      missing.insert("nodes/*" + path);
  }
  return missing;
}

Diagnostics check_ignored_files(const IgnoredFiles& ignored, bool has_shared_states) {
  Diagnostics diagnostics;
  for (const std::string& path : ignored.present) {
    std::string summary = "The plan depends on a file that git ignores";
    std::string detail = fmt::format(
        "Other clones don't have {0}, so their plans would undo its effect. Move it out of the directory, or add the "
        "line \"!/{0}\" to .gitignore and commit both. Never commit a private key or a password.",
        path);
    if (has_shared_states && ignored.is_from_git)
      diagnostics.error(std::move(summary), std::move(detail));
    else
      diagnostics.warning(std::move(summary), std::move(detail));
  }
  if (!has_shared_states) return diagnostics;
  for (const std::string& path : ignored.missing)
    diagnostics.error(
        "A file of the cluster is not on this machine",
        fmt::format("The cluster was applied with {}, which git ignores. Ask the operator who has it to "
                    "commit it. If it was removed on purpose, {} {}.",
                    path, ignored.has_record ? "delete its line from" : "create the empty file", kIgnoredFilesRecord));
  return diagnostics;
}

Status<FileError> record_ignored_files(FileSystem& files, const IgnoredFiles& ignored, bool has_shared_states) {
  std::set<std::string> paths = ignored.present;
  if (has_shared_states) paths.insert(ignored.missing.begin(), ignored.missing.end());
  if (std::ranges::equal(paths, lines_in(files, kIgnoredFilesRecord))) return {};
  std::string text = "# The cluster was applied with these files, which git ignores. Commit this list.\n";
  for (const std::string& path : paths) text += path + "\n";
  const Status<FileError> made = files.make_directories(directory_of(kIgnoredFilesRecord));
  return made ? files.write_atomic(kIgnoredFilesRecord, text) : made;
}

}  // namespace terrace::cluster
