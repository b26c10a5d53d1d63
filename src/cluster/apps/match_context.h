// Chooses the lines around the matches of a pattern, as grep's -A and -B do. Each task's lines count by themselves.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>
#include "records/apps/logs.h"

namespace terrace::cluster {

class MatchContext {
 public:
  struct Line {
    LogLine line;
    bool is_match = false;
    bool begins_group = false;  // the line before it is not shown
  };

  MatchContext(std::string pattern, size_t before, size_t after)
      : pattern_(std::move(pattern)), before_(before), after_(after) {}

  // Takes the next lines, the oldest first. Returns the last `tail` matches of each task, and the lines around them.
  // Those may be of an earlier call, or come with a later one.
  std::vector<Line> select(std::vector<LogLine> lines, uint64_t tail);
  // Returns whether `tail` has left out a match.
  bool has_skipped() const { return has_skipped_; }
  // Returns whether `lines` begin too late for one of `matches`, or for the lines before it.
  bool needs_earlier_lines(const std::vector<LogLine>& lines, const std::vector<LogLine>& matches) const;

 private:
  struct Stream {
    std::deque<Line> held;  // for the next match
    size_t owed = 0;        // lines after the last match
    bool has_gap = true;
  };

  std::string pattern_;
  size_t before_;
  size_t after_;
  std::map<std::string, Stream> streams_;
  bool has_skipped_ = false;
};

}  // namespace terrace::cluster
