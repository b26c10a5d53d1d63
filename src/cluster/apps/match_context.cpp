#include "cluster/apps/match_context.h"

#include <re2/re2.h>
#include <algorithm>
#include <set>
#include <utility>
#include "app/log_selection.h"

namespace terrace::cluster {

std::vector<MatchContext::Line> MatchContext::select(std::vector<LogLine> lines, uint64_t tail) {
  const RE2 pattern(pattern_, RE2::Quiet);
  std::vector<Line> all, shown;
  std::map<std::string, uint64_t> matches_left;
  for (LogLine& line : lines) {
    const bool is_match = RE2::PartialMatch(line.text, pattern);
    if (is_match) ++matches_left[app::stream_of(line)];
    all.push_back({std::move(line), is_match});
  }
  for (Line& each : all) {
    const std::string name = app::stream_of(each.line);
    Stream& stream = streams_[name];
    const bool is_wanted = each.is_match && matches_left[name]-- <= tail;
    has_skipped_ |= each.is_match && !is_wanted;
    stream.held.push_back(std::move(each));
    if (is_wanted || stream.owed > 0) {
      stream.owed = is_wanted ? after_ : stream.owed - 1;
      stream.held.front().begins_group = std::exchange(stream.has_gap, false);
      std::ranges::move(stream.held, std::back_inserter(shown));
      stream.held.clear();
    } else if (stream.held.size() > before_) {
      stream.held.pop_front();
      stream.has_gap = true;
    }
  }
  std::stable_sort(shown.begin(), shown.end(), [](const Line& a, const Line& b) { return a.line.time < b.line.time; });
  return shown;
}

bool MatchContext::needs_earlier_lines(const std::vector<LogLine>& lines, const std::vector<LogLine>& matches) const {
  std::set<std::string> checked;  // only a task's first match can lack lines
  return std::ranges::any_of(matches, [&](const LogLine& match) {
    const std::string name = app::stream_of(match);
    const auto is_up_to_it = [&](const LogLine& each) {
      return each.time <= match.time && app::stream_of(each) == name;
    };
    return checked.insert(name).second && std::cmp_less_equal(std::ranges::count_if(lines, is_up_to_it), before_);
  });
}

}  // namespace terrace::cluster
