#include "node/boot/ignition.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/encoding.h"
#include "base/json_fields.h"

namespace terrace::node {

namespace {

using Json = nlohmann::json;

constexpr const char* kSystemLink = "/etc/terrace/os";

// What is wrong, with its place in the document.
struct Unusable {
  std::string what;
};

[[noreturn]] void refuse_at(const std::string& place, const std::string& why) {
  throw Unusable{place + ": " + why};
}

const Json& checked_list(const Json& object, const char* key, const std::string& place) {
  static const Json kNone = Json::array();
  const auto found = object.find(key);
  if (found == object.end() || found->is_null()) return kNone;
  if (!found->is_array()) refuse_at(place + "." + key, "it must be a list");
  return *found;
}

std::string checked_text(const Json& object, const char* key, const std::string& place) {
  const auto found = object.find(key);
  if (found == object.end() || found->is_null()) return {};
  if (!found->is_string()) refuse_at(place + "." + key, "it must be a string");
  return *found;
}

// Every key of `object` must be one of `known`; a key whose value says nothing may stand.
void only(const Json& object, const std::set<std::string>& known, const std::string& place) {
  if (!object.is_object()) refuse_at(place, "it must be an object");
  for (const auto& [key, value] : object.items()) {
    const bool empty = value.is_null() || (value.is_structured() && value.empty());
    if (!known.contains(key) && !empty) refuse_at(place + "." + key, "it can't be applied to a running node");
  }
}

std::string path_at(const Json& object, const std::string& place) {
  const std::string path = checked_text(object, "path", place);
  if (!path.starts_with('/') || path.ends_with('/') || path.find("/../") != std::string::npos || path.ends_with("/.."))
    refuse_at(place + ".path", "\"" + path + "\" is not an absolute file path");
  return path;
}

ConfiguredFile file_of(const Json& object, const std::string& place) {
  only(object, {"path", "mode", "overwrite", "contents"}, place);
  ConfiguredFile file;
  file.path = path_at(object, place);
  if (object.contains("mode") && !object["mode"].is_null()) {
    if (!object["mode"].is_number_unsigned() || object["mode"] > 07777) refuse_at(place + ".mode", "invalid file mode");
    file.mode = object["mode"];
  }
  if (!object.contains("contents") || object["contents"].is_null()) return file;
  const std::string inner = place + ".contents";
  const Json& contents = object["contents"];
  only(contents, {"source", "verification"}, inner);
  file.source = checked_text(contents, "source", inner);
  if (!file.source.empty() && !file.source.starts_with("data:") && !parse_s3_url(file.source))
    refuse_at(inner + ".source",
              "only data: and s3: sources are supported, not " + file.source.substr(0, file.source.find(':') + 1));
  if (contents.contains("verification") && contents["verification"].is_object()) {
    const std::string hash = checked_text(contents["verification"], "hash", inner + ".verification");
    const std::string kind = "sha512-";
    if (!hash.empty() && !hash.starts_with(kind)) refuse_at(inner + ".verification.hash", "only sha512 is supported");
    if (!hash.empty()) file.sha512 = hash.substr(kind.size());
  }
  return file;
}

ConfiguredUnit unit_of(const Json& object, const std::string& place) {
  only(object, {"name", "enabled", "contents", "dropins"}, place);
  ConfiguredUnit unit;
  unit.name = checked_text(object, "name", place);
  if (unit.name.empty() || unit.name.find('/') != std::string::npos) refuse_at(place + ".name", "invalid unit name");
  if (object.contains("enabled") && object["enabled"].is_boolean()) unit.enabled = object["enabled"].get<bool>();
  if (object.contains("contents") && object["contents"].is_string())
    unit.contents = checked_text(object, "contents", place);
  size_t number = 0;
  for (const Json& each : checked_list(object, "dropins", place)) {
    const std::string inner = fmt::format("{}.dropins[{}]", place, number++);
    only(each, {"name", "contents"}, inner);
    const std::string name = checked_text(each, "name", inner);
    if (name.empty() || name.find('/') != std::string::npos) refuse_at(inner + ".name", "invalid file name");
    unit.drop_ins.push_back({name, checked_text(each, "contents", inner)});
  }
  return unit;
}

ConfiguredUser user_of(const Json& object, const std::string& place) {
  only(object, {"name", "sshAuthorizedKeys"}, place);
  ConfiguredUser user;
  user.name = checked_text(object, "name", place);
  const bool plain = !user.name.empty() && std::all_of(user.name.begin(), user.name.end(), [](unsigned char each) {
    return std::isalnum(each) != 0 || each == '_' || each == '-';
  });
  if (!plain) refuse_at(place + ".name", "invalid user name");
  for (const Json& key : checked_list(object, "sshAuthorizedKeys", place)) {
    if (!key.is_string()) refuse_at(place + ".sshAuthorizedKeys", "each must be a string");
    user.ssh_keys.push_back(key);
  }
  return user;
}

// The only links that are accepted are those by which the module node-config names the architecture and the system.
Architecture architecture_in(const Json& storage) {
  Architecture architecture = Architecture::kAmd64;
  for (const Json& link : checked_list(storage, "links", "storage")) {
    if (text_at(link, "path") == kSystemLink) continue;
    const std::optional<Architecture> named = parse_architecture(text_at(link, "target"));
    if (text_at(link, "path") != "/etc/terrace/architecture" || !named)
      refuse_at("storage.links", "it can't be applied to a running node");
    architecture = *named;
  }
  return architecture;
}

std::string linked_system(const Json& document) {
  for (const Json& link : list_at(object_at(document, "storage"), "links")) {
    if (text_at(link, "path") == kSystemLink) return text_at(link, "target");
  }
  return {};
}

// Returns the system of which alone the document has a file whose path begins as given.
std::string system_by_files(const Json& document, std::string_view of_flatcar, std::string_view of_fedora) {
  const auto has = [&](std::string_view start) {
    return std::ranges::any_of(list_at(object_at(document, "storage"), "files"),
                               [&](const Json& file) { return text_at(file, "path").starts_with(start); });
  };
  if (has(of_flatcar) == has(of_fedora)) return {};
  return has(of_flatcar) ? kFlatcar : kFedoraCoreOs;
}

Json parse_document(const std::string& text) {
  Json document = checked_json(text);
  if (!document.is_object()) throw Unusable{"it is not a JSON object"};
  const Json none = Json::object();
  const Json& ignition = document.contains("ignition") ? document["ignition"] : none;
  const std::string version = ignition.is_object() ? checked_text(ignition, "version", "ignition") : "";
  if (!version.starts_with("3.")) refuse_at("ignition.version", "\"" + version + "\" is not 3.x");
  return document;
}

}  // namespace

Result<NodeConfiguration> parse_ignition(const std::string& text) {
  NodeConfiguration configuration;
  try {
    const Json document = parse_document(text);
    only(document, {"ignition", "storage", "systemd", "passwd"}, "configuration");
    only(document["ignition"], {"version"}, "ignition");
    const Json none = Json::object();
    const auto section = [&](const char* name, const std::set<std::string>& known) -> const Json& {
      const auto found = document.find(name);
      if (found == document.end() || found->is_null()) return none;
      only(*found, known, name);
      return *found;
    };
    const Json& storage = section("storage", {"disks", "filesystems", "raid", "luks", "directories", "files", "links"});
    configuration.architecture = architecture_in(storage);
    size_t number = 0;
    for (const Json& each : checked_list(storage, "directories", "storage")) {
      const std::string place = fmt::format("storage.directories[{}]", number++);
      only(each, {"path", "mode", "overwrite"}, place);
      configuration.directories.push_back(path_at(each, place));
    }
    number = 0;
    for (const Json& each : checked_list(storage, "files", "storage"))
      configuration.files.push_back(file_of(each, fmt::format("storage.files[{}]", number++)));
    number = 0;
    for (const Json& each : checked_list(section("systemd", {"units"}), "units", "systemd"))
      configuration.units.push_back(unit_of(each, fmt::format("systemd.units[{}]", number++)));
    number = 0;
    for (const Json& each : checked_list(section("passwd", {"users"}), "users", "passwd"))
      configuration.users.push_back(user_of(each, fmt::format("passwd.users[{}]", number++)));
  } catch (const Unusable& unusable) {
    return Failure{unusable.what};
  }
  return configuration;
}

std::string system_of_configuration(const std::string& text) {
  const Json document = checked_json(text);
  std::string system = linked_system(document);
  if (system.empty())
    system = system_by_files(document, "/etc/flatcar/update.conf", "/etc/zincati/config.d/55-terrace.toml");
  return system.empty() ? system_by_files(document, "/etc/flatcar/", "/etc/zincati/") : system;
}

bool links_to_system(const std::string& text) {
  return !linked_system(checked_json(text)).empty();
}

Result<std::string> replacement_of(const std::string& user_data) {
  try {
    const Json document = parse_document(user_data);
    const Json::json_pointer source("/ignition/config/replace/source");
    if (!document.contains(source)) return std::string();
    if (!document[source].is_string()) refuse_at("ignition.config.replace.source", "it must be a string");
    return document[source].get<std::string>();
  } catch (const Unusable& unusable) {
    return Failure{unusable.what};
  }
}

Result<std::string> data_of(const std::string& url) {
  const std::string scheme = "data:";
  const size_t comma = url.find(',');
  if (!url.starts_with(scheme) || comma == std::string::npos) return Failure{"invalid data URL"};
  const std::string_view kind = std::string_view(url).substr(scheme.size(), comma - scheme.size());
  std::string bytes = percent_decode(std::string_view(url).substr(comma + 1));
  if (!kind.ends_with(";base64")) return bytes;
  std::optional<std::string> decoded = base64_decode(bytes);
  if (!decoded) return Failure{"invalid base64"};
  return std::move(*decoded);
}

std::optional<ObjectAddress> parse_s3_url(const std::string& url) {
  const std::string scheme = "s3://";
  const size_t slash = url.find('/', scheme.size());
  if (!url.starts_with(scheme) || slash == std::string::npos || slash + 1 == url.size()) return std::nullopt;
  return ObjectAddress{url.substr(scheme.size(), slash - scheme.size()), url.substr(slash + 1)};
}

}  // namespace terrace::node
