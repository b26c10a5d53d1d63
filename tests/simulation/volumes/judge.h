// Knows what `docker compose` on one machine would show each task. It never reads the ledger.
#pragma once

#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "simulation/scenario.h"

namespace terrace::simulation {

// The content of a copy. Each copy that begins empty begins a new line of writes.
struct Mark {
  int line = 0;  // 0 while it is empty
  int write = 0;
  bool operator==(const Mark&) const = default;
};
using Files = std::map<std::string, Mark>;  // of a disk, by volume

class Judge {
 public:
  explicit Judge(Scenario& scenario) : scenario_(scenario) {}

  // A task reads a copy, and may write it.
  void touch(const std::string& service, const std::string& volume, Mark& mark, bool writes) {
    if (mark.line == 0) mark.line = ++counter_;
    int& latest = latest_[{volume, mark.line}];
    if (mark.write != latest && !may_be_stale_.contains(volume) &&
        !recovered_.contains({volume, mark.line, mark.write}))
      scenario_.violated(service + " sees an outdated copy of " + volume);
    latest = mark.write = writes ? ++counter_ : mark.write;
  }

  // All replicas of a service run, and see these lines. Terrace has said that further replicas have copies of their
  // own, so one must be the line of the single machine.
  void compare(const std::string& service, const std::string& volume, const std::set<int>& seen) {
    std::set<int>& possible = lines_.try_emplace(volume, seen).first->second;
    std::erase_if(possible, [&](int line) { return !seen.contains(line); });
    if (possible.empty()) scenario_.violated(service + " does not see the data of " + volume);
    may_be_stale_.erase(volume);
  }

  // Terrace has said that the volume's data is gone, or the operator has given it up.
  void excuse(const std::string& volume) {
    lines_.erase(volume);
    may_be_stale_.insert(volume);
    given_up_.insert(volume);
  }

  // The operator has chosen a snapshot in which a copy has another line.
  void recover(const std::string& volume, Mark mark) {
    excuse(volume);
    recovered_.emplace(volume, mark.line, mark.write);
  }

  // The copy begins a new line. That is never the single machine's, unless it is still open which line is, or the
  // services have gone on with this copy after a loss.
  void replace_further_copy(const std::string& volume, Mark& mark) {
    const bool is_open =
        (lines_of(volume).size() > 1 || given_up_.contains(volume)) && lines_of(volume).contains(mark.line);
    replaced_.emplace(volume, mark.line);
    mark = {++counter_, 0};
    if (is_open) lines_[volume].insert(mark.line);
  }

  // Returns the lines that may be the single machine's. There are none before the first task.
  std::set<int> lines_of(const std::string& volume) const {
    return lines_.contains(volume) ? lines_.at(volume) : std::set<int>();
  }
  void expect(const std::string& volume, const std::set<int>& lines) {
    given_up_.erase(volume);
    lines_[volume] = lines;
    if (lines.empty()) lines_.erase(volume);
  }
  void rewind(const std::string& volume, Mark mark) {
    latest_[{volume, mark.line}] = mark.write;
    replaced_.erase({volume, mark.line});
  }
  // A restore acknowledges its files once a leader has stored that it has replaced them.
  void note_swap(const std::string& volume, Mark mark, bool is_stored) {
    unacknowledged_.erase({volume, mark.line});
    if (!is_stored) unacknowledged_[{volume, mark.line}] = mark.write;
  }
  bool is_acknowledged(const std::string& volume, Mark mark) const {
    const auto found = unacknowledged_.find({volume, mark.line});
    return found == unacknowledged_.end() || found->second != mark.write;
  }
  bool is_latest(const std::string& volume, Mark mark) {
    return mark.line != 0 && !replaced_.contains({volume, mark.line}) && latest_[{volume, mark.line}] == mark.write;
  }

 private:
  Scenario& scenario_;
  int counter_ = 0;
  std::map<std::string, std::set<int>> lines_;
  std::map<std::pair<std::string, int>, int> latest_;
  std::set<std::string> may_be_stale_;
  std::set<std::tuple<std::string, int, int>> recovered_;
  std::map<std::pair<std::string, int>, int> unacknowledged_;
  std::set<std::string> given_up_;                  // and not restored since
  std::set<std::pair<std::string, int>> replaced_;  // the lines that a restore has ended
};

}  // namespace terrace::simulation
