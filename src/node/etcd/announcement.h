// A key in etcd with which one node tells others something that they cannot read themselves.
#pragma once

#include <optional>
#include <string>

#include "node/etcd/etcd_client.h"

namespace terrace::node {

// Writes the key unless it has this value. nullopt deletes it. A value that another node has forged is overwritten.
Task<Status<>> announce(EtcdClient& etcd, std::string endpoint, std::string key, std::optional<std::string> value);

}  // namespace terrace::node
