#include "modules/checksum.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <iterator>
#include <sstream>

#include <fmt/format.h>

#include "base/encoding.h"
#include "base/file_digest.h"
#include "base/text.h"

namespace terrace::modules {

namespace {

constexpr std::array<std::pair<std::string_view, size_t>, 4> kDigitsByAlgorithm = {
    {{"md5", 32}, {"sha1", 40}, {"sha256", 64}, {"sha512", 128}}};

std::filesystem::path path_of_url(std::string url) {
  url.erase(std::min(url.find('?'), url.size()));
  if (const size_t scheme = url.find("://"); scheme != std::string::npos) url.erase(0, url.find('/', scheme + 3));
  return percent_decode(url);
}

}  // namespace

Result<Checksum, std::string> parse_checksum(std::string_view text) {
  const std::string lower = ascii_lower(text);
  const size_t colon = lower.find(':');
  const std::string digits = colon == std::string::npos ? lower : lower.substr(colon + 1);
  for (const auto& [algorithm, length] : kDigitsByAlgorithm) {
    if (colon != std::string::npos && lower.substr(0, colon) != algorithm) continue;
    if (digits.size() == length && digits.find_first_not_of("0123456789abcdef") == std::string::npos)
      return Checksum{std::string(algorithm), digits};
  }
  return Failure{
      fmt::format("invalid checksum \"{}\". Write md5:, sha1:, sha256: or sha512: and the hexadecimal digits, or "
                  "file: and the address of a list of checksums",
                  text)};
}

Result<Checksum, std::string> find_checksum(std::string_view list, const std::string& list_url,
                                            const std::string& archive_url) {
  const std::filesystem::path archive = path_of_url(archive_url);
  const std::string name = archive.filename();
  const std::string relative = archive.lexically_relative(path_of_url(list_url).parent_path());
  const std::array<std::string, 7> names = {"", name, "*" + name, "?" + name, relative, "./" + relative, archive};
  for (const std::string& line : split(list, '\n')) {
    std::istringstream stream(line);
    const std::vector<std::string> words(std::istream_iterator<std::string>(stream), {});
    // "DIGITS", "DIGITS  FILE" or "ALGORITHM (FILE) = DIGITS"
    const bool is_bsd = words.size() == 4 && words[1].starts_with('(') && words[1].ends_with(')');
    if (words.empty() || (words.size() > 2 && !is_bsd)) continue;
    std::string file = words.size() == 1 ? "" : words[1];
    if (is_bsd) file = file.substr(1, file.size() - 2);
    Result<Checksum, std::string> checksum = parse_checksum(is_bsd ? words[0] + ":" + words[3] : words[0]);
    if (checksum && std::find(names.begin(), names.end(), file) != names.end()) return checksum;
  }
  return Failure{fmt::format("{} has no checksum for {}", path_of_url(list_url).filename().string(), name)};
}

Status<std::string> verify_checksum(const Checksum& checksum, const std::string& path) {
  const Result<std::string, std::string> digest = file_digest(path, checksum.algorithm);
  if (!digest) return Failure{digest.error()};
  if (hex_encode(*digest) == checksum.digits) return {};
  return Failure{fmt::format("checksums did not match: the archive has {0}:{1}, but the source requires {0}:{2}",
                             checksum.algorithm, hex_encode(*digest), checksum.digits)};
}

}  // namespace terrace::modules
