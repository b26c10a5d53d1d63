#include "cluster/node_config/document.h"

#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/file_system.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/node_config/words.h"
#include "node/boot/file_units.h"
#include "node/boot/ignition.h"

namespace terrace::cluster::node_config {

namespace {

constexpr size_t kLongestUnitLine = 2047;

// Ignition has its own reader of units. Unlike systemd, it continues a comment that ends in a backslash, ends a value
// at a comment, and refuses a line that it does not understand.
void check_unit_syntax(const std::string& path, const std::string& text, Problems& problems) {
  enum class Continued : uint8_t { kNothing, kComment, kValue } continued = Continued::kNothing;
  bool has_section = false;
  size_t number = 0;
  for (const std::string& whole : split(text, '\n')) {
    const Place place{path, ++number};
    std::string_view line = trim(whole);
    if (whole.size() > kLongestUnitLine)
      return problems.error(place, "The line has more than 2047 bytes. Break it with a backslash.");
    if (!has_section) line.remove_prefix(std::min(line.find_first_of("[#;"), line.size()));
    if (continued == Continued::kNothing && line.starts_with('[')) {
      has_section = true;
      if (line.find(']') != line.size() - 1)
        return problems.error(place, "The section's header is invalid. Put [NAME] alone on its line.");
    } else if (continued == Continued::kNothing && !line.empty()) {
      continued = line.starts_with('#') || line.starts_with(';') ? Continued::kComment : Continued::kValue;
      if (continued == Continued::kValue && line.find('=') == std::string_view::npos)
        return problems.error(place,
                              "The line has no \"=\". If it continues a value, end the line above with a backslash, "
                              "and put no space or comment after that.");
    }
    if (!whole.ends_with('\\') && !(continued == Continued::kComment && whole.ends_with("\\ ")))
      continued = Continued::kNothing;
  }
}

class DocumentReader {
 public:
  explicit DocumentReader(std::vector<Problem>& problems)
      : problems_(problems, "Ignition would refuse the nodes' configuration",
                  "Running nodes would refuse their configuration") {}

  Entries read(const std::string& text) {
    const nlohmann::json document = checked_json(text);
    if (!matches(text_at(object_at(document, "ignition"), "version"), "3[.][0-5][.]0")) {
      problems_.error({}, "ignition.version is not a version that Ignition knows. Set it to \"3.3.0\".");
      return {};
    }
    const nlohmann::json& storage = member(document, "storage", Type::object, {});
    for (const nlohmann::json& each : member(storage, "files", Type::array, {})) read_path(each, Entry::Kind::kFile);
    for (const nlohmann::json& each : member(storage, "directories", Type::array, {}))
      read_path(each, Entry::Kind::kDirectory);
    for (const nlohmann::json& each : member(storage, "links", Type::array, {})) read_path(each, Entry::Kind::kLink);
    for (const nlohmann::json& each : member(member(document, "systemd", Type::object, {}), "units", Type::array, {}))
      read_unit(each);
    if (const auto parsed = node::parse_ignition(text); !parsed.ok())
      problems_.warning({}, parsed.error().message + ". Remove it, or replace the nodes after each change.");
    return std::move(entries_);
  }

 private:
  using Type = nlohmann::json::value_t;

  // Returns null if the member is missing, or has another type.
  const nlohmann::json& member(const nlohmann::json& object, const char* key, Type type, const Place& place) {
    static const nlohmann::json kNull;
    const auto found = object.find(key);
    if (found == object.end() || found->is_null()) return kNull;
    if (found->type() == type) return *found;
    problems_.error(place, fmt::format("\"{}\" has a value of the wrong type. Give it a valid {}.", key,
                                       nlohmann::json(type).type_name()));
    return kNull;
  }

  void add(const std::string& path, Entry entry) {
    if (!entries_.emplace(path, std::move(entry)).second)
      problems_.error({path}, path + " is defined twice, such as under both files/ and units/. Remove one of them.");
  }

  void read_path(const nlohmann::json& object, Entry::Kind kind) {
    const std::string path = text_at(object, "path");
    if (!path.starts_with('/') || clean_path(path) != path)
      return problems_.error({}, fmt::format("The path \"{}\" is not absolute, or not in its shortest form. Write it "
                                             "as in /etc/motd.",
                                             path));
    Entry entry{kind, std::nullopt};
    if (const nlohmann::json& mode = member(object, "mode", Type::number_unsigned, {}); !mode.is_null())
      entry.mode = mode;
    if (entry.mode > 07777)
      problems_.error({}, "The mode of " + path + " is too large. Write it in decimal, such as 420 for 0644.");
    const bool overwrites = member(object, "overwrite", Type::boolean, {}) == true;
    entry.target = text_at(object, "target");
    if (kind == Entry::Kind::kLink && entry.target.empty())
      problems_.error({}, "The link " + path + " has no target. Give it one.");
    if (kind == Entry::Kind::kFile) {
      const nlohmann::json& contents = member(object, "contents", Type::object, {});
      if (overwrites && member(contents, "source", Type::string, {}).is_null())
        problems_.error({}, path + " has \"overwrite\", but no source. Give it a source.");
      entry.text = read_source(path, contents);
    }
    add(path, std::move(entry));
  }

  std::optional<std::string> read_source(const std::string& path, const nlohmann::json& contents) {
    const std::string source = text_at(contents, "source");
    const std::string hash = text_at(object_at(contents, "verification"), "hash");
    const std::string compression = text_at(contents, "compression");
    if (!hash.empty() && !matches(hash, "sha512-[[:xdigit:]]{128}|sha256-[[:xdigit:]]{64}"))
      problems_.error({}, "The hash of " + path + " is invalid. Write sha512- and 128 hexadecimal digits.");
    if (!compression.empty() && compression != "gzip")
      problems_.error({}, "The compression of " + path + " is unknown. Use gzip, or none.");
    if (source.empty()) return "";
    if (is_one_of(source.substr(0, source.find(':')), "http https tftp s3 gs arn")) return std::nullopt;
    const Result<std::string> data = node::data_of(source);
    if (!data.ok()) problems_.error({}, "The source of " + path + " is invalid. Use a data: or s3:// URL.");
    return data.ok() && compression.empty() ? std::optional(*data) : std::nullopt;
  }

  void read_unit(const nlohmann::json& unit) {
    const std::string name = text_at(unit, "name");
    const std::string path = node::kUnitsFolder + name;
    if (!matches(name, ".*[.](service|socket|device|mount|automount|swap|target|path|timer|snapshot|slice|scope)")) {
      entries_.emplace(path, Entry{Entry::Kind::kUnit, std::nullopt});
      return problems_.error({path}, name +
                                         " is not the name of a unit. End it in .service, .timer or another "
                                         "type, or move the file out of units/.");
    }
    const bool is_enabled = member(unit, "enabled", Type::boolean, {}) == true;
    add_unit_text(path, unit);
    if (entries_.contains(path)) entries_.at(path).is_enabled = is_enabled;
    if (member(unit, "mask", Type::boolean, {}) == true)
      entries_[path] = {.kind = Entry::Kind::kLink, .text = std::nullopt, .target = "/dev/null"};
    for (const nlohmann::json& drop_in : member(unit, "dropins", Type::array, {})) {
      if (!text_at(drop_in, "name").ends_with(".conf"))
        problems_.error({}, "A drop-in of " + name + " has an invalid name. End it in .conf.");
      add_unit_text(path + ".d/" + text_at(drop_in, "name"), drop_in);
    }
  }

  void add_unit_text(const std::string& path, const nlohmann::json& object) {
    const nlohmann::json& contents = member(object, "contents", Type::string, {});
    if (contents.is_null()) return;
    check_unit_syntax(path, contents, problems_);
    add(path, {Entry::Kind::kUnit, contents.get<std::string>()});
  }

  Problems problems_;
  Entries entries_;
};

}  // namespace

Entries read_document(const std::string& text, std::vector<Problem>& problems) {
  return DocumentReader(problems).read(text);
}

std::string text_in(const Entries& entries, const std::string& path) {
  const auto found = entries.find(path);
  return found == entries.end() ? "" : found->second.text.value_or("");
}

}  // namespace terrace::cluster::node_config
