#include "cluster/child.h"

#include <cerrno>
#include <csignal>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

namespace terrace::cluster {

namespace {

SpawnOptions own_command(const std::vector<std::string>& arguments) {
  SpawnOptions options;
  options.executable = "/proc/self/exe";
  options.arguments = {"terrace"};
  options.arguments.insert(options.arguments.end(), arguments.begin(), arguments.end());
  return options;
}

}  // namespace

int run_on_terminal(const std::vector<std::string>& arguments) {
  const auto on_interrupt = std::signal(SIGINT, SIG_IGN);
  const auto on_quit = std::signal(SIGQUIT, SIG_IGN);
  SpawnOptions options = own_command(arguments);
  options.default_signals = {SIGINT, SIGQUIT};
  Result<Subprocess, std::string> process = Subprocess::spawn(options);
  const int code = process ? process->wait().shell_code() : 127;
  std::signal(SIGINT, on_interrupt);
  std::signal(SIGQUIT, on_quit);
  return code;
}

Child::~Child() {
  std::deque<std::string> lines;
  if (running()) interrupt();
  while (running()) read(lines, 1000);
}

bool Child::start(const std::vector<std::string>& arguments, const Variables& variables) {
  Result<Pipe, std::string> input = Pipe::open();
  Result<Pipe, std::string> output = Pipe::open();
  if (!input || !output) return false;
  SpawnOptions options = own_command(arguments);
  options.environment = variables;
  options.environment.emplace("NO_COLOR", "1");
  options.input = input->reader.get();
  options.output = options.errors = output->writer.get();
  options.own_process_group = true;  // the terminal's Ctrl-C is for the menu, which passes it on
  options.parent_death_signal = SIGINT;
  Result<Subprocess, std::string> process = Subprocess::spawn(options);
  if (!process) return false;
  process_.emplace(std::move(*process));
  input_.emplace(std::move(input->writer));
  output_.emplace(std::move(output->reader));
  fcntl(output_->get(), F_SETFL, O_NONBLOCK);
  partial_.clear();
  return true;
}

std::optional<int> Child::read(std::deque<std::string>& lines, int wait_ms) {
  pollfd ready{output_->get(), POLLIN, 0};
  if (poll(&ready, 1, wait_ms) <= 0) return std::nullopt;
  char buffer[8192];
  ssize_t got;
  while ((got = ::read(output_->get(), buffer, sizeof buffer)) > 0) {
    for (ssize_t i = 0; i < got; ++i) {
      if (buffer[i] == '\n') {
        lines.push_back(std::move(partial_));
        partial_.clear();
      } else if (buffer[i] != '\r') {
        partial_ += buffer[i];
      }
    }
  }
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return std::nullopt;
  if (!partial_.empty()) lines.push_back(std::move(partial_));
  partial_.clear();
  input_.reset();
  output_.reset();
  const int code = process_->wait().shell_code();
  process_.reset();
  return code;
}

std::string Child::question(std::string_view prompt) const {
  return running() && partial_.ends_with(std::string(prompt) + " ") ? partial_ : std::string();
}

void Child::answer(std::string line) {
  if (!running()) return;
  partial_.clear();
  line += "\n";
  const auto before = std::signal(SIGPIPE, SIG_IGN);  // it may have ended meanwhile
  [[maybe_unused]] const ssize_t written = write(input_->get(), line.data(), line.size());
  std::signal(SIGPIPE, before);
}

void Child::interrupt() {
  if (running()) process_->signal(SIGINT);
}

}  // namespace terrace::cluster
