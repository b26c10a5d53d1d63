#include "base/process_setup.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <optional>

namespace terrace {

namespace {

constexpr rlim_t kStackBytes = 100 << 20;  // for the longest chain of references that a configuration may have
constexpr rlim_t kMostDescriptors = 1 << 16;

// The limits that this process was started with.
std::optional<rlimit> g_core_limit;
std::optional<rlimit> g_stack_limit;

}  // namespace

void set_up_process() {
  if (rlimit core{}; ::getrlimit(RLIMIT_CORE, &core) == 0) {
    g_core_limit = core;
    core.rlim_cur = 0;  // a dump would hold secrets
    ::setrlimit(RLIMIT_CORE, &core);
  }
  if (rlimit stack{}; ::getrlimit(RLIMIT_STACK, &stack) == 0 && stack.rlim_cur < kStackBytes) {
    g_stack_limit = stack;
    stack.rlim_cur = std::min(kStackBytes, stack.rlim_max);
    ::setrlimit(RLIMIT_STACK, &stack);
  }
  // Opened in the wrong direction, the stream still fails when it is used.
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(fd, F_GETFD) < 0) ::open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
  }
}

void prepare_for_exec() {
  if (g_core_limit) ::setrlimit(RLIMIT_CORE, &*g_core_limit);
  if (g_stack_limit) ::setrlimit(RLIMIT_STACK, &*g_stack_limit);
  if (::close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC) == 0) return;
  // Linux before 5.11 lacks that flag.
  rlimit open_files{kMostDescriptors, kMostDescriptors};
  ::getrlimit(RLIMIT_NOFILE, &open_files);
  const auto end = static_cast<int>(std::min(open_files.rlim_cur, kMostDescriptors));
  for (int fd = STDERR_FILENO + 1; fd < end; ++fd) ::fcntl(fd, F_SETFD, FD_CLOEXEC);
}

}  // namespace terrace
