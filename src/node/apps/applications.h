// The keeper's part for applications: it follows what is asked for in the bucket and what the repository has, deploys,
// watches, goes back to the last good version, and publishes how everything is. It runs on the node whose engine leads
// the swarm; what it decides stands in node/apps/step.h.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "node/apps/deployment.h"
#include "node/apps/logs.h"
#include "node/apps/report.h"
#include "node/apps/step.h"
#include "node/apps/workers.h"
#include "node/etcd/etcd_client.h"
#include "node/runtime/warn_once.h"

namespace terrace::node {

class Applications {
 public:
  struct Parts {
    Loop& loop;
    Clock& clock;
    FileSystem& files;
    Random& random;
    aws::Client& client;
    BucketStore& store;
    EtcdClient& etcd;
    DockerEngine& docker;
    const Settings& settings;
    std::string root;  // of the node's files
    Log& log;
  };
  explicit Applications(const Parts& parts);

  // Takes what is due and returns soon: what lasts goes on beside it. `first`: another node may have led since the last
  // one.
  Task<void> reconcile(bool first);
  // As of the last round.
  AppsReport report() const;

 private:
  struct Known {
    AppRecord record;
    uint64_t revision = 0;  // in etcd
  };

  void forget();
  void follow_nodes();
  Task<Status<std::string>> read_wanted();
  Task<Status<std::string>> read_stamps_now();
  Task<Status<std::string>> follow_repository();
  Task<Status<std::string>> look();
  Task<std::string> alarm_of(std::string app);
  Task<Status<std::string>> take_step();
  Task<Status<std::string>> carry_out(std::string app, AppStep step);
  Task<Status<std::string>> write(std::string app, AppRecord record);
  Task<Status<std::string>> balance();
  Task<Status<std::string>> publish();
  // What lasts, one at a time.
  Task<void> finish(Task<void> work);
  Task<void> deploy(std::string app, AppRecord record);
  Task<void> remove(std::string app);
  Task<void> prune(std::string app);
  Task<void> drop(std::string app);
  // Another of these may go on beside it.
  Task<void> answer_logs();
  Task<void> answer_log_requests();
  Task<LogAnswer> logs_of(LogRequest request);

  std::string endpoint() const;
  int64_t now() const;

  Parts parts_;
  AppDeployment deployment_;
  WorkerGroup workers_;
  Duration led_since_{0};  // monotonic, as all of these
  std::optional<Duration> bell_read_;
  std::optional<Duration> listed_;
  std::optional<Duration> repository_read_;
  std::optional<Duration> published_;
  std::string bell_;
  std::map<std::string, WantedApp> wanted_;
  std::map<std::string, Stamps> stamps_;
  std::map<std::string, Known> records_;
  DockerView docker_;
  std::map<std::string, std::vector<ServiceView>> services_;
  std::map<std::string, Duration> nodes_;                 // that may run tasks: since when this node has seen it
  std::set<std::pair<std::string, std::string>> placed_;  // services that were placed again for a node
  std::vector<std::string> repository_problems_;
  std::string published_text_;
  WarnOnce warnings_{parts_.log};
  std::map<std::string, Duration> answers_;  // to requests for logs: when each was given
  std::string turn_;                         // the application that was worked on last: the next one comes first
  std::string working_on_;                   // the application that is being deployed or removed
  bool is_answering_ = false;
};

}  // namespace terrace::node
