#include "cli/run/task_input.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace terrace::cli {

bool has_waiting_input() {
  struct stat status {};
  if (::fstat(STDIN_FILENO, &status) != 0) return false;
  if (S_ISREG(status.st_mode)) return status.st_size > 0 && ::lseek(STDIN_FILENO, 0, SEEK_CUR) == 0;
  int bytes = 0;
  const bool is_pipe = S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode);
  return is_pipe && ::ioctl(STDIN_FILENO, FIONREAD, &bytes) == 0 && bytes > 0;
}

Result<std::optional<uint64_t>> input_size() {
  struct stat status {};
  if (::fstat(STDIN_FILENO, &status) != 0) return Failure{Error(std::strerror(errno))};
  if (S_ISDIR(status.st_mode)) return Failure{Error(std::strerror(EISDIR))};
  if ((::fcntl(STDIN_FILENO, F_GETFL) & O_ACCMODE) == O_WRONLY) return Failure{Error("It is closed")};
  if (!S_ISREG(status.st_mode)) return std::optional<uint64_t>();
  return std::optional<uint64_t>(std::max<off_t>(status.st_size - ::lseek(STDIN_FILENO, 0, SEEK_CUR), 0));
}

Result<std::optional<std::string>> read_task_input(size_t limit) {
  constexpr int kMomentMs = 200;
  constexpr size_t kPieceBytes = 64U << 10U;  // what a pipe holds
  pollfd input{STDIN_FILENO, POLLIN, 0};
  if (::poll(&input, 1, kMomentMs) <= 0) return std::optional(std::string());
  std::string piece(std::min(limit, kPieceBytes), '\0');
  const ssize_t count = ::read(STDIN_FILENO, piece.data(), piece.size());
  if (count == 0) return std::optional<std::string>();
  if (count < 0 && errno != EAGAIN && errno != EINTR) return Failure{Error(std::strerror(errno))};
  piece.resize(static_cast<size_t>(std::max<ssize_t>(count, 0)));
  return std::optional(std::move(piece));
}

}  // namespace terrace::cli
