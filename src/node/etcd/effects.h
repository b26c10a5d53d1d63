// What the etcd agent needs of the world: etcd's API, the process on this node, the durable store, the group,
// snapshots. The node's program makes them for real (src/node), the simulation as models (tests/simulation).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "node/etcd/membership.h"
#include "records/storage/store.h"

namespace terrace::node {

// Where an etcd listens for clients: "10.10.1.5:2379".
inline std::string client_endpoint(const std::string& address) {
  return address + ":2379";
}
// Where an etcd listens that is being seeded: only this node reaches it.
inline constexpr const char* kPrivateEndpoint = "127.0.0.1:2377";

// etcd's v3 API. Each call asks the one etcd at `endpoint`; errors are in etcd's words.
class EtcdCluster {
 public:
  virtual ~EtcdCluster() = default;
  // The members, as that etcd knows them after a linearizable read: an answer proves a quorum. `healthy` is left false.
  virtual Task<Result<Cluster>> members(std::string endpoint) = 0;
  virtual Task<Result<EtcdStatus>> status(std::string endpoint) = 0;
  // The new member's id.
  virtual Task<Result<uint64_t>> add(std::string endpoint, std::string address, bool as_learner) = 0;
  virtual Task<Status<>> promote(std::string endpoint, uint64_t member) = 0;
  virtual Task<Status<>> remove(std::string endpoint, uint64_t member) = 0;
  // Transfers the leadership to `member`. Only the leader accepts this.
  virtual Task<Status<>> move_leader(std::string endpoint, uint64_t member) = 0;
  // Takes the lock `name` under a lease of `seconds`: the lease, or nothing where another holds it.
  virtual Task<Result<std::optional<uint64_t>>> lock(std::string endpoint, std::string name, std::string owner,
                                                     int seconds) = 0;
  virtual Task<Status<>> unlock(std::string endpoint, uint64_t lease) = 0;
};

// How to start etcd. The first three are for a disk without data.
struct EtcdStart {
  bool fresh = false;
  bool existing = false;        // joins a cluster that is there; otherwise begins one
  std::vector<Member> members;  // of the cluster to join
  std::string token;
  bool privately = false;  // clients are heard at kPrivateEndpoint only
};

// etcd on this node: its process and its data.
class EtcdProcess {
 public:
  virtual ~EtcdProcess() = default;
  // The error of these two says why the disk does not tell: what cannot be read is not lost.
  virtual Result<bool> has_data() = 0;
  virtual Result<std::optional<Record>> record() = 0;
  virtual Status<> write_record(const Record& record) = 0;  // synced when it returns
  // Starts etcd and returns when it has made its data directory or ended.
  virtual Task<Status<>> start(EtcdStart how) = 0;
  virtual Task<void> stop() = 0;  // it has ended when this returns, if need be by force
  virtual Task<bool> running() = 0;
  virtual bool serves_privately() = 0;
  // Moves data and record away; one earlier set is kept.
  virtual Task<Status<>> put_aside() = 0;
  // Makes data out of the snapshot `key` of the store for a cluster of this node alone, under `record`. Fails with
  // kNotFound if it can't be downloaded, and with kDamaged if etcdutl refuses it.
  virtual Task<Status<>> restore(Record record, std::string key) = 0;
};

// The termination of this instance by its group.
class Termination {
 public:
  virtual ~Termination() = default;
  // Returns whether instance metadata announces it. That costs no request to AWS.
  virtual Task<Result<bool>> is_announced() = 0;
  // Restarts the timeout of the lifecycle hook that delays it.
  virtual Task<Status<>> extend() = 0;
  // Completes that hook.
  virtual Task<Status<>> release() = 0;
};

// Snapshots of the cluster in the durable store.
class Backups {
 public:
  virtual ~Backups() = default;
  virtual Task<Status<>> take(std::string endpoint, std::string why) = 0;
};

}  // namespace terrace::node
