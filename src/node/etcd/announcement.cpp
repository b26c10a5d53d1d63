#include "node/etcd/announcement.h"

namespace terrace::node {

Task<Status<>> announce(EtcdClient& etcd, std::string endpoint, std::string key, std::optional<std::string> value) {
  const Result<std::optional<KeyValue>> stored = co_await etcd.get(endpoint, key);
  if (!stored.ok()) co_return Failure{stored.error()};
  if (*stored ? (*stored)->value == value : !value) co_return Status<>();
  if (!value) co_return co_await etcd.erase(endpoint, key);
  co_return co_await etcd.put(endpoint, key, *value, 0);
}

}  // namespace terrace::node
