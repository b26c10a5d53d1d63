#include "records/storage/bucket_store.h"

#include "aws/objects.h"
#include "base/encoding.h"
#include "base/json_fields.h"

namespace terrace::inline records {

namespace {

using Json = nlohmann::json;

Json address(const std::string& bucket, std::string key) {
  Json params = Json::object();
  params["Bucket"] = bucket;
  params["Key"] = std::move(key);
  return params;
}

}  // namespace

Task<Result<std::optional<StoredObject>>> BucketStore::get(std::string key, size_t max_bytes) {
  const aws::S3Caller s3{client_};
  const size_t limit = max_bytes == kNoLimit ? 0 : max_bytes + 1;
  const aws::ApiResult answer = co_await aws::get_object(s3, address(bucket_, key), limit);
  if (!answer.ok() && answer.error().code == "NoSuchKey") co_return std::optional<StoredObject>();
  if (!answer.ok()) co_return Failure{to_error_(answer.error())};
  co_return std::optional(StoredObject{base64_decode(text_at(*answer, "Body")).value_or(""), text_at(*answer, "ETag"),
                                       text_at(*answer, "VersionId"), text_at(*answer, "LastModified")});
}

Task<Result<bool>> BucketStore::write(std::string key, std::string content, std::string header, std::string etag) {
  Json condition = Json::object();
  if (!header.empty()) condition[header] = std::move(etag);
  const aws::S3Caller s3{client_};
  const Result<std::optional<std::string>, aws::ApiError> written =
      co_await aws::write_object(s3, bucket_, std::move(key), std::move(content), std::move(condition));
  if (written.ok()) co_return written->has_value();
  const std::string& code = written.error().code;
  if (!header.empty() && (code == "ConditionalRequestConflict" || code == "NoSuchKey")) co_return false;
  co_return Failure{to_error_(written.error())};
}

Task<Status<>> BucketStore::put(std::string key, std::string content) {
  const std::string none;
  const Result<bool> done = co_await write(std::move(key), std::move(content), none, none);
  if (!done.ok()) co_return Failure{done.error()};
  co_return Status<>();
}

Task<Result<bool>> BucketStore::put_if_absent(std::string key, std::string content) {
  return write(std::move(key), std::move(content), "IfNoneMatch", "*");
}

Task<Result<bool>> BucketStore::put_if_match(std::string key, std::string content, std::string etag) {
  return write(std::move(key), std::move(content), "IfMatch", std::move(etag));
}

Task<Status<>> BucketStore::put_file(std::string key, std::string path, std::string sha256) {
  Json params = address(bucket_, std::move(key));
  aws::CallOptions options;
  options.body_file = std::move(path);
  options.body_sha256 = std::move(sha256);
  const aws::ApiResult answer = co_await client_.call("s3", "PutObject", std::move(params), std::move(options));
  if (!answer.ok()) co_return Failure{to_error_(answer.error())};
  co_return Status<>();
}

Task<Status<>> BucketStore::get_file(std::string key, FileSystem& files, std::string path) {
  (void)files.remove(path);
  Result<std::unique_ptr<AppendFile>, FileError> file = files.open_append(path, 0600);
  if (!file.ok()) co_return Failure{file.error().message};
  Status<FileError> written;
  Json params = address(bucket_, std::move(key));
  aws::CallOptions options;
  options.max_attempts = 1;  // a second one would write behind what the first has written
  options.on_body = [&](std::string_view bytes) {
    if (written.ok()) written = (*file)->append(bytes);
  };
  const aws::ApiResult answer = co_await client_.call("s3", "GetObject", std::move(params), std::move(options));
  if (!answer.ok()) co_return Failure{to_error_(answer.error())};
  if (!written.ok()) co_return Failure{written.error().message};
  co_return Status<>();
}

Task<Result<std::vector<std::string>>> BucketStore::list_keys(std::string prefix) {
  const Result<std::vector<ListedObject>> objects = co_await list(std::move(prefix));
  if (!objects.ok()) co_return Failure{objects.error()};
  std::vector<std::string> keys;
  for (const ListedObject& each : *objects) keys.push_back(each.key);
  co_return keys;
}

Task<Result<std::vector<ListedObject>>> BucketStore::list(std::string prefix) {
  return list_with(Json{{"Prefix", std::move(prefix)}});
}

Task<Result<std::vector<ListedObject>>> BucketStore::list_folder(std::string folder) {
  return list_with(Json{{"Prefix", std::move(folder)}, {"Delimiter", "/"}});
}

Task<Result<std::vector<ListedObject>>> BucketStore::list_with(Json params) {
  params["Bucket"] = bucket_;
  const aws::ApiResult answer = co_await client_.call_all("s3", "ListObjectsV2", std::move(params));
  if (!answer.ok()) co_return Failure{to_error_(answer.error())};
  std::vector<ListedObject> objects;
  for (const Json& each : list_at(*answer, "Contents")) {
    const std::string storage_class = text_at(each, "StorageClass");
    objects.push_back({text_at(each, "Key"), number_at(each, "Size"),
                       storage_class.empty() ? "STANDARD" : storage_class, text_at(each, "ETag")});
  }
  for (const Json& each : list_at(*answer, "CommonPrefixes")) objects.push_back({text_at(each, "Prefix"), 0, ""});
  co_return objects;
}

Task<Status<>> BucketStore::erase(std::string key) {
  const aws::ApiResult answer = co_await client_.call("s3", "DeleteObject", address(bucket_, key));
  if (!answer.ok()) co_return Failure{to_error_(answer.error())};
  co_return Status<>();
}

Task<Status<>> BucketStore::erase_versions(std::string key) {
  const aws::S3Caller s3{client_};
  const Result<bool, aws::ApiError> removed = co_await aws::remove_object(s3, bucket_, std::move(key));
  if (!removed.ok()) co_return Failure{to_error_(removed.error())};
  co_return Status<>();
}

}  // namespace terrace::inline records
