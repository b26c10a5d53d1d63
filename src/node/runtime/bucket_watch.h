// Watches the objects and folders directly under etcd/ with one listing, in place of one request for each of them.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "node/runtime/activity.h"
#include "records/storage/bucket_store.h"

namespace terrace::node {

class BucketWatch final : public ObjectCache {
 public:
  BucketWatch(BucketStore& store, const Clock& clock, const Activity& activity)
      : store_(store), clock_(clock), activity_(activity) {}

  // Reads the object unless the node may sleep and the listing shows no change. Lists again after 90 seconds.
  Task<Result<std::optional<StoredObject>>> get_cached(std::string key, size_t max_bytes) override;
  // Lists now.
  Task<void> refresh();
  // Returns false if the last listing lacks this object, or this folder with its slash.
  bool may_have(const std::string& key) const { return !etags_ || etags_->contains(key); }
  const std::string& bucket() const { return store_.bucket(); }

 private:
  BucketStore& store_;
  const Clock& clock_;
  const Activity& activity_;
  std::optional<Duration> listed_;                           // monotonic time of the last attempt
  std::optional<std::map<std::string, std::string>> etags_;  // by key; nullopt without a usable listing
  std::map<std::string, StoredObject> objects_;              // as last read
};

}  // namespace terrace::node
