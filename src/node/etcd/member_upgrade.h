// A member's part of `terrace etcd upgrade`: it restarts etcd with the new image when the operator's request names it.
// The bucket is read only while the next start would run another version than the one that runs.
#pragma once

#include <functional>
#include <string>

#include "base/file_system.h"
#include "base/log.h"
#include "base/loop.h"
#include "records/storage/store.h"

namespace terrace::node {

class MemberUpgrade {
 public:
  struct Parts {
    Loop& loop;
    FileSystem& files;
    DurableStore& store;
    Log& log;
    std::string instance;
    std::string image_file;                        // names the image of etcd's next start, once it is pulled
    std::function<std::string()> running_version;  // empty unless etcd serves
    // Returns false without a restart if the cluster cannot spare this member now.
    std::function<Task<Result<bool>>()> restart;
  };

  explicit MemberUpgrade(Parts parts) : parts_(std::move(parts)) {}

  Task<void> run();

 private:
  Task<Status<>> poll();

  Parts parts_;
  std::string pending_image_;
  Duration active_since_{0};  // when that image arrived
  Duration next_read_{0};
  std::string served_request_;
};

}  // namespace terrace::node
