// Sends the messages to the cluster's webhook. Runs on the swarm leader, in the background, so no pass waits for it.
#pragma once

#include <optional>
#include <string>

#include "aws/client.h"
#include "base/loop.h"
#include "node/apps/watch/incidents.h"
#include "node/etcd/cluster_groups.h"
#include "node/etcd/etcd_client.h"
#include "node/runtime/warn_once.h"
#include "records/storage/cached_record.h"

namespace terrace::node {

class Messenger {
 public:
  struct Parts {
    Loop& loop;
    TaskGroup& tasks;
    Network& network;
    aws::Client& client;
    DurableStore& store;
    EtcdClient& etcd;
    std::string endpoint;
    ClusterGroups& groups;
    std::string cluster;
    Log& log;
  };
  // What the leader's pass knows.
  struct View {
    WebhookSettings webhook;
    AppsReport report;
    AppHistory history;
    std::optional<DiskBook> disks;
    DiskSettings disk_settings;
  };
  explicit Messenger(Parts parts) : parts_(std::move(parts)) {}

  // Returns whether start() should be called now.
  bool is_due(const WebhookSettings& webhook) const;
  void start(View view);
  void add_to(AppsReport& report, const WebhookSettings& webhook) const;

 private:
  int64_t now() const;
  Task<void> run(View view);
  Task<Status<>> send_test(WebhookSettings webhook);
  Task<Status<>> queue_news(View view);
  Task<Result<IncidentView>> observe(const View* view);
  Task<Status<>> deliver();
  Task<Result<MessageBook>> read_book(int64_t since);
  Task<Status<>> post(std::string text);

  Parts parts_;
  CachedRecord<MessageBook> stored_{parts_.store, kMessageBook};
  IncidentWatch incidents_;
  std::map<std::string, std::vector<Node>> full_groups_;  // by role: its nodes when it last had enough
  std::optional<WebhookMessage> unsent_;                  // it has left the outbox, and has not been put back yet
  std::string send_error_;                                // of that message
  std::string book_error_;                                // why the last round has failed, if that needs an operator
  std::string request_;                                   // of the last round
  Duration next_round_{0};                                // these two are monotonic
  Duration next_attempt_{0};
  Duration backoff_{0};
  bool is_running_ = false;
  WarnOnce warnings_{parts_.log};
};

}  // namespace terrace::node
