#include "aws/objects.h"

#include <algorithm>
#include <utility>

#include "base/encoding.h"
#include "base/json_fields.h"

namespace terrace::aws {

namespace {

using Json = nlohmann::json;

bool is_absent(const ApiError& error) {
  return error.status == 404 || error.code == "NoSuchKey" || error.code == "NoSuchBucket";
}

// `more` with the object's place.
Json request(std::string bucket, std::string key, Json more = Json::object()) {
  more["Bucket"] = std::move(bucket);
  more["Key"] = std::move(key);
  return more;
}

Task<Status<ApiError>> delete_one_by_one(S3Caller s3, std::string bucket, std::vector<std::string> keys) {
  for (const std::string& key : keys) {
    Json params = request(bucket, key);
    const ApiResult done = co_await call_s3(s3, "DeleteObject", std::move(params));
    if (!done && done.error().code != "NoSuchKey") co_return Failure<ApiError>{done.error()};
  }
  co_return Status<ApiError>{};
}

enum class Listing : uint8_t { kUnknown, kMissing, kListed };

// A listing of the key alone shows what `error`, of GetObject, means.
Task<Listing> explain_denial(S3Caller s3, std::string bucket, std::string key, ApiError error) {
  if (error.code != "AccessDenied") co_return Listing::kUnknown;
  Json params = Json::object();
  params["Bucket"] = bucket;
  params["MaxKeys"] = 1;
  const ApiResult whole = co_await call_s3(s3, "ListObjectsV2", std::move(params));
  if (whole.ok() || whole.error().code != "AccessDenied") co_return Listing::kUnknown;
  const Result<std::vector<std::string>, ApiError> keys = co_await list_objects(s3, std::move(bucket), key);
  if (!keys.ok()) co_return Listing::kUnknown;
  co_return std::ranges::binary_search(*keys, key) ? Listing::kListed : Listing::kMissing;
}

Task<ApiResult> get_once(S3Caller s3, Json params, size_t max_body_bytes) {
  if (max_body_bytes == 0) return call_s3(s3, "GetObject", std::move(params));
  CallOptions options;
  options.max_body_bytes = max_body_bytes;
  return s3.client.call("s3", "GetObject", std::move(params), std::move(options));
}

}  // namespace

Task<ApiResult> get_object(S3Caller s3, Json params, size_t max_body_bytes) {
  ApiResult answer = co_await get_once(s3, params, max_body_bytes);
  if (answer.ok() || params.contains("VersionId")) co_return answer;
  ApiError error = answer.error();
  const Listing listing = co_await explain_denial(s3, text_at(params, "Bucket"), text_at(params, "Key"), error);
  if (listing == Listing::kMissing) {
    error.code = "NoSuchKey";
    co_return Failure<ApiError>{std::move(error)};
  }
  // An object that is listed may have been written since the denial.
  if (listing == Listing::kListed) answer = co_await get_once(s3, params, max_body_bytes);
  co_return answer;
}

Task<ApiResult> call_s3(S3Caller s3, std::string operation, Json params, bool every_page) {
  if (s3.young != nullptr)
    return s3.young->call(s3.client, "s3", std::move(operation), std::move(params), "", every_page);
  if (every_page) return s3.client.call_all("s3", std::move(operation), std::move(params));
  return s3.client.call("s3", std::move(operation), std::move(params));
}

Task<Result<std::optional<StoredObject>, ApiError>> read_object(S3Caller s3, std::string bucket, std::string key,
                                                                Json more) {
  Json params = request(std::move(bucket), std::move(key), std::move(more));
  const ApiResult answer = co_await get_object(s3, std::move(params));
  std::optional<StoredObject> found;
  if (!answer && is_absent(answer.error())) co_return found;
  if (!answer) co_return Failure<ApiError>{answer.error()};
  found.emplace();
  found->body = base64_decode(text_at(*answer, "Body")).value_or("");
  found->etag = text_at(*answer, "ETag");
  found->version_id = text_at(*answer, "VersionId");
  found->modified = text_at(*answer, "LastModified");
  co_return found;
}

Task<Result<std::optional<StoredObject>, ApiError>> read_object(S3Caller s3, std::string bucket, std::string key) {
  return read_object(s3, std::move(bucket), std::move(key), Json::object());
}

Json if_absent() {
  Json more = Json::object();
  more["IfNoneMatch"] = "*";
  return more;
}

Task<Result<std::optional<std::string>, ApiError>> write_object(S3Caller s3, std::string bucket, std::string key,
                                                                std::string body, Json more) {
  Json params = request(std::move(bucket), std::move(key), std::move(more));
  params["Body"] = bytes_value(std::exchange(body, {}));  // or a large body would stay in memory twice
  ApiResult answer = co_await call_s3(s3, "PutObject", std::move(params));
  std::optional<std::string> etag;
  if (answer) {
    etag = text_at(*answer, "ETag");
    co_return etag;
  }
  if (answer.error().code != "PreconditionFailed") co_return Failure<ApiError>{answer.error()};
  co_return etag;
}

Task<Result<std::optional<std::string>, ApiError>> write_secret_object(S3Caller s3, std::string bucket, std::string key,
                                                                       std::string body, std::string content_type) {
  Json more = Json::object();
  more["ContentType"] = std::move(content_type);
  more["ServerSideEncryption"] = "aws:kms";
  Task<Result<std::optional<std::string>, ApiError>> writing =
      write_object(s3, std::move(bucket), std::move(key), std::move(body), std::move(more));
  co_return co_await writing;
}

Task<Status<ApiError>> delete_objects(S3Caller s3, std::string bucket, std::vector<std::string> keys) {
  if (keys.size() == 1) co_return co_await delete_one_by_one(s3, bucket, keys);
  constexpr std::size_t kAtOnce = 1000;
  for (std::size_t at = 0; at < keys.size(); at += kAtOnce) {
    Json objects = Json::array();
    for (std::size_t i = at; i < std::min(keys.size(), at + kAtOnce); ++i)
      objects.push_back(Json::object({{"Key", keys[i]}}));
    Json params = Json::object();
    params["Bucket"] = bucket;
    params["Delete"] = Json::object({{"Objects", std::move(objects)}, {"Quiet", true}});
    ApiResult done = co_await call_s3(s3, "DeleteObjects", std::move(params));
    // Some stores lack this operation.
    if (!done && (done.error().status == 400 || done.error().status == 405 || done.error().status == 501))
      co_return co_await delete_one_by_one(s3, bucket, keys);
    if (!done) co_return Failure<ApiError>{done.error()};
    const Json errors = done->value("Errors", Json::array());
    if (errors.empty()) continue;
    ApiError error;
    error.code = text_at(errors[0], "Code");
    error.message = text_at(errors[0], "Key") + ": " + text_at(errors[0], "Message");
    error.service = "s3";
    error.service_id = "S3";
    error.operation = "DeleteObjects";
    co_return Failure<ApiError>{std::move(error)};
  }
  co_return Status<ApiError>{};
}

Task<Result<bool, ApiError>> remove_object(S3Caller s3, std::string bucket, std::string key) {
  Json params = Json::object();
  params["Bucket"] = bucket;
  params["Prefix"] = key;
  ApiResult listed = co_await call_s3(s3, "ListObjectVersions", std::move(params), true);
  if (!listed) {
    if (is_absent(listed.error())) co_return false;
    co_return Failure<ApiError>{listed.error()};
  }
  bool removed = false;
  for (const char* kind : {"Versions", "DeleteMarkers"}) {
    Json versions = listed->value(kind, Json::array());
    // S3 lists the newest first. Deleting that would make an older version current again.
    std::reverse(versions.begin(), versions.end());
    for (const Json& version : versions) {
      if (text_at(version, "Key") != key) continue;
      Json one = request(bucket, key);
      // "null" is the version of what was written before the bucket had any.
      std::string id = text_at(version, "VersionId");
      if (!id.empty()) one["VersionId"] = id;
      ApiResult done = co_await call_s3(s3, "DeleteObject", std::move(one));
      if (!done && !is_absent(done.error())) co_return Failure<ApiError>{done.error()};
      removed = true;
    }
  }
  co_return removed;
}

Task<Result<std::vector<std::string>, ApiError>> list_objects(S3Caller s3, std::string bucket, std::string prefix) {
  Json params = Json::object();
  params["Bucket"] = std::move(bucket);
  params["Prefix"] = std::move(prefix);
  ApiResult listed = co_await call_s3(s3, "ListObjectsV2", std::move(params), true);
  std::vector<std::string> keys;
  if (!listed) {
    if (!is_absent(listed.error())) co_return Failure<ApiError>{listed.error()};
    co_return keys;
  }
  Json contents = listed->value("Contents", Json::array());
  for (const Json& object : contents) keys.push_back(text_at(object, "Key"));
  std::sort(keys.begin(), keys.end());
  co_return keys;
}

}  // namespace terrace::aws
