#include "plan/ignored.h"

#include <algorithm>

namespace terrace::plan {

using lang::Path;
using lang::PathMarks;
using lang::Value;

namespace {

// a.b and a["b"] are the same.
std::optional<std::string> name_of(const lang::PathStep& step) {
  if (step.kind == lang::PathStep::Kind::kAttribute) return step.name;
  if (step.key.has_content() && step.key.type().kind() == lang::TypeKind::kString) return step.key.as_string();
  return std::nullopt;
}

bool begins_with(const Path& path, const Path& start) {
  return path.size() >= start.size() &&
         std::equal(start.begin(), start.end(), path.begin(), [](const lang::PathStep& a, const lang::PathStep& b) {
           const std::optional<std::string> name = name_of(a);
           return name ? name == name_of(b) : a == b;
         });
}

// Returns `value` with the part at `path` copied from `from`.
Value copy_at(const Value& value, const Value& from, const Path& path, size_t depth) {
  if (depth == path.size()) return from;
  if (!value.has_content() || !from.has_content()) return value;
  const lang::PathStep& step = path[depth];
  const std::optional<std::string> name = name_of(step);
  if (name && value.type().is_object() && from.type().is_object()) {
    const Value* member = value.find_attribute(*name);
    const Value* source = from.find_attribute(*name);
    return member && source ? value.with_attribute(*name, copy_at(*member, *source, path, depth + 1)) : value;
  }
  if (name && value.type().kind() == lang::TypeKind::kMap && from.type().kind() == lang::TypeKind::kMap) {
    const std::string& key = *name;
    const Value* source = from.find_key(key);
    std::vector<Value::Member> members;
    for (size_t i = 0; i < value.length(); ++i) {
      if (value.keys()[i] != key) members.emplace_back(value.keys()[i], value.elements()[i]);
    }
    if (source) members.emplace_back(key, *source);
    return Value::map(value.type().element(), std::move(members));
  }
  if (value.type().kind() == lang::TypeKind::kList && from.type().kind() == lang::TypeKind::kList &&
      step.kind == lang::PathStep::Kind::kIndex && step.key.has_content() &&
      step.key.type().kind() == lang::TypeKind::kNumber) {
    std::optional<int64_t> index = step.key.as_number().to_int64();
    if (!index || *index < 0) return value;
    size_t at = static_cast<size_t>(*index);
    if (at >= value.length() || at >= from.length()) return value;
    std::vector<Value> elements(value.elements().begin(), value.elements().end());
    elements[at] = copy_at(elements[at], from.elements()[at], path, depth + 1);
    return Value::list(value.type().element(), std::move(elements));
  }
  return value;
}

}  // namespace

void ignore_changes(const DesiredResource& desired, const schema::Block& block, const Value& prior,
                    const std::vector<PathMarks>& prior_marks, Value& config, std::vector<PathMarks>& marks) {
  std::vector<Path> ignored = desired.meta->ignore_changes;
  if (desired.ignore_all) {
    ignored.clear();
    for (const schema::Attribute& attribute : block.attributes) {
      if (attribute.required || attribute.optional) ignored.push_back({lang::PathStep::attribute(attribute.name)});
    }
    for (const schema::NestedBlock& nested : block.blocks) ignored.push_back({lang::PathStep::attribute(nested.name)});
  }
  for (const Path& path : ignored) {
    config = copy_at(config, prior, path, 0);
    std::erase_if(marks, [&path](const PathMarks& mark) { return begins_with(mark.path, path); });
    for (const PathMarks& mark : prior_marks) {
      if (begins_with(mark.path, path))
        marks.push_back(mark);
      else if (begins_with(path, mark.path))
        marks.push_back({path, mark.marks});
    }
  }
}

}  // namespace terrace::plan
