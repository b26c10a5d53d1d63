#include "compose/files.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "base/encoding.h"

namespace terrace {

FolderReader::FolderReader(FileSystem& files, std::string folder) : files_(files), folder_(std::move(folder)) {
  add_to_project(".");
}

void FolderReader::add_to_project(const std::string& path) {
  std::error_code error;
  const std::filesystem::path found = std::filesystem::canonical(join_path(folder_, path), error);
  if (!error) project_.push_back(found.string());
}

bool FolderReader::is_in_project(const std::string& path) const {
  return std::ranges::any_of(project_, [&](const std::string& each) {
    return path == each || path.starts_with(each.ends_with('/') ? each : each + "/");
  });
}

std::optional<std::string> FolderReader::read(const std::string& path) {
  namespace fs = std::filesystem;
  const std::string name = clean_path(path);
  if (const auto known = taken_.find(name); known != taken_.end()) return known->second;
  std::error_code error;
  const fs::path folder = fs::canonical(folder_, error);
  if (error || fs::path(path).is_absolute()) return std::nullopt;
  const fs::path file = fs::canonical(folder / name, error);
  if (error) return std::nullopt;
  if (!is_in_project(file.string())) {
    if (*fs::path(name).begin() == "..") return std::nullopt;
    throw AppProblem{fmt::format("{} is a link to a file that is not in its folder", name),
                     "All files of an application must be in its folder. Copy the file there."};
  }
  if (!fs::is_regular_file(file, error)) return std::nullopt;
  const uintmax_t size = fs::file_size(file, error);
  if (error || size + size_ > kMaxFolderBytes)
    throw AppProblem{
        fmt::format("{} is too large", name),
        fmt::format("The limit for all files of an application is {} MiB. Put large data into the image or a volume.",
                    kMaxFolderBytes >> 20U)};
  Result<std::string, FileError> text = files_.read(file.string());
  if (!text.ok()) throw AppProblem{fmt::format("{} can't be read", name), text.error().message + "."};
  const auto [place, is_new] = taken_.emplace(name, std::move(*text));
  if (is_new) size_ += place->second.size();
  return place->second;
}

std::string short_hash(const std::string& text) {
  return hex_encode(sha256(text)).substr(0, 12);
}

std::string version_of(const AppFiles& files) {
  std::string identity;
  for (const auto& [path, text] : files) identity += fmt::format("{}\n{}\n", path, hex_encode(sha256(text)));
  return short_hash(identity);
}

}  // namespace terrace
