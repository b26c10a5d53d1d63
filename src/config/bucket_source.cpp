#include "config/bucket_source.h"

#include <re2/re2.h>

#include <optional>

#include "base/encoding.h"
#include "base/text.h"

namespace terrace::config {

namespace {

// A host of S3 at AWS: [BUCKET.]s3[-REGION|.REGION].amazonaws.com[.cn]
struct AwsHost {
  std::string bucket;
  std::string service;  // the host without the bucket
  std::string region;
};

std::optional<AwsHost> aws_host(const std::string& host) {
  static const RE2 kHost(R"((?:(.+)\.)?(s3(?:[-.]([a-z]+(?:-[a-z]+)+-\d+))?\.amazonaws\.com(?:\.cn)?))");
  AwsHost found;
  if (!RE2::FullMatch(host, kHost, &found.bucket, &found.service, &found.region)) return std::nullopt;
  return found;
}

}  // namespace

std::string bucket_url(const std::string& address) {
  const std::size_t slash = address.find('/');
  const std::optional<AwsHost> host = slash == std::string::npos ? std::nullopt : aws_host(address.substr(0, slash));
  if (!host) return {};
  return "https://" + host->service + (host->bucket.empty() ? "" : "/" + host->bucket) + address.substr(slash);
}

Result<BucketSource, std::string> parse_bucket_source(const std::string& url) {
  static const RE2 kUrl(R"((https?://)([^/?@]+)/([^?]*)(?:\?(.*))?)");
  const std::string expected =
      "An S3 source must name a bucket and a key, as in s3::https://s3.eu-west-1.amazonaws.com/BUCKET/vpc.zip.";
  std::string scheme;
  std::string host;
  std::string path;
  std::string query;
  if (!RE2::FullMatch(url, kUrl, &scheme, &host, &path, &query)) return Failure{expected};
  BucketSource source;
  if (const std::optional<AwsHost> known = aws_host(ascii_lower(host))) {
    source.bucket = known->bucket;
    source.region = known->region;
  } else {
    source.endpoint = scheme + host;
  }
  source.key = percent_decode(path);
  if (source.bucket.empty()) {
    source.bucket = source.key.substr(0, source.key.find('/'));
    source.key.erase(0, source.bucket.size() + 1);
  }
  if (source.bucket.empty() || source.key.empty()) return Failure{expected};
  for (const std::string& parameter : split(query, '&')) {
    const std::string name = parameter.substr(0, parameter.find('='));
    const std::string value = percent_decode(parameter.substr(std::min(name.size() + 1, parameter.size())));
    if (name == "version") source.version = value;
    if (name == "region") source.region = value;
    if (name == "aws_profile") source.profile = value;
    if (name.starts_with("aws_access_"))
      return Failure{
          std::string("An S3 source can't contain credentials, because it is logged and stored. Set them in the "
                      "environment, or name a profile with ?aws_profile=NAME.")};
  }
  if (source.region.empty()) source.region = "us-east-1";
  return source;
}

}  // namespace terrace::config
