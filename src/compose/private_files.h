// Decides which files may leave the operator's machine, and by which way.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace terrace::compose {

// From the least to the most private.
enum class Privacy : uint8_t {
  kNone,
  kIgnored,  // by git
  kPasswords,
  kPrivateKey,
  kOfCluster,  // a key, the passphrase or a state of a cluster directory
};

enum class WayOut : uint8_t {
  kMount,
  kConfig,
  kBuildContext,
  kOther,  // a secret, a build's secret or SSH key, an env file, a page, a folder for a volume
};

struct PrivateFile {
  std::string path;  // as the user would write it
  Privacy privacy = Privacy::kNone;
};

// Returns what a file's name and content tell.
Privacy privacy_of(const std::string& path, const std::string& text);

// Throws AppProblem if a file must not leave that way. `user` begins its message, as in "web mounts", and
// `remedy` ends it. Otherwise returns the files to warn of, as in "./a, which git ignores", or an empty string.
std::string judge_files(WayOut way, const std::vector<PrivateFile>& files, const std::string& user,
                        const std::string& remedy);

}  // namespace terrace::compose
