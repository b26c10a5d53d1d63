// An object read from S3. It has a header of its own, so that the agent's decision code needs no AWS client.
#pragma once

#include <string>

namespace terrace::aws {

struct StoredObject {
  std::string body;
  std::string etag;             // with its quotes
  std::string version_id = {};  // empty in a bucket without versions
  std::string modified = {};    // RFC 3339
};

}  // namespace terrace::aws
