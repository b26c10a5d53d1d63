// What the program of a node is for its role: etcd_node.h or client_node.h.
#pragma once

#include "base/task.h"
#include "node/boot/application_sync.h"
#include "node/etcd/reboot_lock.h"
#include "node/runtime/bucket_watch.h"
#include "node/runtime/report_page.h"

namespace terrace::node {

class RoleNode : public Reporter {
 public:
  // Until stop() is called.
  virtual Task<void> run() = 0;
  // Nothing more is begun; what is a child of this process has ended.
  virtual Task<void> stop() = 0;
  virtual RebootLock& reboot_lock() = 0;
  virtual RepositoryFeed& repository_feed() = 0;
  // Returns null on nodes that do not watch the bucket.
  virtual BucketWatch* bucket_watch() { return nullptr; }
};

}  // namespace terrace::node
