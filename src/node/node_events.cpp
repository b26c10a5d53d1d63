#include "node/node_events.h"

namespace terrace::node {

NodeLog next_node_log(NodeLog log, const Machines& registered, const std::set<std::string>& running, int64_t now) {
  std::map<std::string, int64_t> booted;
  for (const Machine& each : registered) {
    if (!running.contains(each.id)) continue;
    booted[each.id] = each.booted;
    const auto known = log.booted.find(each.id);
    if (known != log.booted.end() && known->second != 0 && known->second != each.booted) {
      add_event(log.events, {now, "reboot", each.id, "The node has rebooted."});
    } else if (log.silent.contains(each.id)) {
      add_event(log.events, {now, "node", each.id, "The node responds again."});
    }
  }
  std::set<std::string> silent;
  for (const auto& [instance, time] : log.booted) {
    if (!running.contains(instance) || !booted.emplace(instance, time).second) continue;
    silent.insert(instance);
    if (!log.silent.contains(instance))
      add_event(log.events, {now, "node", instance, "The node is silent: its registration in etcd has expired."});
  }
  log.booted = std::move(booted);
  log.silent = std::move(silent);
  return log;
}

}  // namespace terrace::node
