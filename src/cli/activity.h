// The status line of a command that waits. On a terminal it appears at the bottom of the screen after two seconds
// without output. Elsewhere it is printed as a plain line after a longer silence. Commands set its text with a Doing.
#pragma once

#include <string>

#include "base/age.h"
#include "base/log.h"
#include "base/loop.h"
#include "cli/context.h"
#include "cli/terminal.h"

namespace terrace::cli {

// Draws the status line. A process has one.
class Activity {
 public:
  // `terminal` and `loop` must outlive the Activity.
  Activity(Terminal& terminal, Loop& loop) : terminal_(terminal), loop_(loop) {}
  Activity(const Activity&) = delete;
  Activity& operator=(const Activity&) = delete;

  // Shows the status line until end(). `text` is the default, which a Doing overrides.
  void begin(std::string text);
  void end();
  // Adds the slow request that the command waits for to the status line. An empty `entry` removes it.
  void note(std::string_view entry);

 private:
  friend class Doing;
  struct Label {
    std::string text;
    Duration since{0};
    bool is_shown_at_once = false;
  };

  Task<void> refresh_periodically();
  void refresh();
  std::string line() const;
  Duration now() const { return loop_.clock().monotonic(); }

  Terminal& terminal_;
  Loop& loop_;
  bool is_on_ = false;
  bool is_spawned_ = false;
  Label label_;
  std::string note_;
  std::size_t outputs_ = 0;  // the terminal's count of writes at the last refresh
  Duration quiet_since_{0};
  Duration next_line_{0};  // without a terminal: the silence after which the next line is printed
};

// Sets the text of the status line until the end of the scope.
class Doing {
 public:
  // With `is_shown_at_once`, the line appears without a period of silence.
  Doing(const Context& context, std::string text, bool is_shown_at_once = false);
  ~Doing();
  Doing(const Doing&) = delete;
  Doing& operator=(const Doing&) = delete;
  // Changes the text, for example to show progress. The elapsed time keeps running.
  void update(std::string text);

 private:
  Activity* activity_;
  Activity::Label previous_;
};

// Forwards entries to another log, and shows those about slow requests in the status line.
class ShownLog final : public Log {
 public:
  ShownLog(Log& log, Activity& activity) : log_(log), activity_(activity) {}
  bool enabled(LogLevel level) const override { return level == LogLevel::kWarn || log_.enabled(level); }
  void write(LogLevel level, std::string_view message) override { log_.write(level, message); }
  void waiting(std::string_view message) override {
    activity_.note(message);
    log_.waiting(message);
  }
  void done_waiting(std::string_view message) override {
    activity_.note("");
    log_.done_waiting(message);
  }

 private:
  Log& log_;
  Activity& activity_;
};

}  // namespace terrace::cli
