#include "lab/controls.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::lab {

using Json = nlohmann::json;

namespace {

node::Page json_page(const Json& document) {
  return node::Page{200, "application/json", json_text(document, 2) + "\n"};
}

node::Page bad_request(const std::string& message) {
  return node::Page{400, "text/plain", message + "\n"};
}

Json event_json(const LabEvent& event) {
  return Json{{"number", event.number}, {"time", event.time}, {"text", event.text}};
}

}  // namespace

std::vector<ManagedNode*> Controls::of_role(const std::string& role) {
  std::vector<ManagedNode*> found;
  for (auto& [id, managed] : nodes_) {
    if (role == "all" || managed.machine->instance().role == role || managed.machine->instance().group == role)
      found.push_back(&managed);
  }
  return found;
}

std::vector<ManagedNode*> Controls::select(const std::string& word) {
  if (word == "leader" || word == "follower" || word == "majority") {
    std::vector<ManagedNode*> members = of_role("etcd");
    const auto in_other_cluster = [&](const ManagedNode* each) {
      return each->machine->instance().group != members.front()->machine->instance().group;
    };
    if (std::ranges::any_of(members, in_other_cluster)) return {};
    std::stable_partition(members.begin(), members.end(),
                          [](const ManagedNode* each) { return leads_etcd(*each->machine); });
    if (members.empty() || (word != "majority" && !leads_etcd(*members.front()->machine))) return {};
    if (word == "leader") return {members.front()};
    if (word == "majority") {
      members.resize(members.size() / 2 + 1);
      return members;
    }
    for (ManagedNode* each : members) {
      if (!leads_etcd(*each->machine) && each->machine->healthy()) return {each};
    }
    return {};
  }
  std::vector<ManagedNode*> found = of_role(word);
  if (!found.empty()) return found;
  for (auto& [id, managed] : nodes_) {
    if (id == word || managed.machine->name() == word) return {&managed};
  }
  return {};
}

std::string Controls::names_of_all() const {
  std::vector<std::string> names;
  for (const auto& [id, managed] : nodes_) names.push_back(managed.machine->name());
  std::sort(names.begin(), names.end());
  return names.empty() ? "no nodes yet" : joined(names);
}

node::Page Controls::respond(const node::PageRequest& request) {
  if (request.method == "GET" && request.path == "/status") return json_page(status());
  if (request.method == "GET" && request.path == "/events") return json_page(events(request));
  if (request.method != "POST") return node::Page{405, "text/plain", "only GET and POST are allowed\n"};
  const auto given = request.query.find("nodes");
  const std::string words = given == request.query.end() ? "" : given->second;
  if (words.empty()) return bad_request("No node was given. Choose from: " + names_of_all() + ".");
  std::vector<ManagedNode*> nodes;
  bool api = false;
  for (const std::string& word : split(words, ',')) {
    if (word == "api") {
      api = true;
      continue;
    }
    const std::vector<ManagedNode*> selected = select(word);
    if (selected.empty())
      return bad_request(
          fmt::format("\"{}\" matches no node. Use one of {}, a role, a group or \"all\"; in a lab with one cluster "
                      "also \"leader\", \"follower\" or \"majority\".",
                      word, names_of_all()));
    for (ManagedNode* each : selected) {
      if (std::find(nodes.begin(), nodes.end(), each) == nodes.end()) nodes.push_back(each);
    }
  }
  return perform(request, nodes, api);
}

node::Page Controls::perform(const node::PageRequest& request, const std::vector<ManagedNode*>& nodes, bool api) {
  std::vector<std::string> names;
  std::vector<std::string> ids;
  for (const ManagedNode* each : nodes) {
    names.push_back(each->machine->name());
    ids.push_back(each->machine->instance().id);
  }
  const std::string who = joined(names);
  Status<> done;
  if (request.path == "/cut" || request.path == "/heal") {
    const bool cutting = request.path == "/cut";
    if (api) done = wires_.set_api(!cutting);
    if (done.ok() && !ids.empty()) done = cutting ? wires_.cut(ids) : wires_.heal(ids);
    if (api) names.push_back("api");
    events_.add(fmt::format("{} {}", fmt::join(names, ", "), cutting ? "cut off" : "reconnected"));
  } else if (api) {
    return bad_request("The API supports only \"cut\" and \"heal\".");
  } else if (request.path == "/kill") {
    const bool stay = request.query.contains("stay");
    for (ManagedNode* each : nodes) {
      each->stays_down = stay;
      each->machine->kill();
    }
    events_.add(who + (stay ? " killed, and down until it is booted" : " killed"));
  } else if (request.path == "/boot") {
    for (ManagedNode* each : nodes) each->stays_down = false;
    events_.add(who + " switched on");
  } else if (request.path == "/wipe") {
    for (ManagedNode* each : nodes) {
      each->stays_down = false;
      if (done.ok()) done = each->machine->wipe();
    }
    events_.add(who + " killed and wiped");
  } else if (request.path == "/reboot") {
    for (ManagedNode* each : nodes) {
      if (done.ok()) done = each->machine->request_reboot();
    }
    if (done.ok()) events_.add(who + " will reboot, one at a time");
  } else if (request.path == "/clock") {
    const auto ahead = request.query.find("ahead");
    const int64_t seconds = ahead == request.query.end() ? 0 : std::strtoll(ahead->second.c_str(), nullptr, 10);
    for (ManagedNode* each : nodes) {
      const Status<> set = each->machine->set_clock(std::chrono::seconds(seconds));
      if (!set.ok()) return bad_request(set.error().message);
      each->machine->kill();
    }
    events_.add(fmt::format("{} killed, with the clock {:+} s off", who, seconds));
  } else if (request.path == "/disks") {
    const auto without = request.query.find("without");
    const std::vector<std::string> uses =
        without == request.query.end() ? std::vector<std::string>() : split(without->second, ',');
    for (ManagedNode* each : nodes) {
      const Status<> set = each->machine->set_missing_disks(uses);
      if (!set.ok()) return bad_request(set.error().message);
      each->machine->kill();
    }
    events_.add(who +
                (uses.empty() ? " killed, with all disks attached" : " killed, with disks detached: " + joined(uses)));
  } else if (request.path == "/replace") {
    for (ManagedNode* each : nodes) {
      if (request.query.contains("same-address")) {
        each->leaves_address = each->stays_down = true;
        each->machine->kill();
        // The emulated AWS gives the address to the group's next instance (terminations.py).
        const Status<FileError> marked =
            files_.write_atomic(directory_of(each->machine->log()) + "/leaves-address", "");
        if (!marked.ok()) done = Failure{marked.error().message};
      }
    }
    loop_.spawn(replace(ids));
    events_.add(who + " terminated: the group replaces it");
  } else if (request.path != "/select") {
    return node::Page{};
  }
  if (!done.ok()) return node::Page{503, "text/plain", done.error().message + "\n"};
  return json_page(Json{{"nodes", names}});
}

// Terminates one instance at a time: the emulated AWS launches too many replacements for concurrent terminations.
Task<void> Controls::replace(std::vector<std::string> ids) {
  for (const std::string& id : ids) {
    Json params{{"InstanceId", id}, {"ShouldDecrementDesiredCapacity", false}};
    const aws::ApiResult done =
        co_await client_.call("autoscaling", "TerminateInstanceInAutoScalingGroup", std::move(params));
    if (!done.ok()) events_.add("replacing " + id + ": " + done.error().describe());
  }
}

Json Controls::status() {
  Json nodes = Json::array();
  std::map<std::string, uint64_t> highest;  // by group
  for (auto& [id, managed] : nodes_) {
    uint64_t& index = highest[managed.machine->instance().group];
    if (managed.machine->health() && managed.machine->health()->contains("etcd"))
      index = std::max(index, number_at((*managed.machine->health())["etcd"], "index"));
  }
  for (auto& [id, managed] : nodes_) {
    Machine& node = *managed.machine;
    const Instance& instance = node.instance();
    const std::string state = !node.up()             ? "down"
                              : managed.leaves_until ? "leaving"
                              : wires_.is_cut(id)    ? "cut off"
                              : node.healthy()       ? "well"
                                                     : "not well";
    Json each = {{"name", node.name()},
                 {"id", id},
                 {"role", instance.role},
                 {"group", instance.group},
                 {"address", instance.address},
                 {"zone", instance.zone},
                 {"state", state},
                 {"cut", wires_.is_cut(id)},
                 {"boots", node.boots()},
                 {"disk", node.disk()},
                 {"log", node.log()},
                 {"shell", node.shell()},
                 {"network", node.network()},
                 {"health", node.health() ? *node.health() : Json()}};
    if (node.health() && node.health()->contains("etcd") && (*node.health())["etcd"].contains("index")) {
      const uint64_t index = (*node.health())["etcd"]["index"];
      each["lag"] = highest[instance.group] - index;
    }
    nodes.push_back(std::move(each));
  }
  std::sort(nodes.begin(), nodes.end(), [](const Json& a, const Json& b) {
    return std::pair(a["role"].get<std::string>(), a["name"].get<std::string>()) <
           std::pair(b["role"].get<std::string>(), b["name"].get<std::string>());
  });
  Json groups = Json::array();
  for (const auto& [name, group] : groups_)
    groups.push_back(Json{{"name", name}, {"role", group.role}, {"instances", group.templates.size()}});
  Json recent = Json::array();
  const std::deque<LabEvent>& latest = events_.latest();
  const size_t first = latest.size() > 12 ? latest.size() - 12 : 0;
  for (size_t i = first; i < latest.size(); ++i) recent.push_back(event_json(latest[i]));
  return Json{{"nodes", std::move(nodes)},
              {"groups", std::move(groups)},
              {"broken", broken_},
              {"events", std::move(recent)},
              {"api", wires_.has_api() ? "reachable" : "cut off"}};
}

Json Controls::events(const node::PageRequest& request) const {
  const auto given = request.query.find("since");
  const uint64_t since = given == request.query.end() ? 0 : std::strtoull(given->second.c_str(), nullptr, 10);
  Json out = Json::array();
  for (const LabEvent& each : events_.latest()) {
    if (each.number > since) out.push_back(event_json(each));
  }
  return out;
}

}  // namespace terrace::lab
