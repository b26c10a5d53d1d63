#include "plan/execution_graph.h"

#include <ranges>

namespace terrace::plan {

// A node is taken away once nothing needs it any more.
bool ExecutionGraph::has_cycle() const {
  std::vector<uint32_t> users(nodes_.size());
  for (uint32_t node = 0; node < nodes_.size(); ++node) {
    for (uint32_t needed : needs(node)) ++users[needed];
  }
  std::vector<uint32_t> free;
  for (uint32_t node = 0; node < nodes_.size(); ++node) {
    if (users[node] == 0) free.push_back(node);
  }
  size_t left = nodes_.size();
  for (; !free.empty(); --left) {
    const uint32_t node = free.back();
    free.pop_back();
    for (uint32_t needed : needs(node)) {
      if (--users[needed] == 0) free.push_back(needed);
    }
  }
  return left > 0;
}

// Kosaraju's algorithm: a depth-first search along the edges, then searches against them in the reverse order.
std::vector<uint32_t> ExecutionGraph::components() const {
  std::vector<std::vector<uint32_t>> users(size());
  std::vector<uint32_t> finished, path;
  std::vector<size_t> followed(size());
  std::vector<bool> is_open(size(), true);
  for (uint32_t first = 0; first < size(); ++first) {
    if (is_open[first]) path.push_back(first);
    while (!path.empty()) {
      const uint32_t node = path.back();
      is_open[node] = false;
      if (followed[node] == needs(node).size()) {
        finished.push_back(node);
        path.pop_back();
        continue;
      }
      const uint32_t needed = needs(node)[followed[node]++];
      users[needed].push_back(node);
      if (is_open[needed]) path.push_back(needed);
    }
  }
  std::vector<uint32_t> component(size());
  is_open.flip();
  for (const uint32_t first : std::views::reverse(finished)) {
    for (path = {first}; !path.empty();) {
      const uint32_t node = path.back();
      path.pop_back();
      if (!is_open[node]) continue;
      is_open[node] = false;
      component[node] = first;
      path.insert(path.end(), users[node].begin(), users[node].end());
    }
  }
  return component;
}

}  // namespace terrace::plan
