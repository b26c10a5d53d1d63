#include "cli/activity.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/age.h"

namespace terrace::cli {

namespace {

constexpr Duration kRefreshInterval = std::chrono::milliseconds(500);
constexpr Duration kFooterDelay = std::chrono::seconds(2);
// Without a terminal, the status is printed as plain lines: after 10 s, 20 s and 40 s, then every minute.
constexpr Duration kFirstLineDelay = std::chrono::seconds(10);
constexpr Duration kMaxLineInterval = std::chrono::minutes(1);

}  // namespace

void Activity::begin(std::string text) {
  is_on_ = true;
  label_ = {std::move(text), now(), false};
  quiet_since_ = now();
  next_line_ = kFirstLineDelay;
  if (!std::exchange(is_spawned_, true)) loop_.spawn(refresh_periodically());
}

void Activity::end() {
  is_on_ = false;
  terminal_.set_footer("");
}

void Activity::note(std::string_view entry) {
  note_ = visible(entry);
  if (is_on_) refresh();
}

Task<void> Activity::refresh_periodically() {
  while (true) {
    co_await loop_.sleep(kRefreshInterval);
    if (is_on_) refresh();
  }
}

void Activity::refresh() {
  if (terminal_.outputs() != outputs_) {
    outputs_ = terminal_.outputs();
    quiet_since_ = now();
    next_line_ = kFirstLineDelay;
    note_.clear();
  }
  const Duration quiet = now() - quiet_since_;
  if (terminal_.is_live()) {
    terminal_.set_footer(label_.is_shown_at_once || quiet >= kFooterDelay ? line() : "");
  } else if (quiet >= next_line_) {
    terminal_.print_error(line() + "\n");
    outputs_ = terminal_.outputs();
    next_line_ += std::min(next_line_, kMaxLineInterval);
  }
}

std::string Activity::line() const {
  std::string text = fmt::format("[{} elapsed] {}", elapsed_text(now() - label_.since), label_.text);
  if (!note_.empty()) text += ", " + note_;
  const auto width = static_cast<std::size_t>(std::max(terminal_.width() - 1, 20));
  if (!terminal_.is_live() || text.size() <= width) return text;
  std::size_t end = width - 3;
  while (end > 0 && (text[end] & 0xC0) == 0x80) --end;  // do not split a UTF-8 character
  return text.substr(0, end) + "...";
}

Doing::Doing(const Context& context, std::string text, bool is_shown_at_once) : activity_(context.activity) {
  if (activity_ == nullptr) return;
  previous_ = std::exchange(activity_->label_, {std::move(text), activity_->now(), is_shown_at_once});
  if (activity_->is_on_ && !activity_->label_.text.empty()) activity_->refresh();
}

Doing::~Doing() {
  if (activity_ == nullptr) return;
  activity_->label_ = std::move(previous_);
  activity_->terminal_.set_footer("");
}

void Doing::update(std::string text) {
  if (activity_ == nullptr) return;
  activity_->label_.text = std::move(text);
  if (activity_->is_on_ && activity_->label_.is_shown_at_once) activity_->refresh();
}

}  // namespace terrace::cli
