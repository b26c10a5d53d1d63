#include "cluster/directory/platform_record.h"

#include <span>

#include <nlohmann/json.hpp>

#include "base/compression.h"
#include "base/embedded.h"
#include "base/json_fields.h"
#include "cluster/directory/new_cluster.h"

namespace terrace::cluster {

// Returns the files src/cluster/released/*.gz, which the build embeds.
std::span<const EmbeddedFile> released_platforms();

PlatformText current_platform() {
  PlatformText files;
  for (const EmbeddedFile& file : platform_files()) files.emplace(file.path, file.content);
  return files;
}

PlatformText first_platform() {
  return unpack(released_platforms().front().content).value();
}

std::string pack(const PlatformText& files) {
  return gzip_compress(json_text(nlohmann::json(files)));
}

std::optional<PlatformText> unpack(std::string_view packed) {
  const nlohmann::json files = checked_json(gzip_decompress(packed).value_or(""));
  if (!files.is_object()) return std::nullopt;
  PlatformText read;
  for (const auto& [path, content] : files.items()) {
    if (!content.is_string()) return std::nullopt;
    read.emplace(path, content.get<std::string>());
  }
  return read;
}

}  // namespace terrace::cluster
