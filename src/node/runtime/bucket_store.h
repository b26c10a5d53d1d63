// The durable store as one S3 bucket. The node's program and the operator's etcd commands make one.
#pragma once

#include <string>

#include "aws/client.h"
#include "base/file_system.h"
#include "node/runtime/store.h"

namespace terrace::node {

struct ListedObject {
  std::string key;
  uint64_t size = 0;
  std::string storage_class;  // "STANDARD"; an object of another may have to be restored before it can be read
  std::string etag = {};
};

class BucketStore final : public DurableStore {
 public:
  BucketStore(aws::Client& client, std::string bucket) : client_(client), bucket_(std::move(bucket)) {}

  Task<Result<std::optional<StoredObject>, std::string>> get(std::string key) override;
  Task<Status<std::string>> put(std::string key, std::string content) override;
  Task<Result<bool, std::string>> put_if_absent(std::string key, std::string content) override;
  Task<Result<bool, std::string>> put_if_match(std::string key, std::string content, std::string etag) override;
  Task<Result<std::vector<std::string>, std::string>> list_keys(std::string prefix) override;
  // The same with what S3 tells of each without handing it out.
  Task<Result<std::vector<ListedObject>, std::string>> list(std::string prefix);
  // Returns the objects directly in `folder`, which ends with a slash, and the key of each folder in it.
  Task<Result<std::vector<ListedObject>, std::string>> list_folder(std::string folder);
  // For objects that memory may not hold: from a file, whose SHA-256 is given in hex, and into one, whole or with an
  // error.
  Task<Status<std::string>> put_file(std::string key, std::string path, std::string sha256);
  Task<Status<std::string>> get_file(std::string key, FileSystem& files, std::string path);
  // One that is not there is no error.
  Task<Status<std::string>> erase(std::string key);
  const std::string& bucket() const { return bucket_; }

 private:
  Task<Result<std::vector<ListedObject>, std::string>> list_with(nlohmann::json params);
  Task<Result<bool, std::string>> write(std::string key, std::string content, std::string header, std::string etag);

  aws::Client& client_;
  std::string bucket_;
};

}  // namespace terrace::node
