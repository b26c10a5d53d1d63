// Versions of etcd, and the images that have them.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

namespace terrace::node {

inline constexpr const char* kEtcdEnvironment = "/etc/terrace/etcd.env";

struct EtcdVersion {
  int major = 0;
  int minor = 0;
  int patch = 0;

  auto operator<=>(const EtcdVersion&) const = default;
  bool has_minor_of(const EtcdVersion& other) const { return major == other.major && minor == other.minor; }
  std::string text() const;  // "3.5.36"
};

// Parses "3.5.36" or "v3.5.36".
std::optional<EtcdVersion> parse_etcd_version(std::string_view text);
// Returns the version in the tag of "HOST/etcd:v3.5.36". A suffix such as "-amd64" or a digest may follow it.
std::optional<EtcdVersion> version_of_image(std::string_view image);
// Returns the value of ETCD_IMAGE in an environment file of systemd, or an empty string.
std::string image_in_environment(std::string_view text);

}  // namespace terrace::node
