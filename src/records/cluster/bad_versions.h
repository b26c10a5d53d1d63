// The versions of Docker and of the nodes' systems that are known to be bad. platform/modules/node-group/image.tf lists
// the same releases.
#pragma once

#include <string>

namespace terrace::inline records {

// Returns a sentence about the version's fault, or an empty string. `product` is "Docker", or NodeVersions::os.
std::string known_fault(const std::string& product, const std::string& version);

namespace problem_code {
inline constexpr const char* kUpdateRefused = "update_refused";  // the waiting release is bad, and stays out
}  // namespace problem_code

}  // namespace terrace::inline records
