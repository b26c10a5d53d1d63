// Produces raw DEFLATE data (RFC 1951), byte for byte as Go's compress/flate does. States store compressed text and its
// hashes, so any other encoder would cause changes in a plan.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace terrace::lang {

// The effort spent on finding matches. Go's gzip uses kNormal, its zip archives kFaster.
enum class DeflateEffort : uint8_t { kFaster, kNormal };

// Compresses the input, ending with a final block.
std::string deflate(std::string_view input, DeflateEffort effort);
// Compresses the input without a final block, and flushes to a byte boundary.
std::string deflate_flushed(std::string_view input);

}  // namespace terrace::lang
