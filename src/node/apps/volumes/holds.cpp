#include "node/apps/volumes/holds.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/volumes/copies.h"
#include "base/try.h"
#include "compose/files.h"
#include "docker/placement.h"

namespace terrace::node {

namespace {

constexpr std::string_view kOnInstance = "node.labels.instance == ";
constexpr const char* kNoInstance = "none";

bool has_copy_that(const VolumeUser& user, const VolumeLedger& ledger, const Place& place, auto predicate) {
  return std::ranges::any_of(user.volumes, [&](const std::string& volume) {
    return std::invoke(predicate, *own_copy(ledger, user.app, volume, place));
  });
}

// A place that no node can reach stays in the hold, because another hold can restart the other replicas.
std::vector<Place> held_places(const VolumeUser& user, const VolumeLedger& ledger) {
  std::vector<Place> places = places_of(user, ledger);
  // While its group has an obstacle, it may have shrunk, and one replica may have to wait for the first copies.
  places.resize(std::min<size_t>(places.size(), user.wanted_nodes()));
  if (places.size() == user.wanted_nodes() && !has_first_copies(user, ledger, places)) places.pop_back();
  std::erase_if(places, [&](const Place& each) { return has_copy_that(user, ledger, each, &VolumeCopy::is_missing); });
  return places;
}

std::string label_for(const std::vector<Place>& places) {
  std::set<std::string> names;
  for (const Place& place : places) names.insert(place.name);
  return kHoldLabelPrefix + short_hash(fmt::format("{}", fmt::join(names, " ")));
}

std::string on_label(const std::string& label) {
  return "node.labels." + label + " == true";
}

std::set<std::string> allowed_instances(const DockerView& docker, const Service& service) {
  std::set<std::string> instances;
  for (const SwarmNode& node : docker.nodes) {
    if (!node.instance.empty() && node.role != "etcd" && allows(service, node)) instances.insert(node.instance);
  }
  return instances;
}

// Agents before 0.4.0 held replicas by excluding all other nodes. That is enough until a node joins or fails.
bool is_held_by_exclusion(const DockerView& docker, const Service& service, const std::vector<Place>& places) {
  std::set<std::string> instances;
  for (const Place& place : places) instances.insert(reach_of(place, docker).instance);
  const auto runs = [&](const SwarmTask& task) { return task.service_id == service.id && task.is_running(); };
  return instances.size() > 1 && allowed_instances(docker, service) == instances && service.replicas > 0 &&
         std::cmp_equal(std::ranges::count_if(docker.tasks, runs), service.replicas);
}

}  // namespace

std::string constraint_for(const Place& place) {
  return std::string(kOnInstance) + place.name;
}

std::string hold_for(const VolumeUser& user, const VolumeLedger& ledger) {
  const std::vector<Place> places = held_places(user, ledger);
  if (places.size() > 1) return on_label(label_for(places));
  return constraint_for(places.empty() ? Place(kNoInstance) : places.front());
}

std::optional<nlohmann::json> held_spec(const DockerView& docker, const VolumeLedger& ledger, const Service& service) {
  if (service.task.mounts.empty()) return std::nullopt;
  const VolumeUsers users = users_in(docker.services, service.app);
  const VolumeUser* user = find_user(users, service.name);
  std::vector<std::string> constraints = service.own_constraints();
  if (user != nullptr) constraints.push_back(hold_for(*user, ledger));
  if (constraints == service.task.constraints) return std::nullopt;
  if (user != nullptr && is_held_by_exclusion(docker, service, held_places(*user, ledger))) return std::nullopt;
  nlohmann::json spec = service.spec;
  spec["TaskTemplate"]["Placement"]["Constraints"] = constraints;
  spec["Labels"][kHeldLabel] = user == nullptr ? "0" : "1";
  return spec;
}

Result<std::vector<std::string>> run_constraints(const DockerView& docker, const VolumeLedger& ledger,
                                                 const Service& service) {
  const VolumeUsers users = users_in(docker.services, service.app);
  const VolumeUser* user = find_user(users, service.name);
  std::vector<std::string> constraints = service.own_constraints();
  std::erase(constraints, kOffConstraint);
  if (user == nullptr) return constraints;
  const std::optional<Place> first = first_place(*user, ledger);
  if (!first || has_copy_that(*user, ledger, *first, &VolumeCopy::is_lost))
    return fail_with(Error::kRefused, fmt::format("no node has {}. \"terrace status\" says what to do",
                                                  fmt::join(user->volumes, " and ")));
  constraints.push_back(constraint_for(*first));
  return constraints;
}

std::map<const SwarmNode*, Labels> hold_labels(const DockerView& docker, const VolumeLedger& ledger,
                                               const VolumeUsers& users, bool prunes) {
  std::map<std::string, Labels> wanted;  // by instance
  for (const VolumeUser& user : users) {
    const std::vector<Place> places = held_places(user, ledger);
    if (places.size() < 2) continue;
    const std::string label = label_for(places);
    for (const Place& place : places) wanted[reach_of(place, docker).instance][label] = "true";
  }
  const auto is_unused = [&](const auto& label) {
    return label.first.starts_with(kHoldLabelPrefix) && std::ranges::none_of(docker.services, [&](const Service& each) {
             return std::ranges::count(each.task.constraints, on_label(label.first)) > 0;
           });
  };
  std::map<const SwarmNode*, Labels> changed;
  for (const SwarmNode& node : docker.nodes) {
    Labels labels = node.labels;
    if (prunes) std::erase_if(labels, is_unused);
    labels.insert(wanted[node.instance].begin(), wanted[node.instance].end());
    if (labels != node.labels) changed[&node] = std::move(labels);
  }
  return changed;
}

VolumeLedger ledger_from_holds(const DockerView& docker) {
  VolumeLedger ledger;
  for (const Service& service : docker.services) {
    if (service.own_constraints() == service.task.constraints) continue;
    const VolumeUsers users = users_in(docker.services, service.app);
    const VolumeUser* user = find_user(users, service.name);
    if (user == nullptr) continue;
    std::set<std::string> instances = allowed_instances(docker, service);
    // The node of a single hold may have left the swarm.
    if (const std::string& last = service.task.constraints.back(); last.starts_with(kOnInstance))
      instances = {last.substr(kOnInstance.size())};
    instances.erase(kNoInstance);
    ledger.homes.push_back({user->app, user->name, user->volumes, user->wanted_nodes(), instances});
  }
  return ledger;
}

}  // namespace terrace::node
