#include "base/subprocess.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/curl_network.h"
#include "base/file_system.h"
#include "base/processes.h"

namespace terrace {
namespace {

SpawnOptions shell_options(const std::string& script) {
  SpawnOptions options;
  options.arguments = {"sh", "-c", script};
  return options;
}

std::string read_until_closed(const Descriptor& reader) {
  std::string text;
  std::array<char, 4096> buffer{};
  for (ssize_t got = 0; (got = ::read(reader.get(), buffer.data(), buffer.size())) > 0;)
    text.append(buffer.data(), static_cast<size_t>(got));
  return text;
}

std::string spawned_output(SpawnOptions options) {
  Pipe pipe = Pipe::open().value();
  options.output = pipe.writer.get();
  Result<Subprocess, std::string> child = Subprocess::spawn(options);
  if (!child) return "error: " + child.error();
  pipe.writer.close();
  return read_until_closed(pipe.reader);
}

TEST(Subprocess, InheritsOnlyTheStandardStreams) {
  const Descriptor leaked(::fcntl(STDERR_FILENO, F_DUPFD, 40));
  ASSERT_TRUE(leaked.valid());
  EXPECT_EQ(spawned_output(shell_options("ls /proc/$$/fd; true")), "0\n1\n2\n");
}

TEST(Subprocess, ReportsAFailureIfSigchldWasIgnored) {
  ::signal(SIGCHLD, SIG_IGN);
  EXPECT_EQ(Subprocess::spawn(shell_options("exit 3"))->wait().code, 3);
}

TEST(Subprocess, ReportsTheExitCodeOrTheSignal) {
  EXPECT_TRUE(Subprocess::spawn(shell_options("exit 0"))->wait().success());
  const ExitStatus exited = Subprocess::spawn(shell_options("exit 3"))->wait();
  EXPECT_FALSE(exited.success());
  EXPECT_EQ(exited.code, 3);
  EXPECT_EQ(exited.text(), "exit status 3");
  const ExitStatus killed = Subprocess::spawn(shell_options("kill -KILL $$"))->wait();
  EXPECT_FALSE(killed.success());
  EXPECT_EQ(killed.signal, SIGKILL);
  EXPECT_EQ(killed.shell_code(), 137);
}

TEST(Subprocess, ReportsWhyAProgramCannotStart) {
  SpawnOptions options;
  options.arguments = {"terrace-no-such-program"};
  EXPECT_EQ(Subprocess::spawn(options).error(), std::strerror(ENOENT));
  options.arguments = {"/"};
  EXPECT_EQ(Subprocess::spawn(options).error(), std::strerror(EACCES));
  options.arguments = {"true"};
  options.directory = "/terrace-no-such-directory";
  EXPECT_EQ(Subprocess::spawn(options).error(), std::strerror(ENOENT));
}

TEST(Subprocess, RunsAScriptWithoutInterpreterOnlyOnRequest) {
  const std::string path = testing::TempDir() + "subprocess_test_" + std::to_string(::getpid());
  SystemFileSystem files;
  ASSERT_TRUE(files.write_atomic(path, "echo ran\n", 0700).ok());
  SpawnOptions options;
  options.arguments = {path};
  EXPECT_EQ(spawned_output(options), std::string("error: ") + std::strerror(ENOEXEC));
  options.shell_fallback = true;
  EXPECT_EQ(spawned_output(options), "ran\n");
  EXPECT_TRUE(files.remove(path).ok());
}

TEST(Subprocess, SetsTheEnvironmentTheDirectoryAndTheName) {
  for (const char* name : {"TEST_KEPT", "TEST_CHANGED", "TEST_REMOVED"}) ::setenv(name, "old", 1);
  SpawnOptions options = shell_options("echo $0 $(pwd) ${TEST_KEPT-unset} $TEST_CHANGED ${TEST_REMOVED-unset}");
  options.executable = "/bin/sh";
  options.arguments[0] = "renamed";
  options.directory = "/";
  options.environment = {{"TEST_CHANGED", "new"}, {"TEST_REMOVED", std::nullopt}};
  EXPECT_EQ(spawned_output(options), "renamed / old new unset\n");
  options.inherit_environment = false;
  EXPECT_EQ(spawned_output(options), "renamed / unset new unset\n");
}

TEST(Subprocess, DoesNotInheritBlockedOrIgnoredSignals) {
  sigset_t blocked;
  sigset_t previous;
  sigemptyset(&blocked);
  sigaddset(&blocked, SIGTERM);
  ::sigprocmask(SIG_BLOCK, &blocked, &previous);
  const auto on_pipe = std::signal(SIGPIPE, SIG_IGN);
  const auto on_interrupt = std::signal(SIGINT, SIG_IGN);
  SpawnOptions options;
  options.arguments = {"sleep", "20"};
  options.default_signals = {SIGINT};
  for (const int number : {SIGTERM, SIGPIPE, SIGINT}) {
    Subprocess child = Subprocess::spawn(options).value();
    child.signal(number);
    EXPECT_EQ(child.wait().signal, number);
  }
  std::signal(SIGINT, on_interrupt);
  std::signal(SIGPIPE, on_pipe);
  ::sigprocmask(SIG_SETMASK, &previous, nullptr);
}

TEST(Subprocess, TheDestructorKillsAndReapsTheChild) {
  pid_t pid = 0;
  {
    SpawnOptions options = shell_options("exec sleep 600");
    options.own_process_group = true;
    Subprocess child = Subprocess::spawn(options).value();
    pid = child.pid();
    EXPECT_FALSE(child.poll());
    EXPECT_EQ(::getpgid(pid), pid);
  }
  EXPECT_EQ(::waitpid(pid, nullptr, WNOHANG), -1);
}

TEST(Subprocess, DiesWithItsParent) {
  Pipe pipe = Pipe::open().value();
  const pid_t parent = ::fork();
  if (parent == 0) {
    SpawnOptions options = shell_options("for i in $(seq 200); do sleep 0.1; done; echo survived");
    options.output = pipe.writer.get();
    options.parent_death_signal = SIGKILL;
    const Result<Subprocess, std::string> child = Subprocess::spawn(options);
    ::_exit(child ? 0 : 1);  // skips the destructor
  }
  pipe.writer.close();
  int status = -1;
  ASSERT_EQ(::waitpid(parent, &status, 0), parent);
  EXPECT_EQ(status, 0);
  EXPECT_EQ(read_until_closed(pipe.reader), "");
}

struct SystemProcessesTest : testing::Test {
  SystemClock clock;
  Loop loop{clock, nullptr};
  CurlNetwork network{loop, CurlOptions{}};
  SystemProcesses processes{network};
  Command command;
  std::string output;
  std::function<void(std::string_view)> collect = [this](std::string_view bytes) { output += bytes; };

  SystemProcessesTest() { loop.set_waiter(&network); }

  ExitStatus execute(const std::string& script) {
    command.arguments = {"sh", "-c", script};
    return loop.run(processes.execute(command, collect)).value();
  }
};

TEST_F(SystemProcessesTest, PassesInputOutputAndErrors) {
  std::string errors;
  command.input = "in";
  command.errors = &errors;
  command.timeout = std::chrono::minutes(10);
  const ExitStatus status = execute("cat; printf err >&2; exit 124");
  EXPECT_EQ(status.code, 124);
  EXPECT_FALSE(status.timed_out);
  EXPECT_EQ(output, "in");
  EXPECT_EQ(errors, "err");
  EXPECT_EQ(loop.run(processes.run(command, collect)).error(), "exit status 124");
}

TEST_F(SystemProcessesTest, ATimeoutStopsTheProgramAndItsChildren) {
  command.timeout = std::chrono::milliseconds(100);
  for (const char* script : {"(sleep 3; echo survived) & sleep 600", "exec sleep 600 >&- 2>&-"}) {
    const ExitStatus status = execute(script);
    EXPECT_TRUE(status.timed_out) << script;
    EXPECT_EQ(status.signal, SIGTERM) << script;
    EXPECT_EQ(output, "") << script;
  }
}

TEST_F(SystemProcessesTest, AProgramThatIgnoresTheTimeoutIsKilled) {
  command.timeout = std::chrono::milliseconds(10);
  const auto previous = std::signal(SIGTERM, SIG_IGN);  // the program inherits this
  const ExitStatus status = execute("sleep 600");
  std::signal(SIGTERM, previous);
  EXPECT_TRUE(status.timed_out);
  EXPECT_EQ(status.signal, SIGKILL);
}

}  // namespace
}  // namespace terrace
