// The bucket in which nodes store what must outlive them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/task.h"

namespace terrace::node {

struct StoredObject {
  std::string content;
  std::string etag;
};

// S3. An error may mean that the request was carried out all the same.
class DurableStore {
 public:
  virtual ~DurableStore() = default;
  virtual Task<Result<std::optional<StoredObject>, std::string>> get(std::string key) = 0;  // nothing: not there
  virtual Task<Status<std::string>> put(std::string key, std::string content) = 0;
  // False: something is there already.
  virtual Task<Result<bool, std::string>> put_if_absent(std::string key, std::string content) = 0;
  // False: what is there is not `etag` any more.
  virtual Task<Result<bool, std::string>> put_if_match(std::string key, std::string content, std::string etag) = 0;
  // All keys that begin with `prefix`.
  virtual Task<Result<std::vector<std::string>, std::string>> list_keys(std::string prefix) = 0;
};

}  // namespace terrace::node
