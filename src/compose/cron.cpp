#include "compose/cron.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <map>
#include <sstream>
#include <vector>

#include <fmt/format.h>

#include "base/text.h"

namespace terrace::compose {

namespace {

constexpr int64_t kSecondsOfADay = 86400;
constexpr int64_t kLongestGapDays = 41 * int64_t{366};  // between two leap days on the same day of the week

struct CronField {
  const char* name;
  unsigned first;
  unsigned last;
  std::string_view words;  // three letters for each value from the first
};
constexpr std::array<CronField, 5> kCronFields = {{{"minute", 0, 59, ""},
                                                   {"hour", 0, 23, ""},
                                                   {"day of the month", 1, 31, ""},
                                                   {"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"},
                                                   {"day of the week", 0, 7, "sunmontuewedthufrisat"}}};

std::optional<unsigned> cron_number(std::string_view text) {
  unsigned number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

std::optional<unsigned> cron_value(const CronField& field, std::string_view text) {
  for (unsigned i = 0; i < field.words.size() / 3; ++i) {
    if (field.words.substr(size_t{i} * 3, 3) == text) return field.first + i;
  }
  const std::optional<unsigned> number = cron_number(text);
  return number && *number >= field.first && *number <= field.last ? number : std::nullopt;
}

// Adds one element of a list: "*", "5" or "1-5", each perhaps with a step such as "/2".
bool add_cron_range(const CronField& field, std::string_view text, std::bitset<60>& values) {
  const size_t slash = text.find('/');
  const std::optional<unsigned> step = slash == std::string_view::npos ? 1 : cron_number(text.substr(slash + 1));
  const std::string_view range = text.substr(0, slash);
  const size_t dash = range.find('-');
  const std::optional<unsigned> from = range == "*" ? field.first : cron_value(field, range.substr(0, dash));
  std::optional<unsigned> to = range == "*" || slash != std::string_view::npos ? field.last : from;
  if (dash != std::string_view::npos) to = cron_value(field, range.substr(dash + 1));
  if (!from || !to || !step || *step == 0 || *step > field.last + 1 || *from > *to) return false;
  for (unsigned value = *from; value <= *to; value += *step) values.set(value);
  return true;
}

}  // namespace

Result<CronLine, std::string> CronLine::parse(const std::string& text) {
  static const std::map<std::string, std::string> kNicknames = {
      {"@hourly", "0 * * * *"},  {"@daily", "0 0 * * *"},  {"@midnight", "0 0 * * *"}, {"@weekly", "0 0 * * 0"},
      {"@monthly", "0 0 1 * *"}, {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}};
  const std::string lower = ascii_lower(trim(text));
  std::istringstream line(kNicknames.contains(lower) ? kNicknames.at(lower) : lower);
  std::vector<std::string> words;
  for (std::string word; line >> word;) words.push_back(word);
  if (words.size() != kCronFields.size())
    return Failure{std::string("It needs five fields: minute, hour, day of the month, month and day of the week")};
  CronLine cron;
  const std::array fields = {&cron.minutes_, &cron.hours_, &cron.days_, &cron.months_, &cron.weekdays_};
  for (size_t i = 0; i < words.size(); ++i) {
    const CronField& field = kCronFields.at(i);
    const auto add = [&](const std::string& range) { return add_cron_range(field, range, *fields.at(i)); };
    if (words[i].ends_with(',') || !std::ranges::all_of(split(words[i], ','), add))
      return Failure{fmt::format("Its {} is \"{}\", and must have values from {} to {}", field.name, words[i],
                                 field.first, field.last)};
  }
  if (cron.weekdays_[7]) cron.weekdays_.set(0);
  cron.needs_both_days_ = words[2].starts_with('*') || words[4].starts_with('*');
  if (!cron.last_due(kLongestGapDays * kSecondsOfADay)) return Failure{std::string("That month has no such day")};
  return cron;
}

bool CronLine::has_day(int64_t day) const {
  const std::chrono::sys_days time{std::chrono::days(day)};
  const std::chrono::year_month_day date(time);
  const bool of_month = days_[static_cast<unsigned>(date.day())];
  const bool of_week = weekdays_[std::chrono::weekday(time).c_encoding()];
  return months_[static_cast<unsigned>(date.month())] && (needs_both_days_ ? of_month && of_week : of_month || of_week);
}

std::optional<int64_t> CronLine::last_due(int64_t time) const {
  const int64_t today = time / kSecondsOfADay;
  for (int64_t day = today; day >= 0 && today - day <= kLongestGapDays; --day) {
    if (!has_day(day)) continue;
    for (int64_t minute = day == today ? time % kSecondsOfADay / 60 : 24 * 60 - 1; minute >= 0; --minute) {
      if (hours_[static_cast<size_t>(minute / 60)] && minutes_[static_cast<size_t>(minute % 60)])
        return day * kSecondsOfADay + minute * 60;
    }
  }
  return std::nullopt;
}

}  // namespace terrace::compose
