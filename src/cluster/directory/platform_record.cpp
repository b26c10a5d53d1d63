#include "cluster/directory/platform_record.h"

#include <span>

#include <re2/re2.h>
#include <nlohmann/json.hpp>
#include <tuple>

#include "base/build_info.h"
#include "base/compression.h"
#include "base/embedded.h"
#include "base/json_fields.h"
#include "cluster/directory/new_cluster.h"

namespace terrace::cluster {

// Returns the files src/cluster/released/*.gz, which the build embeds.
std::span<const EmbeddedFile> released_platforms();

// Earlier releases take it for a file that the platform no longer has.
constexpr const char* kVersionEntry = ".terrace/version";

PlatformText current_platform() {
  PlatformText files;
  for (const EmbeddedFile& file : platform_files()) files.emplace(file.path, file.content);
  return files;
}

PlatformText first_platform() {
  return unpack(released_platforms().front().content).value();
}

std::string pack(const PlatformText& files) {
  nlohmann::json record = files;
  record[kVersionEntry] = kVersion;
  return gzip_compress(json_text(record));
}

std::string take_version(PlatformText& files) {
  const auto entry = files.extract(kVersionEntry);
  return entry.empty() ? "" : entry.mapped();
}

bool is_newer_version(const std::string& version, const std::string& other) {
  const auto numbers = [](const std::string& text) {
    int first = 0, second = 0, third = 0;
    RE2::PartialMatch(text, R"(^(\d+)\.(\d+)\.(\d+))", &first, &second, &third);
    return std::tuple(first, second, third);
  };
  return numbers(version) > numbers(other);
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
