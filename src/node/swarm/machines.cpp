#include "node/swarm/machines.h"

#include <algorithm>

#include "base/json_fields.h"
#include "base/stream.h"
#include "node/runtime/background_task.h"
#include "node/swarm/swarm_documents.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr int kLeaseSeconds = 60;
constexpr Duration kRenewalInterval = std::chrono::seconds(15);
constexpr Duration kLeaseRetry = std::chrono::seconds(2);
constexpr Duration kRestartShown = std::chrono::minutes(1);  // long enough for a monitor that polls each minute

Json machine_json(const Machine& machine) {
  Json json{{"id", machine.id}, {"address", machine.address}, {"metadata", machine.metadata}};
  write_swarm_status(machine.swarm, &json);
  if (machine.restarted) json["restarted"] = true;
  if (machine.clock_ahead_s != 0) json["clock_ahead_seconds"] = machine.clock_ahead_s;
  write_condition(machine.condition, &json);
  return json;
}

Machine machine_of(const Json& json) {
  Machine machine{need_text(json, "id"), need_text(json, "address"), {}, read_swarm_status(json)};
  for (const auto& [key, value] : object_at(json, "metadata").items())
    if (value.is_string()) machine.metadata[key] = value;
  machine.restarted = flag_at(json, "restarted");
  if (const auto ahead = json.find("clock_ahead_seconds"); ahead != json.end() && ahead->is_number_integer())
    machine.clock_ahead_s = ahead->get<int32_t>();
  machine.condition = read_condition(json);
  return machine;
}

std::string role_of(const Machine& machine) {
  const auto found = machine.metadata.find("role");
  return found == machine.metadata.end() ? "" : found->second;
}

}  // namespace

Machine machine_of(const Settings& settings) {
  Machine machine{settings.instance,
                  settings.address,
                  {{"env", settings.cluster},
                   {"platform", "ec2"},
                   {"provider", "aws"},
                   {"region", settings.region},
                   {"role", settings.role},
                   {"zone", settings.zone}}};
  if (!settings.containers.empty()) machine.metadata["containers"] = "joining";
  return machine;
}

std::string to_text(const Machine& machine) {
  return json_text(machine_json(machine));
}

Result<Machine, std::string> parse_machine(const std::string& text) {
  try {
    return machine_of(need_object(text));
  } catch (const std::exception& error) {
    return Failure{std::string("a machine cannot be read: ") + error.what()};
  }
}

std::string to_text(std::vector<Machine> machines) {
  std::sort(machines.begin(), machines.end(), [](const Machine& a, const Machine& b) {
    return std::pair(role_of(a), a.id) < std::pair(role_of(b), b.id);
  });
  Json list = Json::array();
  for (const Machine& each : machines) list.push_back(machine_json(each));
  return json_text(Json{{"version", 1}, {"machines", std::move(list)}}, 2) + "\n";
}

Result<std::vector<Machine>, std::string> parse_machines(const std::string& text) {
  try {
    const Json document = need_object(text);
    if (!document.contains("machines")) throw std::invalid_argument("\"machines\" is missing");
    std::vector<Machine> machines;
    for (const Json& each : list_at(document, "machines")) machines.push_back(machine_of(each));
    return machines;
  } catch (const std::exception& error) {
    return Failure{std::string(kMachinesObject) + " cannot be read: " + error.what()};
  }
}

Task<Result<std::vector<Machine>, std::string>> registered_machines(EtcdClient& etcd, std::string endpoint) {
  const std::string prefix = kMachinePrefix;
  const Result<std::vector<KeyValue>, std::string> stored = co_await etcd.list(std::move(endpoint), prefix);
  if (!stored.ok()) co_return Failure{stored.error()};
  std::vector<Machine> machines;
  for (const KeyValue& each : *stored) {
    if (each.value.size() > kMaxMachineBytes) continue;
    Result<Machine, std::string> machine = parse_machine(each.value);
    if (machine.ok() && each.key == prefix + machine->id && parse_socket_address(machine->address + ":1"))
      machines.push_back(std::move(*machine));
  }
  co_return machines;
}

std::vector<Machine> listed_machines(std::vector<Machine> machines, const GroupListing& listing) {
  std::map<std::string, Machine*> by_id;
  for (Machine& each : machines) by_id[each.id] = &each;
  std::vector<Machine> listed;
  for (const auto& [role, group] : listing.groups) {
    for (const Instance& instance : group.instances) {
      const auto found = by_id.extract(instance.id);
      if (found.empty()) continue;
      Machine& machine = listed.emplace_back(std::move(*found.mapped()));
      machine.metadata["role"] = role;
      if (!instance.zone.empty()) machine.metadata["zone"] = instance.zone;
      if (!instance.address.empty()) machine.address = instance.address;
    }
  }
  return listed;
}

Task<Status<std::string>> Registration::write(std::string endpoint) {
  return etcd_.put(std::move(endpoint), kMachinePrefix + me_.id, to_text(me_), lease_);
}

// Updates the fields that only the node itself can observe. An outage shorter than the lease leaves no other trace.
void Registration::observe_self(bool was_registered) {
  if (!restarted_until_) restarted_until_ = loop_.clock().monotonic() + (was_registered ? kRestartShown : Duration{0});
  me_.restarted = loop_.clock().monotonic() < *restarted_until_;
  me_.clock_ahead_s = -std::chrono::seconds(std::chrono::round<std::chrono::minutes>(aws_.clock_offset())).count();
}

Task<Status<std::string>> Registration::renew(std::string endpoint) {
  const std::string key = kMachinePrefix + me_.id;
  const Result<std::optional<KeyValue>, std::string> stored = co_await etcd_.get(endpoint, key);
  if (!stored.ok()) co_return Failure{stored.error()};
  observe_self(stored->has_value());
  if (lease_ != 0) {
    const Result<bool, std::string> alive = co_await etcd_.keep_alive(endpoint, lease_);
    if (!alive.ok()) co_return Failure{alive.error()};
    const bool is_intact = *stored && (*stored)->lease == lease_ && (*stored)->value == to_text(me_);
    if (*alive && is_intact) co_return Status<std::string>();
    if (*alive) co_return co_await write(endpoint);
    lease_ = 0;
  }
  const Result<uint64_t, std::string> lease = co_await etcd_.grant(endpoint, kLeaseSeconds);
  if (!lease.ok()) co_return Failure{lease.error()};
  lease_ = *lease;
  const Status<std::string> written = co_await write(endpoint);
  if (!written.ok()) lease_ = 0;
  co_return written;
}

Task<Status<std::string>> Registration::report(SwarmStatus status) {
  me_.swarm = status;
  if (me_.metadata.contains("containers")) {
    const bool joined = status.membership && !status.membership->node.empty();
    const bool works = joined && (status.membership->manager || role_of(me_) != "etcd");
    me_.metadata["containers"] = works ? "active" : "joining";
  }
  const std::vector<std::string> endpoints = endpoints_();
  if (lease_ == 0 || endpoints.empty()) co_return Failure{std::string("this node is not registered yet")};
  co_return co_await write(endpoints.front());
}

Task<void> Registration::keep() {
  std::string logged;
  while (true) {
    std::string error = "no etcd endpoint is known yet";
    const std::vector<std::string> endpoints = endpoints_();
    for (const std::string& endpoint : endpoints) {
      const Status<std::string> renewed = co_await catch_exceptions(renew(endpoint));
      error = renewed.ok() ? "" : renewed.error();
      if (renewed.ok()) break;
    }
    if (error != logged) log_.write(LogLevel::kInfo, error.empty() ? "registered" : "not registered: " + error);
    logged = error;
    Duration pause = error.empty() ? kRenewalInterval : kLeaseRetry;
    co_await loop_.sleep(pause);
  }
}

}  // namespace terrace::node
