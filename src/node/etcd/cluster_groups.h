// The cluster's Auto Scaling groups, as one cached listing for all loops of an etcd node. CloudTrail records every
// request for it, so each reader says how old a listing it accepts.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/result.h"
#include "base/task.h"
#include "node/etcd/membership.h"

namespace terrace::node {

// The oldest listing to accept while nothing is changing, and while a change is expected.
inline constexpr Duration kIdleListingAge = std::chrono::seconds(60);
inline constexpr Duration kBusyListingAge = std::chrono::seconds(4);

struct GroupListing {
  Duration time{0};                         // monotonic: when it was requested
  std::map<std::string, GroupView> groups;  // by role; a role without a group is missing

  const GroupView* find(const std::string& role) const {
    const auto found = groups.find(role);
    return found == groups.end() ? nullptr : &found->second;
  }
};

class ClusterGroups {
 public:
  using Listed = Result<std::shared_ptr<const GroupListing>>;
  virtual ~ClusterGroups() = default;
  // Returns the last listing if it is younger than `max_age`, and else requests one. Never returns an older one.
  virtual Task<Listed> list(Duration max_age) = 0;
  // Returns those of `instances` whose state in EC2 is "terminated", which is final. An instance that EC2 does not
  // know, or that could not be looked up, is not among them. Pass only instances that have stopped responding.
  virtual Task<std::set<std::string>> terminated(std::set<std::string> instances) = 0;
};

}  // namespace terrace::node
