// Text encodings and digests.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace terrace {

// Escapes every byte but A-Z a-z 0-9 - . _ ~ (and "/" where `keep_slash`) as %XX, upper case.
std::string percent_encode(std::string_view text, bool keep_slash = false);
// Decodes %XX. Keeps "+", and any "%" that is not followed by two hex digits.
std::string percent_decode(std::string_view text);

std::string base64_encode(std::string_view bytes);
// Encodes with the URL-safe alphabet, without padding.
std::string base64_url(std::string_view bytes);
// Decodes either alphabet and skips whitespace. Returns nullopt if `text` is not base64.
std::optional<std::string> base64_decode(std::string_view text);
// Accepts only the format of base64_encode(), with optional line breaks.
std::optional<std::string> base64_decode_strictly(std::string_view text);
std::string hex_encode(std::string_view bytes);

std::string sha256(std::string_view bytes);                             // 32 bytes
std::string sha512(std::string_view bytes);                             // 64 bytes
std::string sha1(std::string_view bytes);                               // 20 bytes
std::string md5(std::string_view bytes);                                // 16 bytes; for Content-MD5 only
std::string hmac_sha256(std::string_view key, std::string_view bytes);  // 32 bytes
std::string crc32(std::string_view bytes);                              // 4 bytes, big endian
std::string crc32c(std::string_view bytes);                             // 4 bytes, big endian

// Replaces every byte that is not valid UTF-8 with U+FFFD, so that the text can be written as JSON.
std::string to_utf8(std::string text);

}  // namespace terrace
