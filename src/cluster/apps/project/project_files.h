// The files of a project on the operator's machine, as far as they may be uploaded.
#pragma once

#include <filesystem>
#include <map>
#include <set>
#include <string>

#include "cluster/apps/project/work_tree.h"
#include "compose/files.h"
#include "compose/local_files.h"

namespace terrace::cluster {

// Returns the absolute path that a build means. `home` is the user's, and may be empty.
std::string absolute_path(const std::string& path, const std::string& folder, const std::string& home);

class ProjectFiles final : public compose::LocalFiles {
 public:
  // `reader` knows what belongs to the project. `uploads` start at the folder, which is absolute and has no links.
  ProjectFiles(std::filesystem::path folder, const FolderReader& reader, WorkTree& tree,
               const std::vector<std::string>& uploads, std::string home);

  compose::LocalPath::Kind kind_of(const std::string& path) override;
  compose::LocalPath look_at(const std::string& path) override;
  bool is_requested(const std::string& path) const override;
  uint64_t size_of(const std::string& path) const override;
  std::string start_of(const std::string& path) const override;
  compose::Privacy privacy_of_place(const std::string& path) const override;
  std::string place_outside(const std::string& path) const override;
  compose::LocalContext look_at_context(const std::string& path, const std::string& dockerfile,
                                        const std::vector<std::string>& secrets) override;

 private:
  struct Entry {
    std::filesystem::path path;  // its parent has no links
    std::string name;            // below the path that is looked at
    int links = 0;               // that were followed to it
  };
  std::filesystem::path place_of(const std::string& path) const;
  std::filesystem::path target_of(const std::string& path) const;
  bool is_uploaded(const std::filesystem::path& path) const;
  void add(const Entry& entry, const WorkTree::Listing& listed);
  void add_folder(const Entry& entry, const WorkTree::Listing& listed);
  void follow_link(const Entry& entry);
  std::string shown(const Entry& entry) const;

  std::filesystem::path folder_;
  const FolderReader& reader_;
  WorkTree& tree_;
  std::string home_;
  std::map<std::pair<std::string, std::string>, compose::LocalContext> contexts_;  // by path and Dockerfile
  std::set<std::string> uploads_;                                                  // absolute
  std::string mounted_;  // these three are of the current look_at()
  compose::LocalPath found_;
  size_t folders_ = 0;
};

}  // namespace terrace::cluster
