// aws_s3_bucket
#include <fmt/format.h>

#include "aws/provider/unset.h"
#include "aws/types/common.h"
#include "aws/types/s3/s3.h"
#include "aws/types/s3/s3_bucket_inline.h"
#include "aws/types/s3/s3_tags.h"

namespace terrace::aws::types::aws_s3_bucket {

namespace {

constexpr const char* kTable = R"(
  acceleration_status string oc api=- one_of=Enabled|Suspended
  acl string oc api=- conflicts=grant one_of=private|public-read|public-read-write|authenticated-read|aws-exec-read|log-delivery-write
  arn string c api=-
  bucket string oc new api=- length=..63
  bucket_domain_name string c api=-
  bucket_namespace string oc new api=- one_of=account-regional|global
  bucket_prefix string oc new api=- conflicts=bucket prefix_of=bucket length=0..37
  bucket_region string c api=-
  bucket_regional_domain_name string c api=-
  force_destroy bool o api=- zero
  hosted_zone_id string c api=-
  id string oc api=-
  object_lock_enabled bool oc new api=-
  policy string oc policy api=- is=json
  region string oc new api=-
  request_payer string oc api=- one_of=Requester|BucketOwner
  include tags
  website_domain string c api=-
  website_endpoint string c api=-
  block cors_rule list api=- computed {
    allowed_headers list(string) o
    allowed_methods list(string) r
    allowed_origins list(string) r
    expose_headers list(string) o
    max_age_seconds number o
  }
  block grant set api=- computed {
    id string o
    permissions set(string) r one_of=FULL_CONTROL|WRITE|WRITE_ACP|READ|READ_ACP
    type string r one_of=CanonicalUser|Group
    uri string o
  }
  block lifecycle_rule list api=- computed {
    abort_incomplete_multipart_upload_days number o
    enabled bool r
    id string oc length=..255
    prefix string o
    tags map(string) o
    block expiration list max=1 {
      date string o
      days number o range=0..
      expired_object_delete_marker bool o
    }
    block noncurrent_version_expiration list max=1 {
      days number o range=1..
    }
    block noncurrent_version_transition set {
      days number o range=0..
      storage_class string r one_of=GLACIER|STANDARD_IA|ONEZONE_IA|INTELLIGENT_TIERING|DEEP_ARCHIVE|GLACIER_IR
    }
    block transition set {
      date string o
      days number o range=0..
      storage_class string r one_of=GLACIER|STANDARD_IA|ONEZONE_IA|INTELLIGENT_TIERING|DEEP_ARCHIVE|GLACIER_IR
    }
  }
  block logging list max=1 api=- computed {
    target_bucket string r
    target_prefix string o
  }
  block object_lock_configuration list max=1 api=- computed {
    object_lock_enabled string o one_of=Enabled
    block rule list max=1 {
      block default_retention list min=1 max=1 {
        days number o range=1..
        mode string r one_of=GOVERNANCE|COMPLIANCE
        years number o range=1..
      }
    }
  }
  block replication_configuration list max=1 api=- computed {
    role string r
    block rules set min=1 {
      delete_marker_replication_status string o one_of=Enabled
      id string o length=..255
      prefix string o length=..1024
      priority number o
      status string r one_of=Enabled|Disabled
      block destination list min=1 max=1 {
        account_id string o
        bucket string r is=arn
        replica_kms_key_id string o
        storage_class string o one_of=STANDARD|REDUCED_REDUNDANCY|STANDARD_IA|ONEZONE_IA|INTELLIGENT_TIERING|GLACIER|DEEP_ARCHIVE|OUTPOSTS|GLACIER_IR|SNOW|EXPRESS_ONEZONE|FSX_OPENZFS|FSX_ONTAP
        block access_control_translation list max=1 {
          owner string r one_of=Destination
        }
        block metrics list max=1 {
          minutes number o default=15 range=10..15
          status string o default="Enabled" one_of=Enabled|Disabled
        }
        block replication_time list max=1 {
          minutes number o default=15 range=15..15
          status string o default="Enabled" one_of=Enabled|Disabled
        }
      }
      block filter list max=1 {
        prefix string o length=..1024
        tags map(string) o
      }
      block source_selection_criteria list max=1 {
        block sse_kms_encrypted_objects list max=1 {
          enabled bool r
        }
      }
    }
  }
  block server_side_encryption_configuration list max=1 api=- computed {
    block rule list min=1 max=1 {
      bucket_key_enabled bool o
      block apply_server_side_encryption_by_default list min=1 max=1 {
        kms_master_key_id string o
        sse_algorithm string r one_of=AES256|aws:fsx|aws:kms|aws:kms:dsse
      }
    }
  }
  timeouts create=20m delete=60m read=20m update=20m
  block versioning list max=1 api=- computed {
    enabled bool o
    mfa_delete bool o
  }
  block website list max=1 api=- computed {
    error_document string o
    index_document string o one_with=redirect_all_requests_to
    redirect_all_requests_to string o
    routing_rules string o policy is=json
  }
)";

Task<bool> put_tags(Context& c) {
  Json params = Json::object();
  params["Bucket"] = c.state["id"];
  Json current = Json::array();
  if (c.prior.is_object()) {
    ApiResult found = co_await c.call("s3", "GetBucketTagging", params);
    if (!found && !is_code(found.error(), {"NoSuchTagSet", "NoSuchTagSetError"}))
      co_return c.fail(found.error(), "reading tags of");
    if (found) current = found->value("TagSet", Json::array());
  }
  Json tags = with_others_tags(c, current);
  if (tags.empty()) {
    ApiResult done = co_await c.call("s3", "DeleteBucketTagging", params);
    if (!done) co_return c.fail(done.error(), "updating tags of");
    co_return true;
  }
  params["Tagging"] = Json::object();
  params["Tagging"]["TagSet"] = std::move(tags);
  ApiResult done = co_await call_while(c, "s3", "PutBucketTagging", params, "OperationAborted", kPropagation);
  if (!done) co_return c.fail(done.error(), "tagging");
  co_return true;
}

// In us-east-1 alone a create says that all is well where this account has the bucket already.
Task<bool> is_free(Context& c, const std::string& name) {
  Json params = one_member("Bucket", name);
  ApiResult tags = co_await c.call("s3", "GetBucketTagging", params);
  const bool exists = tags || is_code(tags.error(), {"NoSuchTagSet", "NoSuchTagSetError"});
  if (exists)
    c.diagnostics.error(fmt::format("creating S3 Bucket ({}): it already exists", name),
                        "This account already has a bucket with this name. It was not changed. Choose another name, or "
                        "import the bucket with an import block or \"terrace import\".");
  co_return !exists;
}

Task<bool> create(Context& c) {
  std::string name = name_or_generated(c, "bucket", "bucket_prefix", "terraform-");
  if (c.region == "us-east-1") {
    const bool free = co_await is_free(c, name);
    if (!free) co_return false;
  }
  Json params = Json::object();
  params["Bucket"] = name;
  if (c.region != "us-east-1") {
    params["CreateBucketConfiguration"] = Json::object();
    params["CreateBucketConfiguration"]["LocationConstraint"] = c.region;
  }
  if (flag_at(c.planned, "object_lock_enabled") ||
      text_at(first_block(c.planned, "object_lock_configuration"), "object_lock_enabled") == "Enabled")
    c.state["object_lock_enabled"] = params["ObjectLockEnabledForBucket"] = true;
  put_if_set(params, "BucketNamespace", c, "bucket_namespace");
  ApiResult made = co_await call_while(c, "s3", "CreateBucket", params, "OperationAborted");
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = name;
  c.state["bucket"] = name;
  bool ok = true;
  if (c.planned["tags_all"].is_object() && !c.planned["tags_all"].empty()) ok = co_await put_tags(c);
  if (ok) ok = co_await read_first_settings(c);
  if (ok) ok = co_await put_inline_settings(c);
  co_return ok;
}

Task<bool> read(Context& c) {
  std::string name = c.text("id");
  Json params = Json::object();
  params["Bucket"] = name;
  // The tags tell at once whether the bucket is there.
  ApiResult tags = co_await c.backend.batches().share("s3", "GetBucketTagging", params, c.region);
  if (!tags && is_code(tags.error(), {"NoSuchBucket"})) {
    c.state = nullptr;
    co_return true;
  }
  if (!tags && !is_code(tags.error(), {"NoSuchTagSet", "NoSuchTagSetError"})) co_return c.fail(tags.error(), "reading");
  c.state["tags_all"] = tags ? tag_map(tags->value("TagSet", Json::array())) : Json::object();
  const Partition& partition = c.backend.partition();
  c.state["bucket"] = name;
  c.state["arn"] = arn(c, "s3", "", "", name);
  c.state["bucket_domain_name"] = name + ".s3." + partition.dns_suffix;
  c.state["bucket_regional_domain_name"] = name + ".s3." + c.region + "." + partition.dns_suffix;
  c.state["bucket_region"] = c.region;
  c.state["hosted_zone_id"] = website_zone(c.region);
  if (c.state["bucket_namespace"].is_null()) c.state["bucket_namespace"] = "global";
  if (c.state["object_lock_enabled"].is_null()) c.state["object_lock_enabled"] = false;
  if (flag_at(c.state, "object_lock_enabled") && c.state["object_lock_configuration"].empty())
    c.state["object_lock_configuration"] = one_block(one_member("object_lock_enabled", "Enabled"));
  if (c.state["request_payer"].is_null()) c.state["request_payer"] = "BucketOwner";
  for (const char* text : {"acceleration_status", "policy"}) {
    if (c.state[text].is_null()) c.state[text] = "";
  }
  for (const Row& row : c.rows) {
    if (row.is_block && c.state[row.name].is_null()) c.state[row.name] = Json::array();
  }
  const bool ok = co_await read_inline_settings(c);
  if (!c.state["website"].empty()) {
    c.state["website_domain"] = website_domain(c);
    c.state["website_endpoint"] = name + "." + c.text("website_domain");
  }
  co_return ok;
}

Task<bool> update(Context& c) {
  bool ok = true;
  if (c.changed("tags_all")) ok = co_await put_tags(c);
  if (ok) ok = co_await put_inline_settings(c);
  co_return ok;
}

// Deletes every version of every object: force_destroy.
Task<bool> empty_bucket(Context& c) {
  for (int last_pages = 0; last_pages < 1000;) {
    Json params = Json::object();
    params["Bucket"] = c.state["id"];
    ApiResult listed = co_await c.call("s3", "ListObjectVersions", params);
    if (!listed) co_return c.fail(listed.error(), "emptying");
    Json objects = versions_of(*listed);
    if (objects.empty()) co_return true;
    if (!flag_at(*listed, "IsTruncated")) ++last_pages;
    std::string bucket = c.text("id");
    bool deleted = co_await delete_objects(c, bucket, std::move(objects), true);
    if (!deleted) co_return false;
  }
  co_return c.fail("emptying", "new objects keep being written to it");
}

Task<bool> remove(Context& c) {
  Json params = Json::object();
  params["Bucket"] = c.state["id"];
  ApiResult done = co_await call_while(c, "s3", "DeleteBucket", params, "OperationAborted");
  if (!done && is_code(done.error(), {"BucketNotEmpty"}) && flag_at(c.prior, "force_destroy")) {
    bool emptied = co_await empty_bucket(c);
    if (!emptied) co_return false;
    done = co_await c.call("s3", "DeleteBucket", params);
  }
  if (!done && !is_code(done.error(), {"NoSuchBucket"})) co_return c.fail(done.error(), "deleting");
  co_return true;
}

// Ours, by the name, and made since the intent was written.
Task<bool> recover(Context& c) {
  std::string name = name_or_generated(c, "bucket", "bucket_prefix", "terraform-");
  Json params = Json::object();
  ApiResult listed = co_await c.backend.batches().share("s3", "ListBuckets", params, c.region);
  if (!listed) co_return c.fail(listed.error(), "looking for");
  for (const Json& bucket : listed->value("Buckets", Json::array())) {
    if (text_at(bucket, "Name") == name && made_since(c, text_at(bucket, "CreationDate"))) {
      c.state["id"] = name;
      c.state["bucket"] = name;
    }
  }
  if (c.state["id"].is_null()) co_return true;
  c.state["acl"] = nullptr;  // it can't be read back, so the next apply writes it
  bool ok = co_await read_first_settings(c);
  co_return ok;
}

void plan_website(const Json&, const Json& prior, Json& planned, std::vector<std::string>& unknown,
                  std::vector<std::string>&) {
  if (prior.is_object() && prior["website"].empty() && !planned["website"].empty())
    unknown.insert(unknown.end(), {"website_domain", "website_endpoint"});
}

}  // namespace

ResourceType s3_bucket() {
  ResourceType type(HeldData{"the bucket"});
  type.name = "aws_s3_bucket";
  type.table = kTable;
  type.service = "s3";
  type.title = "S3 Bucket";
  type.argument_calls = inline_setting_calls();
  type.plan = plan_website;
  type.tags = TagStyle::kS3Bucket;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.import = read_first_settings;
  type.reads = "s3:GetBucketAcl s3:GetBucketEncryption s3:GetBucketTagging s3:GetBucketVersioning s3:ListBuckets";
  type.changes =
      "s3:CreateBucket s3:DeleteBucket s3:DeleteBucketTagging s3:DeleteObjects s3:ListObjectVersions "
      "s3:PutBucketTagging s3:PutObjectLegalHold";
  return type;
}

}  // namespace terrace::aws::types::aws_s3_bucket
