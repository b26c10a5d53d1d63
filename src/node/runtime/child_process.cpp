#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <sstream>

#include "base/age.h"
#include "node/runtime/supervisor.h"

namespace terrace::node {

namespace {

constexpr Duration kExitPollInterval = std::chrono::milliseconds(20);
constexpr Duration kStopLimit = std::chrono::seconds(10);  // etcd may outlive SIGTERM while it has no quorum
constexpr off_t kMaxOutputMib = 16;

}  // namespace

ChildProcess::ChildProcess(Loop& loop, std::vector<std::string> arguments, int output)
    : loop_(loop), arguments_(std::move(arguments)), output_(output) {}

Status<> ChildProcess::launch() {
  if (is_alive()) return {};
  const char* path = std::getenv("PATH");
  SpawnOptions options;
  options.arguments = arguments_;
  options.shell_fallback = true;
  options.inherit_environment = false;
  options.environment["PATH"] = path == nullptr ? "/usr/bin:/bin" : path;
  options.output = output_;
  options.parent_death_signal = SIGKILL;
  Result<Subprocess> started = Subprocess::spawn(options);
  if (!started.ok()) return Failure{arguments_[0] + " cannot be run: " + started.error().message};
  child_.emplace(std::move(*started));
  return {};
}

bool ChildProcess::is_alive() {
  return child_ && !child_->poll();
}

Task<void> ChildProcess::stop() {
  if (!is_alive()) co_return;
  child_->signal(SIGTERM);
  const Duration end = loop_.clock().monotonic() + kStopLimit;
  bool forced = false;
  while (is_alive()) {
    if (!forced && loop_.clock().monotonic() >= end) {
      forced = true;
      child_->signal(SIGKILL);
    }
    co_await loop_.sleep(kExitPollInterval);
  }
}

Task<std::string> ChildProcess::last_exit() {
  co_return child_ && !is_alive() ? child_->wait().text() : std::string();
}

Task<int> ChildProcess::ended() {
  while (is_alive()) co_await loop_.sleep(kExitPollInterval);
  co_return wait();
}

int ChildProcess::wait() {
  return child_ ? child_->wait().shell_code() : 0;
}

Task<Result<int>> run_to_end(Loop& loop, std::vector<std::string> arguments, Duration limit, int output) {
  const std::string name = arguments.front() + (arguments.size() > 1 ? " " + arguments[1] : "");
  ChildProcess program(loop, std::move(arguments), output);
  const Status<> started = program.launch();
  if (!started.ok()) co_return Failure{started.error()};
  const Duration end = loop.clock().monotonic() + limit;
  while (program.is_alive()) {
    if (loop.clock().monotonic() >= end) {
      co_await program.stop();
      co_return Failure{name + " did not finish within " + std::to_string(whole_seconds(limit)) + " s and was stopped"};
    }
    co_await loop.sleep(kExitPollInterval);
  }
  co_return co_await program.ended();
}

Task<Result<std::string>> output_of_program(Loop& loop, std::vector<std::string> arguments, Duration limit) {
  const std::string name = arguments.front();
  const Descriptor file = memory_file("");
  if (!file.valid()) co_return Failure{name + " cannot be run: " + std::strerror(errno)};
  const Result<int> code = co_await run_to_end(loop, std::move(arguments), limit, file.get());
  if (!code.ok()) co_return Failure{code.error()};
  if (*code != 0) co_return Failure{name + " failed with status " + std::to_string(*code)};
  const off_t size = ::lseek(file.get(), 0, SEEK_END);
  if (size > (kMaxOutputMib << 20))
    co_return Failure{name + " has printed more than " + std::to_string(kMaxOutputMib) + " MiB"};
  std::string output(static_cast<size_t>(std::max<off_t>(size, 0)), '\0');
  if (size < 0 || ::pread(file.get(), output.data(), output.size(), 0) != size)
    co_return Failure{"the output of " + name + " cannot be read"};
  co_return output;
}

std::string start_in(const std::string& stat) {
  // Counted behind the name, which may hold anything.
  const size_t name_end = stat.rfind(')');
  if (name_end == std::string::npos) return {};
  std::istringstream fields(stat.substr(name_end + 1));
  std::string field;
  for (int number = 3; number <= 22; ++number) fields >> field;
  return field;
}

}  // namespace terrace::node
