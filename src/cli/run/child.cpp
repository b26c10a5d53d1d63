#include "cli/run/child.h"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace terrace::cli {

namespace {

// This program in the place of the calling process.
[[noreturn]] void become(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "terrace");
  std::vector<char*> argv;
  for (std::string& word : arguments) argv.push_back(word.data());
  argv.push_back(nullptr);
  execv("/proc/self/exe", argv.data());
  _exit(127);
}

int exit_code(pid_t pid) {
  int status = 0;
  while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

}  // namespace

int run_on_terminal(const std::vector<std::string>& arguments) {
  const auto on_interrupt = std::signal(SIGINT, SIG_IGN);
  const auto on_quit = std::signal(SIGQUIT, SIG_IGN);
  const pid_t pid = fork();
  if (pid == 0) {
    std::signal(SIGINT, SIG_DFL);
    std::signal(SIGQUIT, SIG_DFL);
    become(arguments);
  }
  const int code = pid < 0 ? 127 : exit_code(pid);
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
  int ends[2], answers[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return false;
  if (pipe2(answers, O_CLOEXEC) != 0) {
    close(ends[0]);
    close(ends[1]);
    return false;
  }
  pid_ = fork();
  if (pid_ == 0) {
    setpgid(0, 0);  // the terminal's Ctrl-C is for the menu, which passes it on
    dup2(answers[0], STDIN_FILENO);
    dup2(ends[1], STDOUT_FILENO);
    dup2(ends[1], STDERR_FILENO);
    prctl(PR_SET_PDEATHSIG, SIGINT);
    setenv("NO_COLOR", "1", 1);
    for (const auto& [name, value] : variables)
      value ? setenv(name.c_str(), value->c_str(), 1) : unsetenv(name.c_str());
    become(arguments);
  }
  close(ends[1]);
  close(answers[0]);
  if (pid_ < 0) {
    close(ends[0]);
    close(answers[1]);
    pid_ = 0;
    return false;
  }
  input_ = answers[1];
  output_ = ends[0];
  fcntl(output_, F_SETFL, O_NONBLOCK);
  partial_.clear();
  return true;
}

std::optional<int> Child::read(std::deque<std::string>& lines, int wait_ms) {
  pollfd ready{output_, POLLIN, 0};
  if (poll(&ready, 1, wait_ms) <= 0) return std::nullopt;
  char buffer[8192];
  ssize_t got;
  while ((got = ::read(output_, buffer, sizeof buffer)) > 0) {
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
  close(input_);
  close(output_);
  input_ = output_ = -1;
  return exit_code(std::exchange(pid_, 0));
}

std::string Child::question() const {
  return running() && partial_.ends_with("Enter a value: ") ? partial_ : std::string();
}

void Child::answer(std::string line) {
  partial_.clear();
  line += "\n";
  const auto before = std::signal(SIGPIPE, SIG_IGN);  // it may have ended meanwhile
  [[maybe_unused]] const ssize_t written = write(input_, line.data(), line.size());
  std::signal(SIGPIPE, before);
}

void Child::interrupt() {
  if (running()) kill(pid_, SIGINT);
}

}  // namespace terrace::cli
