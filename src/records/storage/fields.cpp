#include "records/storage/fields.h"

#include <algorithm>
#include <charconv>
#include "aws/timestamp.h"
#include "base/age.h"
#include "base/encoding.h"
#include "base/json_fields.h"

namespace terrace::inline records {

Fields::Fields(const nlohmann::json& object) : read_(&object) {
  codec::expect(object.is_object(), "an object");
}

bool Fields::group(const char* name, bool is_set, const Description& members) {
  if (!is_reading()) {
    if (is_set) written_[name] = write_document(members);
    return is_set;
  }
  if (!has(name)) return false;
  codec::within(name, [&] {
    Fields fields((*read_)[name]);
    members(fields);
  });
  return true;
}

void Fields::format(uint64_t version) {
  uint64_t found = version;
  required("version", found);
  if (found != version) throw InvalidField{"names a format that this version of terrace does not know", "version"};
}

namespace codec {

void expect(bool holds, const char* type) {
  if (!holds) throw InvalidField{std::string("is not ") + type};
}

void within(const std::string& name, const std::function<void()>& read) {
  constexpr size_t kMaxNameBytes = 64;  // anybody's key may end up in a report
  try {
    read();
  } catch (InvalidField& error) {
    error.path = name.substr(0, kMaxNameBytes) + (error.path.empty() ? "" : "." + error.path);
    throw;
  }
}

size_t word_index(const nlohmann::json& json, std::span<const char* const> words, bool must_be_known) {
  std::string word;
  decode(json, word);
  const auto found = std::find(words.begin(), words.end(), word);
  expect(found != words.end() || !must_be_known, "a known word");
  return static_cast<size_t>(found - words.begin());
}

void decode(const nlohmann::json& json, std::string& value) {
  expect(json.is_string(), "a string");
  value = json.get<std::string>();
}

void decode(const nlohmann::json& json, bool& value) {
  expect(json.is_boolean(), "true or false");
  value = json.get<bool>();
}

void decode(const nlohmann::json& json, AsTime value) {
  std::string text;
  decode(json, text);
  const std::optional<Duration> time = text.empty() ? Duration{0} : aws::parse_timestamp(text);
  expect(time.has_value(), "a time");
  value.seconds = whole_seconds(time.value_or(Duration{0}));
}

void decode(const nlohmann::json& json, AsSeconds value) {
  constexpr uint64_t kMaxSeconds = uint64_t{1} << 32U;  // more would overflow a Duration
  uint64_t seconds = 0;
  decode(json, seconds);
  value.length = std::chrono::seconds(std::min(seconds, kMaxSeconds));
}

void decode(const nlohmann::json& json, AsId value) {
  std::string text;
  decode(json, text);
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value.id, 16);
  expect(error == std::errc() && end == text.data() + text.size(), "an ID");
}

void decode(const nlohmann::json& json, AsBase64 value) {
  decode(json, value.files);
  for (auto& [path, text] : value.files) {
    std::optional<std::string> bytes = base64_decode(text);
    expect(bytes.has_value(), "in base64");
    text = std::move(*bytes);
  }
}

nlohmann::json encode(AsTime value) {
  return rfc3339(std::chrono::seconds(value.seconds));
}

nlohmann::json encode(AsSeconds value) {
  return whole_seconds(value.length);
}

nlohmann::json encode(AsId value) {
  return id_text(value.id);
}

nlohmann::json encode(AsBase64 value) {
  nlohmann::json object = nlohmann::json::object();
  for (const auto& [path, text] : value.files) object[path] = base64_encode(text);
  return object;
}

}  // namespace codec

}  // namespace terrace::inline records
