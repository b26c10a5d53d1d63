// Parses URLs as libcurl does, for code that follows redirects.
#pragma once

#include <string>

namespace terrace {

// Resolves the URL `address`, which may be relative, against `base`.
std::string resolve_url(const std::string& base, const std::string& address);
// Returns "https://host:port", or an empty string for an invalid URL.
std::string origin_of(const std::string& url);

}  // namespace terrace
