// The `checksum` parameter of a module's address, which pins the bytes of its archive.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace terrace::modules {

struct Checksum {
  std::string algorithm;  // md5, sha1, sha256 or sha512
  std::string digits;     // hexadecimal, in lower case
};

// Parses "ALGORITHM:DIGITS", or digits alone, whose number then selects the algorithm.
Result<Checksum, std::string> parse_checksum(std::string_view text);

// Finds the checksum of `archive_url` in the text of `list_url`, which has the format of GNU's or BSD's sha256sum.
// A checksum without a file name applies to any archive.
Result<Checksum, std::string> find_checksum(std::string_view list, const std::string& list_url,
                                            const std::string& archive_url);

Status<std::string> verify_checksum(const Checksum& checksum, const std::string& path);

}  // namespace terrace::modules
