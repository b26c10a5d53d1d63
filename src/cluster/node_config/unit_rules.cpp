#include "cluster/node_config/unit_rules.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "cluster/node_config/paths.h"
#include "cluster/node_config/unit_keys.h"
#include "cluster/node_config/unit_values.h"
#include "cluster/node_config/words.h"

namespace terrace::cluster::node_config {

namespace {

constexpr const char* kCommandKeys =
    "ExecCondition ExecStartPre ExecStart ExecStartPost ExecReload ExecReloadPost ExecStopPre ExecStop ExecStopPost";
constexpr const char* kServiceTypes = "simple exec forking oneshot dbus notify notify-reload idle";
constexpr const char* kRestarts = "no always on-success on-failure on-abnormal on-abort on-watchdog";
constexpr const char* kTimerKeys = "OnCalendar OnActiveSec OnBootSec OnStartupSec OnUnitActiveSec OnUnitInactiveSec";
constexpr const char* kWatchedPaths = "PathExists PathExistsGlob PathChanged PathModified DirectoryNotEmpty";

// A specifier may stand for the beginning of a path.
bool may_be_absolute(std::string_view path) {
  return path.starts_with('/') || path.starts_with('%');
}

// Returns why systemd cannot run a command, or an empty string.
std::string command_fault(const std::string& value, const Entries& entries) {
  const std::optional<std::vector<std::string>> words = unquoted_words(value);
  if (!words) return "A quote is not closed. Close it.";
  if (const std::string unknown = unknown_specifier(value); !unknown.empty())
    return fmt::format("systemd takes {0} for a specifier, and does not know it. Write %{0}.", unknown);
  const std::string& first = words->front();
  const std::string program = first.substr(std::min(first.find_first_not_of("-@:+!|"), first.size()));
  if (first.substr(0, first.size() - program.size()).find('|') != std::string::npos) return {};  // a shell runs it
  const bool is_name = matches(program, "[^/$=]+") && program != "." && program != "..";
  if (program.ends_with('/') || !(may_be_absolute(program) || is_name))
    return fmt::format("\"{}\" is neither an absolute path nor the name of a program. Write the whole path.", program);
  const auto file = entries.find(program);
  if (file != entries.end() && file->second.kind == Entry::Kind::kFile && (file->second.mode & 0111) == 0)
    return program + " is not executable. Begin that file with a line such as #!/usr/bin/bash.";
  return {};
}

void check_command(const Setting& setting, const Entries& entries, Problems& problems) {
  const std::string fault = command_fault(setting.value, entries);
  // With "-", systemd goes on without the command. A service can't do without ExecStart.
  if (!fault.empty())
    return problems.add(!setting.value.starts_with('-') || setting.key == "ExecStart", setting.place, fault);
  if (matches(setting.value, R"(.*\bdate .*[+]["']?%[a-zA-Z].*)"))
    problems.warning(setting.place, "systemd replaces the % signs before date sees them. Write each as %%.");
}

// Returns what a value should be, or an empty string if it is valid.
std::string expected_value(const Setting& setting) {
  const auto& [section, key, value, place] = setting;
  const auto one_of = [&](const char* words) {
    return is_one_of(setting.value, words) ? "" : "one of " + joined(words_of(words));
  };
  if (section == "Service" && key == "Type") return one_of(kServiceTypes);
  if (key == "Restart") return one_of(kRestarts);
  if (key == "KillMode") return one_of("control-group mixed process none");
  if (is_one_of(key, kTimerKeys) && value.find('%') != std::string::npos) return {};
  if (takes_boolean(key) && !boolean_of(value)) return "yes or no";
  if (key == "OnCalendar" && !is_calendar(value)) return "a time such as daily or \"Mon *-*-* 03:00\"";
  if (key.ends_with("Sec") && !key.starts_with("IODevice") && !is_time_span(value) && value != "off")
    return "a duration such as 30s or 5min";
  if (key == "EnvironmentFile" && !may_be_absolute(value.substr(value.starts_with('-') ? 1 : 0)))
    return "an absolute path";
  if (is_one_of(key, kWatchedPaths) && !may_be_absolute(value)) return "an absolute path";
  if (is_one_of(key, "ListenStream ListenDatagram") &&
      !matches(value, R"([/@%].*|vsock.*|(([\d.]+|\[.*\]):)?(\d{1,5}|%.)(%.*)?)"))
    return "a port, an IP address with a port, or an absolute path";
  if (key == "Environment") {
    const auto is_assignment = [](const std::string& word) { return matches(word, R"((?s)[A-Za-z_%][\w%]*=.*)"); };
    const std::optional<std::vector<std::string>> words = unquoted_words(value);
    if (!words || !std::ranges::all_of(*words, is_assignment)) return "NAME=VALUE, in quotes if it has spaces";
  }
  return {};
}

void check_setting(const Setting& setting, const Entries& entries, Problems& problems) {
  const auto& [section, key, value, place] = setting;
  const bool is_user = key == "User" || key == "Group";
  if (is_one_of(key, kCommandKeys)) {
    check_command(setting, entries, problems);
  } else if (is_user && !matches(value, R"([\w%][\w%.@-]*[$]?)")) {
    problems.error(place, fmt::format("\"{}\" is not valid for {}. Write one name or number.", value, key));
  } else if (is_one_of(key, "WorkingDirectory RootDirectory") && !may_be_absolute(value) && value != "~" &&
             !value.starts_with('-')) {
    problems.error(place, key + " is not an absolute path. Begin it with a slash.");
  } else if (const std::string expected = expected_value(setting); !expected.empty()) {
    problems.warning(place, fmt::format("\"{}\" is not valid for {}. Write {}.", value, key, expected));
  } else if (const std::string unknown = unknown_specifier(value); !unknown.empty()) {
    problems.add(is_user || key == "WorkingDirectory", place,
                 fmt::format("systemd takes {0} for a specifier, and does not know it. Write %{0}.", unknown));
  }
}

// Returns the last value that systemd does not ignore.
Setting last_valid(const Unit& unit, const char* key) {
  std::vector<Setting> settings = unit.all(key);
  std::erase_if(settings, [](const Setting& each) { return !expected_value(each).empty(); });
  return settings.empty() ? Setting{"", key, "", unit.place} : settings.back();
}

// `keys` fill one list, which an empty value of any of them clears.
bool has_any(const Unit& unit, std::string_view keys) {
  bool has = false;
  for (const Setting& setting : unit.settings) {
    if (is_one_of(setting.key, keys)) has = !setting.value.empty() && (has || expected_value(setting).empty());
  }
  return has;
}

void check_service(const Unit& unit, Problems& problems) {
  const std::vector<Setting> starts = unit.all("ExecStart");
  const Setting type = last_valid(unit, "Type");
  const Setting restart = last_valid(unit, "Restart");
  const bool only_stops = has_any(unit, "ExecStop") && boolean_of(unit.last("RemainAfterExit").value) == true;
  if (starts.empty()) {
    if ((!type.value.empty() && type.value != "oneshot") || !(only_stops || has_any(unit, "SuccessAction")))
      problems.error(unit.place, unit.name + " has no command. Add ExecStart to its section [Service].");
  } else if (type.value != "oneshot" && starts.size() > 1) {
    const bool adds = starts.front().place.path != starts.back().place.path;
    problems.error(starts.back().place,
                   fmt::format("{} has more than one ExecStart. {}", unit.name,
                               adds ? "To replace the command, put an empty \"ExecStart=\" above this line."
                                    : "Use ExecStartPre for the others, or set Type=oneshot."));
  } else if (type.value != "oneshot" && matches(starts[0].value, R"([^"']* ; +\S.*)")) {
    problems.error(starts[0].place, "ExecStart has several commands. Run them with bash -c, or set Type=oneshot.");
  }
  if ((type.value == "oneshot" || starts.empty()) && is_one_of(restart.value, "always on-success"))
    problems.error(restart.place, "A oneshot service cannot restart after a success. Write Restart=on-failure.");
  if (type.value == "dbus" && !has_any(unit, "BusName"))
    problems.error(type.place, "Type=dbus needs a name on the bus. Add BusName.");
}

void check_mount(const Unit& unit, const std::string& system, Problems& problems) {
  const std::string type = type_of_unit(unit.name);
  if (type == "mount" && !has_any(unit, "What")) problems.error(unit.place, "The mount has no source. Add What.");
  const Setting path = unit.last(type == "swap" ? "What" : "Where");
  if (!path.value.starts_with('/') || path.value.find('%') != std::string::npos) {
    if (!path.value.empty() && !may_be_absolute(path.value))
      problems.error(path.place, path.key + " is not an absolute path. Begin it with a slash.");
    return;
  }
  if (const std::string real = real_path(path.value, system); real != path.value && type != "swap") {
    problems.error(path.place, fmt::format("{} is behind a link on {}. Write {}, and name the file {}.{}.", path.value,
                                           system, real, escaped_path(real), type));
  } else if (const std::string name = escaped_path(path.value) + "." + type; name != unit.name) {
    problems.error(path.place, fmt::format("{} does not match the unit's name. Name the file {}.", path.key, name));
  }
}

}  // namespace

void check_unit(const Unit& unit, const Entries& entries, const std::string& system, Problems& problems) {
  for (const Setting& setting : unit.settings) {
    if (!setting.value.empty() && !setting.place.path.empty()) check_setting(setting, entries, problems);
  }
  if (!unit.is_complete) return;
  const std::string type = type_of_unit(unit.name);
  if (type == "service") check_service(unit, problems);
  if (is_one_of(type, "mount automount swap")) check_mount(unit, system, problems);
  if (type == "timer" && !has_any(unit, kTimerKeys) && !has_any(unit, "OnClockChange OnTimezoneChange"))
    problems.error(unit.last("OnCalendar").place,
                   "The timer has no valid time. Write one as in \"OnCalendar=*-*-* 03:00\", not as for cron.");
  if (type == "path" && !has_any(unit, kWatchedPaths))
    problems.error(unit.place, "The unit watches no path. Add PathChanged with an absolute path.");
  if (type == "socket" && !has_any(unit,
                                   "ListenStream ListenDatagram ListenSequentialPacket ListenFIFO ListenSpecial "
                                   "ListenNetlink ListenMessageQueue ListenUSBFunction"))
    problems.error(unit.place, "The socket has no valid address. Add ListenStream.");
}

}  // namespace terrace::cluster::node_config
