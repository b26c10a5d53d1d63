#include "cluster/node_config/unit_values.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "base/file_system.h"
#include "base/text.h"
#include "cluster/node_config/words.h"

namespace terrace::cluster::node_config {

namespace {

bool is_letter_or_digit(char each) {
  return std::isalnum(static_cast<unsigned char>(each)) != 0;
}

// Checks one field of a date or time: "*", or a list of numbers and ranges, each perhaps with a step.
bool is_calendar_field(const std::string& field, int least, int most) {
  if (field == "*") return true;
  return std::ranges::all_of(split(field, ','), [&](const std::string& item) {
    if (!matches(item, R"(\d{1,4}([.]\d+)?([.][.]\d{1,4})?(/0*[1-9]\d{0,3})?)")) return false;
    const size_t dots = item.find("..");
    const size_t slash = item.find('/');
    const int first = std::stoi(item);
    const int step = slash == std::string::npos ? 0 : std::stoi(item.substr(slash + 1));
    const int last = dots == std::string::npos ? first + step : std::stoi(item.substr(dots + 2));
    return least <= first && first <= last && last <= most;
  });
}

bool is_calendar_date(std::string word) {
  std::ranges::replace(word, '~', '-');
  const std::vector<std::string> fields = split(word, '-');
  if (fields.size() != 2 && fields.size() != 3) return false;
  const bool has_year =
      fields.size() == 2 || is_calendar_field(fields[0], 1970, 2199) || is_calendar_field(fields[0], 0, 99);
  return has_year && is_calendar_field(fields[fields.size() - 2], 1, 12) && is_calendar_field(fields.back(), 1, 31);
}

bool is_calendar_time(const std::string& word) {
  const std::vector<std::string> fields = split(word, ':');
  return (fields.size() == 2 || fields.size() == 3) && is_calendar_field(fields[0], 0, 23) &&
         is_calendar_field(fields[1], 0, 59) && is_calendar_field(fields.back(), 0, 59);
}

bool is_weekdays(const std::string& word) {
  const std::string day = "(mon(day)?|tue(sday)?|wed(nesday)?|thu(rsday)?|fri(day)?|sat(urday)?|sun(day)?)";
  return matches(word, fmt::format("(?i){0}((,|-|[.][.]){0})*,?", day));
}

}  // namespace

std::optional<std::vector<std::string>> unquoted_words(const std::string& value) {
  std::vector<std::string> words;
  char quote = 0;
  bool is_in_word = false;
  for (size_t i = 0; i < value.size(); ++i) {
    const char each = value[i];
    if (quote == 0 && (each == ' ' || each == '\t')) {
      is_in_word = false;
      continue;
    }
    if (!is_in_word) words.emplace_back();
    is_in_word = true;
    if (each == '\\') {
      words.back() += value.substr(i++, 2);
    } else if (each == quote) {
      quote = 0;
    } else if (quote == 0 && (each == '"' || each == '\'')) {
      quote = each;
    } else {
      words.back() += each;
    }
  }
  return quote == 0 ? std::optional(words) : std::nullopt;
}

std::string unknown_specifier(const std::string& value) {
  constexpr std::string_view kKnown = "aAbBcCdDEfgGhHiIjJlLmMnNopPqrRsStTuUvVwWyY";
  for (size_t at = value.find('%'); at != std::string::npos && at + 1 < value.size(); at = value.find('%', at + 2)) {
    if (is_letter_or_digit(value[at + 1]) && kKnown.find(value[at + 1]) == std::string_view::npos)
      return value.substr(at, 2);
  }
  return {};
}

std::optional<bool> boolean_of(const std::string& value) {
  if (is_one_of(ascii_lower(value), "1 yes y true t on")) return true;
  if (is_one_of(ascii_lower(value), "0 no n false f off")) return false;
  return std::nullopt;
}

bool is_time_span(const std::string& value) {
  return matches(value, R"(infinity|(\d*[.]?\d+ *(ns|nsec|us|usec|µs|ms|msec|s|sec|seconds?|m|min|minutes?|h|hr|)"
                        R"(hours?|d|days?|w|weeks?|M|months?|y|years?)? *)+)");
}

bool is_calendar(const std::string& value) {
  std::vector<std::string> words = words_of(value);
  if (words.size() > 1 && matches(words.back(), R"([A-Z][A-Z\d+-]{2,}|[A-Z]\w+/[\w/+-]+)") &&
      !is_one_of(words.back(), "MON TUE WED THU FRI SAT SUN"))
    words.pop_back();
  if (words.size() == 1 && matches(words[0], R"((?i)@\d+|minutely|hourly|daily|weekly|monthly|yearly|annually|)"
                                             R"(quarterly|(semi|bi)-?annually)"))
    return true;
  size_t next = 0;
  if (next < words.size() && is_weekdays(words[next])) ++next;
  if (next < words.size() && is_calendar_date(words[next])) ++next;
  if (next < words.size() && is_calendar_time(words[next])) ++next;
  return next > 0 && next == words.size();
}

std::string escaped_path(const std::string& path) {
  std::string name;
  for (const char each : clean_path(path).substr(1)) {
    if (each == '/')
      name += '-';
    else if (is_letter_or_digit(each) || each == '_' || each == ':' || (each == '.' && !name.empty()))
      name += each;
    else
      name += fmt::format("\\x{:02x}", static_cast<unsigned char>(each));
  }
  return name.empty() ? "-" : name;
}

}  // namespace terrace::cluster::node_config
