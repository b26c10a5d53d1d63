#include "state/backend_record.h"

#include <set>

#include "base/encoding.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "lang/quote.h"
#include "state/json_text.h"
#include "state/value_json.h"
#include "state/version.h"

namespace terrace::state {

namespace {

// Returns the text of a value that Terraform hashes. Arguments that are not set are a part of it, and each program and
// version knows other ones. So their names come from `config`, the same value in the record.
std::string hashed_text(const lang::Value& value, const nlohmann::json& config) {
  if (!value.has_content()) return "~";
  const lang::TypeKind kind = value.type().kind();
  if (kind == lang::TypeKind::kString) return lang::quoted(value.as_string());
  if (kind == lang::TypeKind::kNumber) return value.as_number().text();
  if (kind == lang::TypeKind::kBool) return value.as_bool() ? "T" : "F";
  std::string text;
  if (!value.type().is_object()) {
    const bool is_map = kind == lang::TypeKind::kMap;
    for (std::size_t i = 0; i < value.length(); ++i)
      text += (is_map ? lang::quoted(value.keys()[i]) + ":" : "") + hashed_text(value.elements()[i], nullptr) + ";";
    return is_map ? "{" + text + "}" : "[" + text + "]";
  }
  std::set<std::string> names;
  for (const lang::Type::Attribute& attribute : value.type().attributes()) {
    if (!config.is_object() || !value.attribute(attribute.name).is_null()) names.insert(attribute.name);
  }
  if (config.is_object()) {
    for (const auto& member : config.items()) names.insert(member.key());
  }
  for (const std::string& name : names) {
    const lang::Value* member = value.find_attribute(name);
    text += member == nullptr ? "~" : hashed_text(*member, config.contains(name) ? config[name] : nlohmann::json());
    text += ";";
  }
  return "<" + text + ">";
}

int64_t block_hash(const std::string& type, const lang::Value& block, const std::string& config) {
  int64_t hash = 0;
  for (const char byte : crc32("<" + lang::quoted(type) + ";" + hashed_text(block, checked_json(config)) + ";>"))
    hash = hash << 8 | static_cast<unsigned char>(byte);
  return hash;
}

}  // namespace

bool BackendRecord::is_of(const lang::Value& block) const {
  return hash == block_hash(type, block, config);
}

Result<BackendRecord, std::string> parse_backend_record(std::string_view text) {
  BackendRecord record;
  if (trim(text).empty()) return record;
  JsonCursor cursor(text);
  std::string key;
  cursor.begin_object();
  while (cursor.next_key(key)) {
    if (key != "backend" && key != "state_store") {
      cursor.skip();
      continue;
    }
    if (cursor.null()) continue;
    cursor.begin_object();
    while (cursor.next_key(key)) {
      if (key == "type")
        record.type = cursor.string();
      else if (key == "config")
        record.config = cursor.raw();
      else if (key == "hash")
        record.hash = cursor.integer();
      else
        cursor.skip();
    }
  }
  if (cursor.failed()) return Failure<std::string>{cursor.error()};
  return record;
}

std::string backend_record_text(const std::string& type, const lang::Value& block, const lang::Value& settings) {
  const std::string config = encode_value(settings, settings.type());
  JsonWriter writer;
  writer.begin_object();
  writer.key("version");
  writer.integer(3);
  writer.key("terraform_version");
  writer.string(kTerraformVersion);
  writer.key("backend");
  writer.begin_object();
  writer.key("type");
  writer.string(type);
  writer.key("config");
  writer.raw(config);
  writer.key("hash");
  writer.integer(block_hash(type, block, config));
  writer.end_object();
  writer.end_object();
  return std::move(writer.text());
}

}  // namespace terrace::state
