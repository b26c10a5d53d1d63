#include "cli/run/task_output.h"

#include <poll.h>
#include <re2/re2.h>
#include <unistd.h>
#include <cerrno>
#include <csignal>
#include <cstring>

namespace terrace::cli {

namespace {

// Returns 0 or errno. The descriptor is shared with other programs, which may have made it non-blocking.
int write_to_stdout(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::write(STDOUT_FILENO, bytes.data(), bytes.size());
    if (count >= 0) {
      bytes.remove_prefix(static_cast<size_t>(count));
    } else if (errno == EAGAIN) {
      pollfd output{STDOUT_FILENO, POLLOUT, 0};
      ::poll(&output, 1, -1);
    } else if (errno != EINTR) {
      return errno;
    }
  }
  return 0;
}

std::string for_terminal(std::string text) {
  static const RE2 kLineEnd("\r+\n", RE2::Latin1);
  RE2::GlobalReplace(&text, kLineEnd, "\n");
  if (!text.empty() && !text.ends_with('\n')) text += '\n';  // the status line would erase the rest
  return visible(text);
}

}  // namespace

Status<> print_task_output(Terminal& terminal, const OutputPiece& piece) {
  if (piece.is_error) {
    terminal.print_error(isatty(STDERR_FILENO) != 0 ? for_terminal(piece.bytes) : piece.bytes);
    return {};
  }
  if (isatty(STDOUT_FILENO) != 0) {
    terminal.print(for_terminal(piece.bytes));
    return {};
  }
  const auto before = std::signal(SIGPIPE, SIG_IGN);
  const int error = write_to_stdout(piece.bytes);
  (void)std::signal(SIGPIPE, before);
  return error == 0 ? Status<>() : Failure{Error(std::strerror(error))};
}

}  // namespace terrace::cli
