#include "node/repair/node_observer.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "aws/to_error.h"
#include "base/age.h"
#include "base/json_fields.h"
#include "base/stream.h"
#include "base/text.h"
#include "node/etcd/documents.h"
#include "node/etcd/reboot_lock.h"
#include "node/runtime/certificate_requests.h"
#include "node/swarm/machines.h"
#include "node/swarm/swarm_documents.h"
#include "records/catalog.h"
#include "records/cluster/node_condition.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr Duration kNodeProbeTimeout = std::chrono::seconds(5);
constexpr size_t kMaxProbes = 100;  // in one pass
constexpr size_t kMaxAgentResponse = 64U << 10U;
constexpr size_t kMaxEtcdMetrics = 4U << 20U;

std::string disk_fault_of(const NodeCondition& condition) {
  const auto found = std::ranges::find_if(condition.problems, [](const NodeProblem& each) {
    return each.code == problem_code::kDiskMissing || each.code == problem_code::kDiskUnusable;
  });
  if (found == condition.problems.end()) return {};
  return found->message.empty() ? found->code : found->message;
}

}  // namespace

bool has_active_peer(const std::string& metrics, uint64_t member) {
  const std::string remote = fmt::format("Remote=\"{:x}\"", member);
  return std::ranges::any_of(split(metrics, '\n'), [&](const std::string& line) {
    return line.starts_with("etcd_network_active_peers{") && line.find(remote) != std::string::npos &&
           !line.ends_with(" 0");
  });
}

Task<std::optional<SwarmSurvey>> NodeObserver::survey(std::shared_ptr<const GroupListing> listing) {
  if (!has_swarm()) co_return std::nullopt;
  std::string path = "/nodes";
  const DockerEngine::Response nodes = co_await docker_.get(path);
  if (!nodes.ok()) co_return std::nullopt;
  path = "/services";
  const DockerEngine::Response services = co_await docker_.get(path);
  if (!services.ok()) co_return std::nullopt;
  // Most tasks have no volumes, and the list of all of them is large.
  std::map<std::string, std::vector<std::string>> filters;
  for (const Service& service : parse_services(*services)) {
    if (!service.task.volumes.empty() || !service.previous_task.volumes.empty())
      filters["service"].push_back(service.id);
  }
  if (filters.empty()) co_return survey_of(parse_nodes(*nodes), {}, *listing);
  path = docker_path("/tasks", filters);
  const DockerEngine::Response tasks = co_await docker_.get(path);
  if (!tasks.ok()) co_return std::nullopt;
  co_return survey_of(parse_nodes(*nodes), parse_tasks(*tasks), *listing);
}

Task<Status<>> NodeObserver::observe(RepairView* view) {
  view->has_swarm = has_swarm();
  view->now_s = whole_seconds(parts_.loop.clock().wall() + parts_.client.clock_offset());
  Nodes nodes;
  for (RepairNode& node : view->nodes) nodes[node.id] = &node;
  const std::string endpoint = client_endpoint(parts_.settings.address);
  const Result<Cluster> cluster = co_await parts_.etcd.members(endpoint);
  if (!cluster.ok()) co_return Failure{cluster.error()};
  const Status<> registry = co_await read_registry(view, &nodes);
  if (!registry.ok()) co_return registry;
  co_await ask_members(&*cluster, view);
  TaskGroup probes(parts_.loop);
  size_t sent = 0;
  for (RepairNode& node : view->nodes) {
    const bool is_due = node.is_in_service() && node.has_failed() && !node.address.empty();
    if (is_due && (node.role == "etcd" || ++sent <= kMaxProbes)) probes.add(probe(&node));
  }
  co_await probes.join();
  co_return co_await read_bucket(cluster->cluster_id, view, &nodes);
}

Task<Status<>> NodeObserver::read_registry(RepairView* view, const Nodes* nodes) {
  const std::string endpoint = client_endpoint(parts_.settings.address);
  const Result<std::vector<Machine>> machines = co_await registered_machines(parts_.etcd, endpoint);
  if (!machines.ok()) co_return Failure{machines.error()};
  for (const Machine& machine : *machines) {
    const auto found = nodes->find(machine.id);
    if (found == nodes->end() || found->second->role == "etcd") continue;
    found->second->works = true;
    found->second->disk_fault = disk_fault_of(machine.condition);
    found->second->has_full_disk = machine.condition.has(problem_code::kDiskFull);
    // It runs its applications outside of the swarm, where their data cannot be seen.
    if (has_swarm() && !machine.metadata.contains("containers")) view->volumes[machine.id].insert("/opt/data");
  }
  const std::string prefix = reboot_key("");
  const Result<std::vector<KeyValue>> locks = co_await parts_.etcd.list(endpoint, prefix);
  if (!locks.ok()) co_return Failure{locks.error()};
  for (const KeyValue& lock : *locks) {
    const Result<std::vector<RebootHolder>> holders = parse_reboot_holders(lock.value);
    if (!holders.ok()) continue;
    for (const RebootHolder& holder : *holders) {
      if (const auto found = nodes->find(holder.instance); found != nodes->end()) found->second->is_rebooting = true;
    }
  }
  co_return Status<>();
}

Task<void> NodeObserver::ask_members(const Cluster* cluster, RepairView* view) {
  view->voters = static_cast<int>(std::ranges::count(cluster->members, false, &Member::learner));
  std::vector<std::pair<RepairNode*, uint64_t>> silent;  // with the id of its member
  std::vector<std::string> witnesses;
  for (RepairNode& node : view->nodes) {
    if (node.role != "etcd" || node.address.empty()) continue;
    const auto member = std::ranges::find_if(cluster->members, [&](const Member& each) {
      return each.name == node.id || (each.name.empty() && each.address == node.address);
    });
    const bool is_member = member != cluster->members.end();
    const std::string endpoint = client_endpoint(node.address);
    const Result<EtcdStatus> status = co_await parts_.etcd.status(endpoint);
    node.is_voter = is_member && !member->learner;
    node.etcd_runs = status.ok();
    node.works = status.ok() && is_member && status->member_id == member->id && status->leader != 0;
    if (node.works) witnesses.push_back(endpoint);
    if (!status.ok() && is_member) silent.emplace_back(&node, member->id);
  }
  if (silent.empty()) co_return;
  for (const std::string& witness : witnesses) {
    const std::string url = "https://" + witness + "/metrics";
    const HttpResult metrics = co_await get(url, parts_.tls, kMaxEtcdMetrics);
    if (!metrics.ok()) continue;
    for (const auto& [node, id] : silent) node->etcd_runs = node->etcd_runs || has_active_peer(metrics->body, id);
  }
}

Task<HttpResult> NodeObserver::get(std::string url, TlsFiles tls, size_t limit) {
  HttpRequest request;
  request.url = std::move(url);
  request.timeout = request.connect_timeout = kNodeProbeTimeout;
  request.use_proxy = false;
  request.tls = std::move(tls);
  request.max_body_bytes = limit;
  return parts_.network.send(std::move(request));
}

Task<void> NodeObserver::probe(RepairNode* node) {
  node->agent = AgentProbe::kNoResponse;
  if (!has_swarm()) co_return;  // agents listen only on their loopback interface
  // Another worker may have forged the fault in the registry. Only the node's own response counts.
  const bool is_worker = node->role != "etcd";
  const bool is_registered = std::exchange(node->works, false);
  node->disk_fault.clear();
  SocketAddress address{node->address, parts_.agent_port};
  const Result<std::unique_ptr<Stream>> connected =
      co_await connect_stream(parts_.readiness, std::move(address), kNodeProbeTimeout);
  if (!connected.ok()) {
    if (connected.error().code == Error::kRefused) node->agent = AgentProbe::kRefused;
    co_return;
  }
  (*connected)->abort();
  // The kernel also accepts connections for an agent that hangs.
  const std::string url = fmt::format("http://{}:{}{}", node->address, parts_.agent_port, kSwarmStatusPath);
  const TlsFiles plain;
  const HttpResult response = co_await get(url, plain, kMaxAgentResponse);
  if (!response.ok()) co_return;
  node->agent = AgentProbe::kResponded;
  node->works = is_registered;
  if (!is_worker) co_return;
  const NodeCondition condition = read_condition(checked_json(response->body));
  node->disk_fault = disk_fault_of(condition);
  node->has_full_disk = condition.has(problem_code::kDiskFull);
}

// Sends no request unless a node has failed.
Task<Status<>> NodeObserver::read_bucket(uint64_t cluster_id, RepairView* view, const Nodes* nodes) {
  std::erase_if(certified_, [&](const std::string& instance) { return !nodes->contains(instance); });
  bool has_failures = false;
  for (RepairNode& node : view->nodes) {
    if (node.agent == AgentProbe::kNotSent) continue;
    has_failures = true;
    const bool is_member = node.role == "etcd";
    if (!is_member && (node.is_watched || certified_.contains(node.id))) continue;
    if (!is_member) {
      const Result<Stored<std::string>> certificate =
          co_await kNodeCertificate.of(node.id).read(parts_.store, IfDamaged::kNoValue);
      if (!certificate.ok()) co_return Failure{certificate.error()};
      node.never_ran = certificate->object.etag.empty() && !node.works;
      if (!node.never_ran) certified_.insert(node.id);
      continue;
    }
    const Result<Stored<NodeCondition>> problems = co_await kMemberProblems.of(node.id).read(parts_.store);
    if (!problems.ok()) co_return Failure{problems.error()};
    if (!problems->value) continue;
    const NodeCondition& condition = *problems->value;
    node.disk_fault = disk_fault_of(condition);
    // Without a port to ask at, this report is the agent's only sign of life.
    if (!has_swarm() && (condition.has(problem_code::kEtcdImage) || condition.has(problem_code::kEtcdStart)))
      node.agent = AgentProbe::kResponded;
  }
  if (!has_failures) co_return Status<>();
  const Result<Stored<Marker>> stored = co_await kMarker.read(parts_.store, IfDamaged::kNoValue);
  if (!stored.ok()) co_return Failure{stored.error()};
  const std::optional<Marker>& marker = stored->value;
  view->is_restoring = !marker || marker->kind == Marker::Kind::kRestore ||
                       (marker->cluster_id != 0 && marker->cluster_id != cluster_id);
  const Result<Stored<RollNotice>> notice = co_await kRollNotice.read(parts_.store);
  if (!notice.ok()) co_return Failure{notice.error()};
  view->is_rolling = notice->value && notice->value->until_s > view->now_s;
  co_return Status<>();
}

Task<Result<bool>> NodeObserver::mark_unhealthy(std::string instance) {
  Json params{{"InstanceId", std::move(instance)}, {"HealthStatus", "Unhealthy"}, {"ShouldRespectGracePeriod", true}};
  const aws::ApiResult marked = co_await parts_.client.call("autoscaling", "SetInstanceHealth", std::move(params));
  if (marked.ok()) co_return true;
  if (marked.error().code == "AccessDenied") co_return false;
  co_return Failure{aws::to_error(marked.error())};
}

}  // namespace terrace::node
