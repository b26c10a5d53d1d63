// The variable `applications`, as the operator's commands read it.
#pragma once

#include <string>
#include <vector>

#include "cluster/values.h"

namespace terrace::cluster {

struct ListedEntry {
  std::string name;
  bool has_database = false;
  bool has_bucket = false;
  bool has_github = false;
  bool has_host_access = false;
};
std::vector<ListedEntry> listed_entries(const Values& values);

}  // namespace terrace::cluster
