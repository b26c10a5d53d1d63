#include "plan/execution_graph.h"

#include <fmt/format.h>

#include <ranges>

#include "plan/plan.h"

namespace terrace::plan {

const char* step_text(Step step) {
  switch (step) {
    case Step::kCreate:
      return "create";
    case Step::kUpdate:
      return "update";
    case Step::kDelete:
      return "delete";
    case Step::kDeleteReplaced:
      return "delete replaced";
    case Step::kReadData:
      return "read";
    case Step::kForget:
      return "forget";
    case Step::kCreatesDone:
      return "creates done";
    case Step::kDestroysDone:
      return "destroys done";
  }
  return "";
}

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

std::string print_graph(const Plan& plan) {
  std::string out;
  const ExecutionGraph& graph = plan.graph;
  for (uint32_t i = 0; i < graph.size(); ++i) {
    const Node& node = graph.nodes()[i];
    std::string subject;
    if (node.step == Step::kCreatesDone || node.step == Step::kDestroysDone) {
      subject = plan.resources[node.subject].address.text();
    } else {
      const ResourceChange& change = plan.changes[node.subject];
      subject = plan.address_of(change);
      if (!change.deposed.empty()) subject += " (deposed object " + change.deposed + ")";
    }
    out += fmt::format("{} {} {}", i, step_text(node.step), subject);
    const char* separator = " <- ";
    for (uint32_t needed : graph.needs(i)) {
      out += fmt::format("{}{}", separator, needed);
      separator = ", ";
    }
    out += '\n';
  }
  return out;
}

}  // namespace terrace::plan
