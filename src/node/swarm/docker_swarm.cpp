#include "node/swarm/docker_swarm.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/json_fields.h"
#include "base/stream.h"
#include "docker/labels.h"
#include "docker/swarm_node.h"
#include "node/swarm/swarm_documents.h"

namespace terrace::node {

using Json = nlohmann::json;

namespace {

constexpr int kPort = 2377;
constexpr Duration kReachable = std::chrono::seconds(1);
// Polls that may reuse one response to GET /info. They take about 20 seconds.
constexpr int kInfoReuses = 10;

// "10.10.1.5:2377" -> "10.10.1.5"
std::string host_of(const std::string& address) {
  return address.substr(0, address.rfind(':'));
}

std::string with_port(const std::string& address) {
  return address + ":" + std::to_string(kPort);
}

Engine::State state_of(const std::string& text) {
  if (text == "pending") return Engine::State::kPending;
  if (text == "active") return Engine::State::kActive;
  if (text == "error") return Engine::State::kError;
  if (text == "locked") return Engine::State::kLocked;
  return Engine::State::kNone;
}

}  // namespace

int subnet_bits(const std::string& pool) {
  int bits = 24;
  const std::string_view length = std::string_view(pool).substr(pool.rfind('/') + 1);
  std::from_chars(length.data(), length.data() + length.size(), bits);
  return std::clamp(bits + 8, 20, 24);
}

Engine engine_of(const Json& info) {
  const Json& swarm = object_at(info, "Swarm");
  Engine engine;
  engine.state = state_of(text_at(swarm, "LocalNodeState"));
  engine.node = text_at(swarm, "NodeID");
  engine.manager = flag_at(swarm, "ControlAvailable");
  for (const Json& each : list_at(swarm, "RemoteManagers")) engine.managers.push_back(host_of(text_at(each, "Addr")));
  // Without a leader, a manager reports neither the swarm's id nor its number of nodes.
  engine.swarm = text_at(object_at(swarm, "Cluster"), "ID");
  engine.has_leader = engine.manager && !engine.swarm.empty() && number_at(swarm, "Nodes") > 0;
  return engine;
}

std::vector<SwarmEntry> entries_of(const Json& nodes) {
  std::vector<SwarmEntry> entries;
  for (const SwarmNode& node : parse_nodes(nodes)) {
    SwarmEntry entry;
    entry.id = node.id;
    entry.labels = node.labels;
    entry.drained = node.is_drained();
    entry.promoted = node.is_promoted;
    entry.ready = node.is_up();
    entry.manager = node.is_manager;
    entry.reachable = node.is_reachable;
    entry.leader = node.is_leader;
    entry.address = node.advertised_address();
    entries.push_back(std::move(entry));
  }
  return entries;
}

Task<Status<>> DockerSwarm::read_swarm(Engine* engine) {
  const DockerEngine::Response nodes = co_await docker_.get("/nodes");
  if (!nodes.ok()) co_return Failure{nodes.error().message};
  const DockerEngine::Response swarm = co_await docker_.get("/swarm");
  if (!swarm.ok()) co_return Failure{swarm.error().message};
  engine->entries = entries_of(*nodes);
  engine->token = text_at(object_at(*swarm, "JoinTokens"), "Worker");
  const Json& dispatcher = object_at(object_at(*swarm, "Spec"), "Dispatcher");
  engine->heartbeat = std::chrono::nanoseconds(number_at(dispatcher, "HeartbeatPeriod"));
  co_return Status<>();
}

// For each GET /info, Docker starts runc and other programs to learn their versions. So an engine that works in its
// swarm is mostly just pinged, for as long as it reports the same role.
Task<Result<Engine>> DockerSwarm::read_info() {
  if (const int left = std::exchange(reuses_left_, 0); left > 0) {
    const Result<std::string, DockerError> state = co_await docker_.ping();
    if (!state.ok()) co_return Failure{state.error().message};
    if (*state == (last_info_.manager ? "active/manager" : "active/worker")) {
      reuses_left_ = left - 1;
      co_return last_info_;
    }
  }
  const DockerEngine::Response info = co_await docker_.get("/info");
  if (!info.ok()) co_return Failure{info.error().message};
  last_info_ = engine_of(*info);
  const bool works = last_info_.state == Engine::State::kActive && last_info_.manager == last_info_.has_leader;
  reuses_left_ = works ? kInfoReuses : 0;
  co_return last_info_;
}

Task<Result<Engine>> DockerSwarm::poll(bool confirm) {
  if (confirm) reuses_left_ = 0;
  Result<Engine> engine = co_await read_info();
  if (!engine.ok() || !engine->has_leader) co_return engine;
  const Status<> seen = co_await read_swarm(&*engine);
  if (seen.ok()) co_return engine;
  engine->has_leader = false;  // the leader was lost since
  reuses_left_ = 0;
  co_return engine;
}

Task<Status<>> DockerSwarm::post(std::string path, Json body) {
  reuses_left_ = 0;
  const DockerEngine::Response response = co_await docker_.post(std::move(path), std::move(body));
  if (!response.ok()) co_return Failure{response.error().message};
  co_return Status<>();
}

Task<Status<>> DockerSwarm::init(bool force) {
  // Listens on the node's address only, because etcd may need a port on the loopback interface.
  Json body{{"ListenAddr", with_port(address_)}, {"AdvertiseAddr", with_port(address_)},
            {"DataPathAddr", address_},          {"Availability", "drain"},
            {"ForceNewCluster", force},          {"Spec", Json::object()}};
  if (!force) {
    body["DefaultAddrPool"] = Json::array({networks_});
    body["SubnetSize"] = subnet_bits(networks_);
  }
  co_return co_await post("/swarm/init", std::move(body));
}

Task<Status<>> DockerSwarm::join(std::vector<std::string> addresses, std::string token) {
  // Passes only reachable managers: Docker tries one address for twenty seconds, and keeps trying after it responds.
  Json living = Json::array();
  for (const std::string& address : addresses) {
    SocketAddress to{address, kPort};
    const Result<std::unique_ptr<Stream>> stream = co_await connect_stream(readiness_, std::move(to), kReachable);
    if (stream.ok()) living.push_back(with_port(address));
  }
  if (living.empty()) co_return Failure{"no manager of the swarm can be reached"};
  Json body{{"ListenAddr", with_port(address_)},
            {"AdvertiseAddr", with_port(address_)},
            {"DataPathAddr", address_},
            {"RemoteAddrs", std::move(living)},
            {"JoinToken", token},
            {"Availability", "drain"}};
  co_return co_await post("/swarm/join", std::move(body));
}

Task<Status<>> DockerSwarm::leave() {
  const DockerEngine::Response info = co_await docker_.get("/info");
  if (!info.ok()) co_return Failure{info.error().message};
  if (engine_of(*info).in_swarm()) {
    const Status<> left = co_await post("/swarm/leave?force=true", Json());
    if (!left.ok()) co_return left;
  }
  const Status<FileError> removed = files_.remove(record_);
  if (!removed.ok()) co_return Failure{removed.error().message};
  co_return Status<>();
}

Task<Status<>> DockerSwarm::change(SwarmEntry entry) {
  const std::string path = "/nodes/" + entry.id;
  const DockerEngine::Response response = co_await docker_.get(path);
  if (!response.ok()) co_return Failure{response.error().message};
  const SwarmNode node = parse_node(*response);
  // Preserves the fields and labels that others have set.
  Json spec = node.spec;
  const bool was_handing_over = label_text(node.labels, kHandoverLabel) == "true";
  for (const auto& [key, value] : entry.labels) spec["Labels"][key] = value;
  spec["Role"] = entry.promoted ? "manager" : "worker";
  if (entry.drained != node.is_drained() || entry.is_handing_over() != was_handing_over)
    spec["Availability"] = entry.drained ? "drain" : entry.is_handing_over() ? "pause" : "active";
  const std::string version = std::to_string(node.version);
  co_return co_await post(path + "/update?version=" + version, std::move(spec));
}

Task<Status<>> DockerSwarm::remove(std::string entry) {
  const std::string path = "/nodes/" + entry + "?force=true";
  const DockerEngine::Response removed = co_await docker_.erase(path);
  if (!removed.ok()) co_return Failure{removed.error().message};
  co_return Status<>();
}

Task<Status<>> DockerSwarm::set_heartbeat(Duration period) {
  const std::string path = "/swarm";
  const DockerEngine::Response swarm = co_await docker_.get(path);
  if (!swarm.ok()) co_return Failure{swarm.error().message};
  Json spec = object_at(*swarm, "Spec");  // an update replaces all of it
  spec["Dispatcher"]["HeartbeatPeriod"] = std::chrono::nanoseconds(period).count();
  const std::string version = std::to_string(number_at(object_at(*swarm, "Version"), "Index"));
  co_return co_await post(path + "/update?version=" + version, std::move(spec));
}

Result<std::optional<SwarmRecord>> DockerSwarm::record() {
  const Result<std::string, FileError> text = files_.read(record_);
  if (!text.ok() && text.error().not_found()) return std::optional<SwarmRecord>();
  if (!text.ok()) return Failure{text.error().message};
  Result<SwarmRecord> record = from_text<SwarmRecord>(*text);
  if (!record.ok()) return Failure{record_ + ": " + record.error().message};
  return std::optional<SwarmRecord>(*record);
}

Status<> DockerSwarm::write_record(const SwarmRecord& record) {
  const Status<FileError> written = files_.write_atomic(record_, to_text(record), 0600);
  if (!written.ok()) return Failure{written.error().message};
  return {};
}

}  // namespace terrace::node
