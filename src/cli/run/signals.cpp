#include "cli/run/signals.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <array>

#include "base/interrupts.h"
#include "cli/activity.h"

namespace terrace::cli {

namespace {

// A signal handler can use only globals. This pipe wakes the loop.
int g_signal_pipe = -1;

extern "C" void on_signal(int) {
  g_interrupts = g_interrupts + 1;
  if (g_interrupts > 1) {
    constexpr std::string_view kMessage =
        "\nTwo interrupts received. Exiting immediately. Run the same command again to finish what was in progress.\n";
    [[maybe_unused]] ssize_t written = write(STDERR_FILENO, kMessage.data(), kMessage.size());
    _exit(1);
  }
  char byte = 1;
  if (write(g_signal_pipe, &byte, 1) < 0) return;
}

}  // namespace

Signals::Signals(Context& context) : context_(context) {
  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC | O_NONBLOCK) != 0) return;
  g_signal_pipe = ends[1];
  g_interrupts = 0;
  int read_end = ends[0];
  context.network.set_wakeup(read_end, [this, read_end] {
    char byte = 0;
    while (read(read_end, &byte, 1) > 0) {
    }
    received();
  });
  struct sigaction action {};
  action.sa_handler = on_signal;
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
  context.signals = this;
}

Signals::~Signals() {
  signal(SIGINT, SIG_DFL);
  signal(SIGTERM, SIG_DFL);
  g_interrupts = 0;
  context_.network.set_wakeup(-1, {});
  context_.signals = nullptr;
}

void Signals::received() {
  interrupt.requested = true;
  if (ended_) {
    print_interrupted();
    ended_->set();
  } else if (is_changing) {
    context_.terminal.print_error(
        "\nInterrupt received.\nPlease wait for terrace to exit or data loss may occur.\nGracefully shutting down: "
        "running operations finish first.\nA second interrupt exits immediately.\n\n");
    if (context_.on_interrupt) context_.on_interrupt();
  }
}

void Signals::print_interrupted() {
  if (std::exchange(was_printed_, true)) return;
  context_.terminal.print_error(context_.has_changed ? "\nInterrupted.\n" : "\nInterrupted. Nothing was changed.\n");
}

}  // namespace terrace::cli
