// The interface of the bucket that holds the data that must outlive the nodes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "aws/stored_object.h"
#include "base/result.h"
#include "base/task.h"

namespace terrace::node {

using aws::StoredObject;

// A request that returns an error may still have taken effect.
class DurableStore {
 public:
  virtual ~DurableStore() = default;
  virtual Task<Result<std::optional<StoredObject>, std::string>> get(std::string key) = 0;  // nullopt if missing
  virtual Task<Status<std::string>> put(std::string key, std::string content) = 0;
  // Returns false if the object already exists.
  virtual Task<Result<bool, std::string>> put_if_absent(std::string key, std::string content) = 0;
  // Returns false if the object's ETag is no longer `etag`.
  virtual Task<Result<bool, std::string>> put_if_match(std::string key, std::string content, std::string etag) = 0;
  // Returns all keys that start with `prefix`.
  virtual Task<Result<std::vector<std::string>, std::string>> list_keys(std::string prefix) = 0;
};

// Reads objects that seldom change, with few requests. The result may be a minute or two old.
class ObjectCache {
 public:
  virtual ~ObjectCache() = default;
  virtual Task<Result<std::optional<StoredObject>, std::string>> get_cached(std::string key) = 0;  // nullopt if missing
};

}  // namespace terrace::node
