// Reads members of untrusted JSON: S3 objects, responses of AWS and etcd, files. A missing member or a wrong type never
// crashes the program.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

namespace terrace {

inline constexpr int kJsonDepth = 1000;

// Parses `text`. The result is_discarded() if the text is invalid or nested deeper than kJsonDepth, because the library
// copies, compares and writes documents recursively.
template <typename Document = nlohmann::json>
Document checked_json(std::string_view text);

// ---- Optional members. Each returns empty, false or 0 if the member is missing or has another type. ----

std::string text_at(const nlohmann::json& object, const char* key);
std::string text_at(const nlohmann::ordered_json& object, const char* key);
bool flag_at(const nlohmann::json& object, const char* key);
// Reads a non-negative integer, also from a string, as etcd's gateway sends it.
uint64_t number_at(const nlohmann::json& object, const char* key);
const nlohmann::json& list_at(const nlohmann::json& object, const char* key);
const nlohmann::json& object_at(const nlohmann::json& object, const char* key);

// ---- Required members. Each throws std::invalid_argument with the member's name. ----

std::string need_text(const nlohmann::json& object, const char* key);

// Formats an etcd ID. IDs are stored in hexadecimal, because many JSON readers round 64-bit numbers.
std::string id_text(uint64_t id);

// Parses a JSON object. Throws std::invalid_argument for any other text.
nlohmann::json need_object(const std::string& text);

// Serializes the document, even if it holds invalid UTF-8. A negative `indent` writes one line.
std::string json_text(const nlohmann::json& document, int indent = -1);
// Keeps the order of the members. A template, so that a braced list is not ambiguous.
template <std::same_as<nlohmann::ordered_json> Document>
std::string json_text(const Document& document, int indent = -1) {
  return document.dump(indent, ' ', false, Document::error_handler_t::replace);
}

}  // namespace terrace
