// The swarm leader's calls to EC2 for data disks. The policy of the etcd nodes confines them by tags.
#pragma once

#include <string>

#include "aws/client.h"
#include "node/apps/disks/disk_view.h"

namespace terrace::node {

class Ec2Disks : public DiskCloud {
 public:
  explicit Ec2Disks(aws::Client& client) : client_(client) {}

  Task<Result<DiskFacts>> describe(std::set<std::string> volumes, std::set<std::string> instances) override;
  Task<Result<std::string>> call(DiskCall call) override;

 private:
  // Returns the objects of a list, such as "Volumes", that have one of the values.
  Task<Result<nlohmann::json>> find(std::string list, std::string filter, std::set<std::string> values);

  aws::Client& client_;
};

}  // namespace terrace::node
