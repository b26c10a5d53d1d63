#include "node/apps/tasks/worker_report.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "app/compat/compose.h"
#include "app/versions/defaults.h"
#include "aws/timestamp.h"
#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "docker/fields.h"
#include "docker/task_spec.h"
#include "node/health/check_output.h"
#include "records/cluster/node_condition.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr uint64_t kDefaultHealthRetries = 3;  // Docker's
constexpr size_t kChecksInLog = 5;
constexpr size_t kMaxCheckOutputBytes = 400;
constexpr std::array kEnderWords = {"", "itself", "docker", "unsure"};
constexpr size_t kMaxReportedDisks = 8;
constexpr size_t kMaxReportedPaths = 8;  // of one service

// Returns the last output of the checks that made a container unhealthy. Docker goes on checking while it stops the
// container, and such a check may be killed or fail to start. Its log has only the last five checks.
std::string failed_checks_output(const Json& checks, uint64_t streak, uint64_t retries) {
  const size_t first = checks.size() - std::min<size_t>(streak, checks.size());
  const size_t end = checks.size() - std::min<size_t>(streak - retries, checks.size() - 1);
  std::string last;
  for (size_t index = first; index < end; ++index) {
    std::string output(trim(text_at(checks[index], "Output")));
    if (!output.empty()) last = std::move(output);
  }
  return last;
}

// Some programs print the cause first, and others after a trace of their calls.
std::string both_ends(const std::string& output) {
  constexpr size_t kHalf = kMaxCheckOutputBytes / 2;
  if (output.size() <= kMaxCheckOutputBytes) return one_line(to_utf8(output));
  return one_line(to_utf8(output.substr(0, kHalf) + " ... " + output.substr(output.size() - kHalf)));
}

// Docker does not record whether a container has ever been healthy. So this also holds if it had no time for that.
bool has_failed_from_its_start(const Json& container, const Json& checks, uint64_t streak) {
  if (std::ranges::any_of(checks, [](const Json& each) { return each.value("ExitCode", Json(1)) == 0; })) return false;
  const Json& settings = object_at(object_at(container, "Config"), "Healthcheck");
  const auto time = [&](const char* key, Duration otherwise) {
    return number_at(settings, key) == 0 ? otherwise : Duration(std::chrono::nanoseconds(number_at(settings, key)));
  };
  const Duration round = time("Interval", kUsualCheckTime) + time("Timeout", kUsualCheckTime);
  const Duration began = aws::timestamp_at(object_at(container, "State"), "StartedAt");
  if (began == Duration{0}) return false;
  return checks.size() < kChecksInLog || aws::timestamp_at(checks.back(), "End") - began <=
                                             time("StartPeriod", Duration{0}) + round * static_cast<int64_t>(streak);
}

std::set<std::string> parse_names(const Json& document, const char* key) {
  std::set<std::string> names;
  for (const std::string& name : strings_at(document, key)) {
    if (names.size() < kMaxReportedTasks) names.insert(name);
  }
  return names;
}

void parse_starts_and_ends(const Json& document, WorkerReport& report) {
  if (document.contains("enders")) report.enders.emplace();
  for (const auto& [task, word] : object_at(document, "enders").items()) {
    const auto* const known =
        std::ranges::find_if(kEnderWords, [&own = word](const char* each) { return own == each; });
    if (report.enders && known != kEnderWords.end() && report.enders->size() < kMaxReportedTasks)
      (*report.enders)[task] = static_cast<Ender>(known - kEnderWords.begin());
  }
  const Json& open = object_at(document, "open_ports");
  for (const auto& [task, ports] : open.items()) {
    if (report.open_ports.size() == kMaxReportedTasks) break;
    for (const Json& port : list_at(open, task.c_str())) {
      if (port.is_number_unsigned() && report.open_ports[task].size() < kMaxReportedPorts)
        report.open_ports[task].insert(port.get<uint16_t>());
    }
  }
  for (const auto& [task, seconds] : object_at(document, "first_checks").items()) {
    if (seconds.is_number_unsigned() && report.first_checks.size() < kMaxReportedTasks)
      report.first_checks[task] = seconds.get<uint32_t>();
  }
  report.has_probe = flag_at(document, "probe");
  report.ready = parse_names(document, "ready");
  report.signalled = parse_names(document, "signalled");
  report.running = parse_names(document, "running");
  report.one_address = parse_names(document, "one_address");
}

std::map<std::string, std::string> parse_task_causes(const Json& tasks, size_t limit) {
  std::map<std::string, std::string> causes;
  for (const auto& [task, cause] : tasks.items()) {
    if (cause.is_string() && causes.size() < limit) causes[task] = one_line(cause.get<std::string>());
  }
  return causes;
}

KnownEndpoints parse_endpoints(const Json& networks) {
  KnownEndpoints endpoints;
  for (const auto& [network, counts] : networks.items()) {
    if (endpoints.size() == kMaxReportedNetworks) break;
    for (const auto& [address, count] : counts.items()) {
      if (count.is_number_unsigned()) endpoints[network][address] = count;
    }
  }
  return endpoints;
}

VolumeInventory parse_inventory(const Json& volumes) {
  const auto cut = [](const std::string& text) { return one_line(text.substr(0, kMaxVolumeNameBytes)); };
  VolumeInventory inventory;
  for (const auto& [name, volume] : volumes.items()) {
    const std::string app = text_at(volume, "app");
    inventory[cut(name)] = {cut(text_at(volume, "identity")), check_app_name(app).ok() ? app : "",
                            flag_at(volume, "empty")};
  }
  return inventory;
}

}  // namespace

std::string to_text(const WorkerReport& report) {
  Json document{{"exits", report.exits}, {"unserved", report.unserved}, {"volumes", report.volumes}};
  if (report.routes) document["routes"] = *report.routes;
  for (const auto& [task, load] : report.tasks) document["tasks"][task] = json_of(load);
  if (report.node) document["node"] = json_of(*report.node);
  if (!report.image_volumes.empty()) document["image_volumes"] = report.image_volumes;
  if (!report.closed_ports.empty()) document["closed_ports"] = report.closed_ports;
  if (report.enders) document["enders"] = Json::object();
  for (const auto& [task, ender] : report.enders.value_or(std::map<std::string, Ender>()))
    document["enders"][task] = kEnderWords.at(static_cast<size_t>(ender));
  if (!report.open_ports.empty()) document["open_ports"] = report.open_ports;
  if (!report.ready.empty()) document["ready"] = report.ready;
  if (!report.signalled.empty()) document["signalled"] = report.signalled;
  if (!report.running.empty()) document["running"] = report.running;
  if (!report.one_address.empty()) document["one_address"] = report.one_address;
  if (!report.first_checks.empty()) document["first_checks"] = report.first_checks;
  if (report.has_probe) document["probe"] = true;
  if (!report.overlay.unreachable.empty()) document["unreachable"] = report.overlay.unreachable;
  if (!report.overlay.nameless.empty()) document["nameless"] = report.overlay.nameless;
  if (!report.overlay.unchecked.empty()) document["overlay_unchecked"] = report.overlay.unchecked;
  if (!report.endpoints.empty()) document["endpoints"] = report.endpoints;
  if (!report.network_owners.empty()) document["network_owners"] = report.network_owners;
  if (report.traffic) document["traffic"] = json_of(*report.traffic);
  if (!report.disk.empty()) document["disk"] = report.disk;
  if (report.inventory) document["inventory"] = Json::object();
  for (const auto& [name, volume] : report.inventory.value_or(VolumeInventory()))
    document["inventory"][name] = {{"identity", volume.identity}, {"app", volume.app}, {"empty", volume.is_empty}};
  return json_text(document);
}

WorkerReport parse_worker_report(const std::string& text) {
  const Json document = checked_json(text);
  WorkerReport report;
  report.exits = parse_task_causes(object_at(document, "exits"), kMaxReportedExits);
  report.closed_ports = parse_task_causes(object_at(document, "closed_ports"), kMaxReportedTasks);
  parse_starts_and_ends(document, report);
  report.overlay.unreachable = parse_names(document, "unreachable");
  report.overlay.nameless = parse_names(document, "nameless");
  report.endpoints = parse_endpoints(object_at(document, "endpoints"));
  report.network_owners = parse_names(document, "network_owners");
  if (Result<ProxyTraffic> traffic = from_text<ProxyTraffic>(json_text(object_at(document, "traffic"))); traffic.ok())
    report.traffic = std::move(*traffic);
  report.overlay.unchecked = one_line(text_at(document, "overlay_unchecked"));
  for (const Json& host : list_at(document, "unserved")) {
    if (host.is_string()) report.unserved.insert(host.get<std::string>());
  }
  for (const auto& [name, bytes] : object_at(document, "volumes").items()) {
    if (bytes.is_number_unsigned() && report.volumes.size() < kMaxReportedVolumes) report.volumes[name] = bytes;
  }
  if (document.contains("inventory") && object_at(document, "inventory").size() <= kMaxReportedVolumes)
    report.inventory = parse_inventory(object_at(document, "inventory"));
  report.disk = one_line(text_at(document, "disk").substr(0, kMaxVolumeNameBytes));
  const Json& filled = object_at(document, "image_volumes");
  for (const auto& [service, paths] : filled.items()) {
    for (const std::string& path : strings_at(filled, service.c_str())) {
      if (report.image_volumes[service].size() < kMaxReportedPaths)
        report.image_volumes[service].insert(one_line(path));
    }
  }
  if (document.contains("routes")) report.routes = text_at(document, "routes");
  for (const auto& [task, load] : object_at(document, "tasks").items()) {
    if (report.tasks.size() == kMaxReportedTasks) break;
    report.tasks[task].memory = number_at(load, "memory");
    if (load.contains("millicores")) report.tasks[task].millicores = number_at(load, "millicores");
    if (load.contains("written")) report.tasks[task].written = number_at(load, "written");
  }
  if (!document.contains("node")) return report;
  const auto space = [](const Json& each) { return Space{number_at(each, "used"), number_at(each, "size")}; };
  report.node = NodeLoad{space(object_at(object_at(document, "node"), "memory")), {}};
  for (const auto& [label, disk] : object_at(object_at(document, "node"), "disks").items()) {
    if (report.node->disks.size() < kMaxReportedDisks) report.node->disks[one_line(label)] = space(disk);
  }
  return report;
}

std::map<std::string, uint64_t> volume_sizes(const std::vector<Volume>& volumes) {
  std::map<std::string, uint64_t> sizes;
  for (const Volume& volume : volumes) {
    if (volume.is_anonymous || !volume.bytes || sizes.size() == kMaxReportedVolumes) continue;
    uint64_t unit = 1;
    while (*volume.bytes / unit >= 100) unit *= 10;
    sizes[volume.name] = (*volume.bytes + unit / 2) / unit * unit;
  }
  return sizes;
}

std::set<std::string> image_volumes_of(const WorkerReports& reports, const std::string& service) {
  std::set<std::string> paths;
  for (const auto& [instance, report] : reports) {
    if (const auto own = report.image_volumes.find(service); own != report.image_volumes.end())
      paths.insert(own->second.begin(), own->second.end());
  }
  return paths;
}

std::set<std::string> instances_with_networks(const std::vector<SwarmNode>& nodes, const WorkerReports& reports,
                                              const std::string& app) {
  std::set<std::string> instances;
  for (const SwarmNode& node : nodes) {
    const auto report = reports.find(node.instance);
    if (node.is_up() && report != reports.end() && report->second.network_owners.contains(app))
      instances.insert(node.instance);
  }
  return instances;
}

std::string exit_cause(const Json& container) {
  const Json& state = object_at(container, "State");
  if (flag_at(state, "OOMKilled")) {
    const uint64_t limit = number_at(object_at(container, "HostConfig"), "Memory");
    return limit == 0 ? "out of memory: it has no limit, and its node has too little"
                      : fmt::format("out of memory: its limit is {} MiB", limit >> 20U);
  }
  // Docker calls every stopped container with a health check unhealthy, so the failed checks count.
  const Json& health = object_at(state, "Health");
  const uint64_t configured = number_at(object_at(object_at(container, "Config"), "Healthcheck"), "Retries");
  const uint64_t retries = configured == 0 ? kDefaultHealthRetries : configured;
  const uint64_t streak = number_at(health, "FailingStreak");
  const Json& checks = list_at(health, "Log");
  if (checks.empty() || streak < retries) return {};
  const std::string output = failed_checks_output(checks, streak, retries);
  const std::string cause = output.empty() ? "unhealthy: its health check failed without output"
                                           : std::string("unhealthy: ") + kCheckPrinted + both_ends(output);
  if (!has_failed_from_its_start(container, checks, streak)) return cause;
  const bool calls_own_name = output.find(kOwnAddress) != std::string::npos;
  return cause +
         (calls_own_name ? " (If the program listens only on its own address, set hostname to the checked name)" : "") +
         " (Docker stopped it during its start. If it needs longer, raise start_period in its healthcheck)";
}

}  // namespace terrace::node
