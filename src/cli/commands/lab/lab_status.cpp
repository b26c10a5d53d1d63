#include "cli/commands/lab/lab_status.h"

#include <algorithm>

#include <fmt/format.h>
#include <ncurses.h>

#include "base/json_fields.h"
#include "cli/commands/lab/lab_directory.h"
#include "cli/views/table.h"
#include "node/runtime/reason.h"

namespace terrace::cli {

using Json = nlohmann::json;

namespace {

std::string etcd_role(const Json& node) {
  const Json& health = node["health"];
  if (!health.is_object() || !health.contains("etcd")) return "-";
  const Json& etcd = health["etcd"];
  if (!etcd.contains("action")) return etcd.value("reached", false) ? "reachable" : "unreachable";
  if (etcd.value("leader", false)) return "leader";
  if (etcd.value("learner", false)) return "learner";
  return etcd.value("running", false) ? "follower" : "-";
}

std::string swarm_role(const Json& node) {
  const Json& health = node["health"];
  if (!health.is_object() || !health.contains("containers")) return "-";
  const Json& containers = health["containers"];
  if (containers.value("leader", false)) return "leader";
  if (containers.value("manager", false)) return "manager";
  return containers.value("node", std::string()).empty() ? "-" : "worker";
}

// Returns the reason that an unhealthy node reports.
std::string why_of(const Json& node) {
  const Json& health = node["health"];
  if (node["state"] == "well" || !health.is_object()) return "";
  std::string why;
  bool is_steady = false;
  for (const char* part : {"etcd", "containers"}) {
    if (!health.contains(part)) continue;
    if (const std::string error = health[part].value("error", std::string()); !error.empty()) return error;
    if (!why.empty() && !is_steady) continue;
    why = health[part].value("why", std::string());
    is_steady = node::reason_in(health[part]) == node::Reason::kSteady;
  }
  return why;
}

std::string number_of(const Json& node, const char* key) {
  const Json& health = node["health"];
  const bool known = health.is_object() && health.contains("etcd") && health["etcd"].value(key, uint64_t{0}) != 0;
  return known ? std::to_string(health["etcd"][key].get<uint64_t>()) : "-";
}

// The picture, drawn again until q or Ctrl-C.
int watch(Context& context, Lab& lab) {
  Interrupts interrupts;
  if (newterm(nullptr, stdout, stdin) == nullptr)
    return context.fail("This terminal does not support -watch", "Without -watch the status is printed once.");
  noecho();
  curs_set(0);
  timeout(1000);
  std::string problem;
  while (!interrupts.noted() && problem.empty()) {
    const Result<Json> status = lab.control("GET", "/status");
    if (!status.ok()) {
      problem = status.error().message;
      break;
    }
    erase();
    addstr(lab_status_text(*status, false).c_str());
    refresh();
    if (getch() == 'q') break;
  }
  endwin();
  return problem.empty() ? 0 : context.fail("The lab is not responding", problem);
}

}  // namespace

bool is_swarm_complete(const Json& nodes) {
  const bool managers_are_there = std::all_of(nodes.begin(), nodes.end(), [](const Json& node) {
    const std::string part = swarm_role(node);
    return node["role"] != "etcd" || part == "leader" || part == "manager";
  });
  return managers_are_there && std::any_of(nodes.begin(), nodes.end(), [&](const Json& node) {
           if (swarm_role(node) != "leader") return false;
           const Json& containers = node["health"]["containers"];
           return containers.value("action", std::string()) == "keep" &&
                  containers.value("nodes", size_t{0}) == nodes.size();
         });
}

std::string lab_status_text(const Json& status, bool color) {
  std::vector<std::vector<std::string>> rows = {
      {"NODE", "INSTANCE", "ADDRESS", "STATE", "ETCD", "TERM", "INDEX", "LAG", "BOOTS", "SWARM", ""}};
  int healthy = 0;
  for (const Json& node : status["nodes"]) {
    healthy += node["state"] == "well" ? 1 : 0;
    rows.push_back({node["name"], node["id"], node["address"], node["state"], etcd_role(node), number_of(node, "term"),
                    number_of(node, "index"), node.contains("lag") ? std::to_string(node["lag"].get<uint64_t>()) : "-",
                    std::to_string(node["boots"].get<int>()), swarm_role(node), why_of(node)});
  }
  std::string out = fmt::format("{} of {} nodes are healthy; the API is {}\n\n{}\n", healthy, status["nodes"].size(),
                                status["api"].get<std::string>(), table_text(rows, color));
  for (const Json& event : status["events"])
    out += fmt::format("{}  {}\n", event["time"].get<std::string>().substr(11, 8), event["text"].get<std::string>());
  return out;
}

int lab_status_command(Context& context, const Arguments& arguments) {
  std::string directory;
  bool json = false;
  bool watching = false;
  Flags flags("lab status [options]", "Shows the lab's nodes, their roles in etcd, and recent events.");
  with_lab_directory(flags, &directory);
  flags.boolean("json", &json, "Print the result as JSON.");
  flags.boolean("watch", &watching, "Refresh every second, until q or Ctrl-C.");
  if (auto code = context.parse(flags, arguments)) return *code;
  Lab lab(context, directory);
  if (!lab.enter()) return 1;
  if (watching) return watch(context, lab);
  const Result<Json> status = lab.control("GET", "/status");
  if (!status.ok())
    return context.fail("The lab is not responding", status.error().message + "\nIts log: " + lab.log());
  context.print(json ? json_text(*status, 2) + "\n" : lab_status_text(*status, context.terminal.color()));
  return 0;
}

}  // namespace terrace::cli
