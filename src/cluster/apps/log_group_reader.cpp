#include "cluster/apps/log_group_reader.h"

#include <algorithm>
#include <limits>
#include <set>

#include <fmt/format.h>
#include <re2/re2.h>

#include "aws/timestamp.h"
#include "base/json_fields.h"
#include "records/pending.h"

namespace terrace::cluster {

namespace {

constexpr int64_t kMinuteMs = 60'000;
constexpr int64_t kLateMs = 15'000;  // Docker sends its lines every five seconds
constexpr int64_t kVeryLateMs = 5 * kMinuteMs;
constexpr int64_t kSpanGrowth = 8;
constexpr size_t kSpanEvents = 1000;  // a span with more events is halved, unless they are all needed
constexpr size_t kPageEvents = 10000;
constexpr size_t kAllEvents = std::numeric_limits<size_t>::max();

// Returns the time as Docker writes it.
std::string log_time(int64_t milliseconds) {
  std::string text = rfc3339(std::chrono::milliseconds(milliseconds));
  return text.insert(text.size() - 1, fmt::format(".{:03}000000", milliseconds % 1000));
}

// A stream is called APP_SERVICE.SLOT.TASK. A global service has its node's id in place of the slot.
std::string task_of_stream(const std::string& stream) {
  static const RE2 kStream(R"([^_]+_(.+)(?:(\.\d{1,9})|\.\w+)\.\w+)");
  std::string service, slot;
  return RE2::FullMatch(stream, kStream, &service, &slot) ? service + slot : stream;
}

}  // namespace

LogGroupReader::LogGroupReader(Filter filter, LogRequest request, Services services)
    : filter_(std::move(filter)),
      request_(std::move(request)),
      services_(std::move(services)),
      since_(whole_milliseconds(aws::parse_timestamp(request_.since).value_or(Duration{0}))) {}

Result<std::vector<LogLine>, aws::ApiError> LogGroupReader::next(Duration now, bool is_last) {
  const int64_t time = whole_milliseconds(now);
  Events events = polled_ == 0 ? read_tail(time) : read_new(time, is_last);
  if (!events.ok()) return Failure{events.error()};
  polled_ = time;
  std::erase_if(seen_, [&](const auto& each) { return each.second < swept_ - kVeryLateMs; });
  std::vector<LogLine> lines;
  for (Event& each : *events) {
    while (each.text.ends_with('\r')) each.text.pop_back();
    lines.push_back({log_time(each.time), task_of_stream(each.stream), std::move(each.text)});
  }
  return lines;
}

std::string LogGroupReader::prefix_of(const std::string& service) const {
  if (!request_.task.empty()) return request_.app + "_" + request_.task;
  return request_.app + "_" + (service.empty() ? "" : service + ".");
}

// Returns the events from `start` to before `end`, the oldest first. Stops early when it has `limit` of them.
LogGroupReader::Events LogGroupReader::read(const std::string& prefix, int64_t start, int64_t end, size_t limit) const {
  nlohmann::json params{{"logStreamNamePrefix", prefix},
                        {"startTime", start},
                        {"endTime", end - 1},
                        {"limit", std::min(limit, kPageEvents)}};
  std::vector<Event> events;
  while (events.size() < limit) {
    const aws::ApiResult page = filter_(params);
    if (!page.ok()) return Failure{page.error()};
    for (const nlohmann::json& each : list_at(*page, "events"))
      events.push_back({text_at(each, "eventId"), static_cast<int64_t>(number_at(each, "timestamp")),
                        text_at(each, "logStreamName"), text_at(each, "message")});
    const std::string token = text_at(*page, "nextToken");
    if (token.empty()) break;
    params["nextToken"] = token;
  }
  return events;
}

// Returns at least the newest `count` events, if there are so many.
LogGroupReader::Events LogGroupReader::read_newest(const std::string& prefix, size_t count, int64_t now) {
  std::vector<Event> events;
  int64_t floor = since_;
  int64_t end = now + kMinuteMs;  // a node's clock may be ahead
  int64_t span = 2 * kMinuteMs;
  bool is_crowded = false;  // enough events lie between floor and end
  while (events.size() < count && end > floor) {
    const int64_t start = is_crowded ? floor + (end - floor) / 2 : std::max(floor, end - span);
    const size_t limit = end - start == 1 ? kAllEvents : count - events.size() + kSpanEvents;
    Events older = read(prefix, start, end, limit);
    if (!older.ok()) return older;
    if (older->size() >= limit) {
      is_crowded = true;
      floor = start;
      continue;
    }
    events.insert(events.begin(), older->begin(), older->end());
    end = start;
    span = std::min(span * kSpanGrowth, end - floor);
  }
  read_from_[prefix] = end;
  return events;
}

LogGroupReader::Events LogGroupReader::read_tail(int64_t now) {
  std::vector<Event> events;
  std::set<std::string> taken;  // ids
  for (const auto& [service, tasks] : services_) {
    const size_t count = request_.tail * std::max<uint64_t>(tasks, 1);
    Events found = read_newest(prefix_of(service), count, now);
    if (!found.ok()) return found;
    std::map<std::string, uint64_t> by_stream;
    for (size_t newer = 0; newer < found->size(); ++newer) {
      const Event& each = (*found)[found->size() - 1 - newer];
      seen_[each.id] = each.time;
      const bool is_in_tail = newer < count && ++by_stream[each.stream] <= request_.tail;
      if (is_in_tail && taken.insert(each.id).second) events.push_back(each);
      has_filled_tail_ |= !is_in_tail || newer + 1 == count;
    }
  }
  std::ranges::reverse(events);
  std::ranges::stable_sort(events, {}, &Event::time);
  swept_ = now;
  return events;
}

LogGroupReader::Events LogGroupReader::read_new(int64_t now, bool is_last) {
  const bool sweeps = is_last || now - swept_ >= kMinuteMs;
  const int64_t start = std::max(since_, sweeps ? swept_ - kVeryLateMs : polled_ - kLateMs);
  Events events = read(prefix_of(request_.service), start, std::max(start, now) + kMinuteMs, kAllEvents);
  if (!events.ok()) return events;
  if (sweeps) swept_ = now;
  std::erase_if(*events,
                [&](const Event& each) { return is_before_tail(each) || !seen_.emplace(each.id, each.time).second; });
  return events;
}

bool LogGroupReader::is_before_tail(const Event& event) const {
  return std::ranges::none_of(
      read_from_, [&](const auto& each) { return event.stream.starts_with(each.first) && event.time >= each.second; });
}

}  // namespace terrace::cluster
