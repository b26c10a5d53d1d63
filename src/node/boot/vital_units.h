// The units whose restart could stop containers or etcd. All nodes of a role apply a configuration within the same
// minute, so a change of such a unit waits for each node's reboot.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/file_system.h"

namespace terrace::node {

class VitalUnits {
 public:
  // Reads the units below `root`: those of the configuration, and those that somebody has added on the node.
  VitalUnits(FileSystem& files, const std::string& root);

  // Returns the vital unit whose next start takes up a change of `path`, or an empty string if there is none.
  std::string reader_of(const std::string& path) const;

 private:
  using Assignments = std::vector<std::pair<std::string, std::string>>;

  void read(FileSystem& files, const std::string& root);
  void follow(const std::string& owner, const Assignments& assignments);
  bool is_vital(const std::string& owner) const;

  // An owner is a unit, or the name of a folder of drop-ins, such as "service" or "var-.mount".
  std::map<std::string, Assignments> owners_;
  std::set<std::string> vital_;
};

}  // namespace terrace::node
