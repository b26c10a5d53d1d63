// Sends the metrics of the stack alarms to CloudWatch each minute, while this node is etcd's leader and the stack's
// settings are in the bucket.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "node/alarm_metrics.h"
#include "node/leader_duties.h"

namespace terrace::node {

class AlarmSender {
 public:
  struct Parts {
    Loop& loop;
    aws::Client& client;
    EtcdClient& etcd;
    BucketStore& store;
    const BucketWatch& watch;
    const LeaderDuties& duties;
    const Settings& settings;
    Log& log;
    std::function<std::optional<int64_t>()> ca_expiry;
  };
  explicit AlarmSender(Parts parts) : parts_(std::move(parts)) {}
  Task<void> run();

 private:
  Task<Status<>> send();
  Task<void> read_settings();
  Task<AlarmFacts> observe();

  Parts parts_;
  Duration started_{0};    // wall time
  std::string namespace_;  // empty without alarms
  std::set<std::string> sent_;
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
