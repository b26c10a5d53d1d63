#include "node/etcd/repository_feed.h"

namespace terrace::node {

namespace {

// The key expires unless it is announced again: the next leader may be an agent that announces nothing.
constexpr int kAnnouncementSeconds = 150;

}  // namespace

Task<void> EtcdRepositoryFeed::announce(std::string version) {
  const std::vector<std::string> endpoints = endpoints_();
  if (endpoints.empty()) co_return;
  const Result<uint64_t> lease = co_await etcd_.grant(endpoints.front(), kAnnouncementSeconds);
  if (lease.ok()) (void)co_await etcd_.put(endpoints.front(), kRepositoryKey, version, *lease);
}

Task<std::optional<std::string>> EtcdRepositoryFeed::announced() {
  const std::vector<std::string> endpoints = endpoints_();
  const std::string key = kRepositoryKey;
  for (const std::string& endpoint : endpoints) {
    const Result<std::vector<KeyValue>> found = co_await etcd_.list(endpoint, key);
    if (!found.ok()) continue;
    if (!found->empty() && found->front().key == key) co_return found->front().value;
    break;
  }
  co_return std::nullopt;
}

}  // namespace terrace::node
