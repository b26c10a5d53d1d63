#include "app/log_selection.h"

#include <algorithm>
#include <map>

#include <re2/re2.h>

#include "aws/timestamp.h"

namespace terrace::inline app {

// Docker's tail counts each 16 KiB of a line.
bool fills_tail(const std::vector<LogLine>& lines, uint64_t tail) {
  std::map<std::string, uint64_t> counts;
  constexpr size_t kPartBytes = 16U << 10U;
  return std::ranges::any_of(lines, [&](const LogLine& line) {
    return (counts[stream_of(line)] += 1 + (line.text.size() / kPartBytes)) >= tail;
  });
}

void select_lines(const LogRequest& request, std::vector<LogLine>* lines) {
  const RE2 pattern(request.pattern, RE2::Quiet);
  const Duration since = aws::parse_timestamp(request.since).value_or(Duration::min());
  const Duration until = aws::parse_timestamp(request.until).value_or(Duration::max());
  std::ranges::stable_sort(*lines, {}, &LogLine::time);
  std::vector<LogLine> kept;
  std::map<std::string, uint64_t> counts;
  for (auto line = lines->rbegin(); line != lines->rend(); ++line) {
    const Duration time = aws::parse_timestamp(line->time).value_or(since);
    if (time < since || time >= until || !RE2::PartialMatch(line->text, pattern)) continue;
    if (++counts[stream_of(*line)] <= request.tail) kept.push_back(std::move(*line));
  }
  lines->assign(std::make_move_iterator(kept.rbegin()), std::make_move_iterator(kept.rend()));
}

}  // namespace terrace::inline app
