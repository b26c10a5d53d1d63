#include "node/apps/watch/incidents.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/age.h"
#include "base/text.h"
#include "node/apps/watch/message_text.h"
#include "node/health/health_applications.h"

namespace terrace::node {

namespace {

// How long a problem must be gone, by how often it has come back. So one that flaps stays open.
constexpr std::array<int64_t, 3> kCalmSeconds = {60, 900, 7200};
constexpr int64_t kIncidentMemory = 86400;

// The problems of a family come and go together, and so have one subject. Within it, a cause comes before its effects.
constexpr const char* kNodesSubject = "nodes";
constexpr std::array kNodeCodes = {"node_unregistered", "node_not_in_swarm", "group_capacity", "etcd_member_unhealthy",
                                   "etcd_not_a_member", "node_restarted",    "disk_waiting",   "disk_moving"};
constexpr std::string_view kTasksSubject = "tasks ";
constexpr std::array kTaskCodes = {"app_crash_loop", "app_failed",   "app_closed_port", "app_stuck",   "app_stopped",
                                   "app_unplaced",   "app_degraded", "app_no_servers",  "app_isolated"};
constexpr const char* kCriticalMark = "critical";

template <size_t kSize>
size_t rank_in(const std::array<const char*, kSize>& codes, const Problem& problem) {
  return static_cast<size_t>(std::ranges::find(codes, problem.code) - codes.begin());
}

std::string subject_of(const Problem& problem) {
  if (rank_in(kNodeCodes, problem) < kNodeCodes.size()) return kNodesSubject;
  if (rank_in(kTaskCodes, problem) < kTaskCodes.size()) return std::string(kTasksSubject) + problem.app;
  return problem.code + " " + problem.app;
}

std::set<std::string> marks_of(const std::vector<const Problem*>& problems) {
  std::set<std::string> marks;
  for (const Problem* each : problems) {
    marks.insert(each->nodes.begin(), each->nodes.end());
    if (each->nodes.empty()) marks.insert(each->code);
    if (each->level == Problem::Level::kCritical) marks.insert(kCriticalMark);
  }
  return marks;
}

// Returns an empty string for another subject.
std::string app_without_tasks(const std::string& subject) {
  return subject.starts_with(kTasksSubject) ? subject.substr(kTasksSubject.size()) : "";
}

const Incident* open_incident(const std::map<std::string, Incident>& incidents, const std::string& subject) {
  const auto found = incidents.find(subject);
  return found == incidents.end() || found->second.ended != 0 ? nullptr : &found->second;
}

int64_t calm_seconds(const Incident& incident) {
  return kCalmSeconds.at(std::min<size_t>(incident.repeats, kCalmSeconds.size() - 1));
}

bool is_planned(const std::string& subject, const IncidentView& view) {
  const std::string app = app_without_tasks(subject);
  return (view.has_planned_work && (subject == kNodesSubject || !app.empty())) || view.busy_apps.contains(app);
}

}  // namespace

std::vector<std::string> IncidentWatch::observe(std::map<std::string, Incident>& incidents, const IncidentView& view) {
  Problems problems;
  for (const Problem& each : view.problems) {
    if (each.level <= Problem::Level::kWarning && each.code != kWebhookFailing)
      problems[subject_of(each)].push_back(&each);
  }
  follow(problems, view);
  std::vector<std::string> messages;
  for (auto& [name, subject] : subjects_) {
    // The message on the nodes speaks for the applications that they have taken down.
    const std::string app = app_without_tasks(name);
    const Incident* nodes = open_incident(incidents, kNodesSubject);
    if (!app.empty() && subjects_.contains(kNodesSubject) && (nodes == nullptr || nodes->apps.contains(app))) {
      subject.since = view.now;
      if (nodes != nullptr) subject.marks.clear();
      if (nodes == nullptr && view.now - subject.began < kPlannedProblemLasts) continue;
    }
    if (is_due(name, open_incident(incidents, name), view)) messages.push_back(tell(name, problems, incidents, view));
  }
  end_incidents(incidents, view, messages);
  return messages;
}

void IncidentWatch::follow(const Problems& problems, const IncidentView& view) {
  std::erase_if(subjects_, [&](const auto& each) { return !problems.contains(each.first); });
  for (const auto& [name, own] : problems) {
    Subject& subject = subjects_.try_emplace(name, Subject{view.now, view.now}).first->second;
    if (is_planned(name, view)) subject.since = view.now;
    const std::set<std::string> marks = marks_of(own);
    std::erase_if(subject.marks, [&](const auto& each) { return !marks.contains(each.first); });
    for (const std::string& mark : marks) subject.marks.try_emplace(mark, view.now);
  }
}

// A roll always has some node out of service, but none for long.
bool IncidentWatch::is_due(const std::string& name, const Incident* open, const IncidentView& view) const {
  const Subject& subject = subjects_.at(name);
  const bool has_lasted = view.now - subject.since >= kProblemLasts;
  const auto is_news = [&](const auto& mark) {
    const int64_t needed = has_lasted && mark.first == kCriticalMark ? kProblemLasts : kPlannedProblemLasts;
    return (open == nullptr || !open->marks.contains(mark.first)) && view.now - mark.second >= needed;
  };
  return (open == nullptr && has_lasted) || std::ranges::any_of(subject.marks, is_news);
}

std::string IncidentWatch::tell(const std::string& name, const Problems& problems,
                                std::map<std::string, Incident>& incidents, const IncidentView& view) const {
  const std::vector<const Problem*>& own = problems.at(name);
  const bool is_new = open_incident(incidents, name) == nullptr;
  const uint64_t repeats = incidents.contains(name) ? incidents.at(name).repeats + 1 : 0;
  Incident& incident = incidents[name];
  if (is_new) incident = {"", subjects_.at(name).began, 0, repeats};
  const auto rank = [&](const Problem* each) {
    const auto is_told = [&](const std::string& mark) { return incident.marks.contains(mark); };
    return std::tuple(std::ranges::all_of(marks_of({each}), is_told), rank_in(kNodeCodes, *each),
                      rank_in(kTaskCodes, *each));
  };
  Problem cause = **std::ranges::min_element(own, {}, rank);
  cause.level = own.front()->level;
  incident.marks.merge(marks_of(own));
  if (cause.code == kTaskCodes.front()) incident.marks.insert({kCriticalMark, "app_degraded"});  // between its crashes
  for (const auto& [other, effects] : problems) {
    const std::string app = app_without_tasks(other);
    if (name != kNodesSubject || app.empty() || open_incident(incidents, other) != nullptr) continue;
    incident.apps.insert(app);
    cause.level = std::min(cause.level, effects.front()->level);
  }
  if (cause.level == Problem::Level::kCritical) incident.marks.insert(kCriticalMark);
  incident.summary = cause.summary;
  std::string text = problem_text(view.cluster, cause, incident.apps);
  if (incident.repeats > 0)
    text += fmt::format("\nIt has come back, so it now ends only once it has been gone for {}.",
                        age_text(view.now - calm_seconds(incident), view.now));
  return text;
}

void IncidentWatch::end_incidents(std::map<std::string, Incident>& incidents, const IncidentView& view,
                                  std::vector<std::string>& messages) {
  std::erase_if(incidents, [&](const auto& each) {
    return each.second.ended != 0 && view.now - each.second.ended > kIncidentMemory;
  });
  std::erase_if(calm_, [&](const auto& each) { return !view.is_complete || subjects_.contains(each.first); });
  for (auto& [name, incident] : incidents) {
    if (incident.ended != 0 || !view.is_complete || subjects_.contains(name)) continue;
    const int64_t calm = calm_.try_emplace(name, view.now).first->second;
    if (view.now - calm < calm_seconds(incident)) continue;
    incident.ended = view.now;
    std::string text = fmt::format("Ended after {}: {}.", age_text(incident.began, calm), incident.summary);
    if (const std::string app = app_without_tasks(name); !app.empty() && !view.running_apps.contains(app))
      text += fmt::format(" {} has not recovered: it is stopped, scaled to 0 or removed.", app);
    messages.push_back(message_text(view.cluster, text, "", ""));
  }
}

}  // namespace terrace::node
