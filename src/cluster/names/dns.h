// Looks names up in the public DNS, as ACM and clients will.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "aws/provider/backend.h"
#include "base/result.h"

namespace terrace::cluster {

enum class DnsType : uint16_t { kA = 1, kNs = 2, kCname = 5, kCaa = 257 };

// Names are as from plain_name(). A CAA record is "TAG VALUE". There are none if the name does not exist.
using DnsValues = Result<std::set<std::string>, std::string>;
using Resolver = std::function<DnsValues(const std::string& name, DnsType type)>;

// Returns a name in lower case, without its last dot, and with "*" for Route 53's "\052".
std::string plain_name(std::string_view name);

// Returns the answers of this type in a DNS response.
DnsValues values_in_response(const std::string& response, DnsType type);

// Asks TERRACE_DNS_SERVER, or else this machine's resolver. A lookup blocks for some seconds at most. Without that
// variable, an emulator has no public DNS, and the result is empty.
Resolver resolver_for(aws::Backend& backend);

}  // namespace terrace::cluster
