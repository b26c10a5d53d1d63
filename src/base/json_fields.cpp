#include "base/json_fields.h"

#include <charconv>
#include <optional>
#include <stdexcept>

#include <fmt/format.h>

#include "base/ordered_reader.h"

namespace terrace {

using Json = nlohmann::json;

namespace {

// Returns null if the member is missing or `object` is not an object.
template <typename Document>
const Document* find(const Document& object, const char* key) {
  const auto found = object.find(key);
  return found == object.end() ? nullptr : &*found;
}

template <typename Document>
std::string text_in(const Document* value) {
  return value != nullptr && value->is_string() ? value->template get<std::string>() : std::string();
}

std::optional<uint64_t> number_in(const std::string& text) {
  uint64_t value = 0;
  const auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (fault != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

// AWS responses hold signed integers; parsed text holds unsigned ones.
std::optional<uint64_t> number_in(const Json& value) {
  if (value.is_number_unsigned()) return value.get<uint64_t>();
  if (value.is_number_integer() && value.get<int64_t>() >= 0) return static_cast<uint64_t>(value.get<int64_t>());
  return std::nullopt;
}

[[noreturn]] void refuse(const char* key, const char* what) {
  throw std::invalid_argument(fmt::format("\"{}\" must be {}", key, what));
}

bool is_too_deep(std::string_view text) {
  int depth = 0;
  bool is_quoted = false;
  for (std::size_t at = 0; at < text.size() && depth <= kJsonDepth; ++at) {
    const char c = text[at];
    if (c == '"') is_quoted = !is_quoted;
    if (is_quoted)
      at += c == '\\' ? 1 : 0;
    else if (c == '[' || c == '{')
      ++depth;
    else if (c == ']' || c == '}')
      --depth;
  }
  return depth > kJsonDepth;
}

}  // namespace

template <typename Document>
Document checked_json(std::string_view text) {
  if (is_too_deep(text)) return Document(Document::value_t::discarded);
  if constexpr (std::is_same_v<Document, nlohmann::ordered_json>)
    return read_ordered_json(text);
  else
    return Document::parse(text.begin(), text.end(), nullptr, false);
}

template Json checked_json<Json>(std::string_view);
template nlohmann::ordered_json checked_json<nlohmann::ordered_json>(std::string_view);

std::string text_at(const Json& object, const char* key) {
  return text_in(find(object, key));
}

std::string text_at(const nlohmann::ordered_json& object, const char* key) {
  return text_in(find(object, key));
}

bool flag_at(const Json& object, const char* key) {
  const Json* found = find(object, key);
  return found != nullptr && found->is_boolean() && found->get<bool>();
}

uint64_t number_at(const Json& object, const char* key) {
  const Json* found = find(object, key);
  if (found == nullptr) return 0;
  if (found->is_string()) return number_in(found->get<std::string>()).value_or(0);
  return number_in(*found).value_or(0);
}

const Json& list_at(const Json& object, const char* key) {
  static const Json kNone = Json::array();
  const Json* found = find(object, key);
  return found != nullptr && found->is_array() ? *found : kNone;
}

const Json& object_at(const Json& object, const char* key) {
  static const Json kNone = Json::object();
  const Json* found = find(object, key);
  return found != nullptr && found->is_object() ? *found : kNone;
}

std::string need_text(const Json& object, const char* key) {
  const Json* found = find(object, key);
  if (found == nullptr || !found->is_string()) refuse(key, "text");
  return found->get<std::string>();
}

std::string id_text(uint64_t id) {
  return fmt::format("{:x}", id);
}

Json need_object(const std::string& text) {
  Json document = checked_json(text);
  if (!document.is_object()) throw std::invalid_argument("it is not a JSON object");
  return document;
}

std::string json_text(const Json& document, int indent) {
  return document.dump(indent, ' ', false, Json::error_handler_t::replace);
}

}  // namespace terrace
