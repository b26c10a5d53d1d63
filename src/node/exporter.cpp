#include "node/exporter.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "node/apps/tasks/tickets.h"
#include "node/etcd/effects.h"
#include "node/updates/container_probes.h"

namespace terrace::node {

using Json = nlohmann::json;

namespace {

constexpr Duration kScrapeInterval = std::chrono::seconds(15);  // the same as Prometheus'
constexpr Duration kScrapeTimeout = std::chrono::seconds(5);
constexpr size_t kNodesPerInterval = 25;
constexpr size_t kMaxIntervals = 120;
constexpr const char* kPrometheus = "text/plain; version=0.0.4";

}  // namespace

Duration targets_interval(const std::string& role, size_t nodes) {
  const size_t intervals = role == "worker" ? std::clamp<size_t>(nodes / kNodesPerInterval, 1, kMaxIntervals) : 1;
  return kScrapeInterval * static_cast<int>(intervals);
}

std::string targets_text(const std::vector<SwarmPeer>& nodes) {
  Json groups = Json::array();
  const auto add = [&](const SwarmPeer& node, const std::string& job, const std::string& path) {
    const Json labels{
        {"job", job}, {"__metrics_path__", path}, {"node", node.instance}, {"role", node.role}, {"zone", node.zone}};
    groups.push_back(Json{{"targets", {fmt::format("{}:{}", node.address, kExporterPort)}}, {"labels", labels}});
  };
  for (const SwarmPeer& each : nodes) {
    add(each, "terraced", "/metrics");
    if (each.role == "etcd") add(each, "etcd", "/metrics/etcd");
  }
  return json_text(groups, 2) + "\n";
}

Exporter::Exporter(Parts parts)
    : parts_(std::move(parts)),
      server_(parts_.loop, parts_.readiness,
              HttpServer::SlowAnswer([this](PageRequest request) { return page(std::move(request)); })) {}

Task<Page> Exporter::page(PageRequest request) const {
  if (request.method != "GET") co_return Page{405, "text/plain", "only GET is allowed\n"};
  if (request.path == "/metrics") co_return Page{200, kPrometheus, parts_.metrics()};
  if (request.path == kSwarmStatusPath) co_return Page{200, "application/json", parts_.status()};
  if (request.path == kIngressPath) co_return co_await parts_.ingress_address();
  if (request.path == kRequestLogsPath && parts_.role == "worker") co_return co_await parts_.request_logs(request);
  if (request.path == kOutputPath) co_return co_await parts_.run_output(request);
  if (request.path == kInputPath) co_return co_await parts_.run_input(request);
  if (request.path == kInputPagePath && parts_.role == "etcd") co_return co_await parts_.input_page(request);
  if (request.path == kVolumePathsPath) co_return co_await parts_.volume_paths(request);
  if (request.path != "/metrics/etcd" || parts_.role != "etcd") co_return Page{};
  if (etcd_.empty()) co_return Page{503, "text/plain", "etcd does not respond\n"};
  co_return Page{200, kPrometheus, etcd_};
}

Task<void> Exporter::read_etcd() {
  HttpRequest request;
  request.url = "https://" + client_endpoint(parts_.address) + "/metrics";
  request.timeout = kScrapeTimeout;
  request.use_proxy = false;
  request.tls = parts_.tls;
  const HttpResult response = co_await parts_.network.send(std::move(request));
  etcd_ = response.ok() && response->status == 200 ? response->body : "";
}

Task<Status<>> Exporter::write_targets() {
  const Duration now = parts_.loop.clock().monotonic();
  if (now < targets_due_) co_return Status<>();
  const Result<std::vector<SwarmPeer>> nodes = co_await parts_.registry.nodes();
  if (!nodes.ok()) co_return Failure{nodes.error()};
  targets_due_ = now + targets_interval(parts_.role, nodes->size());
  const std::string text = targets_text(*nodes);
  if (text == written_) co_return Status<>();
  Status<FileError> done = parts_.files.make_directories(directory_of(parts_.targets), 0755);
  if (done.ok()) done = parts_.files.write_atomic(parts_.targets, text, 0644);
  if (!done.ok()) co_return Failure{done.error().message};
  written_ = text;
  co_return Status<>();
}

Status<> Exporter::listen() {
  if (is_listening_) return {};
  Status<> listening = server_.listen(fmt::format("{}:{}", parts_.address, kExporterPort));
  is_listening_ = listening.ok();
  return listening;
}

Task<void> Exporter::run() {
  while (true) {
    Status<> done = listen();
    if (parts_.role == "etcd") {
      co_await read_etcd();
    } else if (done.ok()) {
      done = co_await write_targets();
    }
    warnings_.check("collecting the cluster's metrics", done);
    co_await parts_.loop.sleep(kScrapeInterval);
  }
}

}  // namespace terrace::node
