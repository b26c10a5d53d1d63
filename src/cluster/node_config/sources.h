// The files under nodes/ that a configuration is made of.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/file_system.h"
#include "cluster/node_config/document.h"

namespace terrace::cluster::node_config {

class Sources {
 public:
  // Reads the folders of one role and system, from the cluster directory.
  Sources(FileSystem& files, const std::string& role, const std::string& system);

  // Returns where a place comes from, such as "nodes/worker/units/a.service:3".
  std::string source_of(const Place& place, const Entries& entries) const;
  // Reports the files that are not in the configuration, unless a template's directive or their name explains it.
  Diagnostics check_left_out(const Entries& entries) const;

 private:
  struct File {
    std::string source;
    std::string path;  // on the node; empty if the file is in no place that is read
    std::string text;
  };
  void read_folder(FileSystem& files, const std::string& folder);

  std::vector<File> files_;  // later ones override earlier ones
};

// Warns of folders in nodes/ that belong to no system and to none of `roles`.
Diagnostics check_source_folders(FileSystem& files, const std::set<std::string>& roles);

}  // namespace terrace::cluster::node_config
