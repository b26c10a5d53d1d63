// Compression with zlib. Functions whose bytes must equal Terraform's use lang/deflate.h instead.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace terrace {

// Compresses to the gzip format (RFC 1952), as small as possible.
std::string gzip_compress(std::string_view bytes);
// Compresses to the zlib format (RFC 1950), at the default level.
std::string zlib_compress(std::string_view bytes);

inline constexpr std::size_t kMaxDecompressedBytes = std::size_t{1} << 30;

// Both return nullopt if the data is damaged or incomplete, or expands to more than `limit` bytes.
std::optional<std::string> gzip_decompress(std::string_view bytes, std::size_t limit = kMaxDecompressedBytes);
std::optional<std::string> zlib_decompress(std::string_view bytes, std::size_t limit = kMaxDecompressedBytes);

}  // namespace terrace
