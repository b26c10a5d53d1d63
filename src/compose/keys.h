// The keys of a Compose file: the form of each value, and whether swarm mode can use it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace terrace::compose {

enum class Form : uint8_t {
  kAny,  // neither checked nor interpolated
  kText,
  kFlag,
  kInteger,
  kCount,  // an integer that is not negative
  kRatio,
  kCpus,
  kDuration,
  kBytes,
  kMode,     // of a file
  kPath,     // in the application's folder
  kCommand,  // a list of words, or a line that is split into them
  kTest,     // of a health check
  kTexts,    // a list, or one text
  kPaths,
  kHosts,    // extra_hosts
  kPairs,    // a mapping, or a list of NAME=VALUE
  kMapping,  // of the child keys
  kNamed,    // such mappings under names that the user chooses
  kList,     // a list of such mappings
};

enum class Support : uint8_t {
  kUsed,      // passed to Docker, or translated for it
  kIgnored,   // dropped with a warning
  kHarmless,  // the same, but the tasks run as they would with it
  kRefused,
};

struct Key {
  std::string name;
  Form form = Form::kAny;
  Support support = Support::kUsed;
  std::string reason;                // why it is refused
  std::vector<std::string> choices;  // the valid values, if they are few
  std::string short_for;             // the child key that a scalar stands for
  std::map<std::string, Key> children;

  const Key* child(const std::string& child_name) const;
};

// Returns the key whose children are the top-level keys.
const Key& compose_keys();

}  // namespace terrace::compose
