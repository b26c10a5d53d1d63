// The label that makes a service public: "HOST:PORT" or "HOST/PATH:PORT", or several with commas. A HOST may be a
// wildcard, "*.DOMAIN", which stands for one label, as in a certificate.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace terrace::compose {

inline constexpr const char* kHttpsLabel = "terrace.https";              // under `deploy`
inline constexpr const char* kRedirectLabel = "terrace.https.redirect";  // hosts that redirect to the service's first
inline constexpr const char* kHttpsTimeoutLabel = "terrace.https.timeout";  // for a response, and of a quiet WebSocket
inline constexpr const char* kCompressLabel = "terrace.https.compress";     // "false" turns it off
// In a stored version, this has the wildcards of kHttpsLabel. A swarm leader of 0.4.0 then still finds the exact hosts.
inline constexpr const char* kWildcardsLabel = "terrace.https.wildcards";
// These two make the service's hosts private. The swarm leader replaces the password's secret:// with a salted hash.
inline constexpr const char* kPasswordLabel = "terrace.https.password";
inline constexpr const char* kAllowLabel = "terrace.https.allow";  // CIDR blocks
inline constexpr const char* kOpenLabel = "terrace.https.open";    // the project's other guards need not hold
// Begins the stored kHttpsLabel of a private service. A swarm leader of 0.4.0 then finds no host in it.
inline constexpr std::string_view kPrivateMark = "private,";
inline constexpr const char* kHttpsNetwork = "https";  // joined by an application's public services and the proxies

// Advice for a program that listens on the address of its host name. A task has one for each of its networks.
inline constexpr const char* kListenEverywhere =
    "Make the program listen on all addresses. For Next.js, set HOSTNAME: 0.0.0.0 under environment";

// Returns whether a port is the usual one of SSH, mail, a database, a cache or a queue.
bool is_port_of_other_protocol(int port);

struct PublicHost {
  std::string name;  // "HOST" in lower case, or "HOST/PATH"
  int port = 0;      // of the container
};

// The error is a sentence without its period.
Result<std::vector<PublicHost>, std::string> parse_https_label(const std::string& text);

Result<std::vector<std::string>, std::string> parse_redirect_label(const std::string& text);
Result<std::vector<std::string>, std::string> parse_allow_label(const std::string& text);

// Returns the host of "HOST" or "HOST/PATH".
inline std::string host_part(const std::string& name) {
  return name.substr(0, name.find('/'));
}

inline bool is_wildcard(const std::string& name) {
  return name.starts_with("*.");
}

// Returns whether the text is a valid "HOST" or "HOST/PATH". Only such names are written into HAProxy's configuration.
bool is_route_name(const std::string& text);
// Returns whether the text is a domain name in lower case, without a wildcard.
bool is_host_name(std::string_view text);

}  // namespace terrace::compose
