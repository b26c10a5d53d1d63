// The interface of the bucket that holds the data that must outlive the nodes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "aws/stored_object.h"
#include "base/result.h"
#include "base/task.h"

namespace terrace::inline records {

using aws::StoredObject;

inline constexpr size_t kNoLimit = 0;

// A request that returns an error may still have taken effect.
class DurableStore {
 public:
  virtual ~DurableStore() = default;
  // Returns nullopt if the object is missing. Of an object over `max_bytes`, it may return only that much and one byte.
  virtual Task<Result<std::optional<StoredObject>>> get(std::string key, size_t max_bytes) = 0;
  virtual Task<Status<>> put(std::string key, std::string content) = 0;
  // Returns false if the object already exists.
  virtual Task<Result<bool>> put_if_absent(std::string key, std::string content) = 0;
  // Returns false if the object's ETag is no longer `etag`.
  virtual Task<Result<bool>> put_if_match(std::string key, std::string content, std::string etag) = 0;
  // Returns all keys that start with `prefix`.
  virtual Task<Result<std::vector<std::string>>> list_keys(std::string prefix) = 0;
};

// A store for those who may also delete.
class ErasingStore : public DurableStore {
 public:
  // A missing object is no error.
  virtual Task<Status<>> erase(std::string key) = 0;
  // Also deletes the object's earlier versions.
  virtual Task<Status<>> erase_versions(std::string key) = 0;
};

// Reads objects that rarely change, with few requests. The result may be a minute or two old.
class ObjectCache {
 public:
  virtual ~ObjectCache() = default;
  virtual Task<Result<std::optional<StoredObject>>> get_cached(std::string key, size_t max_bytes) = 0;
};

}  // namespace terrace::inline records
