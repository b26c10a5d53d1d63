#include "app/compat/compose.h"

#include <algorithm>
#include <array>
#include <charconv>

#include <fmt/format.h>

#include "app/compat/service.h"
#include "app/compat/variables.h"
#include "app/stack_settings.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "compose/stack/stack.h"
#include "compose/yaml.h"

namespace terrace::inline app {

namespace {

using Json = nlohmann::json;

constexpr std::array kNames = {"compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"};
constexpr std::array kParts = {"services", "networks", "volumes", "configs", "secrets"};

template <size_t N>
bool is_one_of(const std::string& word, const std::array<const char*, N>& words) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

// ---- Variables ----

void put_in_variables(const std::string& app, Json& value, const ServiceReading& reading) {
  if (value.is_string()) {
    const Result<std::string> text = with_variables(value.get<std::string>(), reading.variables, reading.budget);
    if (!text.ok())
      throw AppProblem{fmt::format("{} needs {}", app, text.error().message),
                       "Variables get their values from the file .env next to the Compose file."};
    value = *text;
  } else if (value.is_structured()) {
    for (Json& each : value) put_in_variables(app, each, reading);
  }
}

// ---- Numbers and booleans. Compose has them under these keys only; every other scalar is a string. ----

constexpr std::array kBooleans = {"attachable", "disable",    "external",  "init",       "internal",
                                  "nocopy",     "privileged", "read_only", "stdin_open", "tty"};
constexpr std::array kNumbers = {"hard",
                                 "max_attempts",
                                 "max_failure_ratio",
                                 "max_replicas_per_node",
                                 "oom_score_adj",
                                 "parallelism",
                                 "pids",
                                 "pids_limit",
                                 "replicas",
                                 "retries",
                                 "scale",
                                 "soft"};
// The user chooses the keys inside these mappings.
constexpr std::array kFree = {"args", "driver_opts", "environment", "extra_hosts", "labels", "options", "sysctls"};

bool is_number(const std::string& within, const std::string& key) {
  if (is_one_of(key, kNumbers) || within == "ulimits") return true;
  if (within == "configs" || within == "secrets") return key == "mode";
  if (within == "ports") return key == "target" || key == "published";
  return (within == "tmpfs" && (key == "size" || key == "mode")) ||
         (within == "discrete_resource_spec" && key == "value");
}

// Parses a number; a leading 0 means octal. Invalid text is left for Docker to reject.
Json number_of(const std::string& text) {
  const bool is_octal = text.size() > 1 && text[0] == '0' && text.find('.') == std::string::npos;
  const size_t skipped = text.starts_with("0o") ? 2 : 0;
  int64_t whole = 0;
  const char* end = text.data() + text.size();
  const auto [stop, fault] = std::from_chars(text.data() + skipped, end, whole, is_octal ? 8 : 10);
  if (fault == std::errc() && stop == end) return whole;
  Json number = checked_json(text);
  return number.is_number() ? number : Json(text);
}

Json boolean_of(const std::string& text) {
  const std::string word = ascii_lower(text);
  if (word == "true" || word == "yes" || word == "on" || word == "y") return true;
  if (word == "false" || word == "no" || word == "off" || word == "n") return false;
  return text;
}

void put_in_types(const std::string& within, Json& object) {
  for (auto& [key, value] : object.items()) {
    if (!is_one_of(within, kParts) && is_one_of(key, kFree)) continue;
    if (value.is_object()) put_in_types(key, value);
    if (value.is_array()) {
      for (Json& each : value) {
        if (each.is_object()) put_in_types(key, each);
      }
    }
    if (!value.is_string()) continue;
    if (is_number(within, key)) value = number_of(value.get<std::string>());
    if (is_one_of(key, kBooleans)) value = boolean_of(value.get<std::string>());
  }
}

// ---- The parts of the file ----

std::string external_name(const std::string& key, const Json& entry) {
  const std::string name = text_at(entry, "name");
  const std::string older = text_at(object_at(entry, "external"), "name");
  return !name.empty() ? name : !older.empty() ? older : key;
}

void adapt_networks(Json& document) {
  for (Json& network : document["networks"]) {
    if (text_at(network, "driver") == "bridge") network.erase("driver");
  }
  const bool uses_host = std::any_of(document["services"].begin(), document["services"].end(), [](const Json& service) {
    return service.value("networks", Json()) == Json::array({"host"});
  });
  if (uses_host && !document["networks"].contains("host"))
    document["networks"]["host"] = Json{{"external", true}, {"name", "host"}};
}

void take_configs(Composition& composition, const ServiceReading& reading) {
  for (auto& [key, config] : composition.document["configs"].items()) {
    if (is_external(config)) continue;
    if (!config.is_object()) throw AppProblem{fmt::format("The config {} has no file", key), "Set \"file\"."};
    const std::string path = text_at(config, "file");
    std::optional<std::string> text;
    if (config.contains("content")) text = text_at(config, "content");
    if (!path.empty()) text = reading.read(path);
    if (!text)
      throw AppProblem{fmt::format("The config {} names {}, which is not in its folder", key, path),
                       "All files of an application must be in its folder."};
    reading.budget.spend(text->size());
    composition.configs[key] = *text;
    config.erase("file");
    config.erase("content");
  }
}

void take_secrets(Composition& composition) {
  for (const auto& [key, secret] : composition.document["secrets"].items()) {
    const std::string parameter = is_external(secret) ? external_name(key, secret) : key;
    const Status<AppProblem> checked = check_secret_key(parameter);
    if (!checked.ok()) throw AppProblem{checked.error()};
    const std::string part = is_external(secret) ? database_part(parameter) : "";
    composition.secrets[key] = {part.empty() ? parameter : kDatabaseSecret, text_at(secret, "template_driver"), part};
  }
}

std::string compose_file(const FileReader& read) {
  for (const char* name : kNames) {
    if (read(name)) return name;
  }
  return {};
}

Composition composition_of(const std::string& app, const FileReader& read, Variables variables) {
  compose::Budget budget;
  const std::string path = compose_file(read);
  if (path.empty()) throw AppProblem{fmt::format("No application in {}", app), "It needs a compose.yaml."};
  if (const std::optional<std::string> text = read(".env")) {
    Result<Variables> own = read_env_file(*text, variables, budget);
    if (!own.ok()) throw AppProblem{".env can't be read", own.error().message + "."};
    variables.merge(*own);
  }
  const Result<Json> parsed = compose::read_plain_yaml(*read(path), budget);
  if (!parsed.ok()) throw AppProblem{fmt::format("{} can't be read", path), parsed.error().message + "."};
  if (object_at(*parsed, "services").empty())
    throw AppProblem{fmt::format("{} has no services", path), "Add each container under \"services\", with its image."};
  Composition composition;
  Json& document = composition.document;
  for (const char* part : kParts) {
    document[part] = parsed->contains(part) && !(*parsed)[part].is_null() ? (*parsed)[part] : Json::object();
    if (!document[part].is_object())
      throw AppProblem{fmt::format("{} can't be read", path), fmt::format("{} must be a mapping.", part)};
  }
  for (const auto& [key, value] : parsed->items()) {
    const bool is_known = is_one_of(key, kParts) || key == "name" || key == "version" || key.starts_with("x-");
    if (!is_known) document[key] = value;  // Docker rejects it
  }
  for (Json& service : document["services"]) {
    if (compose::is_scheduled(service)) service.erase("profiles");
  }
  for (auto service = document["services"].begin(); service != document["services"].end();)
    service = list_at(*service, "profiles").empty() ? std::next(service) : document["services"].erase(service);
  if (document["services"].empty())  // Docker would remove those that run
    throw AppProblem{fmt::format("{} has no service to run", app), "Every service has profiles."};
  const ServiceReading reading{read, variables, budget};
  put_in_variables(app, document, reading);
  put_in_types("", document);
  for (auto& [name, service] : document["services"].items()) adapt_service(name, service, reading);
  adapt_networks(document);
  take_configs(composition, reading);
  take_secrets(composition);
  composition.order = object_at(*parsed, compose::kOrderKey);
  composition.exposed = object_at(*parsed, compose::kExposeKey);
  return composition;
}

}  // namespace

Result<Composition, AppProblem> read_composition(const std::string& app, const FileReader& read,
                                                 const Variables& variables) {
  try {
    return composition_of(app, read, variables);
  } catch (const AppProblem& problem) {
    return Failure{problem};
  } catch (const Json::exception& error) {
    return Failure{
        AppProblem{fmt::format("The Compose file of {} can't be read", app), std::string(error.what()) + "."}};
  }
}

Result<Composition, AppProblem> read_composition(const std::string& app, const AppFiles& files,
                                                 const Variables& variables) {
  const FileReader read = [&files](const std::string& path) {
    const auto found = files.find(clean_path(path));
    return found == files.end() ? std::optional<std::string>() : found->second;
  };
  return read_composition(app, read, variables);
}

}  // namespace terrace::inline app
