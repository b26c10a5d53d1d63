#include "aws/types/s3/s3.h"

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include "aws/timestamp.h"

namespace terrace::aws::types {

namespace {

// Returns S3's errors about the versions that it kept.
Task<ApiResult> send_delete(Context& context, std::string bucket, Json objects, bool bypass_governance) {
  Json params = one_member("Bucket", std::move(bucket));
  params["Delete"] = one_member("Objects", std::move(objects));
  params["Delete"]["Quiet"] = true;
  if (bypass_governance) params["BypassGovernanceRetention"] = true;
  ApiResult done = co_await context.call("s3", "DeleteObjects", std::move(params));
  Json kept = Json::array();
  if (!done && is_code(done.error(), {"NoSuchBucket"})) co_return kept;
  if (!done) co_return done;
  for (const Json& error : done->value("Errors", Json::array())) {
    const std::string code = text_at(error, "Code");
    if (code != "NoSuchKey" && code != "NoSuchVersion") kept.push_back(error);
  }
  co_return kept;
}

// Returns those of `objects` that `errors` name with AccessDenied, which is how S3 reports a lock.
Json denied_versions(const Json& objects, const Json& errors) {
  Json denied = Json::array();
  for (const Json& object : objects) {
    const auto names_it = [&](const Json& error) {
      return text_at(error, "Code") == "AccessDenied" && text_at(error, "Key") == text_at(object, "Key") &&
             (!error.contains("VersionId") || text_at(error, "VersionId") == text_at(object, "VersionId"));
    };
    if (std::any_of(errors.begin(), errors.end(), names_it)) denied.push_back(object);
  }
  return denied;
}

// A failure is not reported here: the delete that follows names the versions that stay.
Task<void> lift_legal_holds(Context& context, std::string bucket, Json objects) {
  for (Json& params : objects) {
    params["Bucket"] = bucket;
    params["LegalHold"] = one_member("Status", "OFF");
    co_await context.call("s3", "PutObjectLegalHold", std::move(params));
  }
}

}  // namespace

bool made_since(const Context& context, const std::string& created) {
  constexpr Duration kClockDifference = std::chrono::minutes(5);
  std::optional<Duration> moment = parse_timestamp(created);
  return !moment || *moment + kClockDifference >= std::chrono::seconds(context.intent_time_s);
}

Json versions_of(const Json& listing, const std::string* key) {
  Json objects = Json::array();
  for (const char* kind : {"Versions", "DeleteMarkers"}) {
    for (const Json& version : listing.value(kind, Json::array())) {
      if (key != nullptr && text_at(version, "Key") != *key) continue;
      Json one = Json::object();
      one["Key"] = version["Key"];
      if (version.contains("VersionId")) one["VersionId"] = version["VersionId"];
      objects.push_back(std::move(one));
    }
  }
  return objects;
}

Task<bool> delete_objects(Context& context, std::string bucket, Json objects, bool force) {
  if (objects.empty()) co_return true;
  ApiResult kept = co_await send_delete(context, bucket, objects, false);
  if (!kept) co_return context.fail(kept.error(), "deleting objects of");
  // S3 refuses the bypass in a bucket without Object Lock, so it is asked for only after a refusal.
  for (const bool lifts_holds : {false, true}) {
    Json locked = denied_versions(objects, *kept);
    if (!force || locked.empty()) break;
    if (lifts_holds) co_await lift_legal_holds(context, bucket, locked);
    ApiResult still_kept = co_await send_delete(context, bucket, std::move(locked), true);
    if (!still_kept) break;
    kept = std::move(still_kept);
  }
  if (kept->empty()) co_return true;
  const Json& first = kept->front();
  co_return context.fail("deleting objects of",
                         fmt::format("S3 did not delete {} of the objects in {}. The first is {}: {}: {}", kept->size(),
                                     bucket, text_at(first, "Key"), text_at(first, "Code"), text_at(first, "Message")));
}

// Route 53's hosted zones of S3's website endpoints, by region (docs.aws.amazon.com/general/latest/gr/s3.html).
std::string website_zone(const std::string& region) {
  static const std::map<std::string, std::string> kZones = {
      {"us-east-1", "Z3AQBSTGFYJSTF"},      {"us-east-2", "Z2O1EMRO9K5GLX"},
      {"us-west-1", "Z2F56UZL2M1ACD"},      {"us-west-2", "Z3BJ6K6RIION7M"},
      {"af-south-1", "Z83WF9RJE8B12"},      {"ap-east-1", "ZNB98KWMFR0R6"},
      {"ap-south-1", "Z11RGJOFQNVJUP"},     {"ap-northeast-3", "Z2YQB5RD63NC85"},
      {"ap-northeast-2", "Z3W03O7B5YMIYP"}, {"ap-southeast-1", "Z3O0J2DXBE1FTB"},
      {"ap-southeast-2", "Z1WCIGYICN2BYD"}, {"ap-northeast-1", "Z2M4EHUR26P7ZW"},
      {"ca-central-1", "Z1QDHH18159H29"},   {"eu-central-1", "Z21DNDUVLTQW6Q"},
      {"eu-west-1", "Z1BKCTXD74EZPE"},      {"eu-west-2", "Z3GKZC51ZF0DB4"},
      {"eu-south-1", "Z30OZKI7KPW7MI"},     {"eu-west-3", "Z3R1K369G5AVDG"},
      {"eu-north-1", "Z3BAZG2TWCNX0D"},     {"me-south-1", "Z1MPMWCPA7YB62"},
      {"sa-east-1", "Z7KQH4QJS55SO"},       {"us-gov-east-1", "Z2NIFVYYW2VKV1"},
      {"us-gov-west-1", "Z31GFT0UA1I2HV"},  {"ap-southeast-3", "Z01846753K324LI26A3VV"}};
  auto found = kZones.find(region);
  return found == kZones.end() ? std::string() : found->second;
}

// The endpoint of websites: with a dash before the region in the oldest regions, with a dot in the others.
std::string website_domain(const Context& c) {
  static constexpr const char* kOldest[] = {"us-east-1",      "us-west-1",      "us-west-2",
                                            "ap-southeast-1", "ap-southeast-2", "ap-northeast-1",
                                            "eu-west-1",      "sa-east-1",      "us-gov-west-1"};
  bool old = std::find(std::begin(kOldest), std::end(kOldest), c.region) != std::end(kOldest);
  return std::string("s3-website") + (old ? "-" : ".") + c.region + "." + c.backend.partition().dns_suffix;
}

}  // namespace terrace::aws::types
