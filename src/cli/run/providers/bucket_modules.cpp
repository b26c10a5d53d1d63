#include "cli/run/providers/bucket_modules.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

#include "aws/objects.h"
#include "aws/provider/advice.h"
#include "base/text.h"

namespace terrace::cli {

namespace {

using Json = nlohmann::json;

// An S3 object and the file to download it to.
struct Copy {
  std::string key;
  std::string path;
  uint64_t size = 0;
};
using Copies = Result<std::vector<Copy>, std::string>;

Json provider_config(const config::BucketSource& source) {
  Json config = {{"region", source.region},
                 {"skip_region_validation", true},
                 {"skip_credentials_validation", true},
                 {"skip_requesting_account_id", true},
                 {"max_retries", 3}};
  if (!source.profile.empty()) config["profile"] = source.profile;
  if (!source.endpoint.empty()) {
    config["endpoints"] = Json::array({Json{{"s3", source.endpoint}}});
    config["s3_use_path_style"] = true;
  }
  return config;
}

// Returns the request parameters that select the archive's version.
Json version_of(const modules::BucketDownload& download) {
  return download.is_archive && !download.source.version.empty() ? Json{{"VersionId", download.source.version}}
                                                                 : Json::object();
}

std::string no_object(const config::BucketSource& source, const std::string& key) {
  return fmt::format("the bucket {} has no object {}", source.bucket, key);
}

Task<Copies> find_archive(aws::Backend& backend, modules::BucketDownload download) {
  Json request = version_of(download);
  request["Bucket"] = download.source.bucket;
  request["Key"] = download.source.key;
  const aws::ApiResult head = co_await backend.client().call("s3", "HeadObject", std::move(request));
  if (!head)
    co_return Failure{head.error().status == 404 ? no_object(download.source, download.source.key)
                                                 : aws::with_advice(head.error())};
  std::vector<Copy> copies(1);
  copies[0] = {download.source.key, download.path, head->value("ContentLength", uint64_t{0})};
  co_return copies;
}

Task<Copies> find_files(aws::Backend& backend, modules::BucketDownload download) {
  const config::BucketSource& source = download.source;
  const std::string prefix = source.key.ends_with('/') ? source.key : source.key + "/";
  Json request = {{"Bucket", source.bucket}, {"Prefix", prefix}};
  const aws::ApiResult listed = co_await backend.client().call_all("s3", "ListObjectsV2", std::move(request));
  if (!listed) co_return Failure{aws::with_advice(listed.error())};
  std::vector<Copy> copies;
  for (const Json& object : listed->value("Contents", Json::array())) {
    const std::string key = object.value("Key", "");
    if (!key.starts_with(prefix) || key.ends_with('/')) continue;
    const std::string name = key.substr(prefix.size());
    if (name.starts_with('/') || std::ranges::count(split(name, '/'), "..") > 0)
      co_return Failure{fmt::format("the object {} would be written outside of the module's directory", key)};
    copies.push_back({key, join_path(download.path, name), object.value("Size", uint64_t{0})});
  }
  if (copies.empty()) co_return Failure{fmt::format("the bucket {} has no objects under {}", source.bucket, prefix)};
  co_return copies;
}

}  // namespace

Task<Status<std::string>> download_from_bucket(AwsAccess& aws, FileSystem& files, modules::BucketDownload download) {
  const Checked<std::shared_ptr<aws::Backend>> opened = co_await aws.pool.open(provider_config(download.source));
  for (const Diagnostic& diagnostic : opened.diagnostics.items()) {
    if (diagnostic.severity == Severity::kError) co_return Failure{diagnostic.summary + ": " + diagnostic.detail};
  }
  aws::Backend& backend = *opened.value;
  Task<Copies> finding = download.is_archive ? find_archive(backend, download) : find_files(backend, download);
  const Copies copies = co_await finding;
  if (!copies) co_return Failure{copies.error()};
  uint64_t size = 0;
  for (const Copy& copy : *copies) size += copy.size;
  if (size > download.most_bytes)
    co_return Failure{
        fmt::format("{} has {} bytes; the limit is {} MiB", download.source.key, size, download.most_bytes >> 20)};
  for (const Copy& copy : *copies) {
    const auto object = co_await aws::read_object(backend, download.source.bucket, copy.key, version_of(download));
    if (!object) co_return Failure{aws::with_advice(object.error())};
    const std::optional<aws::StoredObject>& found = *object;
    if (!found) co_return Failure{no_object(download.source, copy.key)};
    Status<FileError> written = files.make_directories(directory_of(copy.path));
    if (written.ok()) written = files.write_atomic(copy.path, found->body);
    if (!written.ok()) co_return Failure{written.error().message};
  }
  co_return Status<std::string>();
}

}  // namespace terrace::cli
