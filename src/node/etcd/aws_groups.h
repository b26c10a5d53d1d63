// Reads the cluster's groups from Auto Scaling and EC2.
#pragma once

#include <optional>
#include <vector>

#include "aws/client.h"
#include "base/loop.h"
#include "node/etcd/cluster_groups.h"

namespace terrace::node {

class AwsGroups final : public ClusterGroups {
 public:
  // The other groups are named CLUSTER-ROLE.
  AwsGroups(Loop& loop, aws::Client& client, const std::string& cluster, const std::string& etcd_group);

  Task<Listed> list(Duration max_age) override;
  Task<std::set<std::string>> terminated(std::set<std::string> instances) override;

 private:
  // The lookups of one silent instance. Times are monotonic.
  struct Lookup {
    Duration first{0};
    std::optional<Duration> last;
    Duration wanted{0};  // when a caller last asked
    bool is_terminated = false;
  };

  Task<Listed> request_listing();
  Task<Status<>> learn_addresses(const GroupView& group);
  // Returns EC2's descriptions of those of `instances` that it knows.
  Task<Result<std::vector<nlohmann::json>>> describe(std::vector<std::string> instances);

  const Clock& clock_;
  aws::Client& client_;
  std::map<std::string, std::string> roles_;  // by the name of the group
  Semaphore turn_;                            // one listing is requested at a time
  std::optional<Listed> last_;
  Duration requested_{0};                         // monotonic time of `last_`
  std::map<std::string, std::string> addresses_;  // by instance; an address lasts as long as its instance
  std::map<std::string, Lookup> lookups_;
};

}  // namespace terrace::node
