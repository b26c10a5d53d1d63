// Converts the settings of an aws_s3_bucket block to S3's documents, and back.
#include <fmt/format.h>

#include "aws/provider/unset.h"
#include "aws/types/common.h"
#include "aws/types/s3/s3_bucket_inline.h"

namespace terrace::aws::types {

namespace bucket_documents {

namespace {

// An argument and its member in the API. With `inside` it is a block: a list in the state, and an object in the API
// unless `is_many`.
struct Field {
  const char* argument;
  const char* member;
  std::vector<Field> inside = {};
  bool is_many = false;
};
using Fields = std::vector<Field>;

Json sent(const Fields& fields, const Json& block) {
  Json object = Json::object();
  for (const Field& field : fields) {
    const Json value = block.is_object() ? block.value(field.argument, Json()) : Json();
    if (field.inside.empty()) {
      if (!is_unset(value))
        object[field.member] =
            std::string_view(field.member) == "Date" ? Json(text_at(block, "date") + "T00:00:00Z") : value;
      continue;
    }
    for (const Json& each : value) {
      if (field.is_many)
        object[field.member].push_back(sent(field.inside, each));
      else
        object[field.member] = sent(field.inside, each);
    }
  }
  return object;
}

Json taken(const Fields& fields, const Json& object) {
  Json block = Json::object();
  for (const Field& field : fields) {
    const Json value = object.is_object() ? object.value(field.member, Json()) : Json();
    if (field.inside.empty()) {
      block[field.argument] =
          std::string_view(field.member) == "Date" ? Json(text_at(object, "Date").substr(0, 10)) : value;
      continue;
    }
    block[field.argument] = Json::array();
    for (const Json& each : value.is_object() ? one_block(value) : value)
      block[field.argument].push_back(taken(field.inside, each));
  }
  return block;
}

// A setting that `field` describes completely.
template <Field (*field)()>
Json whole_request(const Json& value) {
  return sent({field()}, one_member("", value));
}
template <Field (*field)()>
Json whole_response(const Json& response) {
  return taken({field()}, response)[""];
}

Field cors() {
  return {"",
          "CORSRules",
          {{"allowed_headers", "AllowedHeaders"},
           {"allowed_methods", "AllowedMethods"},
           {"allowed_origins", "AllowedOrigins"},
           {"expose_headers", "ExposeHeaders"},
           {"max_age_seconds", "MaxAgeSeconds"}},
          true};
}

Field encryption() {
  const Field choice = {"apply_server_side_encryption_by_default",
                        "ApplyServerSideEncryptionByDefault",
                        {{"kms_master_key_id", "KMSMasterKeyID"}, {"sse_algorithm", "SSEAlgorithm"}}};
  return {"",
          "ServerSideEncryptionConfiguration",
          {{"rule", "Rules", {{"bucket_key_enabled", "BucketKeyEnabled"}, choice}, true}}};
}

Field logging() {
  return {"", "LoggingEnabled", {{"target_bucket", "TargetBucket"}, {"target_prefix", "TargetPrefix"}}};
}

Json logging_request(const Json& value) {
  Json status = whole_request<logging>(value);
  status["LoggingEnabled"]["TargetPrefix"] = text_at(value[0], "target_prefix");
  return one_member("BucketLoggingStatus", std::move(status));
}

Field object_lock() {
  const Field retention = {
      "default_retention", "DefaultRetention", {{"days", "Days"}, {"mode", "Mode"}, {"years", "Years"}}};
  return {"", "ObjectLockConfiguration", {{"object_lock_enabled", "ObjectLockEnabled"}, {"rule", "Rule", {retention}}}};
}

Json versioning_request(const Json& value) {
  Json document = one_member("Status", flag_at(value[0], "enabled") ? "Enabled" : "Suspended");
  if (flag_at(value[0], "mfa_delete")) document["MFADelete"] = "Enabled";
  return one_member("VersioningConfiguration", std::move(document));
}

Json versioning_response(const Json& response) {
  return one_block({{"enabled", text_at(response, "Status") == "Enabled"},
                    {"mfa_delete", text_at(response, "MFADelete") == "Enabled"}});
}

Fields grantee() {
  return {{"id", "ID"}, {"type", "Type"}, {"uri", "URI"}};
}

Json grants_request(const Json& value) {
  Json grants = Json::array();
  for (const Json& grant : value) {
    for (const Json& permission : list_at(grant, "permissions"))
      grants.push_back({{"Grantee", sent(grantee(), grant)}, {"Permission", permission}});
  }
  return one_member("AccessControlPolicy", one_member("Grants", std::move(grants)));
}

Json grants_response(const Json& response) {
  std::map<Json, Json> permissions;
  for (const Json& grant : list_at(response, "Grants"))
    permissions[taken(grantee(), object_at(grant, "Grantee"))].push_back(text_at(grant, "Permission"));
  Json grants = Json::array();
  for (const auto& [who, allowed] : permissions) {
    grants.push_back(who);
    grants.back()["permissions"] = allowed;
  }
  return grants;
}

Json website_request(const Json& value) {
  Json site = Json::object();
  if (const std::string index = text_at(value[0], "index_document"); !index.empty())
    site["IndexDocument"]["Suffix"] = index;
  if (const std::string error = text_at(value[0], "error_document"); !error.empty())
    site["ErrorDocument"]["Key"] = error;
  if (const std::string to = text_at(value[0], "redirect_all_requests_to"); !to.empty()) {
    const std::size_t scheme = to.find("://");
    site["RedirectAllRequestsTo"]["HostName"] = scheme == std::string::npos ? to : to.substr(scheme + 3);
    if (scheme != std::string::npos) site["RedirectAllRequestsTo"]["Protocol"] = to.substr(0, scheme);
  }
  if (Json rules = checked_json(text_at(value[0], "routing_rules")); rules.is_array())
    site["RoutingRules"] = std::move(rules);
  return one_member("WebsiteConfiguration", std::move(site));
}

Json website_response(const Json& response) {
  if (response.empty()) return Json::array();
  const Json &redirect = object_at(response, "RedirectAllRequestsTo"), &rules = list_at(response, "RoutingRules");
  const std::string protocol = text_at(redirect, "Protocol");
  return one_block(
      {{"index_document", text_at(object_at(response, "IndexDocument"), "Suffix")},
       {"error_document", text_at(object_at(response, "ErrorDocument"), "Key")},
       {"redirect_all_requests_to", (protocol.empty() ? "" : protocol + "://") + text_at(redirect, "HostName")},
       {"routing_rules", rules.empty() ? "" : json_text(rules)}});
}

// Builds the filter for a block with `prefix` and `tags`.
Json filter_request(const Json& block) {
  Json filter = one_member("Prefix", text_at(block, "prefix"));
  if (object_at(block, "tags").empty()) return filter;
  filter["Tags"] = named_tags(block["tags"], "Key", "Value");
  return one_member("And", std::move(filter));
}

Json filter_response(const Json& filter) {
  const Json& parts = filter.contains("And") ? filter["And"] : filter;
  const Json tags = parts.contains("Tag") ? one_block(parts["Tag"]) : list_at(parts, "Tags");
  return {{"prefix", text_at(parts, "Prefix")}, {"tags", tags_of(tags, "Key", "Value")}};
}

Fields lifecycle_rule() {
  return {{"id", "ID"},
          {"expiration",
           "Expiration",
           {{"date", "Date"}, {"days", "Days"}, {"expired_object_delete_marker", "ExpiredObjectDeleteMarker"}}},
          {"noncurrent_version_expiration", "NoncurrentVersionExpiration", {{"days", "NoncurrentDays"}}},
          {"noncurrent_version_transition",
           "NoncurrentVersionTransitions",
           {{"days", "NoncurrentDays"}, {"storage_class", "StorageClass"}},
           true},
          {"transition", "Transitions", {{"date", "Date"}, {"days", "Days"}, {"storage_class", "StorageClass"}}, true}};
}

// A transition may be due after 0 days.
void fill_days(Json& rule, const char* transitions, const char* days) {
  if (!rule.contains(transitions)) return;
  for (Json& each : rule[transitions]) {
    if (!each.contains("Date")) each.emplace(days, 0);
  }
}

Json lifecycle_request(const Json& value) {
  Json rules = Json::array();
  for (const Json& block : value) {
    Json rule = sent(lifecycle_rule(), block);
    rule.emplace("ID", fmt::format("tf-s3-lifecycle-{}-{:08x}", rules.size() + 1, crc32_of(json_text(block))));
    rule["Status"] = flag_at(block, "enabled") ? "Enabled" : "Disabled";
    rule["Filter"] = filter_request(block);
    if (const uint64_t days = number_at(block, "abort_incomplete_multipart_upload_days"); days > 0)
      rule["AbortIncompleteMultipartUpload"]["DaysAfterInitiation"] = days;
    fill_days(rule, "Transitions", "Days");
    fill_days(rule, "NoncurrentVersionTransitions", "NoncurrentDays");
    rules.push_back(std::move(rule));
  }
  return one_member("LifecycleConfiguration", one_member("Rules", std::move(rules)));
}

Json lifecycle_response(const Json& response) {
  Json blocks = Json::array();
  for (const Json& rule : list_at(response, "Rules")) {
    Json block = taken(lifecycle_rule(), rule);
    block.update(filter_response(rule.contains("Filter") ? rule["Filter"] : rule));
    block["enabled"] = text_at(rule, "Status") == "Enabled";
    block["abort_incomplete_multipart_upload_days"] =
        number_at(object_at(rule, "AbortIncompleteMultipartUpload"), "DaysAfterInitiation");
    blocks.push_back(std::move(block));
  }
  return blocks;
}

Fields replication_rule() {
  const Fields destination = {{"account_id", "Account"},
                              {"bucket", "Bucket"},
                              {"storage_class", "StorageClass"},
                              {"access_control_translation", "AccessControlTranslation", {{"owner", "Owner"}}}};
  return {{"id", "ID"},
          {"prefix", "Prefix"},
          {"priority", "Priority"},
          {"status", "Status"},
          {"destination", "Destination", destination}};
}

// A block of a destination that has a status and minutes.
struct Timed {
  const char* argument;
  const char* member;
  const char* time;
};
constexpr Timed kTimed[] = {{"metrics", "Metrics", "EventThreshold"}, {"replication_time", "ReplicationTime", "Time"}};

Json replication_request(const Json& value) {
  Json rules = Json::array();
  for (const Json& block : list_at(value[0], "rules")) {
    Json rule = sent(replication_rule(), block);
    const Json destination = first_block(block, "destination");
    if (const std::string key = text_at(destination, "replica_kms_key_id"); !key.empty())
      rule["Destination"]["EncryptionConfiguration"]["ReplicaKmsKeyID"] = key;
    for (const Timed& timed : kTimed) {
      for (const Json& configured : list_at(destination, timed.argument))
        rule["Destination"][timed.member] = {{"Status", text_at(configured, "status")},
                                             {timed.time, one_member("Minutes", number_at(configured, "minutes"))}};
    }
    const Json criteria = first_block(block, "source_selection_criteria");
    for (const Json& kms : list_at(criteria, "sse_kms_encrypted_objects"))
      rule["SourceSelectionCriteria"]["SseKmsEncryptedObjects"]["Status"] =
          flag_at(kms, "enabled") ? "Enabled" : "Disabled";
    // S3 has two forms of rules: with a prefix, or with a filter, a priority and a delete marker setting.
    if (list_at(block, "filter").empty()) {
      rule.erase("Priority");
      rule["Prefix"] = text_at(block, "prefix");
    } else {
      rule.erase("Prefix");
      rule["Filter"] = filter_request(block["filter"][0]);
      rule["Priority"] = number_at(block, "priority");
      rule["DeleteMarkerReplication"]["Status"] =
          text_at(block, "delete_marker_replication_status").empty() ? "Disabled" : "Enabled";
    }
    rules.push_back(std::move(rule));
  }
  return one_member("ReplicationConfiguration", {{"Role", text_at(value[0], "role")}, {"Rules", std::move(rules)}});
}

Json replication_response(const Json& response) {
  const Json& document = object_at(response, "ReplicationConfiguration");
  if (document.empty()) return Json::array();
  Json blocks = Json::array();
  for (const Json& rule : list_at(document, "Rules")) {
    Json block = taken(replication_rule(), rule);
    const Json& to = object_at(rule, "Destination");
    Json& destination = block["destination"][0];
    destination["replica_kms_key_id"] = text_at(object_at(to, "EncryptionConfiguration"), "ReplicaKmsKeyID");
    for (const Timed& timed : kTimed) {
      if (const Json& reported = object_at(to, timed.member); !reported.empty())
        destination[timed.argument] = one_block({{"status", text_at(reported, "Status")},
                                                 {"minutes", number_at(object_at(reported, timed.time), "Minutes")}});
    }
    if (const Json& kms = object_at(object_at(rule, "SourceSelectionCriteria"), "SseKmsEncryptedObjects"); !kms.empty())
      block["source_selection_criteria"] = one_block(one_member(
          "sse_kms_encrypted_objects", one_block(one_member("enabled", text_at(kms, "Status") == "Enabled"))));
    if (rule.contains("Filter")) {
      block["filter"] = one_block(filter_response(rule["Filter"]));
      if (text_at(object_at(rule, "DeleteMarkerReplication"), "Status") == "Enabled")
        block["delete_marker_replication_status"] = "Enabled";
    }
    blocks.push_back(std::move(block));
  }
  return one_block({{"role", text_at(document, "Role")}, {"rules", std::move(blocks)}});
}

constexpr InlineSetting kSettings[] = {
    {"versioning", "PutBucketVersioning", "GetBucketVersioning", versioning_request, versioning_response},
    {"acceleration_status", "PutBucketAccelerateConfiguration", "GetBucketAccelerateConfiguration",
     [](const Json& value) { return one_member("AccelerateConfiguration", one_member("Status", value)); },
     [](const Json& response) { return Json(text_at(response, "Status")); }},
    {"acl", "PutBucketAcl", "", [](const Json& value) { return one_member("ACL", value); }, nullptr},
    {"cors_rule", "PutBucketCors", "GetBucketCors",
     [](const Json& value) { return one_member("CORSConfiguration", whole_request<cors>(value)); },
     whole_response<cors>},
    {"grant", "PutBucketAcl", "GetBucketAcl", grants_request, grants_response},
    {"lifecycle_rule", "PutBucketLifecycleConfiguration", "GetBucketLifecycleConfiguration", lifecycle_request,
     lifecycle_response},
    {"logging", "PutBucketLogging", "GetBucketLogging", logging_request, whole_response<logging>},
    {"object_lock_configuration", "PutObjectLockConfiguration", "GetObjectLockConfiguration",
     whole_request<object_lock>, whole_response<object_lock>},
    {"replication_configuration", "PutBucketReplication", "GetBucketReplication", replication_request,
     replication_response},
    {"request_payer", "PutBucketRequestPayment", "GetBucketRequestPayment",
     [](const Json& value) { return one_member("RequestPaymentConfiguration", one_member("Payer", value)); },
     [](const Json& response) { return Json(text_at(response, "Payer")); }},
    {"server_side_encryption_configuration", "PutBucketEncryption", "GetBucketEncryption", whole_request<encryption>,
     whole_response<encryption>},
    {"website", "PutBucketWebsite", "GetBucketWebsite", website_request, website_response},
    // The policy comes last, because it may deny the other requests.
    {"policy", "PutBucketPolicy", "GetBucketPolicy", [](const Json& value) { return one_member("Policy", value); },
     [](const Json& response) { return Json(text_at(response, "Policy")); }},
};

}  // namespace

}  // namespace bucket_documents

std::span<const InlineSetting> inline_settings() {
  return bucket_documents::kSettings;
}

}  // namespace terrace::aws::types
