// Takes the applications' volumes off nodes that are to be terminated. The swarm leader does the work, for one
// application at a time.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/cluster_lock.h"
#include "cluster/edits/data_loss.h"
#include "records/catalog.h"

namespace terrace::cluster {

class VolumeMoves {
 public:
  // `losses` are those that the operator has approved. With `may_lose`, one of Losses::stuck that fails to move is
  // added to them.
  VolumeMoves(const Cluster& cluster, Reporter& reporter, Losses& losses, bool may_lose)
      : cluster_(cluster), reporter_(reporter), losses_(losses), may_lose_(may_lose) {}

  // Follows the present move, and begins the next. Returns what to wait for, or an empty string once the instances may
  // be terminated. `where` has the nodes to avoid.
  Result<std::string> step(const std::optional<AppsReport>& report, const std::vector<std::string>& instances,
                           DataRequest where);
  // Returns whether the swarm leader works on something, with a timeout of its own.
  bool awaits_job() const { return awaits_job_; }

 private:
  Result<std::string> follow(const AppsReport& all);

  const Cluster& cluster_;
  Reporter& reporter_;
  Losses& losses_;
  bool may_lose_;
  std::string job_;  // its ID; empty between two moves
  DataRequest request_;
  std::set<std::pair<std::string, std::string>> given_up_;  // instances and applications
  bool awaits_job_ = false;
};

// Returns once the instances have no volume left that can move. No volume moves to one of them. `lock` may be null.
Status<> move_volumes_off(const Cluster& cluster, Reporter& reporter, ClusterLock* lock, Losses& losses,
                          const std::vector<std::string>& instances, bool may_lose);

// Moves the volumes off the leaving nodes of Losses::smaller, and terminates those, before their plans are applied.
Status<> shrink_groups(const Cluster& cluster, Reporter& reporter, ClusterLock* lock, Losses& losses, bool may_lose);

}  // namespace terrace::cluster
