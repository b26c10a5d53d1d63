#include "node/etcd/member_list.h"

#include <algorithm>

#include "node/etcd/documents.h"
#include "node/runtime/background_task.h"
#include "records/catalog.h"

namespace terrace::node {

namespace {
constexpr Duration kMembersLook = std::chrono::seconds(2);
constexpr Duration kSettledMembersLook = std::chrono::seconds(10);
constexpr Duration kMembersSettle = std::chrono::minutes(1);
}  // namespace

std::vector<std::string> MemberList::addresses() {
  std::vector<std::string> turned = addresses_;
  if (!turned.empty()) {
    const auto first = static_cast<std::ptrdiff_t>(random_.next_u64() % turned.size());
    std::rotate(turned.begin(), turned.begin() + first, turned.end());
  }
  return turned;
}

std::vector<std::string> MemberList::endpoints() {
  std::vector<std::string> endpoints = addresses();
  for (std::string& each : endpoints) each = client_endpoint(each);
  return endpoints;
}

Task<void> MemberList::refresh() {
  bool reached = false;
  std::vector<Member> members;
  const std::vector<std::string> known = endpoints();
  for (const std::string& endpoint : known) {
    const Result<Cluster> cluster = co_await etcd_.members(endpoint);
    if (!cluster.ok()) continue;
    members = cluster->members;
    reached = true;
    break;
  }
  reached_ = reached;
  if (!reached) {
    const Result<Stored<std::string>> list = co_await kInitialCluster.read(store_);
    if (!list.ok() || !list->value) co_return;
    members = parse_initial_cluster(*list->value);
  }
  std::vector<std::string> addresses;
  for (const Member& each : members)
    if (!each.learner && !each.name.empty() && !each.address.empty()) addresses.push_back(each.address);
  // What was known is better than nothing.
  if (!addresses.empty()) addresses_ = std::move(addresses);
}

Task<void> MemberList::follow() {
  Duration changed = loop_.clock().monotonic();
  while (true) {
    const std::vector<std::string> before = addresses_;
    const Status<> done = co_await catch_exceptions(refresh());
    if (!done.ok()) reached_ = false;
    const Duration now = loop_.clock().monotonic();
    if (!reached_ || addresses_ != before) changed = now;
    Duration pause = now - changed < kMembersSettle ? kMembersLook : kSettledMembersLook;
    co_await loop_.sleep(pause);
  }
}

}  // namespace terrace::node
