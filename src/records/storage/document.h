// Converts between a record's type and its JSON. Each type has one function `describe`, which names its members for
// both directions (records/storage/fields.h).
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include "base/result.h"

namespace terrace::inline records {

class Fields;
using Description = std::function<void(Fields&)>;

template <typename T>
concept Described = requires(Fields& fields, T& value) {
  describe(fields, value);
};

nlohmann::json write_document(const Description& description);
// Keeps the members of `stored` that `known` lacks, which a later version of terrace has written. `known` is what this
// version makes of `stored`.
std::string write_document_text(const Description& description, const nlohmann::json& stored = {},
                                const nlohmann::json& known = {});
// Fails with kDamaged, and names the member.
Status<> read_document(const std::string& text, const Description& description);

template <Described T>
nlohmann::json json_of(T value) {
  return write_document([&](Fields& fields) { describe(fields, value); });
}

template <Described T>
std::string to_text(T value) {
  return write_document_text([&](Fields& fields) { describe(fields, value); });
}

template <Described T>
Result<T> from_text(const std::string& text) {
  T value;
  const Status<> read = read_document(text, [&](Fields& fields) { describe(fields, value); });
  if (!read.ok()) return Failure{read.error()};
  return value;
}

}  // namespace terrace::inline records
