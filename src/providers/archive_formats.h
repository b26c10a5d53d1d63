// Writes zip and tar.gz files byte for byte as hashicorp/archive does. Configurations store their hashes, and upload a
// file again when its hash changes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace terrace::providers {

struct ArchiveMember {
  std::string name;  // with slashes
  std::string content;
  std::optional<uint32_t> mode = {};  // a file's permission bits; nullopt for inline content
};

std::string zip_of(const std::vector<ArchiveMember>& members);
std::string tar_gz_of(const std::vector<ArchiveMember>& members);

}  // namespace terrace::providers
