#include "node/worker/event_log.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include <fmt/format.h>

#include "base/age.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "docker/labels.h"

namespace terrace::node {

namespace {

// Docker sends SIGKILL, and logs a second `kill`, 10 seconds after it has begun to stop a container on its own.
constexpr Duration kLongestStop = std::chrono::minutes(1);
constexpr Duration kEventsKept = std::chrono::minutes(10);

Duration event_time(const nlohmann::json& event) {
  return std::chrono::nanoseconds(number_at(event, "timeNano"));
}

}  // namespace

// Docker would wait for a later `until`, and refuses one before `since`.
std::string EventLog::next_path(Duration now) const {
  const int64_t until = whole_seconds(now);
  return fmt::format("/events?since={}&until={}", last_ ? std::min(whole_seconds(*last_), until) : 1, until);
}

void EventLog::add(const std::string& lines, Duration now) {
  std::erase_if(containers_, [&](const auto& each) { return now - each.second.seen > kEventsKept; });
  std::vector<nlohmann::json> events;
  for (const std::string& line : split(lines, '\n')) {
    if (nlohmann::json event = checked_json(line); event.is_object()) events.push_back(std::move(event));
  }
  if (events.empty()) return;
  if (!last_ || std::ranges::count(events, *last_, event_time) == 0) complete_since_ = event_time(events.front());
  last_ = event_time(events.back());
  for (const nlohmann::json& event : events) {
    const std::string action = text_at(event, "Action");
    if (action != "kill" && action != "die") continue;
    const nlohmann::json& actor = object_at(event, "Actor");
    Container& container = containers_[text_at(actor, "ID")];
    container.task = text_at(object_at(actor, "Attributes"), kTaskIdLabel);
    container.seen = now;
    if (action == "kill") container.is_signalled = true;
    if (action == "die" && !container.complete_since) container.complete_since = complete_since_;
  }
}

Ender EventLog::ender_of(const std::string& container, Duration started, Duration finished) const {
  const auto found = containers_.find(container);
  if (found == containers_.end()) return Ender::kUnsure;
  if (found->second.is_signalled) return Ender::kDocker;
  const std::optional<Duration>& since = found->second.complete_since;
  return since && *since <= std::max(started, finished - kLongestStop) ? Ender::kItself : Ender::kUnsure;
}

std::set<std::string> EventLog::signalled_tasks() const {
  std::set<std::string> tasks;
  for (const auto& [id, each] : containers_) {
    if (!each.task.empty() && each.is_signalled && !each.complete_since) tasks.insert(each.task);
  }
  return tasks;
}

}  // namespace terrace::node
