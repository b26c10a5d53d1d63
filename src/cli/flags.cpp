#include "cli/flags.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <optional>

#include "base/age.h"
#include "base/duration.h"
#include "base/file_system.h"
#include "base/text.h"
#include "base/try.h"
#include "cli/everyday.h"
#include "diag/render.h"

namespace terrace::cli {
namespace {

std::optional<bool> parse_boolean(std::string_view text) {
  for (const std::string_view word : {"1", "t", "T", "true", "TRUE", "True"}) {
    if (text == word) return true;
  }
  for (const std::string_view word : {"0", "f", "F", "false", "FALSE", "False"}) {
    if (text == word) return false;
  }
  return std::nullopt;
}

std::string indented(std::string_view paragraphs, size_t indent, int width) {
  std::string out;
  for (size_t begin = 0; begin < paragraphs.size();) {
    size_t end = paragraphs.find('\n', begin);
    if (end == std::string_view::npos) end = paragraphs.size();
    const std::string wrapped = wrap_words(paragraphs.substr(begin, end - begin), width - static_cast<int>(indent));
    for (size_t line = 0; line <= wrapped.size();) {
      size_t line_end = wrapped.find('\n', line);
      if (line_end == std::string::npos) line_end = wrapped.size();
      if (line_end > line) out += std::string(indent, ' ') + wrapped.substr(line, line_end - line);
      out += '\n';
      line = line_end + 1;
    }
    begin = end + 1;
  }
  return out;
}

constexpr const char* kUnsetVariable = "If it comes from a variable, set that. Otherwise leave it out.";

// An empty value or argument may come from a variable that a script has not set. It is refused where it could select
// other data to change, or more of it. That leaves the commands that only read, and the flags that select no data.
constexpr std::string_view kReadingCommands[] = {"alarms list",
                                                 "apps",
                                                 "apps backups",
                                                 "apps check",
                                                 "apps history",
                                                 "apps logs",
                                                 "apps secret list",
                                                 "apps status",
                                                 "apps top",
                                                 "apps volumes",
                                                 "autorepair status",
                                                 "certs show",
                                                 "cloudtrail show",
                                                 "config diff",
                                                 "config show",
                                                 "console",
                                                 "dashboard",
                                                 "doctor",
                                                 "elb-name",
                                                 "events",
                                                 "get",
                                                 "graph",
                                                 "image",
                                                 "lab console",
                                                 "lab status",
                                                 "machines",
                                                 "modules",
                                                 "nodes",
                                                 "output",
                                                 "permissions",
                                                 "plan",
                                                 "providers",
                                                 "show",
                                                 "state list",
                                                 "state show",
                                                 "status",
                                                 "validate"};
constexpr const char* kFlagsWithoutData =
    "allow-ssh-cidr app backup backup-out certs dns-zone domain file-mode folder-mode from-module identity image "
    "json-into "
    "junit-xml lockfile net-mirror os owner page platform region report test-directory to url user why";

bool may_pass_empty(const std::string& command, const std::string& flag) {
  return std::ranges::count(kReadingCommands, command) > 0 || has_word(kFlagsWithoutData, flag) ||
         (command == "workspace new" && flag == "state");
}

std::string g_origin;

// A value that names a file, as the working directory is now.
std::string placed(const std::string& kind, const std::string& value) {
  const bool is_path = kind == "PATH" || kind == "FILE" || kind == "FILENAME";
  return !is_path || g_origin.empty() || value.empty() || value == "-" ? value : join_path(g_origin, value);
}

// Whether `text` is only the NAME of an assignment. Where it may be a file too, only the names of secrets count.
bool lacks_value(const std::string& kind, const std::string& text) {
  static const RE2 kSecretName("([a-z_]+_)?(key|password|pem|token)");
  if (kind == "FILE|NAME=VALUE") return RE2::FullMatch(text, kSecretName);
  return (kind == "NAME=VALUE" || kind == "'NAME=VALUE'") && text.find('=') == std::string::npos;
}

// The flags of docker compose that have another name here.
constexpr std::pair<std::string_view, std::string_view> kDockerFlags[] = {
    {"d", "detach"},          {"file", "f"},         {"n", "tail"},          {"p", "name"},
    {"project-name", "name"}, {"y", "auto-approve"}, {"yes", "auto-approve"}};

}  // namespace

std::string without_value(std::string_view argument) {
  const size_t equals = argument.find('=');
  return equals == std::string_view::npos ? std::string(argument) : std::string(argument.substr(0, equals)) + "=...";
}

void Flags::set_origin(std::string directory) {
  g_origin = std::move(directory);
}

std::string Flags::placed_path(const std::string& path) {
  return placed("PATH", path);
}

Flags& Flags::add(Flag flag) {
  flags_.push_back(std::move(flag));
  return *this;
}

Flags& Flags::boolean(std::string name, bool* target, std::string help) {
  return add({std::move(name), true, "", std::move(help), [target](const std::string& value) {
                const std::optional<bool> parsed = parse_boolean(value);
                if (parsed) *target = *parsed;
                return parsed.has_value();
              }});
}

Flags& Flags::boolean(std::string name, std::optional<bool>* target, std::string help) {
  return add({std::move(name), true, "", std::move(help),
              [target](const std::string& value) { return (*target = parse_boolean(value)).has_value(); }});
}

Flags& Flags::boolean_or_names(std::string name, bool* target, std::set<std::string>* names, std::string help) {
  return add({std::move(name), true, "", std::move(help), [target, names](const std::string& value) {
                *target = value != "false";
                if (value == "true" || value == "false") return true;
                for (const auto& each : split(value, ',')) names->emplace(each);
                return !value.empty() && !names->contains("");
              }});
}

Flags& Flags::text(std::string name, std::string* target, std::string value, std::string help) {
  return add({std::move(name), false, std::move(value), std::move(help), [target](const std::string& given) {
                *target = given;
                return true;
              }});
}

Flags& Flags::may_be_empty() {
  flags_.back().may_be_empty = true;
  return *this;
}

Flags& Flags::list(std::string name, std::vector<std::string>* target, std::string value, std::string help) {
  return add({std::move(name), false, std::move(value), std::move(help), [target](const std::string& given) {
                target->push_back(given);
                return true;
              }});
}

Flags& Flags::integer(std::string name, int* target, std::string value, std::string help) {
  return add({std::move(name), false, std::move(value), std::move(help), [target](const std::string& given) {
                int parsed = 0;
                const auto [end, error] = std::from_chars(given.data(), given.data() + given.size(), parsed);
                if (error != std::errc() || end != given.data() + given.size()) return false;
                *target = parsed;
                return true;
              }});
}

Flags& Flags::duration(std::string name, Duration* target, std::string value, std::string help) {
  return add({std::move(name), false, std::move(value), std::move(help), [target](const std::string& given) {
                const Result<Duration, std::string> length = parse_duration(given);
                if (!length || *length < Duration(0)) return false;
                *target = *length;
                return true;
              }});
}

Flags& Flags::call(std::string name, std::function<void(std::string)> target, std::string value, std::string help) {
  return add({std::move(name), false, std::move(value), std::move(help), [target](const std::string& given) {
                target(given);
                return true;
              }});
}

Result<Arguments, std::string> Flags::parse(const Arguments& arguments) {
  Arguments names;
  bool flags_ended = false;
  for (size_t at = 0; at < arguments.size(); ++at) {
    const std::string& argument = arguments[at];
    if (flags_ended || argument.size() < 2 || argument[0] != '-') {
      const bool may_be_foreign = !names.empty() && (passes_on_ || usage_.find("COMMAND") != std::string::npos);
      if (argument.empty() && !may_be_foreign) TRY(take_empty(fmt::format("argument {}", names.size() + 1), ""));
      names.push_back(argument);
      flags_ended = flags_ended || passes_on_;
      continue;
    }
    if (argument == "--") {
      flags_ended = true;
      continue;
    }
    std::string name = argument.substr(argument[1] == '-' ? 2 : 1);
    const auto unknown = [&](const std::string& message) {
      return Failure{reads_secret_ ? fmt::format("argument {} is no flag of this command. {}", at + 1, surplus_advice_)
                                   : message};
    };
    if (name.empty() || name[0] == '-' || name[0] == '=') return unknown("bad flag syntax: " + without_value(argument));
    std::optional<std::string> value;
    if (const size_t equals = name.find('='); equals != std::string::npos) {
      value = name.substr(equals + 1);
      name.resize(equals);
    }
    const auto flag = std::find_if(flags_.begin(), flags_.end(), [&](const Flag& known) { return known.name == name; });
    if (flag == flags_.end()) {
      if (name == "help" || name == "h") {
        wants_help_ = true;
        return Arguments{};
      }
      const auto* habit = std::ranges::find_if(kDockerFlags, [&](const auto& each) {
        return each.first == name && std::ranges::count(flags_, each.second, &Flag::name) > 0;
      });
      std::string hint = habit == std::end(kDockerFlags) ? "" : fmt::format(". Did you mean -{}?", habit->second);
      if (hint.empty() && !names.empty() && usage_.find("COMMAND") != std::string::npos)
        hint = ". If it is an option of the command to run, write -- before that command.";
      if (hint.empty() && name == "profile")
        hint = std::ranges::count(flags_, "env-file", &Flag::name) > 0
                   ? ". To select profiles of the Compose file, set COMPOSE_PROFILES in .env, or add -set "
                     "COMPOSE_PROFILES=NAME."
                   : ". To select a profile of AWS, set AWS_PROFILE.";
      return unknown("flag provided but not defined: -" + name + hint);
    }
    if (flag->is_boolean) {
      if (!flag->set(value.value_or("true"))) {
        return Failure{fmt::format("invalid boolean value \"{}\" for -{}: parse error", *value, name)};
      }
      continue;
    }
    if (!value) {
      if (++at == arguments.size()) return Failure{"flag needs an argument: -" + name};
      value = arguments[at];
    }
    if (value->empty() && !flag->may_be_empty) TRY(take_empty("the value of -" + name, name));
    // In "-var pw SECRET", any other error would repeat the value.
    if (lacks_value(flag->value, *value) && at + 1 < arguments.size() && !names_flag(arguments[at + 1]))
      return Failure{fmt::format("-{0} has no equals sign. Write -{0} NAME=VALUE as one argument.", name)};
    if (!flag->set(placed(flag->value, *value)))
      return Failure{fmt::format("invalid value \"{}\" for flag -{}: parse error{}", *value, name,
                                 flag->value == "DURATION" ? ". Use a number with a unit, such as 5s or 10m" : "")};
  }
  TRY(check_assignments(names));
  return names;
}

// `flag` is empty for an argument.
Status<std::string> Flags::take_empty(const std::string& subject, const std::string& flag) {
  const std::string sentences = fmt::format("{} is empty. {}", subject, kUnsetVariable);
  if (!may_pass_empty(command_name(), flag)) return Failure{sentences};
  warnings_.push_back(sentences);
  return {};
}

bool Flags::names_flag(const std::string& argument) const {
  static const RE2 kFlag("^--?([^=]+)");
  std::string name;
  return RE2::PartialMatch(argument, kFlag, &name) && std::ranges::count(flags_, name, &Flag::name) > 0;
}

// Finds the b=2 of "-var a=1 b=2". The command would take it for a stack or a folder, and repeat it in its error.
Status<std::string> Flags::check_assignments(const Arguments& names) const {
  static const RE2 kAssignment(R"(^[A-Za-z_][\w-]*=)");
  const auto assigns =
      std::ranges::find_if(flags_, [](const Flag& flag) { return flag.value.find("NAME=VALUE") != std::string::npos; });
  // The ID of "import ADDRESS ID" can have an equals sign.
  const bool has_id = command_name() == "import" && names.size() == 2 && names[0].find('.') != std::string::npos;
  if (assigns == flags_.end() || has_id) return {};
  for (const std::string& name : names) {
    std::error_code error;
    if (RE2::PartialMatch(name, kAssignment) && !std::filesystem::exists(placed_path(name), error))
      return Failure{fmt::format("\"{}\" belongs to no flag. Write -{} before each NAME=VALUE.", without_value(name),
                                 assigns->name)};
  }
  return {};
}

std::string Flags::help() const {
  constexpr int kWidth = 80;
  std::string out = fmt::format("Usage: terrace [global options] {}\n\n{}", usage_, indented(description_, 2, kWidth));
  out += examples_text(command_name());
  size_t longest = 0;
  const auto shown = [](const Flag& flag) { return "-" + flag.name + (flag.is_boolean ? "" : "=" + flag.value); };
  for (const Flag& flag : flags_) {
    if (!flag.help.empty()) longest = std::max(longest, shown(flag).size());
  }
  if (longest == 0) return out;
  const size_t column = std::min<size_t>(longest, 22) + 4;
  out += kOptionsHeading;
  for (const Flag& flag : flags_) {
    if (flag.help.empty()) continue;
    const std::string name = "  " + shown(flag);
    const std::string text = indented(flag.help, column, kWidth);
    out += '\n';
    if (name.size() + 2 <= column) {
      out += name + text.substr(name.size());
    } else {
      out += name + "\n" + text;
    }
  }
  return out;
}

Status<> Flags::check_count(const Arguments& given) const {
  const std::size_t options = usage_.find("[options]");
  std::vector<std::string> names =
      split(usage_.substr(options == std::string::npos ? command_name().size() : options), ' ');
  std::erase_if(names, [](const std::string& word) { return word.empty() || word == "[options]"; });
  const std::string usage = fmt::format(
      "Usage: terrace {}\n\nFor more help on using this command, run:\n  terrace {} -help", usage_, command_name());
  if (given.size() > names.size() && usage_.find("...") == std::string::npos)
    return Failure{Error(Error::kRefused, "Too many command line arguments",
                         fmt::format("The command got {}, and takes {}.{}{}\n{}", count_text(given.size(), "argument"),
                                     names.empty() ? "none" : std::to_string(names.size()),
                                     surplus_advice_.empty() ? "" : " ", surplus_advice_, usage))};
  const auto optional = std::ranges::find_if(names, [](const std::string& word) { return word.starts_with('['); });
  if (std::ssize(given) >= optional - names.begin()) return {};
  return Failure{Error(Error::kRefused, fmt::format("The argument {} is missing", names[given.size()]), usage)};
}

std::string Flags::command_name() const {
  std::string name;
  for (size_t begin = 0; begin < usage_.size();) {
    size_t end = usage_.find(' ', begin);
    if (end == std::string::npos) end = usage_.size();
    const std::string word = usage_.substr(begin, end - begin);
    if (word.find_first_of("[<") != std::string::npos || (word[0] >= 'A' && word[0] <= 'Z')) break;
    name += (name.empty() ? "" : " ") + word;
    begin = end + 1;
  }
  return name;
}

}  // namespace terrace::cli
