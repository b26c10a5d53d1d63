#include "node/etcd/versions.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/text.h"

namespace terrace::node {

std::string EtcdVersion::text() const {
  return fmt::format("{}.{}.{}", major, minor, patch);
}

std::optional<EtcdVersion> parse_etcd_version(std::string_view text) {
  if (text.starts_with('v')) text.remove_prefix(1);
  const std::vector<std::string> parts = split(text, '.');
  if (parts.size() != 3) return std::nullopt;
  EtcdVersion version;
  const auto read = [](const std::string& part, int& number) {
    const char* end = part.data() + part.size();
    const auto [stop, error] = std::from_chars(part.data(), end, number);
    return error == std::errc() && stop == end && part == std::to_string(number) && number >= 0;
  };
  if (read(parts[0], version.major) && read(parts[1], version.minor) && read(parts[2], version.patch)) return version;
  return std::nullopt;
}

std::optional<EtcdVersion> version_of_image(std::string_view image) {
  image = image.substr(0, image.find('@'));
  const std::size_t colon = image.rfind(':');
  if (colon == std::string_view::npos || image.find('/', colon) != std::string_view::npos) return std::nullopt;
  const std::string_view tag = image.substr(colon + 1);
  return parse_etcd_version(tag.substr(0, tag.find('-')));
}

std::string image_in_environment(std::string_view text) {
  std::string lines(text);
  std::ranges::replace(lines, '\r', '\n');
  std::string image;
  for (const std::string& line : split(lines, '\n')) {
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos || trim(std::string_view(line).substr(0, equals)) != "ETCD_IMAGE") continue;
    image = trim(std::string_view(line).substr(equals + 1));  // the last one counts
  }
  const bool is_quoted = image.size() >= 2 && image.front() == image.back() && (image[0] == '"' || image[0] == '\'');
  return is_quoted ? image.substr(1, image.size() - 2) : image;
}

}  // namespace terrace::node
