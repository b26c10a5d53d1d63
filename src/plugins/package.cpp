#include "plugins/package.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <memory>
#include <vector>

#include "base/encoding.h"
#include "lang/hash.h"

namespace terrace::plugins {

namespace {

// Hashes a file in chunks, because plugins have hundreds of megabytes.
Result<std::string, std::string> file_digest(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  EVP_DigestInit_ex(context.get(), EVP_sha256(), nullptr);
  std::vector<char> buffer(std::size_t{1} << 20);
  while (file) {
    file.read(buffer.data(), static_cast<std::streamsize>(buffer.size()));
    EVP_DigestUpdate(context.get(), buffer.data(), static_cast<std::size_t>(file.gcount()));
  }
  if (!file.eof()) return Failure{path + " can't be read"};
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  EVP_DigestFinal_ex(context.get(), digest.data(), &size);
  return std::string(digest.begin(), digest.begin() + size);
}

}  // namespace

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

Result<std::string, std::string> package_hash(const std::string& folder) {
  std::error_code error;
  const std::filesystem::path root = std::filesystem::canonical(folder, error);
  if (error) return Failure{folder + ": " + error.message()};
  std::vector<std::string> names;
  for (auto each = std::filesystem::recursive_directory_iterator(root, error);
       !error && each != std::filesystem::recursive_directory_iterator(); each.increment(error)) {
    if (!each->is_directory()) names.push_back(each->path().lexically_relative(root).string());
  }
  if (error) return Failure{folder + ": " + error.message()};
  std::sort(names.begin(), names.end());
  std::string lines;
  for (const std::string& name : names) {
    const Result<std::string, std::string> digest = file_digest((root / name).string());
    if (!digest) return Failure{digest.error()};
    lines += hex_encode(*digest) + "  " + name + "\n";
  }
  return "h1:" + base64_encode(lang::digest("sha256", lines));
}

Result<std::string, std::string> archive_hash(const std::string& path) {
  const Result<std::string, std::string> digest = file_digest(path);
  if (!digest) return Failure{digest.error()};
  return "zh:" + hex_encode(*digest);
}

}  // namespace terrace::plugins
