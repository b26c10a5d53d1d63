#include "node/worker/input_files.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <array>
#include <cstdio>
#include <cstring>

#include <fmt/format.h>

#include "base/descriptor.h"
#include "base/json_fields.h"
#include "base/try.h"
#include "docker/fields.h"
#include "docker/task_input.h"

namespace terrace::node {

namespace {

constexpr mode_t kInputMode = 0644;  // for any user of the task; only root can enter Docker's folder

struct InputFile {
  Descriptor descriptor;
  struct stat status;
};

Failure<Error> input_failure(int error = errno) {
  return {Error(std::strerror(error))};
}

// Creates the file if it is missing.
Result<InputFile> open_input_file(const std::string& path) {
  if (const Descriptor created = open_file(path, O_WRONLY | O_CREAT | O_EXCL, kInputMode);
      created.valid() ? ::fchmod(created.get(), kInputMode) != 0 : errno != EEXIST)
    return input_failure();
  const Descriptor found = open_file(path, O_PATH | O_NOFOLLOW);
  struct stat status {};
  if (!found.valid() || ::fstat(found.get(), &status) != 0) return input_failure();
  if (!S_ISREG(status.st_mode)) return Failure{"the task has replaced its file"};
  Descriptor file = open_file(fmt::format("/proc/self/fd/{}", found.get()), O_WRONLY | O_NONBLOCK);
  if (!file.valid()) return input_failure();
  return InputFile{std::move(file), status};
}

Status<> write_input_file(const InputFile& file, uint64_t position, std::string_view bytes) {
  if (::lseek(file.descriptor.get(), static_cast<off_t>(position), SEEK_SET) < 0) return input_failure();
  if (const int error = write_all(file.descriptor.get(), bytes); error != 0) return input_failure(error);
  return {};
}

Failure<Error> other_input_size(const InputFile& file, uint64_t expected) {
  return {Error(fmt::format("it has {} bytes, and not {}", file.status.st_size, expected))};
}

}  // namespace

bool is_input_released(const std::string& folder) {
  struct stat status {};
  return ::lstat((folder + kInputCommandFile).c_str(), &status) == 0;
}

// The time of the last change keeps the task waiting.
Status<> append_input(const std::string& folder, uint64_t position, std::string_view bytes) {
  if (is_input_released(folder)) return Failure{"its command has started"};
  const InputFile file = TRY(open_input_file(folder + kInputFile));
  if (static_cast<uint64_t>(file.status.st_size) < position) return other_input_size(file, position);
  if (::futimens(file.descriptor.get(), nullptr) != 0) return input_failure();
  return write_input_file(file, position, bytes);
}

// The first read changes the time of access, also with the mount option relatime.
Status<> release_input(const std::string& folder, uint64_t size, const std::vector<std::string>& command) {
  if (is_input_released(folder)) return {};
  const InputFile input = TRY(open_input_file(folder + kInputFile));
  if (static_cast<uint64_t>(input.status.st_size) != size) return other_input_size(input, size);
  const std::array<timespec, 2> never_read{{{0, 0}, {0, UTIME_OMIT}}};
  if (::futimens(input.descriptor.get(), never_read.data()) != 0) return input_failure();
  std::string words;
  for (const std::string& word : command) words += word + '\0';
  const std::string path = folder + kInputCommandFile, draft = path + ".new";
  const InputFile file = TRY(open_input_file(draft));
  TRY(write_input_file(file, 0, words));
  if (std::rename(draft.c_str(), path.c_str()) != 0) return input_failure();
  return {};
}

Result<bool> delete_input(const std::string& folder) {
  const InputFile file = TRY(open_input_file(folder + kInputFile));
  struct statvfs disk {};
  if (::ftruncate(file.descriptor.get(), 0) != 0 || ::fstatvfs(file.descriptor.get(), &disk) != 0)
    return input_failure();
  return file.status.st_atime == 0 && (disk.f_flag & ST_NOATIME) == 0;
}

// As in Docker, an entrypoint drops the image's arguments, and one empty word stands for no entrypoint.
std::vector<std::string> command_after_input(const nlohmann::json& container, const nlohmann::json& image) {
  std::vector<std::string> words = without_input_wait(strings_at(container, "Entrypoint"));
  std::vector<std::string> arguments = strings_at(container, "Cmd");
  if (words.empty()) {
    words = strings_at(image, "Entrypoint");
    if (arguments.empty()) arguments = strings_at(image, "Cmd");
  }
  if (words.size() == 1 && words.front().empty()) words.clear();
  words.insert(words.end(), arguments.begin(), arguments.end());
  return words;
}

}  // namespace terrace::node
