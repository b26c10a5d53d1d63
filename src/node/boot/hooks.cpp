#include "node/boot/hooks.h"

#include <cstdlib>

#include <fmt/format.h>

#include "node/runtime/supervisor.h"

namespace terrace::node {

namespace {

constexpr Duration kLimit = std::chrono::minutes(5);
constexpr uint32_t kExecutable = 0111;
constexpr int kTries = 3;

// Whether the line that names the interpreter ends as on Windows: the kernel then looks for "/bin/bash\r".
bool has_windows_lines(FileSystem& files, const std::string& path) {
  const Result<std::string, FileError> text = files.read(path);
  const size_t end = text.ok() ? text->find('\n') : std::string::npos;
  return end != std::string::npos && end > 0 && (*text)[end - 1] == '\r';
}

Task<std::string> run_hooks(Loop& loop, FileSystem& files, Log& log, std::string folder) {
  std::string problems;
  const Result<std::vector<DirectoryEntry>, FileError> hooks = files.list(folder);
  if (!hooks.ok()) co_return problems;
  for (const DirectoryEntry& hook : *hooks) {
    if (hook.is_directory) continue;
    log.write(LogLevel::kInfo, "hook " + hook.name);
    const std::string path = folder + "/" + hook.name;
    if (has_windows_lines(files, path)) {
      if (!problems.empty()) problems += "; ";
      problems +=
          fmt::format("the hook {} has Windows line endings (CRLF) and was not run: save it with LF", hook.name);
      continue;
    }
    const Result<FileInfo, FileError> info = files.info(path);
    std::vector<std::string> arguments = {path};
    if (!info.ok() || (info->mode & kExecutable) == 0) arguments.insert(arguments.begin(), "/bin/sh");
    const Result<int> code = co_await run_to_end(loop, std::move(arguments), kLimit);
    if (code.ok() && *code == 0) continue;
    if (!problems.empty()) problems += "; ";
    problems += code.ok() ? fmt::format("the hook {} failed with {}", hook.name, *code)
                          : fmt::format("the hook {}: {}", hook.name, code.error().message);
  }
  co_return problems;
}

}  // namespace

Task<std::string> run_hooks_once(Loop& loop, FileSystem& files, Log& log, std::string folder, std::string version,
                                 std::string record) {
  const Result<std::string, FileError> known = files.read(record);
  if (known.ok() && *known == version) co_return std::string();
  // "VERSION 2": they have begun twice.
  const bool begun = known.ok() && known->starts_with(version + " ");
  const int tries = begun ? std::atoi(known->c_str() + version.size()) : 0;
  std::string problems =
      fmt::format("the hooks of {} were interrupted {} times and will not run again", version, tries);
  if (tries < kTries) {
    const Status<FileError> noted = files.write_atomic(record, fmt::format("{} {}", version, tries + 1), 0600);
    if (!noted.ok()) co_return "the hooks were not run: " + noted.error().message;
    problems = co_await run_hooks(loop, files, log, std::move(folder));
  }
  const Status<FileError> written = files.write_atomic(record, version, 0600);
  if (!written.ok()) co_return written.error().message;
  co_return problems;
}

}  // namespace terrace::node
