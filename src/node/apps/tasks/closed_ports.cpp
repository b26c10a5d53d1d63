#include "node/apps/tasks/closed_ports.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "compose/https_label.h"

namespace terrace::node {

namespace {

constexpr const char* kAllAddresses = "0.0.0.0";
constexpr const char* kDockerDnsAddress = "127.0.0.11";
constexpr size_t kHexDigitsOfAWord = 8;

// The kernel prints an address as one or four words in the machine's byte order.
std::string socket_address(const std::string& hex) {
  std::array<uint32_t, 4> words{};
  for (size_t index = 0; index * kHexDigitsOfAWord < hex.size(); ++index)
    words.at(index) = std::stoul(hex.substr(index * kHexDigitsOfAWord, kHexDigitsOfAWord), nullptr, 16);
  std::array<char, INET6_ADDRSTRLEN> buffer{};
  ::inet_ntop(hex.size() == kHexDigitsOfAWord ? AF_INET : AF_INET6, words.data(), buffer.data(), buffer.size());
  const std::string text = buffer.data();
  if (text == "::") return kAllAddresses;
  return text.starts_with("::ffff:") ? text.substr(text.rfind(':') + 1) : text;
}

bool is_loopback(const ListeningSocket& socket) {
  return socket.address.starts_with("127.") || socket.address == "::1";
}

}  // namespace

std::vector<ListeningSocket> parse_listeners(const std::string& tables) {
  static const RE2 kListening(R"(^ *\d+: ([0-9A-F]{8}|[0-9A-F]{32}):([0-9A-F]{4}) \S+ 0A )");
  std::vector<ListeningSocket> listeners;
  for (const std::string& line : split(tables, '\n')) {
    std::string hex;
    int port = 0;
    if (!RE2::PartialMatch(line, kListening, &hex, RE2::Hex(&port))) continue;
    if (std::string address = socket_address(hex); address != kDockerDnsAddress)
      listeners.push_back({std::move(address), port});
  }
  return listeners;
}

std::string closed_port_cause(const std::vector<ListeningSocket>& listeners, const std::string& address, int port) {
  std::set<std::string> others;
  for (const ListeningSocket& each : listeners) {
    if (each.port == port && (each.address == kAllAddresses || each.address == address)) return {};
    const bool is_ipv6 = each.address.find(':') != std::string::npos;
    others.insert(fmt::format("{}:{}", is_ipv6 ? "[" + each.address + "]" : each.address, each.port));
  }
  const std::string cause = fmt::format("nothing listens on {}:{} for terrace.https", kAllAddresses, port);
  if (others.empty()) return cause + ". If the program starts slowly, give it a healthcheck that uses this port";
  const bool is_on_host_name = std::ranges::any_of(
      listeners, [&](const ListeningSocket& each) { return each.port == port && !is_loopback(each); });
  return fmt::format(
      "{}, only on {}. {}", cause, fmt::join(others, ", "),
      is_on_host_name ? compose::kListenEverywhere : "Correct the label's port, or the program's address");
}

std::set<int> reachable_ports(const std::vector<ListeningSocket>& listeners) {
  std::set<int> ports;
  for (const ListeningSocket& each : listeners) {
    if (!is_loopback(each) && ports.size() < kMaxReportedPorts) ports.insert(each.port);
  }
  return ports;
}

bool is_ready_container(const nlohmann::json& settings, const std::set<int>& open_ports) {
  const nlohmann::json& check = list_at(object_at(settings, "Healthcheck"), "Test");
  const auto is_exposed = [&](int port) {
    return object_at(settings, "ExposedPorts").contains(fmt::format("{}/tcp", port));
  };
  return (!check.empty() && check[0] != "NONE") || std::ranges::any_of(open_ports, is_exposed);
}

ClosedPorts closed_ports_in(const DockerView& docker, const WorkerReports& reports) {
  std::map<std::string, std::string> by_task;
  for (const auto& [instance, report] : reports) by_task.insert(report.closed_ports.begin(), report.closed_ports.end());
  std::map<std::string, std::string> by_service;
  std::set<std::string> reachable;
  for (const SwarmTask& task : docker.tasks) {
    if (!task.is_running()) continue;
    if (const auto cause = by_task.find(task.id); cause != by_task.end()) {
      by_service[task.service_id] = cause->second;
    } else {
      reachable.insert(task.service_id);
    }
  }
  ClosedPorts closed;
  for (const Service& service : docker.services) {
    if (by_service.contains(service.id) && !reachable.contains(service.id))
      closed[service.app][service.name] = by_service[service.id];
  }
  return closed;
}

std::set<std::string> services_on_one_address(const DockerView& docker, const WorkerReports& reports) {
  std::set<std::string> tasks, ids, names;
  for (const auto& [instance, report] : reports) tasks.insert(report.one_address.begin(), report.one_address.end());
  for (const SwarmTask& task : docker.tasks) {
    if (task.is_running() && tasks.contains(task.id)) ids.insert(task.service_id);
  }
  for (const Service& service : docker.services) {
    if (ids.contains(service.id)) names.insert(service.full_name);
  }
  return names;
}

}  // namespace terrace::node
