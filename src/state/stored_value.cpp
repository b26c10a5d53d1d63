#include "state/stored_value.h"

#include "state/value_json.h"

namespace terrace::state {

std::vector<lang::PathMarks> stored_marks(const Object& object) {
  return sensitive_marks(object.sensitive_attributes);
}

std::vector<lang::PathMarks> sensitive_marks(const std::string& stored_paths) {
  std::vector<lang::PathMarks> marks;
  if (stored_paths.empty()) return marks;
  Result<std::vector<lang::Path>, std::string> paths = decode_paths(stored_paths);
  if (!paths) return marks;
  for (lang::Path& path : *paths) marks.push_back({std::move(path), lang::Marks::kSensitive});
  return marks;
}

std::optional<lang::Value> stored_value(const Object& object, const schema::TypeSchema& type) {
  Result<lang::Value, std::string> value = decode_value(object.attributes, type.implied_type);
  if (!value) return std::nullopt;
  return schema::mark_sensitive(type.block, lang::mark_paths(*value, stored_marks(object)));
}

}  // namespace terrace::state
