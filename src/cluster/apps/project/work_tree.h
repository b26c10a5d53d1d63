// Asks git about a project's folder: which files it ignores, and which repository the folder belongs to.
#pragma once

#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/loop.h"
#include "base/processes.h"
#include "base/temporary_folder.h"

namespace terrace::cluster {

// All paths are absolute, and their parents have no links.
class WorkTree {
 public:
  WorkTree(Loop& loop, Processes& processes, const std::filesystem::path& folder);

  // The top of the repository that has the folder, or else the folder. A repository that ignores it does not count.
  const std::filesystem::path& root() const { return root_; }
  // The remote "origin", or else the only one. Both are empty without one.
  struct Remote {
    std::string name;     // the end of its URL, such as "acme/shop"
    std::string address;  // such as "github.com/acme/shop", whatever the protocol and the user are
  };
  Remote remote() const;
  // The same for another folder.
  Remote remote_at(const std::filesystem::path& folder) const { return WorkTree(loop_, processes_, folder).remote(); }

  // Returns whether `git worktree add` has made it.
  bool is_linked() const;
  // Returns whether a folder is in another worktree of its repository.
  bool has_sibling_at(const std::filesystem::path& folder) const;

  // The paths of files, links and nested repositories. nullopt stands for all that there is.
  using Listing = std::optional<std::set<std::string>>;
  // Returns what git does not ignore at or below `path`. `holder` is its parent, or a nested repository's top itself.
  // Without a repository, the files .gitignore count all the same. Throws AppProblem if it can't tell.
  Listing list(const std::filesystem::path& holder, const std::filesystem::path& path);

 private:
  struct Output {
    bool has_run = false;
    bool has_succeeded = false;
    std::string text = {};
    std::string error = {};
  };
  Output git(const std::filesystem::path& top, const std::vector<std::string>& arguments) const;
  // Returns the folder that `git rev-parse` prints for an option, or an empty path without a repository.
  std::filesystem::path git_folder(const std::string& option) const;

  Loop& loop_;
  Processes& processes_;
  std::filesystem::path root_;
  std::optional<TemporaryFolder> empty_repository_;  // for a folder that is in none
};

}  // namespace terrace::cluster
