#include "base/processes.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>

#include "base/descriptor.h"

namespace terrace {

namespace {

// How long one wait lasts before the next one begins.
constexpr Duration kWait = std::chrono::hours(1);
constexpr Duration kKillGracePeriod = std::chrono::seconds(5);

// A file in memory that begins with `text`.
int make_memory_file(std::string_view text) {
  const int fd = ::memfd_create("terrace", MFD_CLOEXEC);
  if (fd >= 0) write_all(fd, text);
  ::lseek(fd, 0, SEEK_SET);
  return fd;
}

std::string read_whole(int fd) {
  std::string text;
  std::array<char, 4096> buffer{};
  ::lseek(fd, 0, SEEK_SET);
  for (ssize_t got = 0; (got = ::read(fd, buffer.data(), buffer.size())) > 0;)
    text.append(buffer.data(), static_cast<size_t>(got));
  return text;
}

SpawnOptions spawn_options(const Command& command) {
  SpawnOptions options;
  options.arguments = command.arguments;
  options.directory = command.directory;
  for (const auto& [name, value] : command.environment) options.environment[name] = value;
  options.own_process_group = command.timeout.has_value();
  return options;
}

// Enforces Command::timeout on a process group whose leader has not been reaped.
class GroupDeadline {
 public:
  GroupDeadline(pid_t group, std::optional<Duration> timeout) : group_(group) {
    if (timeout) next_ = std::chrono::steady_clock::now() + *timeout;
  }

  // Sends the signal that is due, if any. Returns how long the caller may wait before it calls again.
  Duration enforce() {
    if (!next_ || killed()) return kWait;
    const auto now = std::chrono::steady_clock::now();
    if (now >= *next_) {
      sent_ = expired() ? SIGKILL : SIGTERM;
      ::kill(-group_, sent_);
      next_ = now + kKillGracePeriod;
    }
    return std::min(kWait, std::chrono::ceil<Duration>(*next_ - now));
  }
  bool expired() const { return sent_ != 0; }
  bool killed() const { return sent_ == SIGKILL; }

 private:
  pid_t group_;
  std::optional<std::chrono::steady_clock::time_point> next_;
  int sent_ = 0;  // the last signal
};

}  // namespace

Task<Status<std::string>> Processes::run(Command command, std::function<void(std::string_view)> output) {
  const Result<ExitStatus, std::string> status = co_await execute(std::move(command), std::move(output));
  if (!status) co_return Failure{status.error()};
  if (!status->success()) co_return Failure{status->text()};
  co_return Status<std::string>();
}

Task<Result<ExitStatus, std::string>> SystemProcesses::execute(Command command,
                                                               std::function<void(std::string_view)> output) {
  Result<Pipe, std::string> pipe = Pipe::open();
  if (!pipe) co_return Failure{"pipe: " + pipe.error()};
  const int reading = pipe->reader.get();
  ::fcntl(reading, F_SETFL, O_NONBLOCK);
  const Descriptor input(command.input.empty() ? -1 : make_memory_file(command.input));
  const Descriptor errors(command.errors == nullptr ? -1 : make_memory_file(""));
  SpawnOptions options = spawn_options(command);
  options.input = input.valid() ? input.get() : SpawnOptions::kDevNull;
  options.output = pipe->writer.get();
  options.errors = errors.valid() ? errors.get() : options.output;
  Result<Subprocess, std::string> child = Subprocess::spawn(options);
  pipe->writer.close();
  if (!child) {
    const std::string where = command.directory.empty() ? "" : " in " + command.directory;
    co_return Failure{command.arguments[0] + " cannot be run" + where + ": " + child.error()};
  }
  GroupDeadline deadline(child->pid(), command.timeout);
  std::array<char, 4096> buffer{};
  while (true) {
    const Duration wait = deadline.enforce();
    if (deadline.killed()) break;  // a process that left the group may keep the pipe open
    const ssize_t got = ::read(reading, buffer.data(), buffer.size());
    if (got > 0) {
      output(std::string_view(buffer.data(), static_cast<size_t>(got)));
    } else if (got == 0) {
      break;
    } else if (errno == EAGAIN) {
      Task<bool> waiting = readiness_.ready(reading, Want::kRead, wait);
      co_await waiting;
    } else if (errno != EINTR) {
      break;
    }
  }
  while (!child->poll()) {
    Task<bool> waiting = readiness_.ready(child->exit_fd(), Want::kRead, deadline.enforce());
    co_await waiting;
  }
  if (command.errors != nullptr) *command.errors = read_whole(errors.get());
  ExitStatus status = child->wait();
  status.timed_out = deadline.expired();
  co_return status;
}

}  // namespace terrace
