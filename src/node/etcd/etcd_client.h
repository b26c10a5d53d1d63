// etcd's v3 API over its JSON gateway, one etcd a call (docs/decisions/0010). The node's program and the operator's
// commands speak to etcd through it.
#pragma once

#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/network.h"
#include "node/etcd/effects.h"

namespace terrace::node {

struct KeyValue {
  std::string key;
  std::string value;
  uint64_t mod_revision = 0;
  uint64_t lease = 0;
};

struct Alarm {
  std::string name;  // in etcd's words: "NOSPACE"
  uint64_t member = 0;
};

class EtcdClient final : public EtcdCluster {
 public:
  // With `tls.ca` empty it speaks plain HTTP, as the endpoint on a node's loopback does.
  EtcdClient(Network& network, TlsFiles tls) : network_(network), tls_(std::move(tls)) {}

  Task<Result<Cluster>> members(std::string endpoint) override;
  Task<Result<EtcdStatus>> status(std::string endpoint) override;
  Task<Result<uint64_t>> add(std::string endpoint, std::string address, bool as_learner) override;
  Task<Status<>> promote(std::string endpoint, uint64_t member) override;
  Task<Status<>> remove(std::string endpoint, uint64_t member) override;
  Task<Status<>> move_leader(std::string endpoint, uint64_t member) override;
  Task<Result<std::optional<uint64_t>>> lock(std::string endpoint, std::string name, std::string owner,
                                             int seconds) override;
  Task<Status<>> unlock(std::string endpoint, uint64_t lease) override;

  // Returns one key, or nullopt if it is missing.
  Task<Result<std::optional<KeyValue>>> get(std::string endpoint, std::string key);
  // Asks the endpoints in turn, until one responds.
  Task<Result<std::optional<KeyValue>>> get_from_any(std::vector<std::string> endpoints, std::string key);
  // The keys that begin with `prefix`, after a linearizable read. Fails if the response exceeds 16 MiB.
  Task<Result<std::vector<KeyValue>>> list(std::string endpoint, std::string prefix);
  // `lease` 0 for none.
  Task<Status<>> put(std::string endpoint, std::string key, std::string value, uint64_t lease);
  // Writes only where the key was last changed at `mod_revision` (0: is not there). False where it was not.
  Task<Result<bool>> put_if(std::string endpoint, std::string key, std::string value, uint64_t lease,
                            uint64_t mod_revision);
  Task<Status<>> erase(std::string endpoint, std::string key);
  // A new lease of `seconds`.
  Task<Result<uint64_t>> grant(std::string endpoint, int seconds);
  // False where the lease has ended.
  Task<Result<bool>> keep_alive(std::string endpoint, uint64_t lease);
  Task<Status<>> revoke(std::string endpoint, uint64_t lease);

  // Drops the values of the past, of every key.
  Task<Status<>> compact(std::string endpoint);
  Task<Status<>> defragment(std::string endpoint);
  // What alarms stand, and clearing one.
  Task<Result<std::vector<Alarm>>> alarms(std::string endpoint);
  Task<Status<>> disarm(std::string endpoint, Alarm alarm);
  // Hands the bytes of a snapshot to `sink` as they arrive. etcd ends them with their SHA-256.
  Task<Status<>> snapshot(std::string endpoint, std::function<void(std::string_view)> sink);

 private:
  using Json = nlohmann::json;
  HttpRequest request(const std::string& endpoint, const std::string& method, const Json& body) const;
  Task<Result<Json>> call(std::string endpoint, std::string method, Json body, Duration timeout);
  Task<Result<std::vector<KeyValue>>> read_range(std::string endpoint, Json range);
  Task<Result<bool>> take_foreign_lock(std::string endpoint, std::string name, std::string owner, uint64_t lease);
  Task<Status<>> change(std::string endpoint, std::string method, Json body);

  Network& network_;
  TlsFiles tls_;
};

// The end of the range of all keys that begin with `prefix`.
std::string prefix_end(std::string prefix);

}  // namespace terrace::node
