#include "apply/input_files.h"

#include <cerrno>

namespace terrace::apply {

namespace {

Failure<FileError> absent_input(const std::string& path) {
  return Failure(FileError{ENOENT, "open " + path + ": No such file or directory"});
}

}  // namespace

InputFiles::InputFiles(FileSystem& disk, std::string directory, Use use, Inputs inputs)
    : disk_(disk), prefix_(std::move(directory)), use_(use), inputs_(std::move(inputs)) {
  if (!prefix_.ends_with('/')) prefix_ += '/';
}

std::string InputFiles::key_of(const std::string& path) const {
  std::string key = clean_path(join_path(prefix_, path));
  if (key + "/" == prefix_) return ".";
  return key.starts_with(prefix_) ? key.substr(prefix_.size()) : key;
}

bool InputFiles::records(const std::string& key) const {
  return use_ == Use::kRecord && key.find(".tfstate", key.rfind('/') + 1) == std::string::npos;
}

bool InputFiles::is_absent(const std::string& key) const {
  const auto found = inputs_.kinds.find(key);
  return found != inputs_.kinds.end() && found->second == Inputs::Kind::kAbsent;
}

Result<std::string, FileError> InputFiles::read(const std::string& path) {
  const std::string key = key_of(path);
  if (const auto found = inputs_.contents.find(key); found != inputs_.contents.end()) return found->second;
  if (is_absent(key)) return absent_input(path);
  Result<std::string, FileError> content = disk_.read(path);
  if (!records(key)) return content;
  if (content) inputs_.contents[key] = *content;
  if (content || content.error().not_found())
    inputs_.kinds.emplace(key, content ? Inputs::Kind::kFile : Inputs::Kind::kAbsent);
  return content;
}

Result<FileInfo, FileError> InputFiles::info(const std::string& path) {
  const std::string key = key_of(path);
  if (is_absent(key)) return absent_input(path);
  Result<FileInfo, FileError> real = disk_.info(path);
  if (const auto found = inputs_.kinds.find(key); found != inputs_.kinds.end()) {
    const bool is_directory = found->second == Inputs::Kind::kDirectory;
    if (real && real->is_directory == is_directory) return real;
    return FileInfo{.is_directory = is_directory, .mode = 0600};
  }
  if (records(key) && real) inputs_.kinds[key] = real->is_directory ? Inputs::Kind::kDirectory : Inputs::Kind::kFile;
  if (records(key) && !real && real.error().not_found()) inputs_.kinds[key] = Inputs::Kind::kAbsent;
  return real;
}

Result<std::vector<DirectoryEntry>, FileError> InputFiles::list(const std::string& path) {
  const std::string key = key_of(path);
  if (const auto found = inputs_.listings.find(key); found != inputs_.listings.end()) return found->second;
  if (is_absent(key)) return absent_input(path);
  Result<std::vector<DirectoryEntry>, FileError> entries = disk_.list(path);
  if (!records(key)) return entries;
  if (entries) inputs_.listings[key] = *entries;
  if (entries || entries.error().code == ENOENT)
    inputs_.kinds.emplace(key, entries ? Inputs::Kind::kDirectory : Inputs::Kind::kAbsent);
  return entries;
}

void InputFiles::forget(const std::string& path) {
  const std::string key = key_of(path);
  inputs_.kinds.erase(key);
  inputs_.contents.erase(key);
  inputs_.listings.erase(key);
}

Status<FileError> InputFiles::write_atomic(const std::string& path, std::string_view content, uint32_t mode) {
  forget(path);
  return disk_.write_atomic(path, content, mode);
}

Result<std::unique_ptr<AppendFile>, FileError> InputFiles::open_append(const std::string& path, uint32_t mode) {
  forget(path);
  return disk_.open_append(path, mode);
}

Status<FileError> InputFiles::make_directories(const std::string& path, uint32_t mode) {
  if (is_absent(key_of(path))) forget(path);
  return disk_.make_directories(path, mode);
}

Status<FileError> InputFiles::remove(const std::string& path) {
  forget(path);
  return disk_.remove(path);
}

Status<FileError> InputFiles::rename(const std::string& from, const std::string& to) {
  forget(from);
  forget(to);
  return disk_.rename(from, to);
}

Result<std::optional<std::unique_ptr<FileLock>>, FileError> InputFiles::try_lock(const std::string& path) {
  forget(path);
  return disk_.try_lock(path);
}

}  // namespace terrace::apply
