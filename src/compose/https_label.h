// The label that makes a service public: "HOST:PORT", or several with commas.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace terrace::compose {

inline constexpr const char* kHttpsLabel = "terrace.https";  // under `deploy`
inline constexpr const char* kHttpsNetwork = "https";  // joined by an application's public services and the proxies

struct PublicHost {
  std::string name;  // in lower case
  int port = 0;      // of the container
};

// The error is a sentence without its period.
Result<std::vector<PublicHost>, std::string> parse_https_label(const std::string& text);

// Returns whether the text is a domain name in lower case. Only such names are written into HAProxy's configuration.
bool is_host_name(std::string_view text);

}  // namespace terrace::compose
