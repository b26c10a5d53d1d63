// The address of a module in an S3 bucket
// (https://developer.hashicorp.com/terraform/language/modules/sources#s3-bucket).
#pragma once

#include <string>

#include "base/result.h"

namespace terrace::config {

struct BucketSource {
  std::string endpoint;  // of a service other than AWS; empty for AWS
  std::string region;
  std::string profile;  // empty for the default credentials
  std::string bucket;
  std::string key;      // the archive's key, or the prefix of the module's files
  std::string version;  // the archive's version; empty for the latest
};

// Normalizes "BUCKET.s3.amazonaws.com/KEY" and similar addresses without a scheme to the URL that Terraform records.
// Returns an empty string for other addresses.
std::string bucket_url(const std::string& address);

// Parses a URL without the "s3::" prefix. The error is a full sentence.
Result<BucketSource, std::string> parse_bucket_source(const std::string& url);

}  // namespace terrace::config
