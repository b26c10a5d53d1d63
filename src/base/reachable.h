// A walk through a graph of names.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

namespace terrace {

// Returns `start`, and all that the edges lead to from there.
inline std::set<std::string> reached_from(std::set<std::string> start,
                                          const std::map<std::string, std::set<std::string>>& edges) {
  std::vector<std::string> open(start.begin(), start.end());
  while (!open.empty()) {
    const auto next = edges.find(open.back());
    open.pop_back();
    if (next == edges.end()) continue;
    for (const std::string& name : next->second) {
      if (start.insert(name).second) open.push_back(name);
    }
  }
  return start;
}

}  // namespace terrace
