#include "node/apps/versions/waves.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/json_fields.h"

namespace terrace::node {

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
  const nlohmann::json& services = object_at(composition.document, "services");
  Edges dependencies, dependents;
  Names awaited, waiting;
  for (const auto& [name, service] : services.items()) {
    for (const auto& [other, condition] : object_at(composition.order, name.c_str()).items()) {
      if (!services.contains(other)) continue;
      dependencies[name].insert(other);
      dependents[other].insert(name);
      if (condition != "service_healthy" || !changing.contains(other)) continue;
      awaited.insert(other);
      waiting.insert(name);
    }
  }
  waiting = reached_from(std::move(waiting), dependents);
  if (std::ranges::none_of(waiting, [&](const std::string& name) { return changing.contains(name); })) return {};
  std::erase_if(awaited, [&](const std::string& name) { return waiting.contains(name); });  // in a cycle, all wait
  return reached_from(std::move(awaited), dependencies);
}

Composition with_services(Composition composition, const Names& names) {
  nlohmann::json& services = composition.document["services"];
  for (auto each = services.begin(); each != services.end();)
    each = names.contains(each.key()) ? std::next(each) : services.erase(each);
  return composition;
}

}  // namespace terrace::node
