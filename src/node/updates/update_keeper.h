// The leader's part of the reboot locks. It frees the places of nodes that are gone. It stops all reboots while an
// operator holds updates, or a node has failed after its reboot. When the operator resumes them, it lists the release
// that has failed, so that no other node tries it.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/etcd/reboot_lock.h"
#include "node/runtime/first_seen.h"
#include "records/cluster/updates.h"
#include "records/storage/record.h"

namespace terrace::node {

class UpdateKeeper {
 public:
  struct Parts {
    const Clock& clock;
    EtcdClient& etcd;
    Log& log;
    std::function<Task<Result<bool>>(std::string)> is_gone;  // of an instance
    std::function<bool(const std::string&)> is_registered;
  };
  explicit UpdateKeeper(Parts parts) : parts_(std::move(parts)) {}

  // Takes a read of the operator's request. After an error the last one stays; a damaged one holds the updates.
  void use(const Result<Stored<UpdateRequest>>& request);
  // Runs one pass.
  Task<Status<>> reconcile(std::string endpoint);
  // For a node that has just become the leader.
  void reset();
  const UpdateReport& report() const { return report_; }

 private:
  struct Lock {
    std::string role;
    KeyValue stored;
    std::vector<RebootHolder> before;
    std::vector<RebootHolder> holders = {};  // what it should have
  };
  Task<void> review(Lock& lock);
  Task<Status<>> list_failed_release(std::string endpoint, std::string release);

  Parts parts_;
  std::optional<UpdateRequest> request_;  // nullopt until it was read
  FirstSeen silent_;                      // by instance
  UpdateReport report_;
};

}  // namespace terrace::node
