#include "compose/normalize.h"

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/encoding.h"
#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/keys.h"
#include "compose/secret_references.h"
#include "compose/source.h"
#include "compose/syntax.h"

namespace terrace::compose {

namespace {

using Json = nlohmann::json;

constexpr size_t kMaxQuotedBytes = 60;  // of an invalid value in an error

std::string below(const std::string& place, const std::string& name) {
  return place.empty() ? name : place + "." + name;
}

// Returns whether people write secrets at this place, rightly or not.
bool may_hold_secrets(const std::string& place) {
  static const RE2 kPlace(R"(secrets\.[^.]+|services\..*\.(environment|args|options)|.*\.driver_opts)");
  return RE2::FullMatch(place, kPlace);
}

AppProblem missing_variable(const std::string& app, const std::string& place, const std::string& need) {
  if (need.ends_with(kWholeReference))
    return {fmt::format("{} needs {}", app, need),
            fmt::format("{} has it within other text. {}", place, kReferenceAdvice)};
  return {fmt::format("{} needs {}", app, need), fmt::format("{} uses it. Variables get their values from the file "
                                                             ".env next to the Compose file. For a plain $, write $$.",
                                                             place)};
}

class Normalizer {
 public:
  explicit Normalizer(const FileContext& context) : context_(context) {}

  Json mapping(const Key& key, const Json& value, const std::string& place) {
    if (value.is_null()) return Json::object();
    if (!value.is_structured() && !key.short_for.empty()) return mapping(key, Json{{key.short_for, value}}, place);
    if (!value.is_object()) invalid(place, "a mapping", value);
    Json result = Json::object();
    const bool may_be_skipped = may_be_skipped_;
    for (const auto& each : value.items()) {
      const auto add = [&] { add_member(key, each.key(), each.value(), place, result); };
      may_be_skipped_ = may_be_skipped || each.key() == "build";
      place.empty() ? add() : static_cast<void>(context_.problems.attempt(add));
    }
    may_be_skipped_ = may_be_skipped;
    return result;
  }

 private:
  void add_member(const Key& key, const std::string& name, const Json& value, const std::string& place, Json& result) {
    const Key* child = key.child(name);
    if (child == nullptr && name.starts_with("x-")) return;
    if (child == nullptr) unknown_key(key, name, place);
    if (value.is_null()) {
      if (child->form == Form::kCommand) result[name] = nullptr;  // overrides an earlier one
    } else if (name == "external" && value.is_object()) {
      result[name] = true;
      if (value.contains("name")) result["name"] = text(value["name"], below(place, name));
    } else if (name == "driver_opts" && place.starts_with("volumes.") && value.is_object()) {
      result[name] = volume_options(value, below(place, name));
    } else {
      result[name] = value_of(*child, child->form == Form::kPath ? without_pwd(value) : value, below(place, name));
    }
    if (name != "additional_contexts" || value.is_null()) return;
    for (Json& context : result[name]) {
      if (context.is_string() && context.get<std::string>().find(':') == std::string::npos)
        context = path(context.get<std::string>());
    }
  }

  // A device such as ./data is a path of the project. It keeps its leading dot, which tells it from other devices.
  Json volume_options(Json written, const std::string& place) const {
    if (written.contains("device")) written["device"] = without_pwd(written["device"]);
    Json options = pairs(written, place);
    if (const std::string device = text_at(options, "device"); device.starts_with('.'))
      options["device"] = shown_path(path(device));
    return options;
  }

  // Compose takes PWD from the shell. At the start of a path, it stands for the application's folder.
  Json without_pwd(const Json& value) const {
    static const RE2 kFromPwd(R"((?s)\$(?:PWD|\{PWD\})([/:].*)?)");
    std::string rest;
    if (!value.is_string() || !RE2::FullMatch(value.get_ref<const std::string&>(), kFromPwd, &rest) ||
        context_.lookup("PWD") != nullptr)
      return value;
    const std::string back = std::filesystem::path(".").lexically_relative(context_.directory).string();
    return back.empty() ? value : Json(back + rest);
  }

  [[noreturn]] void invalid(const std::string& place, const std::string& expected, const Json& value) const {
    const std::string found = value.is_object()         ? "a mapping"
                              : value.is_array()        ? "a list"
                              : value.is_null()         ? "no value"
                              : may_hold_secrets(place) ? "text"
                                                        : to_utf8(json_text(value).substr(0, kMaxQuotedBytes));
    throw AppProblem{fmt::format("Invalid {}", place.empty() ? "Compose file" : place),
                     fmt::format("It must be {}, but {} has {}.", expected, context_.file, found)};
  }

  [[noreturn]] void unknown_key(const Key& parent, const std::string& name, const std::string& place) const {
    std::string advice = place.empty() ? "Services belong under \"services\", and keys of your own begin with x-."
                                       : "Check its indentation. Keys of your own begin with x-.";
    size_t nearest = 3;
    for (const auto& [known, key] : parent.children) {
      const size_t distance = edit_distance(ascii_lower(name), known);
      if (distance >= nearest) continue;
      nearest = distance;
      advice = fmt::format("Did you mean \"{}\"?", known);
    }
    if (name.find("\xC2\xA0") != std::string::npos)
      advice = "The key contains a non-breaking space. Replace it with an ordinary space.";
    throw AppProblem{fmt::format("Unknown key \"{}\"", name.substr(0, name.find('='))),
                     fmt::format("The key is in {}, {}. {}", context_.file,
                                 place.empty() ? "at its top level" : "under " + place, advice)};
  }

  std::string text(const Json& value, const std::string& place, bool is_pair = false) const {
    if (value.is_number()) return json_text(value);
    if (!value.is_string()) invalid(place, "text", value);
    Result<std::string, std::string> result =
        interpolate(value.get_ref<const std::string&>(), context_.lookup, context_.budget, is_pair);
    if (result.ok()) return std::move(*result);
    if (!may_be_skipped_)
      context_.problems.add(
          missing_variable(context_.app, fmt::format("{} in {}", place, context_.file), result.error()));
    return gap_for(result.error());
  }

  Json value_of(const Key& key, const Json& value, const std::string& place) {
    switch (key.form) {
      case Form::kAny:
        return value;
      case Form::kCommand:
        return value.is_array() ? texts(value, place) : Json(text(value, place));
      case Form::kTest:
        return value.is_array() ? texts(value, place) : Json::array({"CMD-SHELL", text(value, place)});
      case Form::kTexts:
        return texts(value, place);
      case Form::kPaths: {
        Json paths = texts(value, place);
        for (Json& each : paths) each = path(each.get<std::string>());
        return paths;
      }
      case Form::kHosts:
        return hosts(value, place);
      case Form::kPairs:
        return pairs(value, place);
      case Form::kMapping:
        return mapping(key, value, place);
      case Form::kNamed:
        return named(key, value, place);
      case Form::kList:
        return list(key, value, place);
      default:
        return scalar(key, value, place);
    }
  }

  Json scalar(const Key& key, const Json& value, const std::string& place) const {
    static const RE2 kDecimal(R"(\d{1,9}(\.\d*)?|\.\d+)");
    static const RE2 kTrue("(?i)true|yes|on|y"), kFalse("(?i)false|no|off|n");
    const std::string word = text(value, place);
    if (first_gap(word)) return word;
    const auto require = [&](bool holds, const std::string& expected) {
      if (!holds) invalid(place, expected, word);
    };
    switch (key.form) {
      case Form::kFlag:
        require(RE2::FullMatch(word, kTrue) || RE2::FullMatch(word, kFalse), "true or false");
        return RE2::FullMatch(word, kTrue);
      case Form::kInteger:
        require(parse_integer(word).has_value(), "a whole number");
        return *parse_integer(word);
      case Form::kCount:
        require(parse_integer(word).value_or(-1) >= 0, "a whole number, 0 or more");
        return *parse_integer(word);
      case Form::kRatio:
        require(RE2::FullMatch(word, kDecimal) && std::strtod(word.c_str(), nullptr) <= 1, "a number from 0 to 1");
        return std::strtod(word.c_str(), nullptr);
      case Form::kCpus:
        require(RE2::FullMatch(word, kDecimal), "a number such as 0.5");
        return word;
      case Form::kDuration:
        require(docker_duration(word).has_value(), "a duration such as 30s or 1m30s");
        return *docker_duration(word);
      case Form::kBytes:
        require(parse_bytes(word).has_value(), "a size such as 512M or 2G");
        return word;
      case Form::kMode: {
        const int64_t mode =
            parse_integer(word.substr(word.starts_with("0o") ? 2 : 0), value.is_number() ? 10 : 8).value_or(-1);
        require(mode >= 0 && mode <= 07777, "a file mode such as 0440");
        return mode;
      }
      case Form::kPath:
        return path(word);
      default:
        if (!key.choices.empty() && !word.empty())
          require(std::find(key.choices.begin(), key.choices.end(), word) != key.choices.end(),
                  "one of " + joined(key.choices));
        return word;
    }
  }

  std::string path(const std::string& written) const {
    if (first_gap(written) || written.starts_with('~')) return written;
    context_.budget.spend(context_.directory.size());
    return is_remote(written) ? written : clean_path(join_path(context_.directory, written));
  }

  Json texts(const Json& value, const std::string& place, bool are_pairs = false) const {
    if (value.is_object()) invalid(place, "a list", value);
    if (!value.is_array()) return Json::array({text(value, place)});
    Json result = Json::array();
    for (const Json& each : value) {
      if (each.is_object()) invalid(place, "a list of strings, with quotes around those that contain \": \"", each);
      result.push_back(text(each, place, are_pairs));
    }
    return result;
  }

  Json pairs(const Json& value, const std::string& place) const {
    if (!value.is_structured()) invalid(place, "a mapping, or a list of NAME=VALUE", value);
    Json result = Json::object();
    if (value.is_object()) {
      for (const auto& [name, each] : value.items())
        result[name] = each.is_null() ? Json() : Json(text(each, below(place, name)));
      return result;
    }
    for (const Json& each : texts(value, place, true)) {
      const auto& entry = each.get_ref<const std::string&>();
      const size_t equals = entry.find('=');
      if (entry.empty()) continue;
      if (equals == 0) invalid(place, "a list of NAME=VALUE", "=...");
      result[entry.substr(0, equals)] = equals == std::string::npos ? Json() : Json(entry.substr(equals + 1));
    }
    return result;
  }

  // Returns a list of HOST:ADDRESS.
  Json hosts(const Json& value, const std::string& place) const {
    Json result = Json::array();
    const auto add = [&](const std::string& host, const std::string& addresses) {
      for (std::string address : split(addresses, ',')) {
        if (address.starts_with('[') && address.ends_with(']')) address = address.substr(1, address.size() - 2);
        context_.budget.spend(Budget::kValueBytes + host.size());
        result.push_back(host + ":" + address);
      }
    };
    if (value.is_object()) {
      for (const auto& [host, addresses] : value.items()) {
        for (const Json& each : texts(addresses, below(place, host))) add(host, each.get<std::string>());
      }
      return result;
    }
    for (const Json& each : texts(value, place)) {
      const auto& entry = each.get_ref<const std::string&>();
      const size_t separator = entry.find(entry.find('=') != std::string::npos ? '=' : ':');
      if (first_gap(entry)) {
        result.push_back(entry);
      } else if (separator == std::string::npos || separator == 0) {
        invalid(place, "a list of HOST=ADDRESS", each);
      } else {
        add(entry.substr(0, separator), entry.substr(separator + 1));
      }
    }
    return result;
  }

  Json named(const Key& key, const Json& value, const std::string& place) {
    static const RE2 kEntryName("[a-zA-Z0-9._-]{1,200}");
    const bool is_top_level = place == key.name;
    Json result = Json::object();
    if (value.is_array() && !is_top_level && key.name != "ulimits") {
      const Json entry =
          key.name == "depends_on" ? Json{{"condition", "service_started"}, {"required", true}} : Json::object();
      for (const Json& name : texts(value, place)) result[name.get<std::string>()] = entry;
      return result;
    }
    if (!value.is_object()) invalid(place, "a mapping", value);
    for (const auto& [name, each] : value.items()) {
      if (!RE2::FullMatch(name, kEntryName))
        invalid(place, "a mapping whose names have only letters, digits, dots, hyphens and underscores", name);
      if (key.name == "services") may_be_skipped_ = each.contains("profiles");
      const bool is_one_limit = key.name == "ulimits" && !each.is_object();
      result[name] = mapping(key, is_one_limit ? Json{{"soft", each}, {"hard", each}} : each, below(place, name));
    }
    if (key.name == "services") may_be_skipped_ = false;
    return result;
  }

  Json list(const Key& key, const Json& value, const std::string& place) {
    if (key.name == "env_file" && !value.is_structured()) return Json::array({mapping(key, value, place)});
    if (!value.is_array()) invalid(place, "a list", value);
    Json result = Json::array();
    for (const Json& each : value) context_.problems.attempt([&] { add_entry(key, each, place, result); });
    return result;
  }

  void add_entry(const Key& key, const Json& value, const std::string& place, Json& result) {
    if (key.name == "volumes") return result.push_back(mount(key, value, place));
    if (value.is_structured() || key.name != "ports") {
      if (value.is_null()) invalid(place, "a list without empty entries", value);
      return result.push_back(mapping(key, value, place));
    }
    const std::string entry = text(value, place);
    if (first_gap(entry)) return result.push_back(entry);
    std::optional<Json> ports = parse_ports(entry, context_.budget);
    if (!ports) invalid(place, "a list of ports such as 8080:80 or 5000-5009:5000-5009/udp", entry);
    for (Json& port : *ports) result.push_back(std::move(port));
  }

  Json mount(const Key& key, Json value, const std::string& place) {
    if (value.is_structured()) {
      if (value.contains("source")) value["source"] = without_pwd(value["source"]);
      value = mapping(key, value, place);
    } else {
      std::string entry = text(without_pwd(value), place);
      if (first_gap(entry)) return entry;
      context_.budget.spend(Budget::kValueBytes * static_cast<size_t>(std::count(entry.begin(), entry.end(), ',')));
      std::optional<Json> parsed = parse_mount(entry);
      if (!parsed) invalid(place, "a list of mounts such as data:/var/lib/data:ro", entry);
      value = std::move(*parsed);
    }
    if (mounts_project_path(value)) value["source"] = path(text_at(value, "source"));
    return value;
  }

  const FileContext& context_;
  bool may_be_skipped_ = false;  // a build, or a service with profiles: an error of a variable may not matter
};

}  // namespace

Json normalize(const Json& document, const FileContext& context) {
  return Normalizer(context).mapping(compose_keys(), document, "");
}

void require_variables(const std::string& app, const std::string& place, const Json& value) {
  if (value.is_string()) {
    if (const std::optional<std::string> need = first_gap(value.get_ref<const std::string&>()))
      throw missing_variable(app, place, *need);
  } else if (value.is_array()) {
    for (const Json& each : value) require_variables(app, place, each);
  } else if (value.is_object()) {
    for (const auto& [name, each] : value.items()) {
      if (const std::optional<std::string> need = first_gap(name)) throw missing_variable(app, place, *need);
      require_variables(app, below(place, name), each);
    }
  }
}

void drop_gaps(const std::string& app, const std::string& place, Json& mapping, Problems& problems) {
  const auto has_gap = [&](const std::string& at, const Json& value) {
    return !problems.attempt([&] { require_variables(app, at, value); });
  };
  for (auto each = mapping.begin(); each != mapping.end();) {
    const std::string at = below(place, each.key());
    if (each->is_object()) drop_gaps(app, at, *each, problems);
    if (each->is_array()) std::erase_if(each->get_ref<Json::array_t&>(), std::bind_front(has_gap, at));
    const bool is_dropped = has_gap(place, each.key()) || (each->is_string() && has_gap(at, *each));
    each = is_dropped ? mapping.erase(each) : std::next(each);
  }
}

}  // namespace terrace::compose
