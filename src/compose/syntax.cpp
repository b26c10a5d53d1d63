#include "compose/syntax.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <utility>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/duration.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

// Removes the part after the last `separator` from `text`, with that separator, and returns it.
std::string_view take_last_part(std::string_view& text, char separator) {
  const size_t at = text.rfind(separator);
  if (at == std::string_view::npos) return std::exchange(text, {});
  const std::string_view part = text.substr(at + 1);
  text = text.substr(0, at);
  return part;
}

void add_mount_option(Json& mount, const std::string& option) {
  static const RE2 kPropagation("r?(private|shared|slave)");
  if (option == "ro" || option == "rw") {
    mount["read_only"] = option == "ro";
  } else if (option == "nocopy") {
    mount["volume"]["nocopy"] = true;
  } else if (option == "z" || option == "Z") {
    mount["bind"]["selinux"] = option;
  } else if (option == "cached" || option == "delegated" || option == "consistent") {
    mount["consistency"] = option;
  } else if (RE2::FullMatch(option, kPropagation)) {
    mount["bind"]["propagation"] = option;
  } else {
    mount["options"].push_back(option);
  }
}

// Splits a command line as Compose does: quotes and backslashes work as in a shell, and `...` and $(...) stay whole.
class CommandSplitter {
 public:
  std::optional<CommandLine> split(std::string_view line) {
    for (size_t at = 0; at < line.size() && !result_.is_cut; ++at) {
      if (line[at] == '\\' && !in_single_) {
        if (++at == line.size()) return std::nullopt;
        append(line[at] == 'n' ? '\n' : line[at] == 't' ? '\t' : line[at]);
      } else if (!take(line[at])) {
        return std::nullopt;
      }
    }
    if (is_quoted()) return std::nullopt;
    end_word();
    return std::move(result_);
  }

 private:
  bool is_quoted() const { return in_single_ || in_double_ || in_backticks_ || in_parentheses_; }
  void append(char c) {
    if (!word_) word_.emplace();
    *word_ += c;
  }
  void end_word() {
    if (word_) result_.words.push_back(*std::exchange(word_, std::nullopt));
  }

  // Returns false for a character that is invalid here.
  bool take(char c) {
    if ((c == '"' && !in_single_ && !in_parentheses_) || (c == '\'' && !in_double_ && !in_parentheses_)) {
      bool& is_open = c == '"' ? in_double_ : in_single_;
      is_open = !is_open;
      if (!word_) word_.emplace();
      return true;
    }
    if (!is_quoted() && std::string_view(" \t\r\n").find(c) != std::string_view::npos) {
      end_word();
      return true;
    }
    if (!is_quoted() && std::string_view(";&|<>").find(c) != std::string_view::npos) {
      const bool is_descriptor = c == '>' && word_ && std::isdigit(static_cast<unsigned char>((*word_)[0])) != 0;
      if (is_descriptor) word_.reset();
      result_.is_cut = true;
      return true;
    }
    if (!in_single_ && !in_double_) {
      if (c == '`' && !in_parentheses_) in_backticks_ = !in_backticks_;
      if (c == '(' && !in_backticks_ && (in_parentheses_ || !word_ || !word_->ends_with('$'))) return false;
      if ((c == '(' || c == ')') && !in_backticks_) in_parentheses_ = !in_parentheses_;
    }
    append(c);
    return true;
  }

  CommandLine result_;
  std::optional<std::string> word_;
  bool in_single_ = false;
  bool in_double_ = false;
  bool in_backticks_ = false;
  bool in_parentheses_ = false;
};

}  // namespace

std::optional<int64_t> parse_integer(std::string_view text, int base) {
  int64_t number = 0;
  const char* end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, number, base);
  if (error != std::errc() || stop != end) return std::nullopt;
  return number;
}

std::optional<int64_t> parse_bytes(const std::string& text) {
  static const RE2 kSize(R"((\d+\.?\d*|\.\d+) ?(?:([kmgtp])(?:i?b)?|b?))");
  double number = 0;
  std::string unit;
  if (!RE2::FullMatch(ascii_lower(text), kSize, &number, &unit)) return std::nullopt;
  if (!unit.empty()) number = std::ldexp(number, 10 * static_cast<int>(std::string_view(" kmgtp").find(unit)));
  if (number >= 0x1p63) return std::nullopt;
  return static_cast<int64_t>(number);
}

std::optional<std::string> docker_duration(const std::string& text) {
  static const RE2 kWithDays(R"((?:(\d{1,3})w)?(?:(\d{1,4})d)?(.*))");
  std::string weeks, days, rest;
  if (text.starts_with('-') || !RE2::FullMatch(text, kWithDays, &weeks, &days, &rest)) return std::nullopt;
  const int64_t hours = 24 * (7 * parse_integer(weeks).value_or(0) + parse_integer(days).value_or(0));
  const std::string duration = rest == text ? text : fmt::format("{}h{}", hours, rest);
  if (!parse_duration(duration).ok()) return std::nullopt;
  return duration;
}

std::optional<PortRange> parse_port_range(std::string_view text) {
  const size_t hyphen = text.find('-');
  const std::optional<int64_t> first = parse_integer(text.substr(0, hyphen));
  const std::optional<int64_t> last = hyphen == std::string_view::npos ? first : parse_integer(text.substr(hyphen + 1));
  if (!first || !last || *first > *last || *last > 65535) return std::nullopt;
  return PortRange{static_cast<int>(*first), static_cast<int>(*last)};
}

std::optional<Json> parse_ports(std::string_view text, Budget& budget) {
  Json port = Json::object();
  if (text.find('/') != std::string_view::npos) port["protocol"] = std::string(take_last_part(text, '/'));
  const std::optional<PortRange> targets = parse_port_range(take_last_part(text, ':'));
  const std::string_view published_text = take_last_part(text, ':');
  const std::optional<PortRange> published = parse_port_range(published_text);
  if (!targets || (!published && !published_text.empty())) return std::nullopt;
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  if (!text.empty()) port["host_ip"] = std::string(text);
  const int more = targets->last - targets->first;
  if (published && more > 0 && published->last - published->first != more) return std::nullopt;
  Json ports = Json::array();
  for (int i = 0; i <= more; ++i) {
    port["target"] = targets->first + i;
    if (published) port["published"] = more == 0 ? std::string(published_text) : std::to_string(published->first + i);
    budget.spend_on(port);
    ports.push_back(port);
  }
  return ports;
}

std::optional<Json> parse_mount(const std::string& text) {
  static const RE2 kWindowsSource(R"(([A-Za-z]:[\\/][^:]*):(/.*))");
  std::vector<std::string> parts = split(text, ':');
  if (std::string source, rest; RE2::FullMatch(text, kWindowsSource, &source, &rest)) {
    parts = split(rest, ':');
    parts.insert(parts.begin(), source);
  }
  if (parts.empty() || parts.size() > 3 || std::find(parts.begin(), parts.end(), "") != parts.end())
    return std::nullopt;
  const bool is_path = parts[0].find_first_of("./~\\") == 0 || parts[0].find(':') != std::string::npos;
  Json mount = Json::object();
  mount["type"] = parts.size() > 1 && is_path ? "bind" : "volume";
  mount["target"] = parts[parts.size() == 1 ? 0 : 1];
  if (parts.size() > 1) mount["source"] = parts[0];
  if (parts.size() < 3) return mount;
  for (const std::string& option : split(parts[2], ',')) add_mount_option(mount, option);
  return mount;
}

std::optional<CommandLine> parse_command_line(std::string_view line) {
  return CommandSplitter().split(line);
}

bool mounts_project_path(const Json& mount) {
  const std::string source = text_at(mount, "source");
  return text_at(mount, "type") == "bind" && !source.empty() && source.find_first_of("/~") != 0 &&
         source.find_first_of(":\\") == std::string::npos;
}

std::string shown_path(const std::string& path) {
  const bool has_start = path == "." || path == ".." || path.starts_with("../") || path.find_first_of("/~") == 0;
  return has_start || is_remote(path) ? path : "./" + path;
}

std::string repository_of(const std::string& image) {
  const std::string name = image.substr(0, image.find('@'));
  const size_t last = name.find_last_of("/:");
  return last != std::string::npos && name[last] == ':' ? name.substr(0, last) : name;
}

bool has_bind_option(std::string_view options) {
  return std::ranges::any_of(split(options, ','),
                             [](const std::string& each) { return has_word("bind rbind", trim(each)); });
}

bool is_remote(const std::string& path) {
  return path.find("://") != std::string::npos || path.starts_with("git@") || path.starts_with("github.com/");
}

}  // namespace terrace::compose
