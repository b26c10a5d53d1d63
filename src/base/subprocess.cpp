#include "base/subprocess.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <utility>

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/process_setup.h"
#include "base/text.h"

namespace terrace {

namespace {

// The arguments of execve(2). The parent prepares them, because the child must not allocate memory.
struct ExecArguments {
  std::vector<std::string> candidates;  // paths to try, in order
  std::vector<char*> argv;
  std::vector<char*> envp;
};

std::vector<std::string> child_environment(const SpawnOptions& options) {
  std::map<std::string, std::optional<std::string>> variables = options.environment;
  for (char** entry = environ; options.inherit_environment && *entry != nullptr; ++entry) {
    if (char* equals = std::strchr(*entry, '=')) variables.try_emplace(std::string(*entry, equals), equals + 1);
  }
  std::vector<std::string> entries;
  for (const auto& [name, value] : variables) {
    if (value) entries.push_back(name + "=" + *value);
  }
  return entries;
}

// Lists the paths to try. execvp(3) would do so, but it always passes a file of an unknown format to the shell.
std::vector<std::string> candidate_paths(const std::string& program) {
  if (program.empty() || program.find('/') != std::string::npos) return {program};
  const char* path = std::getenv("PATH");
  std::vector<std::string> candidates = split(path == nullptr ? "/bin:/usr/bin" : path, ':');
  for (std::string& directory : candidates) directory += (directory.empty() ? "./" : "/") + program;
  return candidates;
}

std::vector<char*> null_terminated(const std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  pointers.reserve(strings.size() + 1);
  for (const std::string& each : strings) pointers.push_back(const_cast<char*>(each.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

bool redirect_stream(int from, int to) {
  if (from == SpawnOptions::kInherit) return true;
  if (from == SpawnOptions::kDevNull) from = ::open("/dev/null", O_RDWR | O_CLOEXEC);
  return from == to ? ::fcntl(to, F_SETFD, 0) == 0 : ::dup2(from, to) >= 0;
}

// Removes the parent's signal handlers, which would run on the parent's memory, and unblocks all signals.
void reset_child_signals(const SpawnOptions& options) {
  for (int number = 1; number < NSIG; ++number) {
    struct sigaction action {};
    if (::sigaction(number, nullptr, &action) != 0) continue;
    if (action.sa_handler != SIG_IGN && action.sa_handler != SIG_DFL) ::signal(number, SIG_DFL);
  }
  ::signal(SIGPIPE, SIG_DFL);
  for (const int number : options.default_signals) ::signal(number, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

// Runs in the child, so it makes only async-signal-safe calls. Returns errno if the program cannot be run.
int exec_child(const SpawnOptions& options, const ExecArguments& exec, pid_t parent) {
  if (options.parent_death_signal != 0) {
    ::prctl(PR_SET_PDEATHSIG, options.parent_death_signal);
    if (::getppid() != parent) return ESRCH;  // the parent ended before the call above
  }
  if (options.own_process_group && ::setpgid(0, 0) != 0) return errno;
  if (!options.directory.empty() && ::chdir(options.directory.c_str()) != 0) return errno;
  if (!redirect_stream(options.input, STDIN_FILENO) || !redirect_stream(options.output, STDOUT_FILENO) ||
      !redirect_stream(options.errors, STDERR_FILENO))
    return errno;
  reset_child_signals(options);
  prepare_for_exec();
  bool denied = false;
  for (const std::string& path : exec.candidates) {
    (options.shell_fallback ? ::execvpe : ::execve)(path.c_str(), exec.argv.data(), exec.envp.data());
    denied = denied || errno == EACCES;
    if (errno != EACCES && errno != ENOENT && errno != ENOTDIR) return errno;
  }
  return denied ? EACCES : errno;
}

// Returns the child's pid, or -1 and errno. A child that cannot run the program writes errno to `report`.
// Uses vfork(2): fork copies the page tables of a large plan, and posix_spawn has no parent-death signal.
[[gnu::noinline]] pid_t start_child(const SpawnOptions& options, const ExecArguments& exec, int report) {
  const pid_t parent = ::getpid();
  const pid_t pid = ::vfork();
  if (pid != 0) return pid;
  const int code = exec_child(options, exec, parent);
  [[maybe_unused]] const ssize_t written = ::write(report, &code, sizeof code);
  ::_exit(127);
}

}  // namespace

std::string ExitStatus::text() const {
  if (timed_out) return "timed out";
  return signal != 0 ? std::string("signal: ") + ::strsignal(signal) : "exit status " + std::to_string(code);
}

Result<Pipe, std::string> Pipe::open() {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return Failure{std::string(std::strerror(errno))};
  return Pipe{Descriptor(ends[0]), Descriptor(ends[1])};
}

Result<Subprocess, std::string> Subprocess::spawn(const SpawnOptions& options) {
  const std::vector<std::string> environment = child_environment(options);
  const ExecArguments exec{candidate_paths(options.executable.empty() ? options.arguments.at(0) : options.executable),
                           null_terminated(options.arguments), null_terminated(environment)};
  Result<Pipe, std::string> report = Pipe::open();
  if (!report) return Failure{report.error()};
  ::signal(SIGCHLD, SIG_DFL);  // if our own parent left it ignored, the kernel would discard the exit status
  sigset_t all;
  sigset_t previous;
  sigfillset(&all);
  ::sigprocmask(SIG_SETMASK, &all, &previous);
  const pid_t pid = start_child(options, exec, report->writer.get());
  int code = errno;
  report->writer.close();
  const bool failed = pid < 0 || ::read(report->reader.get(), &code, sizeof code) > 0;
  if (failed && pid > 0) ::waitpid(pid, nullptr, 0);
  ::sigprocmask(SIG_SETMASK, &previous, nullptr);
  if (failed) return Failure{std::string(std::strerror(code))};
  return Subprocess(pid);
}

Subprocess::Subprocess(pid_t pid) : pid_(pid), exit_fd_(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0))) {}

// The source counts as reaped afterwards, so it never signals the child.
Subprocess::Subprocess(Subprocess&& other) noexcept
    : pid_(other.pid_), exit_fd_(std::move(other.exit_fd_)), status_(std::exchange(other.status_, ExitStatus{})) {}

Subprocess::~Subprocess() {
  if (!poll() && ::kill(pid_, SIGKILL) == 0) wait();
}

void Subprocess::signal(int number) {
  if (!status_) ::kill(pid_, number);
}

std::optional<ExitStatus> Subprocess::poll() {
  if (!status_) reap(WNOHANG);
  return status_;
}

ExitStatus Subprocess::wait() {
  while (!status_) reap(0);
  return *status_;
}

void Subprocess::reap(int flags) {
  int raw = 0;
  const pid_t reaped = ::waitpid(pid_, &raw, flags);
  if (reaped == 0 || (reaped < 0 && errno == EINTR)) return;
  status_ = WIFSIGNALED(raw) ? ExitStatus{.signal = WTERMSIG(raw)} : ExitStatus{.code = WEXITSTATUS(raw)};
}

}  // namespace terrace
