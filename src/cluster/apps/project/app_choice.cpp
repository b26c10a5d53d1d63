#include "cluster/apps/project/app_choice.h"

#include <algorithm>
#include <filesystem>
#include <ranges>

#include <fmt/format.h>

#include "base/text.h"
#include "compose/files.h"
#include "compose/project.h"

namespace terrace::cluster {

namespace {

using Folders = std::map<std::string, uint64_t>;

constexpr size_t kMaxRecordedFolders = 64;

// How an application's record compares with a project.
enum class Match : uint8_t {
  kNoApp,
  kNoRecord,
  kOtherRepository,
  kOtherName,
  kOtherRemote,
  kOtherFolder,
  kOtherPath,
  kSame
};

const std::string& key_of(const ProjectOrigin& project) {
  return project.folders.begin()->first;
}

// An application's name loses all letters that are not ASCII.
std::string name_in_key(const std::filesystem::path& folder) {
  const std::string name = folder.filename();
  const bool is_ascii = std::ranges::all_of(name, [](unsigned char c) { return c < 0x80; });
  return compose::app_name_of(name) + (is_ascii ? "" : short_hash(name));
}

std::string folder_in(const std::string& key) {
  return key.substr(0, key.find('@'));
}

std::string remote_in(const std::string& key) {
  return key.find('@') == std::string::npos ? "" : key.substr(key.find('@') + 1);
}

// A command of 0.3.0 writes only the path, and leaves the folders of the earlier record.
Folders recorded_folders(const ProjectOrigin& record) {
  const std::string last = folder_key(record, "");
  const bool is_current = std::ranges::count(std::views::keys(record.folders), last, folder_in) > 0;
  return is_current ? record.folders : Folders{{last, 0}};
}

// The names of two repositories are often equal, such as "sites/wordpress" in two groups.
Folders folders_of_remote(const ProjectOrigin& record, const ProjectOrigin& project) {
  const std::string remote = remote_in(key_of(project));
  Folders folders = recorded_folders(record);
  std::erase_if(folders, [&](const auto& each) {
    return !remote.empty() && !remote_in(each.first).empty() && remote_in(each.first) != remote;
  });
  return folders;
}

// Returns nullopt if the record lacks the project's folder.
std::optional<uint64_t> recorded_rank(const ProjectOrigin& record, const ProjectOrigin& project) {
  std::optional<uint64_t> highest;
  for (const auto& [key, rank] : folders_of_remote(record, project)) {
    if (folder_in(key) == folder_in(key_of(project))) highest = std::max(highest.value_or(0), rank);
  }
  return highest;
}

bool has_remotes(const ProjectOrigin& record, const ProjectOrigin& project) {
  return !record.repository.empty() && !project.repository.empty();
}

bool is_same_place(const ProjectOrigin& record, const ProjectOrigin& project) {
  return has_remotes(record, project) ? record.repository == project.repository : record.path == project.path;
}

Match match_of(const KnownApp& app, const ProjectOrigin& project) {
  if (app.state != KnownApp::kDeployed) return Match::kNoApp;
  if (!app.record) return Match::kNoRecord;
  const ProjectOrigin& record = *app.record;
  const auto name_in = [&](const ProjectOrigin& each) { return each.name.empty() ? app.name : each.name; };
  if (has_remotes(record, project) && !is_same_place(record, project)) return Match::kOtherRepository;
  if (name_in(record) != name_in(project)) return Match::kOtherName;
  if (folders_of_remote(record, project).empty()) return Match::kOtherRemote;
  // Copies of a file keep its name, as for a preview.
  const bool is_stated = !record.name.empty() || !project.name.empty();
  if (is_stated && !recorded_rank(record, project)) return Match::kOtherFolder;
  return is_same_place(record, project) ? Match::kSame : Match::kOtherPath;
}

// If both candidates are confirmed, the one with the higher rank has the later answer.
uint64_t rank_of(const KnownApp& app, const ProjectOrigin& project) {
  if (!app.record || match_of(app, project) != Match::kSame) return 0;
  return recorded_rank(*app.record, project).value_or(0);
}

std::string name_text(const ProjectOrigin& project) {
  return project.name.empty() ? "no name" : "the name " + project.name;
}

std::string reason_for(const KnownApp& app, const ProjectOrigin& project) {
  if (!app.record)
    return fmt::format("terrace has no record of where {} came from. This project is in {}, and states {}.", app.name,
                       project.path, name_text(project));
  const ProjectOrigin& record = *app.record;
  switch (match_of(app, project)) {
    case Match::kOtherRepository:
      return fmt::format("{} was deployed from {}, and this is {}.", app.name, record.repository, project.repository);
    case Match::kOtherRemote:
      return fmt::format("{} was deployed from {}, and this is {}.", app.name,
                         remote_in(recorded_folders(record).begin()->first), remote_in(key_of(project)));
    case Match::kOtherName:
      return fmt::format("{} was deployed from a project that states {}, and this one states {}.", app.name,
                         name_text(record), name_text(project));
    default:
      return fmt::format("{} was deployed from {}, and this is {}.", app.name, record.path, project.path);
  }
}

Ambiguous doubt_of(const KnownApp& app, const KnownApp& other, const ProjectOrigin& project) {
  const Match match = match_of(other, project);
  const bool is_answer = match != Match::kOtherRepository && match != Match::kOtherName;
  return {app.name, is_answer ? other.name : "", reason_for(app, project),
          match_of(app, project) == Match::kOtherPath && match != Match::kOtherPath && match != Match::kNoRecord};
}

AppChoice choose_of_two(const ProjectOrigin& project, const KnownApp& stated, const KnownApp& of_folder) {
  const Match by_name = match_of(stated, project), by_folder = match_of(of_folder, project);
  const uint64_t name_rank = rank_of(stated, project), folder_rank = rank_of(of_folder, project);
  if (by_name == Match::kSame && by_folder == Match::kSame) {
    if (name_rank != folder_rank) return Chosen{name_rank > folder_rank ? stated.name : of_folder.name};
    return Ambiguous{stated.name, of_folder.name,
                     fmt::format("Both {} and {} were deployed from this folder.", stated.name, of_folder.name)};
  }
  if (by_folder == Match::kSame) return Chosen{of_folder.name};
  // Version 0.2 named an application after its folder.
  if (by_folder == Match::kNoRecord && name_rank == 0)
    return Ambiguous{of_folder.name, stated.name, reason_for(of_folder, project)};
  if (by_name == Match::kSame) return Chosen{stated.name};
  if (by_folder == Match::kOtherPath) return doubt_of(of_folder, stated, project);
  if (by_name != Match::kNoApp) return doubt_of(stated, of_folder, project);
  const bool may_be_renamed = by_folder == Match::kOtherName && is_same_place(of_folder.record.value(), project);
  if (may_be_renamed || by_folder == Match::kOtherRemote || by_folder == Match::kOtherFolder ||
      of_folder.state == KnownApp::kListed)
    return doubt_of(of_folder, stated, project);
  return Chosen{stated.name};
}

AppChoice choose_by_place(const Candidates& candidates) {
  const ProjectOrigin& project = candidates.project;
  if (!candidates.stated.name.empty()) return choose_of_two(project, candidates.stated, candidates.of_folder);
  const Match match = match_of(candidates.of_folder, project);
  if (match == Match::kNoApp || match == Match::kNoRecord || match == Match::kSame)
    return Chosen{candidates.of_folder.name};
  return doubt_of(candidates.of_folder, candidates.stated, project);
}

// Returns whether the recorded command would read the same files as this one.
bool has_same_files(const Candidates& candidates, const NamedFiles& recorded) {
  const auto as_read = [&](NamedFiles files) {
    if (files.compose.empty()) files.compose = candidates.default_files.compose;
    if (files.env.empty()) files.env = candidates.default_files.env;
    return files;
  };
  return as_read(recorded) == as_read(candidates.project.files.value_or(NamedFiles()));
}

std::string flags_text(const NamedFiles& files) {
  std::vector<std::string> flags;
  for (const std::string& each : files.compose) flags.push_back("-f " + each);
  for (const std::string& each : files.env) flags.push_back("-env-file " + each);
  return flags.empty() ? "no -f or -env-file in its project" : joined(flags, " ");
}

// One project can have variants, such as for staging. Returns why this may be another one, or an empty string.
std::string other_variant(const Candidates& candidates, const KnownApp& app) {
  if (app.state != KnownApp::kDeployed || !app.record || !app.record->files) return {};
  const ProjectOrigin &record = *app.record, &project = candidates.project;
  if (!has_same_files(candidates, *record.files))
    return fmt::format("{} was deployed with {}, and this deploy has {}.", app.name, flags_text(*record.files),
                       flags_text(project.files.value_or(NamedFiles())));
  if ((candidates.is_linked || app.is_of_sibling) && record.path != project.path &&
      !record.worktrees.contains(project.path))
    return fmt::format("{} was deployed from {}, and this is another worktree, {}.", app.name, record.path,
                       project.path);
  return {};
}

void keep_variant(const Candidates& candidates, const KnownApp& app, ProjectOrigin& next) {
  if (candidates.is_linked || app.is_of_sibling) next.worktrees = {next.path};
  if (!app.record) return;
  const ProjectOrigin& record = *app.record;
  if (record.files && !has_same_files(candidates, *record.files)) return;
  if (record.files) next.files = record.files;  // on another machine, they may differ from the default
  if (!is_same_place(record, next) && !app.is_of_sibling) return;
  if (app.is_of_sibling) next.worktrees.insert(record.path);
  for (const std::string& each : record.worktrees) {
    if (next.worktrees.size() < kMaxRecordedFolders) next.worktrees.insert(each);
  }
}

}  // namespace

// A folder such as deploy/ has the same name in a preview. Then the name of the checkout tells the two apart.
std::string folder_key(const ProjectOrigin& project, const std::string& remote) {
  std::filesystem::path checkout = project.path;
  std::string key = name_in_key(checkout);
  const auto depth = std::ranges::count(project.repository, '/') - 1;  // a remote's name has one slash
  for (auto level = depth; level > 0; --level) checkout = checkout.parent_path();
  if (depth > 0 && !project.name.empty() && project.name != key) key = name_in_key(checkout) + "/" + key;
  return remote.empty() ? key : key + "@" + remote;
}

AppChoice choose_application(const Candidates& candidates) {
  AppChoice choice = choose_by_place(candidates);
  const Chosen* chosen = std::get_if<Chosen>(&choice);
  if (chosen == nullptr) return choice;
  const KnownApp& app = chosen->name == candidates.of_folder.name ? candidates.of_folder : candidates.stated;
  const std::string reason = other_variant(candidates, app);
  return reason.empty() ? choice : Ambiguous{app.name, "", reason};
}

ProjectOrigin next_record(const Candidates& candidates, const KnownApp& app, bool is_named) {
  const ProjectOrigin& project = candidates.project;
  const std::string& folder = key_of(project);
  ProjectOrigin next = project;
  keep_variant(candidates, app, next);
  // The other clones of a repository keep their answers. Another project's deploy ends them.
  const Match match = match_of(app, project);
  const bool is_clone = match == Match::kSame || match == Match::kOtherFolder || match == Match::kOtherRemote;
  if (app.record && is_clone && has_remotes(*app.record, project)) {
    for (const auto& [key, rank] : recorded_folders(*app.record)) {
      const bool is_its_own = folder_in(key).substr(0, key.find('/')) == app.name && match != Match::kOtherRemote;
      // This deploy tells which remote a key without one stands for.
      const std::string known = remote_in(key).empty() ? key + "@" + remote_in(folder) : key;
      if ((rank > 0 || is_its_own) && next.folders.size() < kMaxRecordedFolders) next.folders.emplace(known, rank);
    }
  }
  next.folders[folder] = rank_of(app, project);
  if (!is_named) return next;
  // A single deploy to the other candidate is no answer. It makes the next deploy without -name stop.
  const KnownApp& rival = app.name == candidates.of_folder.name ? candidates.stated : candidates.of_folder;
  const AppChoice plain = choose_by_place(candidates);
  const bool is_detour = std::holds_alternative<Chosen>(plain) && std::get<Chosen>(plain).name == rival.name &&
                         rival.state == KnownApp::kDeployed;
  next.folders[folder] = rank_of(rival, project) + (is_detour ? 0 : 1);
  return next;
}

}  // namespace terrace::cluster
