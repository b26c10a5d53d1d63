// The vocabulary of the functions `describe`. The same calls write a value's members to JSON, or read them from it.
// When reading, a member of the wrong type is damage, null counts as absent, and unknown members are ignored.
#pragma once

#include <concepts>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>
#include "base/clock.h"
#include "records/storage/document.h"

namespace terrace::inline records {

// Thrown while reading. read_document() converts it to an error.
struct InvalidField {
  std::string problem;    // "is missing"
  std::string path = {};  // "failed.version"
};

enum class Layout : uint8_t { kLine, kIndented, kBare };  // kBare has no line end

class Fields {
 public:
  Fields() = default;  // writes
  explicit Fields(const nlohmann::json& object);

  bool is_reading() const { return read_ != nullptr; }
  const nlohmann::json& source() const { return *read_; }
  nlohmann::json& written() { return written_; }

  // Always written. Without it the document is damaged.
  template <typename T>
  void required(const char* name, T&& value) {
    if (is_reading() && !has(name)) throw InvalidField{"is missing", name};
    always(name, value);
  }
  // Always written. Without it the value keeps its default.
  template <typename T>
  void always(const char* name, T&& value);
  // Written unless it is empty, false or 0.
  template <typename T>
  void optional(const char* name, T&& value);
  // An object whose members belong to the same value. Written if `is_set`. Returns whether it is there.
  bool group(const char* name, bool is_set, const Description& members);
  // The member "version". A document of a later format is not read.
  void format(uint64_t version);

  bool has(const char* name) const { return read_->contains(name) && !(*read_)[name].is_null(); }

  Layout layout = Layout::kLine;

 private:
  const nlohmann::json* read_ = nullptr;
  nlohmann::json written_ = nlohmann::json::object();
};

// ---- Values that are stored in another form ----

struct AsTime {  // seconds since 1970, as RFC 3339
  int64_t& seconds;
};
struct AsSeconds {
  Duration& length;
};
struct AsId {  // of etcd, in hexadecimal
  uint64_t& id;
};
struct AsBase64 {
  std::map<std::string, std::string>& files;
};
template <typename Enum>
struct AsWord {
  Enum& value;
  std::span<const char* const> words;  // in the order of the enum
  std::optional<Enum> unknown = {};    // stands for the words of later versions; without it they are damage
};

namespace codec {

void expect(bool holds, const char* type);
// Adds `name` to the path of an InvalidField that `read` throws.
void within(const std::string& name, const std::function<void()>& read);
size_t word_index(const nlohmann::json& json, std::span<const char* const> words, bool must_be_known);

void decode(const nlohmann::json& json, std::string& value);
void decode(const nlohmann::json& json, bool& value);
void decode(const nlohmann::json& json, AsTime value);
void decode(const nlohmann::json& json, AsSeconds value);
void decode(const nlohmann::json& json, AsId value);
void decode(const nlohmann::json& json, AsBase64 value);
nlohmann::json encode(AsTime value);
nlohmann::json encode(AsSeconds value);
nlohmann::json encode(AsId value);
nlohmann::json encode(AsBase64 value);

template <typename Enum>
void decode(const nlohmann::json& json, AsWord<Enum> word) {
  const size_t index = word_index(json, word.words, !word.unknown);
  word.value = index < word.words.size() ? static_cast<Enum>(index) : *word.unknown;
}
template <typename Enum>
nlohmann::json encode(AsWord<Enum> word) {
  return word.words[static_cast<size_t>(word.value)];
}

template <typename T>
concept Optional = requires(T value) {
  value.has_value();
};
template <typename T>
concept Map = requires {
  typename T::mapped_type;
};
template <typename T>
concept List = requires {
  typename T::allocator_type;
}
&&!Map<T> && !std::same_as<T, std::string>;
template <typename T>
concept Plain = std::integral<T> || std::same_as<T, std::string>;

template <typename T>
requires(std::integral<T> || Optional<T> || Map<T> || List<T> || Described<T>) void decode(const nlohmann::json& json,
                                                                                           T& value) {
  if constexpr (std::integral<T>) {
    expect(std::is_signed_v<T> ? json.is_number_integer() : json.is_number_unsigned(), "a whole number");
    value = json.get<T>();
  } else if constexpr (Optional<T>) {
    decode(json, value.emplace());
  } else if constexpr (Map<T>) {
    expect(json.is_object(), "an object");
    for (auto each = json.begin(); each != json.end(); ++each)
      within(each.key(), [&] { decode(each.value(), value[each.key()]); });
  } else if constexpr (List<T>) {
    expect(json.is_array(), "a list");
    for (const nlohmann::json& each : json) {
      typename T::value_type element;
      decode(each, element);
      value.insert(value.end(), std::move(element));
    }
  } else {
    Fields fields(json);
    describe(fields, value);
  }
}

template <typename T>
requires(Plain<std::remove_const_t<T>> || Optional<T> || Map<T> || List<T> || Described<T>) nlohmann::json
    encode(T& value) {
  if constexpr (Plain<std::remove_const_t<T>>) {
    return value;
  } else if constexpr (Optional<T>) {
    return encode(*value);
  } else if constexpr (Map<T>) {
    nlohmann::json object = nlohmann::json::object();
    for (auto& [name, each] : value) object[name] = encode(each);
    return object;
  } else if constexpr (List<T>) {
    nlohmann::json list = nlohmann::json::array();
    for (auto& each : value) list.push_back(encode(each));
    return list;
  } else {
    Fields fields;
    describe(fields, value);
    return std::move(fields.written());
  }
}

template <typename T>
bool is_set(const T& value) {
  if constexpr (std::integral<T> || Optional<T>) {
    return static_cast<bool>(value);
  } else {
    return !value.empty();
  }
}

}  // namespace codec

template <typename T>
void Fields::always(const char* name, T&& value) {
  if (!is_reading()) {
    written_[name] = codec::encode(value);
  } else if (has(name)) {
    codec::within(name, [&] { codec::decode((*read_)[name], value); });
  }
}

template <typename T>
void Fields::optional(const char* name, T&& value) {
  if (is_reading() || codec::is_set(value)) always(name, value);
}

}  // namespace terrace::inline records
