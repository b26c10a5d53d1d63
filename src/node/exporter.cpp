#include "node/exporter.h"

#include <fmt/format.h>

#include "base/json_fields.h"
#include "node/etcd/effects.h"

namespace terrace::node {

using Json = nlohmann::json;

namespace {

constexpr Duration kScrapeInterval = std::chrono::seconds(15);  // the same as Prometheus'
constexpr Duration kScrapeTimeout = std::chrono::seconds(5);
constexpr const char* kPrometheus = "text/plain; version=0.0.4";

}  // namespace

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
      server_(parts_.loop, parts_.readiness, [this](const PageRequest& request) { return page(request); }) {}

Page Exporter::page(const PageRequest& request) const {
  if (request.method != "GET") return Page{405, "text/plain", "only GET\n"};
  if (request.path == "/metrics") return Page{200, kPrometheus, parts_.metrics()};
  if (request.path != "/metrics/etcd" || !parts_.has_etcd) return Page{};
  if (etcd_.empty()) return Page{503, "text/plain", "etcd does not answer\n"};
  return Page{200, kPrometheus, etcd_};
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

Status<std::string> Exporter::write_targets() {
  const std::string text = targets_text(parts_.nodes());
  if (parts_.targets.empty() || text == written_) return {};
  Status<FileError> done = parts_.files.make_directories(directory_of(parts_.targets), 0755);
  if (done.ok()) done = parts_.files.write_atomic(parts_.targets, text, 0644);
  if (!done.ok()) return Failure{done.error().message};
  written_ = text;
  return {};
}

Task<void> Exporter::run() {
  bool is_listening = false;
  while (true) {
    Status<std::string> done;
    if (!is_listening) done = server_.listen(fmt::format("{}:{}", parts_.address, kExporterPort));
    is_listening = is_listening || done.ok();
    if (parts_.has_etcd) co_await read_etcd();
    if (done.ok()) done = write_targets();
    warnings_.check("metrics for the cluster", done);
    Duration pause = kScrapeInterval;
    co_await parts_.loop.sleep(pause);
  }
}

}  // namespace terrace::node
