// aws_s3_object
#include <algorithm>

#include "aws/provider/table.h"
#include "aws/timestamp.h"
#include "aws/types/s3/s3.h"
#include "aws/types/s3/s3_tags.h"
#include "aws/types/s3/s3_upload.h"
#include "base/encoding.h"
#include "base/home.h"
#include "base/text.h"

namespace terrace::aws::types::aws_s3_object {

namespace {

constexpr const char* kTable = R"(
  acl string oc api=- one_of=private|public-read|public-read-write|authenticated-read|aws-exec-read|bucket-owner-read|bucket-owner-full-control
  arn string c api=-
  bucket string r new api=- length=1..
  bucket_key_enabled bool oc api=-
  cache_control string o api=- zero
  checksum_algorithm string o api=- one_of=CRC32|CRC32C|SHA1|SHA256|CRC64NVME|SHA512|MD5|XXHASH64|XXHASH3|XXHASH128
  checksum_crc32 string c api=-
  checksum_crc32c string c api=-
  checksum_crc64nvme string c api=-
  checksum_sha1 string c api=-
  checksum_sha256 string c api=-
  content string o api=-
  content_base64 string o api=- conflicts=content|source
  content_disposition string o api=- zero
  content_encoding string o api=- zero
  content_language string o api=- zero
  content_type string oc api=-
  etag string oc api=- conflicts=kms_key_id
  force_destroy bool o api=- zero
  id string oc api=-
  key string r new api=- length=1..
  kms_key_id string oc api=- is=arn
  metadata map(string) o api=- is=one_line zero
  object_lock_legal_hold_status string o api=- zero one_of=ON|OFF
  object_lock_mode string o api=- zero one_of=GOVERNANCE|COMPLIANCE
  object_lock_retain_until_date string o api=- zero is=rfc3339
  region string oc new api=-
  server_side_encryption string oc api=- one_of=AES256|aws:fsx|aws:kms|aws:kms:dsse
  source string o api=- conflicts=content
  source_hash string o api=-
  storage_class string oc api=- one_of=STANDARD|REDUCED_REDUNDANCY|GLACIER|STANDARD_IA|ONEZONE_IA|INTELLIGENT_TIERING|DEEP_ARCHIVE|OUTPOSTS|GLACIER_IR|SNOW|EXPRESS_ONEZONE|FSX_OPENZFS|FSX_ONTAP
  include tags
  version_id string c api=-
  website_redirect string o api=- zero
  block override_provider list max=1 api=- {
    block default_tags list max=1 {
      tags map(string) o
    }
  }
)";

constexpr std::pair<const char*, const char*> kHeaders[] = {
    {"cache_control", "CacheControl"},
    {"content_disposition", "ContentDisposition"},
    {"content_encoding", "ContentEncoding"},
    {"content_language", "ContentLanguage"},
    {"content_type", "ContentType"},
    {"server_side_encryption", "ServerSideEncryption"},
    {"storage_class", "StorageClass"},
    {"website_redirect", "WebsiteRedirectLocation"},
    {"kms_key_id", "SSEKMSKeyId"},
    {"acl", "ACL"},
    {"checksum_algorithm", "ChecksumAlgorithm"},
    {"object_lock_mode", "ObjectLockMode"},
    {"object_lock_legal_hold_status", "ObjectLockLegalHoldStatus"},
    {"object_lock_retain_until_date", "ObjectLockRetainUntilDate"}};

// The object's bytes; false with a diagnostic where there are none to be had.
bool body_of(Context& c, Json& body) {
  if (c.planned["content"].is_string()) {
    body = bytes_value(c.planned["content"].get_ref<const std::string&>());
  } else if (c.planned["content_base64"].is_string()) {
    body = c.planned["content_base64"];
  } else if (c.planned["source"].is_string()) {
    Result<std::string, FileError> file =
        c.backend.read_file(expand_home(c.planned["source"].get_ref<const std::string&>()));
    if (!file) return c.fail("reading the source of", file.error().message);
    body = bytes_value(*file);
  }
  return true;
}

// What names an object to the API. Like hashicorp/aws, the key goes without "./" or "/" before it, and with one slash
// where it has several.
Json place_of(const Json& attributes) {
  std::string key = text_at(attributes, "key"), sent;
  for (char c : key.starts_with("./") ? key.substr(2) : key) {
    if (c != '/' || (!sent.empty() && sent.back() != '/')) sent += c;
  }
  Json params = one_member("Bucket", attributes["bucket"]);
  params["Key"] = std::move(sent);
  return params;
}

std::string query_tags(const Json& tags) {
  std::string text;
  if (!tags.is_object()) return text;
  for (const auto& [key, value] : tags.items()) {
    text += (text.empty() ? "" : "&") + percent_encode(key) + "=" +
            percent_encode(value.is_string() ? value.get<std::string>() : "");
  }
  return text;
}

Task<bool> put(Context& c) {
  Json params = place_of(c.planned);
  params["Body"] = "";
  if (!body_of(c, params["Body"])) co_return false;
  for (const auto& [attribute, member] : kHeaders) {
    if (!text_at(c.planned, attribute).empty()) params[member] = c.planned[attribute];
  }
  // S3 takes a key only beside the encryption that uses it.
  if (params.contains("SSEKMSKeyId") && text_at(c.config, "server_side_encryption").empty())
    params["ServerSideEncryption"] = "aws:kms";
  if (!params.contains("ContentType")) params["ContentType"] = "application/octet-stream";
  if (c.planned["bucket_key_enabled"].is_boolean()) params["BucketKeyEnabled"] = c.planned["bucket_key_enabled"];
  if (c.planned["metadata"].is_object() && !c.planned["metadata"].empty()) params["Metadata"] = c.planned["metadata"];
  std::string tags = query_tags(c.planned["tags_all"]);
  if (!tags.empty()) params["Tagging"] = tags;
  // An etag that is asked for is that of a whole body.
  const Json& body = params["Body"];
  const bool is_large = body.is_binary() && body.get_binary().size() > kPartSize && text_at(c.config, "etag").empty();
  Task<ApiResult> putting = is_large
                                ? put_in_parts(c, std::move(params))
                                : call_while(c, "s3", "PutObject", std::move(params), "OperationAborted", kPropagation);
  ApiResult done = co_await putting;
  if (!done) co_return c.fail(done.error(), "uploading");
  c.state["id"] = text_at(c.planned, "bucket") + "/" + text_at(c.planned, "key");
  co_return true;
}

Task<bool> read(Context& c) {
  Json params = place_of(c.state);
  ApiResult head = co_await c.call("s3", "HeadObject", params);
  if (!head && (head.error().status == 404 || is_code(head.error(), {"NoSuchKey", "NotFound", "NoSuchBucket"}))) {
    c.state = nullptr;
    co_return true;
  }
  if (!head) co_return c.fail(head.error(), "reading");
  std::string bucket = text_at(c.state, "bucket");
  c.state["id"] = bucket + "/" + text_at(c.state, "key");
  c.state["arn"] = arn(c, "s3", "", "", bucket + "/" + text_at(params, "Key"));
  std::string etag = text_at(*head, "ETag");
  if (etag.size() > 1 && etag.front() == '"') etag = etag.substr(1, etag.size() - 2);
  c.state["etag"] = etag;
  c.state["version_id"] = text_at(*head, "VersionId") == "null" ? "" : text_at(*head, "VersionId");
  for (const auto& [attribute, member] : kHeaders) {
    std::string name(attribute);
    if (name == "acl" || name == "checksum_algorithm") continue;
    std::string value = text_at(*head, member);
    bool computed =
        name == "content_type" || name == "server_side_encryption" || name == "storage_class" || name == "kms_key_id";
    // S3 returns the time in UTC.
    if (name == "object_lock_retain_until_date" && !value.empty() &&
        parse_timestamp(value) == parse_timestamp(text_at(c.state, attribute)))
      continue;
    if (!value.empty() || c.state[name].is_string()) c.state[name] = value;
    if (name == "storage_class" && value.empty()) c.state[name] = "STANDARD";
    if (computed && c.state[name].is_null()) c.state[name] = "";
  }
  // A key that the bucket's own encryption chose is not the configuration's.
  if (c.state["bucket_key_enabled"].is_null()) c.state["bucket_key_enabled"] = flag_at(*head, "BucketKeyEnabled");
  for (const char* sum :
       {"checksum_crc32", "checksum_crc32c", "checksum_crc64nvme", "checksum_sha1", "checksum_sha256"}) {
    if (c.state[sum].is_null()) c.state[sum] = "";
  }
  const Json metadata = head->value("Metadata", Json::object());
  if (!metadata.empty() || c.state["metadata"].is_object()) c.state["metadata"] = metadata;
  bool tagged = (head->contains("TagCount") && (*head)["TagCount"].is_number() && (*head)["TagCount"].get<int>() > 0) ||
                (c.state["tags_all"].is_object() && !c.state["tags_all"].empty());
  c.state["tags_all"] = Json::object();
  if (tagged) {
    ApiResult tags = co_await c.call("s3", "GetObjectTagging", params);
    if (!tags) co_return c.fail(tags.error(), "reading tags of");
    c.state["tags_all"] = tag_map(tags->value("TagSet", Json::array()));
  }
  co_return true;
}

// What is written with the object: a change of it is another version of the object. Its ACL, tags and locks are set on
// the version that is there.
constexpr const char* kContent[] = {"bucket_key_enabled",
                                    "cache_control",
                                    "checksum_algorithm",
                                    "content",
                                    "content_base64",
                                    "content_type",
                                    "content_encoding",
                                    "content_disposition",
                                    "content_language",
                                    "etag",
                                    "kms_key_id",
                                    "metadata",
                                    "source",
                                    "source_hash",
                                    "storage_class",
                                    "server_side_encryption",
                                    "website_redirect"};

Task<bool> set(Context& c, const char* operation, const char* member, Json value, bool bypass) {
  Json params = place_of(c.planned);
  params[member] = std::move(value);
  if (bypass) params["BypassGovernanceRetention"] = true;
  ApiResult done = co_await c.call("s3", operation, std::move(params));
  if (!done) co_return c.fail(done.error(), "updating");
  co_return true;
}

Task<bool> set_locks(Context& c) {
  bool ok = true;
  if (c.changed("object_lock_legal_hold_status")) {
    Json hold = Json::object();
    std::string status = text_at(c.planned, "object_lock_legal_hold_status");
    hold["Status"] = status.empty() ? "OFF" : status;
    ok = co_await set(c, "PutObjectLegalHold", "LegalHold", std::move(hold), false);
  }
  if (!ok || (!c.changed("object_lock_mode") && !c.changed("object_lock_retain_until_date"))) co_return ok;
  Json retention = Json::object();
  if (!text_at(c.planned, "object_lock_mode").empty()) retention["Mode"] = c.planned["object_lock_mode"];
  if (!text_at(c.planned, "object_lock_retain_until_date").empty())
    retention["RetainUntilDate"] = c.planned["object_lock_retain_until_date"];
  // A shorter retention, or none, goes against the one that is there.
  ok = co_await set(c, "PutObjectRetention", "Retention", std::move(retention), true);
  co_return ok;
}

Task<bool> update(Context& c) {
  bool written = false;
  for (const char* name : kContent) written = written || c.changed(name);
  bool ok = true;
  if (written) {
    ok = co_await put(c);
    co_return ok;
  }
  if (c.changed("acl") && !text_at(c.planned, "acl").empty()) {
    Json acl = c.planned["acl"];
    ok = co_await set(c, "PutObjectAcl", "ACL", std::move(acl), false);
  }
  if (ok) ok = co_await set_locks(c);
  if (ok && c.changed("tags_all")) {
    Json params = place_of(c.planned);
    ApiResult current = co_await c.call("s3", "GetObjectTagging", std::move(params));
    if (!current) co_return c.fail(current.error(), "reading tags of");
    Json tagging = one_member("TagSet", with_others_tags(c, current->value("TagSet", Json::array())));
    // AWS's own are not for others to write.
    std::erase_if(tagging["TagSet"].get_ref<Json::array_t&>(),
                  [](const Json& tag) { return text_at(tag, "Key").starts_with("aws:"); });
    ok = co_await set(c, "PutObjectTagging", "Tagging", std::move(tagging), false);
  }
  co_return ok;
}

// Every version goes, so that the bucket can go, too.
Task<bool> remove(Context& c) {
  const Json place = place_of(c.prior);
  std::string key = text_at(place, "Key");
  Json list = one_member("Bucket", place["Bucket"]);
  list["Prefix"] = key;
  // An answer has a thousand versions at most, and those of this key come before those of longer ones.
  for (;;) {
    ApiResult versions = co_await c.call("s3", "ListObjectVersions", list);
    if (!versions && is_code(versions.error(), {"NoSuchBucket"})) co_return true;
    if (!versions) co_return c.fail(versions.error(), "listing the versions of");
    Json objects = versions_of(*versions, &key);
    if (objects.empty()) co_return true;
    std::string bucket = text_at(c.prior, "bucket");
    bool ok = co_await delete_objects(c, bucket, std::move(objects), flag_at(c.prior, "force_destroy"));
    if (!ok) co_return false;
  }
}

Task<bool> recover(Context& c) {
  Json params = place_of(c.planned);
  ApiResult head = co_await c.call("s3", "HeadObject", params);
  if (!head && head.error().status == 404) co_return true;
  if (!head) co_return c.fail(head.error(), "looking for");
  if (made_since(c, text_at(*head, "LastModified")))
    c.state["id"] = text_at(c.planned, "bucket") + "/" + text_at(c.planned, "key");
  co_return true;
}

// BUCKET/KEY or s3://BUCKET/KEY
Task<bool> import(Context& c) {
  std::string id = c.text("id");
  if (id.starts_with("s3://")) id = id.substr(5);
  std::size_t slash = id.find('/');
  if (slash == std::string::npos) co_return c.fail("importing", "the id must be BUCKET/KEY or s3://BUCKET/KEY");
  c.state["bucket"] = id.substr(0, slash);
  c.state["key"] = id.substr(slash + 1);
  c.state["id"] = id;
  co_return true;
}

// An object takes ten tags: its own defaults may stand in the place of the provider's.
void put_own_defaults(const Json& config, Json& planned) {
  const Json override = first_block(config, "override_provider");
  const Json defaults = override.is_object() ? first_block(override, "default_tags") : Json();
  if (!defaults.is_object() || !planned["tags_all"].is_object()) return;
  planned["tags_all"] = defaults["tags"].is_object() ? defaults["tags"] : Json::object();
  if (planned["tags"].is_object()) planned["tags_all"].update(planned["tags"]);
}

// New content has a new ETag and version.
void plan(const Json& config, const Json& prior, Json& planned, std::vector<std::string>& unknown,
          std::vector<std::string>&) {
  put_own_defaults(config, planned);
  if (!prior.is_object()) return;
  bool content = false;
  for (const char* name : kContent)
    content =
        content || prior[name] != planned[name] || std::find(unknown.begin(), unknown.end(), name) != unknown.end();
  if (!content) return;
  unknown.push_back("version_id");
  if (config["etag"].is_null()) unknown.push_back("etag");
  if (prior["kms_key_id"] != planned["kms_key_id"]) unknown.push_back("server_side_encryption");
  for (const char* sum :
       {"checksum_crc32", "checksum_crc32c", "checksum_crc64nvme", "checksum_sha1", "checksum_sha256"})
    unknown.push_back(sum);
}

std::string metadata_problem(const Json& config) {
  for (const auto& [key, value] : config["metadata"].items()) {
    if (key != ascii_lower(key))
      return "A key of metadata has capital letters, but S3 stores the keys in lower case. Write them in lower case.";
  }
  return "";
}

}  // namespace

ResourceType s3_object() {
  ResourceType type(kNoData);
  type.name = "aws_s3_object";
  type.table = kTable;
  type.service = "s3";
  type.title = "S3 Object";
  type.tags = TagStyle::kS3Object;
  type.create = put;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.import = import;
  type.plan = plan;
  type.checks = {{"", "metadata", metadata_problem}};
  type.reads = "s3:GetObjectTagging s3:HeadObject";
  type.changes =
      "s3:AbortMultipartUpload s3:CompleteMultipartUpload s3:CreateMultipartUpload s3:DeleteObjects "
      "s3:ListMultipartUploads s3:ListObjectVersions s3:PutObject s3:PutObjectAcl s3:PutObjectLegalHold "
      "s3:PutObjectRetention s3:PutObjectTagging s3:UploadPart";
  return type;
}

}  // namespace terrace::aws::types::aws_s3_object
