// The files of a configuration as a node's programs find them: behind the system's links, and the configuration's own.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "cluster/node_config/document.h"

namespace terrace::cluster::node_config {

struct NodeFile {
  std::string path;  // as the configuration writes it
  std::string text;  // empty for a link to /dev/null
  bool is_enabled = false;
};

class NodeFiles {
 public:
  NodeFiles(const Entries& entries, std::string system, std::vector<Problem>& all);

  const std::string& system() const { return system_; }
  // Returns nothing if the configuration has no such file. Warns if the file's text is not known.
  std::optional<NodeFile> read(const std::string& path);
  std::string text_of(const std::string& path) { return read(path).value_or(NodeFile()).text; }
  // Returns the names of the files in a folder that match a pattern of the shell.
  std::set<std::string> names_in(const std::string& folder, const std::string& pattern) const;
  // Follows all links.
  std::string resolved(std::string path) const;

 private:
  const Entries& entries_;
  std::string system_;
  Problems problems_;
  std::map<std::string, std::string> written_;  // the paths of the entries, by where their folders lead
};

}  // namespace terrace::cluster::node_config
