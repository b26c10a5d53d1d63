#include "app/versions/waves.h"

#include <algorithm>
#include <map>
#include <vector>

namespace terrace::inline app {

namespace {

using Names = std::set<std::string>;
using Edges = std::map<std::string, Names>;

// Returns `start`, and all that the edges lead to from there.
Names reached_from(Names start, const Edges& edges) {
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

}  // namespace

Names next_wave(const Composition& composition, const Names& changing) {
  const AppServices services = read_services(composition);
  Edges dependencies, dependents;
  Names awaited, waiting;
  for (const auto& [name, service] : services) {
    for (const auto& [other, condition] : service.dependencies) {
      if (!services.contains(other)) continue;
      dependencies[name].insert(other);
      dependents[other].insert(name);
      if (condition != Condition::kHealthy || !changing.contains(other)) continue;
      awaited.insert(other);
      waiting.insert(name);
    }
  }
  waiting = reached_from(std::move(waiting), dependents);
  if (std::ranges::none_of(waiting, [&](const std::string& name) { return changing.contains(name); })) return {};
  std::erase_if(awaited, [&](const std::string& name) { return waiting.contains(name); });  // in a cycle, all wait
  return reached_from(std::move(awaited), dependencies);
}

}  // namespace terrace::inline app
