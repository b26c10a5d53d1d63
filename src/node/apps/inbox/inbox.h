// The requests in the bucket that the swarm leader has not dealt with: runs, jobs on data, and their cancellations.
// Reads them, hands them out as node/apps/inbox/queue.h allows, and deletes them once a book has their outcome.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/apps/data/data_keeper.h"
#include "node/apps/deploy/deployer.h"
#include "node/apps/inbox/queue.h"

namespace terrace::node {

class Inbox {
 public:
  struct Parts {
    BucketStore& store;
    DesiredState& desired;
    const ObservedState& observed;
    const RunKeeper& runs;
    const DataKeeper& data;
    Log& log;
  };
  explicit Inbox(Parts parts) : parts_(parts) {}

  // Makes read() look for requests.
  void expect_requests() { is_current_ = false; }
  Task<Status<>> read();
  // Until then, the runs and the jobs would forget which requests they have accepted.
  bool was_read() const { return was_read_; }

  // Returns the keys of the requests for digests, and of their responses.
  const std::set<std::string>& digest_keys() const { return contents_.digest_keys; }
  RunRequests for_runs() const;
  JobRequests for_jobs() const;
  // A deploy also waits while the earlier requests are unknown.
  DeployTurns for_deploys() const;

  Task<Status<>> cancel_changes();
  Task<Status<>> delete_handled();
  // `obstacles` are the causes for which deploys are repeated, by application.
  void add_to(AppsReport& report, const std::map<std::string, std::string>& obstacles) const;

 private:
  using RequestName = std::pair<std::string, std::string>;  // the application and the ID
  struct Contents {
    std::vector<Run> runs;
    DataRequests jobs;
    std::map<RequestName, std::string> cancels;      // who has sent each
    std::map<std::string, std::string> job_cancels;  // the same, by ID
    std::set<std::string> digest_keys;
  };

  template <typename T>
  Task<Result<std::optional<T>>> read_one(records::Record<T> record, std::string key);
  Task<Status<>> read_runs(Contents& contents);
  Task<Status<>> read_jobs(Contents& contents);
  RequestQueue queue() const;

  Parts parts_;
  Contents contents_;
  bool is_current_ = false;
  bool was_read_ = false;
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
