#include "cli/activity.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace terrace::cli {

namespace {

constexpr Duration kLook = std::chrono::milliseconds(500);
constexpr Duration kQuiet = std::chrono::seconds(2);
// Without a terminal, the status is printed as plain lines: after 10 s, 20 s and 40 s, then every minute.
constexpr Duration kFirstLine = std::chrono::seconds(10);
constexpr Duration kLongestPause = std::chrono::minutes(1);

}  // namespace

std::string elapsed_text(Duration elapsed) {
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(elapsed).count();
  if (seconds < 60) return fmt::format("{}s", seconds);
  return fmt::format("{}m{:02}s", seconds / 60, seconds % 60);
}

void Activity::begin(std::string what) {
  is_on_ = true;
  what_ = {std::move(what), now(), false};
  quiet_since_ = now();
  next_line_ = kFirstLine;
  if (!std::exchange(is_watched_, true)) loop_.spawn(watch());
}

void Activity::end() {
  is_on_ = false;
  terminal_.set_footer("");
}

// "waiting for AWS (STS), attempt 5: InternalError"; anything else says that the wait is over.
void Activity::note(std::string_view entry) {
  note_ = entry.starts_with("waiting for ") ? visible(entry) : std::string();
  if (is_on_) look();
}

Task<void> Activity::watch() {
  while (true) {
    co_await loop_.sleep(kLook);
    if (is_on_) look();
  }
}

void Activity::look() {
  if (terminal_.outputs() != outputs_) {
    outputs_ = terminal_.outputs();
    quiet_since_ = now();
    next_line_ = kFirstLine;
    note_.clear();
  }
  const Duration quiet = now() - quiet_since_;
  if (terminal_.is_live()) {
    terminal_.set_footer(what_.is_shown_at_once || quiet >= kQuiet ? line() : "");
  } else if (quiet >= next_line_) {
    terminal_.print_error(line() + "\n");
    outputs_ = terminal_.outputs();
    next_line_ += std::min(next_line_, kLongestPause);
  }
}

std::string Activity::line() const {
  std::string text = fmt::format("[{} elapsed] {}", elapsed_text(now() - what_.since), what_.text);
  if (!note_.empty()) text += ", " + note_;
  const auto width = static_cast<std::size_t>(std::max(terminal_.width() - 1, 20));
  if (!terminal_.is_live() || text.size() <= width) return text;
  std::size_t end = width - 3;
  while (end > 0 && (text[end] & 0xC0) == 0x80) --end;  // do not split a UTF-8 character
  return text.substr(0, end) + "...";
}

Doing::Doing(const Context& context, std::string what, bool is_shown_at_once) : activity_(context.activity) {
  if (activity_ == nullptr) return;
  before_ = std::exchange(activity_->what_, {std::move(what), activity_->now(), is_shown_at_once});
  if (activity_->is_on_ && !activity_->what_.text.empty()) activity_->look();
}

Doing::~Doing() {
  if (activity_ == nullptr) return;
  activity_->what_ = std::move(before_);
  activity_->terminal_.set_footer("");
}

void Doing::say(std::string what) {
  if (activity_ == nullptr) return;
  activity_->what_.text = std::move(what);
  if (activity_->is_on_ && activity_->what_.is_shown_at_once) activity_->look();
}

}  // namespace terrace::cli
