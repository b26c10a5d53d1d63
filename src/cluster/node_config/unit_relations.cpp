#include "cluster/node_config/unit_relations.h"

#include <set>

#include <fmt/format.h>

#include "cluster/node_config/unit_values.h"
#include "cluster/node_config/words.h"

namespace terrace::cluster::node_config {

namespace {

constexpr const char* kCommonUnits =
    "docker.service docker.socket containerd.service multi-user.target default.target network.target "
    "network-online.target local-fs.target remote-fs.target timers.target sockets.target paths.target basic.target "
    "sysinit.target shutdown.target";

struct OrderEdge {
  std::string later;
  std::string earlier;
  Place place;  // empty if systemd adds it
};

std::vector<OrderEdge> order_edges(const Units& units) {
  std::vector<OrderEdge> edges = {{"basic.target", "sysinit.target", {}},
                                  {"sysinit.target", "local-fs.target", {}},
                                  {"multi-user.target", "basic.target", {}}};
  for (const auto& [name, unit] : units) {
    for (const Setting& setting : unit.settings) {
      for (const std::string& other : words_of(setting.value)) {
        if (setting.key == "After" && other != name) edges.push_back({name, other, setting.place});
        if (setting.key == "Before" && other != name) edges.push_back({other, name, setting.place});
      }
    }
    if (!unit.is_complete || boolean_of(unit.last("DefaultDependencies").value) == false) continue;
    if (name.ends_with(".service")) edges.push_back({name, "basic.target", {}});
    if (name.ends_with(".mount") && is_one_of(unit.last("Type").value, "ext4 xfs btrfs tmpfs") &&
        !matches(unit.last("Options").value, ".*(nofail|_netdev).*"))
      edges.push_back({"local-fs.target", name, {}});
  }
  return edges;
}

// Returns whether `unit` waits for `other`, also through further units.
bool waits_for(const std::multimap<std::string, std::string>& earlier, const std::string& unit,
               const std::string& other) {
  std::set<std::string> seen = {unit};
  for (std::vector<std::string> open = {unit}; !open.empty();) {
    const auto [begin, end] = earlier.equal_range(open.back());
    open.pop_back();
    for (auto edge = begin; edge != end; ++edge) {
      if (seen.insert(edge->second).second) open.push_back(edge->second);
    }
  }
  return seen.contains(other);
}

void check_reference(const Setting& setting, const std::vector<std::string>& known, Problems& problems) {
  for (const std::string& name : words_of(setting.value)) {
    if (name.find_first_of("%@") != std::string::npos) continue;
    if (!is_unit_name(name) && !name.ends_with(".scope")) {
      problems.warning(setting.place, fmt::format("\"{}\" is not the name of a unit. Write names with their type, as "
                                                  "in docker.service, and spaces between them.",
                                                  name));
    } else if (const std::string meant = near_miss(name, known); !meant.empty()) {
      problems.warning(setting.place, fmt::format("No unit {} is known. Write {}.", name, meant));
    }
  }
}

// A timer, path or socket does not start without the service that it starts.
void check_triggered_unit(const Unit& unit, const Units& units, Problems& problems) {
  if (!unit.is_complete || !is_one_of(type_of_unit(unit.name), "timer path socket")) return;
  if (!unit.all("Unit").empty() || !unit.all("Service").empty()) return;
  const std::string stem = unit.name.substr(0, unit.name.rfind('.'));
  const std::string prefix = stem.substr(0, stem.find('@'));
  if (!units.contains(stem + ".service") && !units.contains(prefix + "@.service"))
    problems.warning(unit.place, fmt::format("It starts {}.service, which is not in nodes/. Add that unit.", stem));
}

}  // namespace

void check_unit_names(const Units& units, Problems& problems) {
  std::vector<std::string> known = words_of(kCommonUnits);
  for (const auto& [name, unit] : units) {
    if (unit.is_complete) known.push_back(name);
  }
  for (const auto& [name, unit] : units) {
    if (const std::string meant = near_miss(name, known); !meant.empty() && !matches(name, ".*(@|-[.]).*"))
      problems.warning(unit.place, fmt::format("No unit {} is known. Name the folder {}.d.", name, meant));
    check_triggered_unit(unit, units, problems);
    for (const Setting& setting : unit.settings) {
      if (is_one_of(setting.key, "Requires Requisite BindsTo Wants PartOf After Before RequiredBy WantedBy Unit"))
        check_reference(setting, known, problems);
    }
  }
}

void check_unit_order(const Units& units, Problems& problems) {
  const std::vector<OrderEdge> edges = order_edges(units);
  std::multimap<std::string, std::string> earlier;
  for (const OrderEdge& edge : edges) earlier.emplace(edge.later, edge.earlier);
  for (const OrderEdge& edge : edges) {
    if (!edge.place.path.empty() && waits_for(earlier, edge.earlier, edge.later))
      problems.error(edge.place, fmt::format("{0} starts after {1}, and {1} after {0}. Remove one After or Before of "
                                             "this cycle.",
                                             edge.later, edge.earlier));
  }
}

}  // namespace terrace::cluster::node_config
