// The rules of a .dockerignore, as BuildKit applies them to a build's context.
#pragma once

#include <string>
#include <vector>

#include <re2/set.h>

namespace terrace::cluster {

// Paths start at the context.
class DockerIgnore {
 public:
  // An invalid line excludes nothing. It makes the build fail.
  explicit DockerIgnore(std::string text);

  bool excludes(const std::string& path) const;
  // Returns whether no line can take back anything below an excluded folder.
  bool excludes_all_below(const std::string& folder) const;

 private:
  RE2::Set patterns_;
  std::vector<bool> is_exception_;             // of each pattern
  std::vector<std::string> exception_starts_;  // up to their first wildcard
  bool is_compiled_ = false;
};

}  // namespace terrace::cluster
