#include "cluster/apps/project/work_tree.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text.h"
#include "compose/source.h"

namespace terrace::cluster {

namespace {

namespace fs = std::filesystem;

constexpr Duration kGitTimeout = std::chrono::minutes(1);

bool is_there(const fs::path& path) {
  std::error_code error;
  return fs::exists(path, error);
}

// Returns the nearest folder from `folder` up to `last` that has a repository, or an empty path.
fs::path top_of(fs::path folder, const fs::path& last) {
  for (; !is_there(folder / ".git"); folder = folder.parent_path()) {
    if (folder == last || folder == folder.parent_path()) return {};
  }
  return folder;
}

AppProblem unknown_rules(const std::string& cause, const char* fix) {
  return {"terrace can't tell which files git ignores", fmt::format("{}. {}", trim(cause), fix)};
}

}  // namespace

WorkTree::WorkTree(Loop& loop, Processes& processes, const fs::path& folder)
    : loop_(loop), processes_(processes), root_(top_of(folder, "/")) {
  if (root_.empty() || (root_ != folder && git(root_, {"check-ignore", "--quiet", "--", folder}).has_succeeded))
    root_ = folder;
}

// The repository is named, because a hook's GIT_DIR would otherwise apply. Its settings can start no program.
WorkTree::Output WorkTree::git(const fs::path& top, const std::vector<std::string>& arguments) const {
  const fs::path repository =
      is_there(top / ".git") || !empty_repository_ ? top / ".git" : fs::path(empty_repository_->path());
  Output output;
  Command command{
      {"git", "-c", "core.fsmonitor=false", "--git-dir=" + repository.string(), "--work-tree=" + top.string()},
      top,
      {}};
  command.arguments.insert(command.arguments.end(), arguments.begin(), arguments.end());
  command.errors = &output.error;
  command.timeout = kGitTimeout;
  const Result<ExitStatus, std::string> ended =
      loop_.run(processes_.execute(std::move(command), [&](std::string_view text) { output.text += text; }));
  output.has_run = ended.ok();
  output.has_succeeded = ended.ok() && ended->success();
  if (!output.has_succeeded && output.error.empty()) output.error = ended.ok() ? ended->text() : ended.error();
  return output;
}

WorkTree::Remote WorkTree::remote() const {
  static const RE2 kEnd(R"(([\w.~-]+/[\w.-]+?)(?:\.git)?/?\s*$)");
  static const RE2 kAddress(
      R"((?:[\w+]+://)?(?:.*@)?(?:www\.|ssh\.|altssh\.)?([^:/]*)(?::\d+/|:/?|/)(.*?)(?:\.git)?/?\s*)");
  if (!is_there(root_ / ".git")) return {};
  std::string url = ascii_lower(git(root_, {"config", "--get", "remote.origin.url"}).text);
  if (url.empty()) {
    const std::string all = git(root_, {"config", "--get-regexp", R"(^remote\..*\.url$)"}).text;
    if (std::ranges::count(all, '\n') == 1) url = ascii_lower(all.substr(all.find(' ') + 1));
  }
  std::string name, host, path;
  if (!RE2::FullMatch(url, kAddress, &host, &path)) return {};
  if (!RE2::PartialMatch(url, kEnd, &name)) name = host + "/" + path.substr(path.rfind('/') + 1);
  return {name, host + "/" + path};
}

fs::path WorkTree::git_folder(const std::string& option) const {
  std::error_code error;
  // Only a linked worktree or a submodule has a file there.
  if (!fs::is_regular_file(root_ / ".git", error)) return fs::canonical(root_ / ".git", error);
  const Output found = git(root_, {"rev-parse", option});
  return found.has_succeeded ? fs::canonical(root_ / trim(found.text), error) : fs::path();
}

bool WorkTree::is_linked() const {
  return git_folder("--git-dir") != git_folder("--git-common-dir");
}

bool WorkTree::has_sibling_at(const fs::path& folder) const {
  const WorkTree other(loop_, processes_, folder);
  const fs::path common = git_folder("--git-common-dir");
  return other.root_ != root_ && !common.empty() && other.git_folder("--git-common-dir") == common;
}

WorkTree::Listing WorkTree::list(const fs::path& holder, const fs::path& path) {
  fs::path top = top_of(holder, root_);
  const bool has_repository = !top.empty();
  // What the outer repository ignores includes the repositories below it.
  if (has_repository && top.string().starts_with(root_.string() + "/")) {
    if (Listing outer = list(top.parent_path(), top); outer && outer->empty()) return outer;
  }
  if (!has_repository) top = path.string().starts_with(root_.string() + "/") ? root_ : holder;
  if (!has_repository && !empty_repository_) {
    Result<TemporaryFolder, std::string> folder = TemporaryFolder::create();
    if (!folder.ok()) throw unknown_rules(folder.error(), "Set TMPDIR to a folder that has room.");
    empty_repository_.emplace(std::move(*folder));
    git(top, {"init", "--quiet", "--template="});
  }
  const Output listed =
      git(top, {"--literal-pathspecs", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--", path});
  if (!listed.has_run && !has_repository && !is_there(top / ".gitignore") && !is_there(path / ".gitignore"))
    return std::nullopt;
  if (!listed.has_succeeded)
    throw unknown_rules(listed.error, listed.has_run ? "Check that \"git status\" works there." : "Install git.");
  std::set<std::string> paths;
  for (std::string name : split(listed.text, '\0')) {
    if (name.ends_with('/')) name.pop_back();
    if (!name.empty()) paths.insert(top / name);
  }
  return paths;
}

}  // namespace terrace::cluster
