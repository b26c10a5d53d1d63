#include "node/worker/overlay_keeper.h"

#include <map>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "node/runtime/background_task.h"
#include "node/swarm/docker_namespace.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kOverlayPassInterval = std::chrono::seconds(5);
constexpr Duration kPathCheckInterval = std::chrono::seconds(30);  // while none is broken
constexpr Duration kLeftoverAge = std::chrono::seconds(10);
constexpr Duration kPathRepairDelay = std::chrono::seconds(5);  // Docker may be in the middle of a change
constexpr Duration kOverlayReportDelay = std::chrono::seconds(30);
constexpr Duration kIpCommandTimeout = std::chrono::seconds(20);

struct OverlayPeer {
  std::string service;
  std::set<std::string> nodes;  // several while an address passes from one endpoint to another
};

// Returns the endpoints on other nodes, by their addresses.
std::map<std::string, OverlayPeer> overlay_peers(const Json& network, const std::string& own_node) {
  std::map<std::string, OverlayPeer> peers;
  for (const auto& [service, entry] : object_at(network, "Services").items()) {
    for (const Json& endpoint : list_at(entry, "Tasks")) {
      const std::string node = text_at(object_at(endpoint, "Info"), "Host IP");
      if (node.empty()) continue;
      OverlayPeer& peer = peers[text_at(endpoint, "EndpointIP")];
      peer.service = service;
      peer.nodes.insert(node);
    }
  }
  std::erase_if(peers, [&](const auto& each) { return each.second.nodes.contains(own_node); });
  return peers;
}

// Returns how many endpoints each node has, by its address.
std::map<std::string, uint64_t> endpoint_counts(const Json& network) {
  std::map<std::string, uint64_t> counts;
  for (const Json& service : object_at(network, "Services")) {
    for (const Json& endpoint : list_at(service, "Tasks")) ++counts[text_at(object_at(endpoint, "Info"), "Host IP")];
  }
  counts.erase("");
  return counts;
}

// A task's container is SERVICE.SLOT.ID. Other containers have no service either, and need none.
std::set<std::string> nameless_tasks(const Json& network, const std::string& own_node) {
  static const RE2 kOfTask(R"(.+\.[0-9a-z]+\.([0-9a-z]{25}))");
  std::set<std::string> ids;
  for (const Json& endpoint : list_at(object_at(object_at(network, "Services"), ""), "Tasks")) {
    std::string id;
    if (text_at(object_at(endpoint, "Info"), "Host IP") == own_node &&
        RE2::FullMatch(text_at(endpoint, "Name"), kOfTask, &id))
      ids.insert(id);
  }
  return ids;
}

}  // namespace

Task<void> OverlayKeeper::run() {
  while (true) {
    co_await log_exceptions(parts_.log, pass());
    co_await parts_.loop.sleep(kOverlayPassInterval);
  }
}

Task<void> OverlayKeeper::pass() {
  const std::string folder = docker_namespace(parts_.root);
  Result<std::vector<DirectoryEntry>, FileError> namespaces = parts_.files.list(folder);
  if (!namespaces.ok() && namespaces.error().not_found()) co_return;  // Docker has set up no network since the boot
  Status<> checked = co_await remove_leftovers();
  const Duration now = parts_.loop.clock().monotonic();
  if (!namespaces.ok()) {
    paths_checked_ = Failure{namespaces.error().message};
  } else {
    const Status<> counted = co_await count_endpoints(*namespaces);
    if (checked.ok()) checked = counted;
    if (now >= next_path_check_) paths_checked_ = co_await check_paths(std::move(*namespaces));
  }
  if (checked.ok()) checked = paths_checked_;
  warnings_.check("checking the overlay networks", checked);
  failing_.observe(checked.ok() ? std::set<std::string>() : std::set<std::string>{""}, now);
  faults_.unchecked = failing_.has_lasted("", kOverlayReportDelay, now) ? checked.error().message : "";
}

Task<Status<>> OverlayKeeper::remove_leftovers() {
  static const RE2 kDockersName("vx-[0-9a-f]{6}-[0-9a-z]{5}");
  std::vector<std::string> words = {"ip", "-json", "link", "show", "type", "vxlan"};
  const Result<Json> links = co_await call(std::move(words));
  if (!links.ok()) co_return Failure{links.error()};
  std::map<std::string, std::string> names;  // by key
  std::set<std::string> keys;
  for (const Json& link : *links) {
    const std::string name = text_at(link, "ifname");
    if (!RE2::FullMatch(name, kDockersName) || link.contains("master") || text_at(link, "operstate") != "DOWN")
      continue;
    names[*keys.insert(fmt::format("{} {}", name, number_at(link, "ifindex"))).first] = name;
  }
  if (!keys.empty()) {
    // A stalled Docker may still need them.
    const Result<std::string, DockerError> state = co_await parts_.docker.ping();
    if (!state.ok()) keys.clear();
  }
  const Duration now = parts_.loop.clock().monotonic();
  leftovers_.observe(keys, now);
  Status<> outcome;
  for (const std::string& key : keys) {
    if (!leftovers_.has_lasted(key, kLeftoverAge, now)) continue;
    words = {"ip", "link", "delete", "dev", names[key]};
    const Result<Json> deleted = co_await call(words);
    if (deleted.ok())
      parts_.log.write(LogLevel::kInfo, "removed the interface " + names[key] + ", which Docker has left");
    if (!deleted.ok()) outcome = Failure{deleted.error()};
  }
  co_return outcome;
}

// After an error the previous counts stay.
Task<Status<>> OverlayKeeper::count_endpoints(std::vector<DirectoryEntry> namespaces) {
  KnownEndpoints endpoints;
  for (const DirectoryEntry& each : namespaces) {
    const Result<Json> network = co_await network_of(each.name);
    if (!network.ok()) co_return Failure{network.error()};
    std::map<std::string, uint64_t> counts = endpoint_counts(*network);
    if (counts.contains(parts_.address)) endpoints[text_at(*network, "Name")] = std::move(counts);
  }
  endpoints_ = std::move(endpoints);
  co_return Status<>();
}

// Only a later check shows that a repair has worked.
Task<Status<>> OverlayKeeper::check_paths(std::vector<DirectoryEntry> namespaces) {
  Findings found;
  Status<> outcome;
  for (const DirectoryEntry& each : namespaces) {
    const Status<> checked = co_await check_network(each.name, found);
    if (!checked.ok()) outcome = checked;
  }
  const std::vector<BrokenPath>& paths = found.paths;
  faults_.nameless = std::move(found.nameless);
  const Duration now = parts_.loop.clock().monotonic();
  if (paths.empty() && outcome.ok()) next_path_check_ = now + kPathCheckInterval;
  std::set<std::string> keys, unreachable;
  for (const BrokenPath& path : paths) keys.insert(path.key);
  broken_.observe(keys, now);
  for (const BrokenPath& path : paths) {
    if (broken_.has_lasted(path.key, kOverlayReportDelay, now)) {
      if (path.service.empty()) outcome = Failure{"it has no path to " + path.key};
      if (!path.service.empty()) unreachable.insert(path.service);
    }
    if (path.repair.empty() || !broken_.has_lasted(path.key, kPathRepairDelay, now)) continue;
    const Result<Json> repaired = co_await call(path.repair);
    if (repaired.ok()) parts_.log.write(LogLevel::kInfo, "restored the path to " + path.key);
    if (!repaired.ok()) warnings_.warn("restoring a path", repaired.error().message);
  }
  faults_.unreachable = std::move(unreachable);
  co_return outcome;
}

// A path has two entries: the neighbour gives an address its MAC, and the VXLAN's table gives that its node.
Task<Status<>> OverlayKeeper::check_network(std::string name, Findings& found) {
  std::vector<BrokenPath>& paths = found.paths;
  const Result<Json> network = co_await network_of(name);
  if (!network.ok()) co_return Failure{network.error()};
  found.nameless.merge(nameless_tasks(*network, parts_.address));
  const std::map<std::string, OverlayPeer> peers = overlay_peers(*network, parts_.address);
  if (peers.empty()) co_return Status<>();
  const std::string enter = "--net=" + docker_namespace(parts_.root, name);
  std::vector<std::string> words = {"nsenter", enter, "ip", "-json", "neighbour", "show", "nud", "permanent"};
  const Result<Json> neighbours = co_await call(words);
  if (!neighbours.ok()) co_return Failure{neighbours.error()};
  words = {"nsenter", enter, "bridge", "-json", "fdb", "show"};
  const Result<Json> table = co_await call(words);
  if (!table.ok()) co_return Failure{table.error()};
  std::map<std::string, std::string> nodes;  // by MAC
  for (const Json& entry : *table) {
    if (text_at(entry, "state") == "permanent" && entry.contains("dst"))
      nodes[text_at(entry, "mac")] = text_at(entry, "dst");
  }
  std::map<std::string, Json> known;  // by address
  for (const Json& neighbour : *neighbours) known[text_at(neighbour, "dst")] = neighbour;
  for (const auto& [address, peer] : peers) {
    const std::string mac = text_at(known[address], "lladdr");
    if (peer.nodes.contains(nodes[mac])) continue;
    paths.push_back({address + " in the network " + text_at(*network, "Name"), peer.service, {}});
    if (mac.empty() || peer.nodes.size() > 1) continue;
    paths.back().repair = {
        "nsenter",           enter,  "bridge",   "fdb", "replace", mac, "dev", text_at(known[address], "dev"), "dst",
        *peer.nodes.begin(), "self", "permanent"};
  }
  co_return Status<>();
}

// Returns the network of a namespace with its endpoints, or null if Docker has none.
Task<Result<Json>> OverlayKeeper::network_of(std::string name) {
  static const RE2 kOfNetwork("[0-9]+-([0-9a-z]+)");  // with the start of its ID
  std::string id;
  if (!RE2::FullMatch(name, kOfNetwork, &id)) co_return Json();
  const std::string query = "/networks/" + id + "?verbose=true";
  DockerEngine::Response network = co_await parts_.docker.get(query);
  if (!network.ok() && network.error().status == 404) co_return Json();
  if (!network.ok()) co_return Failure{network.error().message};
  co_return std::move(*network);
}

// Returns the list that it prints, or null if it prints nothing.
Task<Result<Json>> OverlayKeeper::call(std::vector<std::string> words) {
  std::string output, errors;
  Command command;
  command.arguments = words;
  command.errors = &errors;
  command.timeout = kIpCommandTimeout;
  std::function<void(std::string_view)> collect = [&output](std::string_view piece) { output += piece; };
  const Status<> ran = co_await parts_.processes.run(std::move(command), std::move(collect));
  if (!ran.ok()) co_return Failure{fmt::format("{}: {} {}", joined(words, " "), ran.error().message, trim(errors))};
  if (trim(output).empty()) co_return Json();
  Json list = checked_json(output);
  if (!list.is_array()) co_return Failure{joined(words, " ") + " has printed no list"};
  co_return list;
}

}  // namespace terrace::node
