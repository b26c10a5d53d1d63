#include "cluster/platform_record.h"

#include <array>
#include <span>

#include <zlib.h>
#include <nlohmann/json.hpp>

#include "base/embedded.h"
#include "base/json_fields.h"
#include "cluster/new_cluster.h"

namespace terrace::cluster {

// Returns the files src/cluster/released/*.gz, which the build embeds.
std::span<const EmbeddedFile> released_platforms();

namespace {

constexpr int kGzip = 16 + MAX_WBITS;

std::string_view bytes_of(const std::array<char, 65536>& buffer, const z_stream& stream) {
  return {buffer.data(), buffer.size() - stream.avail_out};
}

void read_from(z_stream& stream, std::string_view text) {
  stream.next_in = reinterpret_cast<unsigned char*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uInt>(text.size());
}

void write_to(z_stream& stream, std::array<char, 65536>& buffer) {
  stream.next_out = reinterpret_cast<unsigned char*>(buffer.data());
  stream.avail_out = static_cast<uInt>(buffer.size());
}

}  // namespace

PlatformText current_platform() {
  PlatformText files;
  for (const EmbeddedFile& file : platform_files()) files.emplace(file.path, file.content);
  return files;
}

PlatformText first_platform() {
  return unpack(released_platforms().front().content).value();
}

std::string pack(const PlatformText& files) {
  const std::string text = nlohmann::json(files).dump();
  z_stream stream{};
  deflateInit2(&stream, Z_BEST_COMPRESSION, Z_DEFLATED, kGzip, 9, Z_DEFAULT_STRATEGY);
  read_from(stream, text);
  std::string packed;
  std::array<char, 65536> buffer;
  int state = Z_OK;
  while (state == Z_OK) {
    write_to(stream, buffer);
    state = deflate(&stream, Z_FINISH);
    packed += bytes_of(buffer, stream);
  }
  deflateEnd(&stream);
  return packed;
}

std::optional<PlatformText> unpack(std::string_view packed) {
  z_stream stream{};
  inflateInit2(&stream, kGzip);
  read_from(stream, packed);
  std::string text;
  std::array<char, 65536> buffer;
  int state = Z_OK;
  while (state == Z_OK) {
    write_to(stream, buffer);
    state = inflate(&stream, Z_NO_FLUSH);
    text += bytes_of(buffer, stream);
  }
  inflateEnd(&stream);
  const nlohmann::json files = checked_json(text);
  if (state != Z_STREAM_END || !files.is_object()) return std::nullopt;
  PlatformText read;
  for (const auto& [path, content] : files.items()) {
    if (!content.is_string()) return std::nullopt;
    read.emplace(path, content.get<std::string>());
  }
  return read;
}

}  // namespace terrace::cluster
