#include "base/compression.h"

#include <array>
#include <new>

#include <zlib.h>

namespace terrace {

namespace {

// zlib selects the format by the number of window bits.
constexpr int kZlibFormat = MAX_WBITS;
constexpr int kGzipFormat = 16 + MAX_WBITS;
constexpr int kDefaultMemoryLevel = 8;

z_stream stream_reading(std::string_view bytes) {
  z_stream stream{};
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  return stream;
}

std::string compress_as(int format, int level, int memory_level, std::string_view bytes) {
  z_stream stream = stream_reading(bytes);
  if (deflateInit2(&stream, level, Z_DEFLATED, format, memory_level, Z_DEFAULT_STRATEGY) != Z_OK)
    throw std::bad_alloc();
  std::string out(deflateBound(&stream, bytes.size()), '\0');
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  deflate(&stream, Z_FINISH);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

std::optional<std::string> decompress_as(int format, std::string_view bytes, std::size_t limit) {
  z_stream stream = stream_reading(bytes);
  if (inflateInit2(&stream, format) != Z_OK) return std::nullopt;
  std::string out;
  std::array<char, 65536> buffer{};
  int status = Z_OK;
  while (status == Z_OK && out.size() <= limit) {
    stream.next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream.avail_out = static_cast<uInt>(buffer.size());
    status = inflate(&stream, Z_NO_FLUSH);
    out.append(buffer.data(), buffer.size() - stream.avail_out);
  }
  inflateEnd(&stream);
  if (status != Z_STREAM_END || out.size() > limit) return std::nullopt;
  return out;
}

}  // namespace

std::string gzip_compress(std::string_view bytes) {
  return compress_as(kGzipFormat, Z_BEST_COMPRESSION, MAX_MEM_LEVEL, bytes);
}

std::string zlib_compress(std::string_view bytes) {
  return compress_as(kZlibFormat, Z_DEFAULT_COMPRESSION, kDefaultMemoryLevel, bytes);
}

std::optional<std::string> gzip_decompress(std::string_view bytes, std::size_t limit) {
  return decompress_as(kGzipFormat, bytes, limit);
}

std::optional<std::string> zlib_decompress(std::string_view bytes, std::size_t limit) {
  return decompress_as(kZlibFormat, bytes, limit);
}

}  // namespace terrace
