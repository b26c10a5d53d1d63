#include "records/storage/document.h"

#include <algorithm>
#include "base/json_fields.h"
#include "records/storage/fields.h"

namespace terrace::inline records {

namespace {

// Returns what identifies an element of a list across updates, or null.
const nlohmann::json* identity_of(const nlohmann::json& element) {
  for (const char* name : {"id", "instance", "service"}) {
    if (element.is_object() && element.contains(name)) return &element[name];
  }
  return nullptr;
}

void keep_unknown(const nlohmann::json& stored, const nlohmann::json& known, nlohmann::json& next) {
  if (stored == known || stored.type() != known.type() || known.type() != next.type()) return;
  if (stored.is_object()) {
    for (const auto& [name, value] : stored.items()) {
      if (!known.contains(name)) {
        next.emplace(name, value);
      } else if (next.contains(name)) {
        keep_unknown(value, known[name], next[name]);
      }
    }
  } else if (stored.is_array() && stored.size() == known.size()) {
    std::map<std::pair<nlohmann::json, std::string>, size_t> positions;
    for (size_t i = 0; i < known.size(); ++i) {
      if (const nlohmann::json* id = identity_of(known[i])) positions[{*id, text_at(known[i], "app")}] = i;
    }
    for (nlohmann::json& element : next) {
      const nlohmann::json* id = identity_of(element);
      const auto found = id == nullptr ? positions.end() : positions.find({*id, text_at(element, "app")});
      if (found != positions.end()) keep_unknown(stored[found->second], known[found->second], element);
    }
  }
}

}  // namespace

nlohmann::json write_document(const Description& description) {
  Fields fields;
  description(fields);
  return std::move(fields.written());
}

std::string write_document_text(const Description& description, const nlohmann::json& stored,
                                const nlohmann::json& known) {
  Fields fields;
  description(fields);
  keep_unknown(stored, known, fields.written());
  return json_text(fields.written(), fields.layout == Layout::kIndented ? 2 : -1) +
         (fields.layout == Layout::kBare ? "" : "\n");
}

Status<> read_document(const std::string& text, const Description& description) {
  const nlohmann::json document = checked_json(text);
  if (!document.is_object())
    return Failure{Error(Error::kDamaged, text.empty() ? "it is empty" : "it is not a JSON object")};
  try {
    Fields fields(document);
    description(fields);
  } catch (const InvalidField& error) {
    return Failure{Error(Error::kDamaged, "\"" + error.path + "\" " + error.problem)};
  }
  return {};
}

}  // namespace terrace::inline records
