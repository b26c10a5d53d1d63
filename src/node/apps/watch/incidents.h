// Decides which problems are worth a message, and when they have ended. Times are seconds since 1970.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "node/health/verdict.h"
#include "records/apps/messages.h"

namespace terrace::node {

inline constexpr int64_t kProblemLasts = 90;          // before it is told
inline constexpr int64_t kPlannedProblemLasts = 600;  // the same during planned work, and for an incident's news

struct IncidentView {
  std::string cluster;
  int64_t now = 0;
  std::vector<Problem> problems;            // worst first
  bool is_complete = true;                  // otherwise a problem that is missing may still be there
  bool has_planned_work = false;            // a reboot or a roll
  std::set<std::string> busy_apps = {};     // with a deploy, a restore or a move
  std::set<std::string> running_apps = {};  // that should have tasks
};

// A new leader starts its times again, and has the incidents of the last one.
class IncidentWatch {
 public:
  // Updates `incidents`, and returns the messages.
  std::vector<std::string> observe(std::map<std::string, Incident>& incidents, const IncidentView& view);

 private:
  struct Subject {
    int64_t since = 0;                          // it has had a problem, apart from planned work
    int64_t began = 0;                          // the same, with that work
    std::map<std::string, int64_t> marks = {};  // since when it has had each
  };
  using Problems = std::map<std::string, std::vector<const Problem*>>;  // by subject

  void follow(const Problems& problems, const IncidentView& view);
  bool is_due(const std::string& name, const Incident* open, const IncidentView& view) const;
  std::string tell(const std::string& name, const Problems& problems, std::map<std::string, Incident>& incidents,
                   const IncidentView& view) const;
  void end_incidents(std::map<std::string, Incident>& incidents, const IncidentView& view,
                     std::vector<std::string>& messages);

  std::map<std::string, Subject> subjects_;  // that have a problem now
  std::map<std::string, int64_t> calm_;      // since when each open incident has had none
};

}  // namespace terrace::node
