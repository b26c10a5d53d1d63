#include "node/apps/tasks/logs.h"

#include <algorithm>
#include <map>

#include "base/encoding.h"
#include "base/text.h"

namespace terrace::node {

namespace {

constexpr size_t kMaxLogBytes = 1U << 20U;
constexpr size_t kFrameHead = 8;  // stream, three zeros, length (Docker's API, "Attach to a container")
constexpr char kErrorStream = 3;

// Docker cuts a long line into parts, and begins each with the line's time and details. `head` has the last ones.
void append_part(std::string& text, std::string_view part, std::string_view& head) {
  const std::string_view own = part.substr(0, part.find(' ', part.find(' ') + 1) + 1);
  text += part.substr(own == head && !text.ends_with('\n') ? own.size() : 0);
  head = own;
}

// Removes the frame headers that multiplex stdout and stderr. The output of a terminal has none. Docker's own
// errors go to `error`.
std::string without_frames(const std::string& bytes, std::string& error) {
  std::string text;
  std::string_view line_head;
  size_t at = 0;
  while (at + kFrameHead <= bytes.size()) {
    const std::string_view head(bytes.data() + at, kFrameHead);
    if (static_cast<unsigned char>(head[0]) > kErrorStream || head.substr(1, 3) != std::string_view("\0\0\0", 3)) break;
    size_t length = 0;
    for (const char c : head.substr(4)) length = length << 8U | static_cast<unsigned char>(c);
    const std::string_view part = std::string_view(bytes).substr(at + kFrameHead, length);
    if (head[0] == kErrorStream) {
      error += part;
    } else {
      append_part(text, part, line_head);
    }
    at += kFrameHead + length;
  }
  return at == 0 ? bytes : text;
}

// Parses "TIME KEY=VALUE,... TEXT".
LogLine line_of(std::string_view text, const std::string& service, const std::map<std::string, std::string>& tasks) {
  constexpr std::string_view kTask = "com.docker.swarm.task.id=";
  LogLine line;
  const size_t time = std::min(text.find(' '), text.size());
  line.time = text.substr(0, time);
  text.remove_prefix(std::min(time + 1, text.size()));
  const size_t details = std::min(text.find(' '), text.size());
  const std::string_view words = text.substr(0, details);
  const size_t task = words.find(kTask);
  line.task = service;
  if (task != std::string_view::npos) {
    const std::string id(words.substr(task + kTask.size(), words.find(',', task) - task - kTask.size()));
    const auto known = tasks.find(id);
    if (known != tasks.end()) line.task = known->second;
  }
  text.remove_prefix(std::min(details + 1, text.size()));
  while (text.ends_with('\r')) text.remove_suffix(1);
  line.text = to_utf8(std::string(text));
  return line;
}

}  // namespace

LogResponse log_lines(const std::string& bytes, const std::string& service,
                      const std::map<std::string, std::string>& tasks) {
  std::vector<LogLine> lines;
  std::string error;
  const std::string text = without_frames(bytes, error);
  size_t at = 0;
  while (at < text.size()) {
    const size_t end = std::min(text.find('\n', at), text.size());
    if (end > at) lines.push_back(line_of(std::string_view(text).substr(at, end - at), service, tasks));
    at = end + 1;
  }
  error = to_utf8(std::string(trim(error)));
  if (error.ends_with('.')) error.pop_back();
  return {std::move(lines), std::move(error)};
}

bool sort_and_truncate(std::vector<LogLine>* lines) {
  std::stable_sort(lines->begin(), lines->end(), [](const LogLine& a, const LogLine& b) { return a.time < b.time; });
  size_t size = 0;
  size_t kept = lines->size();
  while (kept > 0 && size + (*lines)[kept - 1].text.size() + (*lines)[kept - 1].task.size() <= kMaxLogBytes) {
    --kept;
    size += (*lines)[kept].text.size() + (*lines)[kept].task.size();
  }
  lines->erase(lines->begin(), lines->begin() + static_cast<std::ptrdiff_t>(kept));
  return kept > 0;
}

}  // namespace terrace::node
