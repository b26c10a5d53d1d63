// Small objects in buckets: read, written if nobody else was first, removed. States and their locks, session locks,
// keys, certificates and node configurations lie in them.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "aws/client.h"
#include "aws/stored_object.h"
#include "aws/young_objects.h"

namespace terrace::aws {

// The client that sends the requests. A provider's Backend converts to this.
struct S3Caller {
  Client& client;
  YoungObjects* young = nullptr;  // null in a program that creates no buckets
};

// Sends a request to S3, and again while S3 does not know a bucket yet that this run has created.
Task<ApiResult> call_s3(S3Caller s3, std::string operation, nlohmann::json params, bool every_page = false);

// Nothing where the object does not exist, nor its bucket. `more` has further members of the request.
Task<Result<std::optional<StoredObject>, ApiError>> read_object(S3Caller s3, std::string bucket, std::string key,
                                                                nlohmann::json more);
Task<Result<std::optional<StoredObject>, ApiError>> read_object(S3Caller s3, std::string bucket, std::string key);

// The object's new ETag; nothing where a condition in `more` (IfNoneMatch, IfMatch) does not hold.
Task<Result<std::optional<std::string>, ApiError>> write_object(S3Caller s3, std::string bucket, std::string key,
                                                                std::string body, nlohmann::json more);
// For `more`: only where there is no such object yet.
nlohmann::json if_absent();

// The same over whatever lies there, encrypted with the account's S3 key in KMS: who reads it needs both services.
Task<Result<std::optional<std::string>, ApiError>> write_secret_object(S3Caller s3, std::string bucket, std::string key,
                                                                       std::string body, std::string content_type);

// Deletes objects as they are now; in a bucket with versions those stay.
Task<Status<ApiError>> delete_objects(S3Caller s3, std::string bucket, std::vector<std::string> keys);
// Removes every version and delete marker of the object. True where there was one.
Task<Result<bool, ApiError>> remove_object(S3Caller s3, std::string bucket, std::string key);

// The keys that begin with `prefix`, sorted. Nothing where there is no such bucket.
Task<Result<std::vector<std::string>, ApiError>> list_objects(S3Caller s3, std::string bucket, std::string prefix);

// Sends GetObject. S3 says that an object is missing only to a caller who may list the whole bucket, and denies the
// request to others. This fails with NoSuchKey for both. `max_body_bytes` is as in CallOptions.
Task<ApiResult> get_object(S3Caller s3, nlohmann::json params, size_t max_body_bytes = 0);

}  // namespace terrace::aws
