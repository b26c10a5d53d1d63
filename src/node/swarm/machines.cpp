#include "node/swarm/machines.h"

#include <algorithm>

#include "base/age.h"
#include "base/stream.h"
#include "node/runtime/background_task.h"

namespace terrace::node {

namespace {

constexpr int kLeaseSeconds = 60;
constexpr Duration kRenewalInterval = std::chrono::seconds(15);
constexpr Duration kLeaseRetry = std::chrono::seconds(2);
constexpr Duration kRestartShown = std::chrono::minutes(1);  // long enough for a monitor that polls each minute

}  // namespace

int64_t boot_time(FileSystem& files, const std::string& root) {
  const std::string path = join_path(root, "run/terrace/booted");
  if (!files.exists(path) && files.make_directories(directory_of(path), 0755).ok())
    (void)files.write_atomic(path, "", 0644);
  const Result<FileInfo, FileError> info = files.info(path);
  return info.ok() ? whole_seconds(Duration(info->modified_ns)) : 0;
}

Machine machine_of(const Settings& settings, int64_t booted) {
  Machine machine{settings.instance,
                  settings.address,
                  {{"env", settings.cluster},
                   {"platform", "ec2"},
                   {"provider", "aws"},
                   {"region", settings.region},
                   {"role", settings.role},
                   {"zone", settings.zone}}};
  if (!settings.containers.empty()) machine.metadata["containers"] = "joining";
  machine.booted = booted;
  return machine;
}

Task<Result<std::vector<Machine>>> registered_machines(EtcdClient& etcd, std::string endpoint) {
  const std::string prefix = kMachinePrefix;
  const Result<std::vector<KeyValue>> stored = co_await etcd.list(std::move(endpoint), prefix);
  if (!stored.ok()) co_return Failure{stored.error()};
  std::vector<Machine> machines;
  for (const KeyValue& each : *stored) {
    if (each.value.size() > kMaxMachineBytes) continue;
    Result<Machine> machine = from_text<Machine>(each.value);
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

Task<Status<>> Registration::write(std::string endpoint) {
  return etcd_.put(std::move(endpoint), kMachinePrefix + me_.id, to_text(me_), lease_);
}

// Updates the fields that only the node itself can observe. An outage shorter than the lease leaves no other trace.
void Registration::observe_self(bool was_registered) {
  if (!restarted_until_) restarted_until_ = loop_.clock().monotonic() + (was_registered ? kRestartShown : Duration{0});
  me_.restarted = loop_.clock().monotonic() < *restarted_until_;
  me_.clock_ahead_s = -std::chrono::seconds(std::chrono::round<std::chrono::minutes>(aws_.clock_offset())).count();
}

Task<Status<>> Registration::renew(std::string endpoint) {
  const std::string key = kMachinePrefix + me_.id;
  const Result<std::optional<KeyValue>> stored = co_await etcd_.get(endpoint, key);
  if (!stored.ok()) co_return Failure{stored.error()};
  observe_self(stored->has_value());
  if (lease_ != 0) {
    const Result<bool> alive = co_await etcd_.keep_alive(endpoint, lease_);
    if (!alive.ok()) co_return Failure{alive.error()};
    const bool is_intact = *stored && (*stored)->lease == lease_ && (*stored)->value == to_text(me_);
    if (*alive && is_intact) co_return Status<>();
    if (*alive) co_return co_await write(endpoint);
    lease_ = 0;
  }
  const Result<uint64_t> lease = co_await etcd_.grant(endpoint, kLeaseSeconds);
  if (!lease.ok()) co_return Failure{lease.error()};
  lease_ = *lease;
  const Status<> written = co_await write(endpoint);
  if (!written.ok()) lease_ = 0;
  co_return written;
}

Task<Status<>> Registration::report(SwarmStatus status) {
  me_.swarm = status;
  if (me_.metadata.contains("containers")) {
    const bool joined = status.membership && !status.membership->node.empty();
    const bool works = joined && (status.membership->manager || role_of(me_) != "etcd");
    me_.metadata["containers"] = works ? "active" : "joining";
  }
  const std::vector<std::string> endpoints = endpoints_();
  if (lease_ == 0 || endpoints.empty()) co_return Failure{"this node is not registered yet"};
  co_return co_await write(endpoints.front());
}

Task<void> Registration::keep() {
  std::string logged;
  while (true) {
    std::string error = "no etcd endpoint is known yet";
    const std::vector<std::string> endpoints = endpoints_();
    for (const std::string& endpoint : endpoints) {
      const Status<> renewed = co_await catch_exceptions(renew(endpoint));
      error = renewed.ok() ? "" : renewed.error().message;
      if (renewed.ok()) break;
    }
    if (error != logged) log_.write(LogLevel::kInfo, error.empty() ? "registered" : "not registered: " + error);
    logged = error;
    Duration pause = error.empty() ? kRenewalInterval : kLeaseRetry;
    co_await loop_.sleep(pause);
  }
}

}  // namespace terrace::node
