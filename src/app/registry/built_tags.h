// The tags of the images that `terrace apps deploy` builds. They tell those from the user's own, and when each was
// last built.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "base/clock.h"
#include "records/apps/apps.h"

namespace terrace::inline app {

// Returns "terrace-20270131T235959Z-web".
std::string built_tag(Duration now, const std::string& service);

// Add the digests and the built tags that occur in a text or a version.
void add_image_names(const std::string& text, std::set<std::string>& names);
void add_image_names(const AppVersion& version, std::set<std::string>& names);

// Returns the built tags to delete, from ECR's imageDetails. ECR deletes an image with its last tag. So an image that
// `used` names keeps its newest one, as does an image that was built in the last 30 days.
std::vector<std::string> expired_tags(const nlohmann::json& images, const std::set<std::string>& used, Duration now);

}  // namespace terrace::inline app
