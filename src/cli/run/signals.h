// Ctrl-C and SIGTERM during a command.
#pragma once

#include <memory>
#include <optional>

#include "apply/apply.h"
#include "base/run_until.h"
#include "cli/context.h"

namespace terrace::cli {

// Handles Ctrl-C and SIGTERM. The first signal cancels a task in run(), which has nothing to save. Outside of run(), it
// requests a graceful shutdown. The second signal ends the process. Context::signals points to the current handler.
class Signals {
 public:
  explicit Signals(Context& context);
  ~Signals();
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;
  apply::Interrupt interrupt;
  bool is_changing = false;  // an interrupt prints that running operations finish first

  // Runs a task that changes nothing. Returns nullopt if a signal arrives first.
  template <typename T>
  std::optional<T> run(Task<T> task) {
    if (interrupt.requested) {
      print_interrupted();
      return std::nullopt;
    }
    ended_ = std::make_shared<Event>(context_.loop);
    std::optional<T> value = run_until(context_.loop, std::move(task), ended_);
    ended_.reset();
    return value;
  }

 private:
  void received();
  void print_interrupted();

  Context& context_;
  std::shared_ptr<Event> ended_;  // set to end the current run()
  bool was_printed_ = false;
};

// Like Loop::run(), for a read-only task before or after an apply. Returns nullopt if a signal cancels it.
template <typename T>
std::optional<T> run_until_signal(Context& context, Task<T> task) {
  if (context.signals == nullptr) return context.loop.run(std::move(task));
  std::optional<T> value = context.signals->run(std::move(task));
  if (!value) context.loop.drop_tasks();
  return value;
}

}  // namespace terrace::cli
