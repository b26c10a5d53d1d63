// The documents by which a deploy learns the digests that tags have now. Only the cluster has the registries' logins.
#pragma once

#include <map>
#include <set>
#include <string>

#include "records/storage/document.h"

namespace terrace::inline records {

// In AppsReport::features, if the swarm leader answers them, and knows DesiredApp::pull.
inline constexpr const char* kDigestsFeature = "image_digests";

struct DigestRequest {
  std::set<std::string> images;
};

struct DigestResponse {
  std::map<std::string, std::string> digests;  // by image; without those that their registry has not served
};

void describe(Fields& fields, DigestRequest& request);
void describe(Fields& fields, DigestResponse& response);

}  // namespace terrace::inline records
