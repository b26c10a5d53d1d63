// The durable store as one S3 bucket. The agent and the operator's commands each make one.
#pragma once

#include <string>

#include "aws/client.h"
#include "aws/to_error.h"
#include "base/file_system.h"
#include "records/storage/store.h"

namespace terrace::inline records {

struct ListedObject {
  std::string key;
  uint64_t size = 0;
  std::string storage_class;  // "STANDARD"; an object of another may have to be restored before it can be read
  std::string etag = {};
};

// A missing bucket is the error kNotFound, never an empty one: a node would take its cluster for a new one.
class BucketStore final : public ErasingStore {
 public:
  using ToError = Error (*)(aws::ApiError);
  BucketStore(aws::Client& client, std::string bucket, ToError to_error = aws::to_error)
      : client_(client), bucket_(std::move(bucket)), to_error_(to_error) {}

  Task<Result<std::optional<StoredObject>>> get(std::string key, size_t max_bytes) override;
  Task<Status<>> put(std::string key, std::string content) override;
  Task<Result<bool>> put_if_absent(std::string key, std::string content) override;
  Task<Result<bool>> put_if_match(std::string key, std::string content, std::string etag) override;
  Task<Result<std::vector<std::string>>> list_keys(std::string prefix) override;
  // The same with what S3 tells of each without handing it out.
  Task<Result<std::vector<ListedObject>>> list(std::string prefix);
  // Returns the objects directly in `folder`, which ends with a slash, and the key of each folder in it.
  Task<Result<std::vector<ListedObject>>> list_folder(std::string folder);
  // For objects that memory may not hold: from a file, whose SHA-256 is given in hex, and into one, whole or with an
  // error.
  Task<Status<>> put_file(std::string key, std::string path, std::string sha256);
  Task<Status<>> get_file(std::string key, FileSystem& files, std::string path);
  Task<Status<>> erase(std::string key) override;
  Task<Status<>> erase_versions(std::string key) override;
  const std::string& bucket() const { return bucket_; }

 private:
  Task<Result<std::vector<ListedObject>>> list_with(nlohmann::json params);
  Task<Result<bool>> write(std::string key, std::string content, std::string header, std::string etag);

  aws::Client& client_;
  std::string bucket_;
  ToError to_error_;
};

}  // namespace terrace::inline records
