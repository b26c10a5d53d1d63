#include "cluster/states/state_bucket.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/objects.h"
#include "base/json_fields.h"
#include "cluster/parameters.h"

namespace terrace::cluster {

namespace {

using Json = nlohmann::json;

std::string tls_only(const std::string& partition, const std::string& bucket) {
  const std::string arn = fmt::format("arn:{}:s3:::{}", partition, bucket);
  const Json statement = {{"Sid", "TLSOnly"},
                          {"Effect", "Deny"},
                          {"Principal", "*"},
                          {"Action", "S3:*"},
                          {"Resource", {arn, arn + "/*"}},
                          {"Condition", {{"Bool", {{"aws:SecureTransport", "false"}}}}}};
  return json_text(Json({{"Version", "2012-10-17"}, {"Statement", Json::array({statement})}}));
}

// The parameters of a call that sets one thing of a bucket.
Json setting(const std::string& bucket, const char* member, Json value) {
  return Json::object({{"Bucket", bucket}, {member, std::move(value)}});
}

std::string bucket_parameter(const std::string& cluster) {
  return fmt::format("/{}/state-bucket", cluster);
}

}  // namespace

Task<Result<bool, aws::ApiError>> make_state_bucket(aws::Backend& backend, std::string bucket, std::string cluster) {
  Json place = Json::object({{"Bucket", bucket}});
  if (backend.region() != "us-east-1") place["CreateBucketConfiguration"]["LocationConstraint"] = backend.region();
  const Json access = {{"BlockPublicAcls", true},
                       {"BlockPublicPolicy", true},
                       {"IgnorePublicAcls", true},
                       {"RestrictPublicBuckets", true}};
  Json closed = setting(bucket, "PublicAccessBlockConfiguration", access);
  Json versioned = setting(bucket, "VersioningConfiguration", Json::object({{"Status", "Enabled"}}));
  Json rules;
  rules["Rules"][0]["ApplyServerSideEncryptionByDefault"]["SSEAlgorithm"] = "AES256";
  Json encrypted = setting(bucket, "ServerSideEncryptionConfiguration", std::move(rules));
  Json guarded = setting(bucket, "Policy", tls_only(backend.partition().id, bucket));
  Json tags;
  tags["TagSet"][0] = Json::object({{"Key", "Cluster"}, {"Value", cluster}});
  Json tagged = setting(bucket, "Tagging", std::move(tags));

  aws::ApiResult done = co_await aws::call_s3(backend, "CreateBucket", std::move(place));
  const bool is_new = done.ok();
  if (!is_new && done.error().code != "BucketAlreadyOwnedByYou") co_return Failure<aws::ApiError>{done.error()};
  backend.young().add({"aws_s3_bucket", bucket, "bucket", {}, {bucket}});
  done = co_await aws::call_s3(backend, "PutPublicAccessBlock", std::move(closed));
  if (done) done = co_await aws::call_s3(backend, "PutBucketVersioning", std::move(versioned));
  if (done) done = co_await aws::call_s3(backend, "PutBucketEncryption", std::move(encrypted));
  if (done) done = co_await aws::call_s3(backend, "PutBucketPolicy", std::move(guarded));
  if (done) done = co_await aws::call_s3(backend, "PutBucketTagging", std::move(tagged));
  if (!done) co_return Failure<aws::ApiError>{done.error()};
  co_return is_new;
}

Task<Result<std::optional<StatesMove>, aws::ApiError>> read_states_move(aws::Backend& backend, std::string bucket) {
  std::string key = kStatesMoveKey;
  Result<std::optional<aws::StoredObject>, aws::ApiError> object =
      co_await aws::read_object(backend, std::move(bucket), std::move(key));
  if (!object) co_return Failure<aws::ApiError>{object.error()};
  std::optional<StatesMove> move;
  const Json json = object->has_value() ? checked_json((*object)->body) : Json();
  if (json.is_object()) move = StatesMove{text_at(json, "bucket"), text_at(json, "who"), text_at(json, "time")};
  co_return move;
}

Task<Status<aws::ApiError>> write_states_move(aws::Backend& backend, std::string bucket, StatesMove move) {
  Json json = Json::object();
  json["bucket"] = move.bucket;
  json["who"] = move.who;
  json["time"] = move.time;
  std::string key = kStatesMoveKey;
  std::string body = json_text(json, 2) + "\n";
  Json more = Json::object();
  more["ContentType"] = "application/json";
  Result<std::optional<std::string>, aws::ApiError> written =
      co_await aws::write_object(backend, std::move(bucket), std::move(key), std::move(body), std::move(more));
  if (!written) co_return Failure<aws::ApiError>{written.error()};
  co_return Status<aws::ApiError>{};
}

Task<Result<std::optional<std::string>, aws::ApiError>> read_state_bucket_name(aws::Backend& backend,
                                                                               std::string cluster) {
  std::string name = bucket_parameter(cluster);
  co_return co_await read_parameter(backend, std::move(name));
}

Task<Status<aws::ApiError>> write_state_bucket_name(aws::Backend& backend, std::string cluster, std::string bucket) {
  Result<std::optional<std::string>, aws::ApiError> before = co_await read_state_bucket_name(backend, cluster);
  if (!before) co_return Failure<aws::ApiError>{before.error()};
  std::string name = bucket_parameter(cluster);
  std::string description = "The bucket with the states of cluster " + cluster;
  Result<uint64_t, aws::ApiError> written = co_await write_parameter(
      backend, std::move(name), std::move(bucket), std::move(description), cluster, before->has_value());
  if (!written) co_return Failure<aws::ApiError>{written.error()};
  co_return Status<aws::ApiError>{};
}

}  // namespace terrace::cluster
