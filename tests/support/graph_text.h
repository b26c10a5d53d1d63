// An execution graph as text, for tests to compare.
#pragma once

#include <string>

#include <fmt/format.h>

#include "plan/plan.h"

namespace terrace::plan {

inline const char* step_text(Step step) {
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

// One line a node: its number, step and subject, and the numbers it waits for.
inline std::string print_graph(const Plan& plan) {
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
