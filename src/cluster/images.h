// Images of Flatcar Container Linux and Fedora CoreOS on EC2. image asks for the newest; the platform's node-group
// module asks in the same words.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "aws/provider/backend.h"
#include "base/architecture.h"

namespace terrace::cluster {

struct Image {
  std::string id;
  std::string name;     // "Flatcar-stable-3975.2.0-hvm"
  std::string created;  // RFC 3339
};

// What cluster.tfvars calls `os`.
struct OperatingSystem {
  std::string key;      // "flatcar"
  std::string name;     // "Flatcar Container Linux"
  std::string account;  // that its images are published from
  std::vector<std::string> channels;
};
// The one of that key; nullptr for none.
const OperatingSystem* find_operating_system(const std::string& key);

// Returns a sentence if the image's name has a release that is known to be bad, or else an empty string.
std::string fault_of_image(const std::string& name);

// The newest HVM image of a channel in the client's region, or the one of `release`; nothing where there is none. An
// image that is known to be bad comes after all others.
Task<Result<std::optional<Image>, aws::ApiError>> newest_image(aws::Backend& backend, const OperatingSystem& system,
                                                               std::string channel, Architecture architecture,
                                                               std::string release = "");

// Those of the images that are still published, by id. One that its publisher withdrew launches nothing any more.
Task<Result<std::map<std::string, Image>, aws::ApiError>> published_images(aws::Backend& backend,
                                                                           std::set<std::string> ids);

}  // namespace terrace::cluster
