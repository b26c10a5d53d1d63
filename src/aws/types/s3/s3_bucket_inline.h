// Settings that are written in the aws_s3_bucket block itself, as before version 4 of hashicorp/aws.
#pragma once

#include <span>

#include "aws/provider/table.h"

namespace terrace::aws::types {

// One argument or block of the bucket, and the S3 document that it maps to.
struct InlineSetting {
  const char* argument;
  const char* put;
  const char* get;                              // empty if it cannot be read back
  Json (*to_request)(const Json& value);        // the members of the put request; grant also needs the owner
  Json (*from_response)(const Json& response);  // gets an empty object for a bucket without the setting
};

// Returns the settings in the order that S3 requires.
std::span<const InlineSetting> inline_settings();

// Writes the configured settings that are new or changed.
Task<bool> put_inline_settings(Context& context);
// Reads only the settings whose state differs from a new bucket's, so that other buckets cost no requests.
Task<bool> read_inline_settings(Context& context);
// Reads the settings that every bucket has, after a create or an import, so that the state matches hashicorp/aws.
Task<bool> read_first_settings(Context& context);
std::vector<ArgumentCalls> inline_setting_calls();

}  // namespace terrace::aws::types
