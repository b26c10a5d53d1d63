#include "plugins/package.h"

#include <algorithm>
#include <filesystem>
#include <vector>

#include "base/encoding.h"
#include "base/file_digest.h"
#include "lang/hash.h"
#include "plugins/digest_cache.h"

namespace terrace::plugins {

std::string platform() {
#if defined(__aarch64__)
  return "linux_arm64";
#else
  return "linux_amd64";
#endif
}

std::string shown_source(const std::string& source) {
  const std::string registry = "registry.terraform.io/";
  return source.starts_with(registry) ? source.substr(registry.size()) : source;
}

std::string program_in(FileSystem& files, const std::string& folder, const std::string& source) {
  const std::string name = "terraform-provider-" + source.substr(source.rfind('/') + 1);
  const Result<std::vector<DirectoryEntry>, FileError> entries = files.list(folder);
  if (!entries) return {};
  for (const DirectoryEntry& entry : *entries) {
    if (entry.is_directory || !entry.name.starts_with(name)) continue;
    const std::string rest = entry.name.substr(name.size());
    if (rest.empty() || rest[0] == '_' || rest[0] == '.') return join_path(folder, entry.name);
  }
  return {};
}

Result<std::string, std::string> package_hash(const std::string& folder, const std::string& cache) {
  std::error_code error;
  const std::filesystem::path root = std::filesystem::canonical(folder, error);
  if (error) return Failure{folder + ": " + error.message()};
  std::vector<std::string> names;
  for (auto each = std::filesystem::recursive_directory_iterator(root, error);
       !error && each != std::filesystem::recursive_directory_iterator(); each.increment(error)) {
    std::error_code broken_link;  // reported when the file is read
    if (!each->is_directory(broken_link)) names.push_back(each->path().lexically_relative(root).string());
  }
  if (error) return Failure{folder + ": " + error.message()};
  std::sort(names.begin(), names.end());
  std::string lines;
  for (const std::string& name : names) {
    const Result<std::string, std::string> digest = cached_sha256((root / name).string(), cache);
    if (!digest) return Failure{digest.error()};
    lines += *digest + "  " + name + "\n";
  }
  return "h1:" + base64_encode(lang::digest("sha256", lines));
}

Result<std::string, std::string> archive_hash(const std::string& path) {
  const Result<std::string, std::string> digest = file_digest(path, "sha256");
  if (!digest) return Failure{digest.error()};
  return "zh:" + hex_encode(*digest);
}

}  // namespace terrace::plugins
