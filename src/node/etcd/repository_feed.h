// Passes the version of the applications repository through etcd. The node of etcd's leader is the source.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "node/boot/application_sync.h"
#include "node/etcd/etcd_client.h"

namespace terrace::node {

inline constexpr const char* kRepositoryKey = "terrace/repository";

class EtcdRepositoryFeed final : public RepositoryFeed {
 public:
  EtcdRepositoryFeed(EtcdClient& etcd, std::function<std::vector<std::string>()> endpoints,
                     std::function<bool()> is_leader)
      : etcd_(etcd), endpoints_(std::move(endpoints)), is_leader_(std::move(is_leader)) {}

  bool is_source() const override { return is_leader_(); }
  Task<void> announce(std::string version) override;
  Task<std::optional<std::string>> announced() override;

 private:
  EtcdClient& etcd_;
  std::function<std::vector<std::string>()> endpoints_;
  std::function<bool()> is_leader_;
};

}  // namespace terrace::node
