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

bool has_elements(const Value& value) {
  return value.type().kind() == lang::TypeKind::kList || value.type().kind() == lang::TypeKind::kTuple;
}

bool is_map(const Value& value) {
  return value.type().kind() == lang::TypeKind::kMap;
}

// Returns the index of the attribute, key or element that `step` names.
std::optional<size_t> place_of(const Value& value, const lang::PathStep& step) {
  if (!value.has_content() || value.type().is_primitive()) return std::nullopt;
  if (value.type().kind() == lang::TypeKind::kSet) {  // an element is its own key
    const auto found =
        std::ranges::find_if(value.elements(), [&](const Value& each) { return each.identical(step.key); });
    if (found != value.elements().end()) return static_cast<size_t>(found - value.elements().begin());
  }
  if (const std::optional<std::string> name = name_of(step)) {
    const Value* found = is_map(value)              ? value.find_key(*name)
                         : value.type().is_object() ? value.find_attribute(*name)
                                                    : nullptr;
    return found ? std::optional(static_cast<size_t>(found - value.elements().data())) : std::nullopt;
  }
  const std::optional<int64_t> index = has_elements(value) ? step.key.as_number().to_int64() : std::nullopt;
  if (!index || *index < 0 || static_cast<size_t>(*index) >= value.length()) return std::nullopt;
  return static_cast<size_t>(*index);
}

// Builds a map or a list. It becomes an object or a tuple if the elements differ in their types, as they can in an
// argument of any type.
Value rebuilt(const Value& like, std::vector<std::string> keys, std::vector<Value> elements) {
  const lang::Type type = elements.empty() ? like.type().element() : elements[0].type();
  const bool is_uniform = std::ranges::all_of(elements, [&type](const Value& each) { return each.type() == type; });
  if (!is_map(like))
    return is_uniform && like.type().is_collection() ? Value::list(type, std::move(elements))
                                                     : Value::tuple(std::move(elements));
  std::vector<Value::Member> members;
  for (size_t i = 0; i < keys.size(); ++i) members.emplace_back(std::move(keys[i]), std::move(elements[i]));
  return is_uniform ? Value::map(type, std::move(members)) : Value::object(std::move(members));
}

// Returns the map with `key` as `prior` has it: present or absent. Either map may be null.
Value with_prior_key(const Value& map, const Value& prior, const std::string& key) {
  if (!map.is_known()) return map;
  std::vector<std::string> keys;
  std::vector<Value> elements;
  for (size_t i = 0; map.has_content() && i < map.length(); ++i) {
    if (map.keys()[i] == key) continue;
    keys.push_back(map.keys()[i]);
    elements.push_back(map.elements()[i]);
  }
  if (const std::optional<size_t> place = place_of(prior, lang::PathStep::attribute(key))) {
    keys.push_back(key);
    elements.push_back(prior.elements()[*place]);
  }
  return map.is_null() && keys.empty() ? map : rebuilt(map, std::move(keys), std::move(elements));
}

// Returns `value` with the part at `path` copied from `prior`, or nothing if one of them lacks that part. As in
// Terraform, a key in brackets that ends the path names all of anything that is no map; `path` is shortened then.
std::optional<Value> copy_at(const Value& value, const Value& prior, Path& path, size_t depth) {
  if (depth == path.size()) return prior;
  const lang::PathStep step = path[depth];
  if (const std::optional<std::string> name = name_of(step); name && depth + 1 == path.size()) {
    if (is_map(value)) return with_prior_key(value, prior, *name);
    if (step.kind == lang::PathStep::Kind::kIndex) {
      path.pop_back();
      return prior;
    }
  }
  const std::optional<size_t> place = place_of(value, step), prior_place = place_of(prior, step);
  if (!place || !prior_place || value.type().kind() == lang::TypeKind::kSet) return std::nullopt;
  std::optional<Value> part = copy_at(value.elements()[*place], prior.elements()[*prior_place], path, depth + 1);
  if (!part) return std::nullopt;
  if (value.type().is_object()) return value.with_attribute(value.type().attributes()[*place].name, *std::move(part));
  std::vector<Value> elements(value.elements().begin(), value.elements().end());
  elements[*place] = *std::move(part);
  std::vector<std::string> keys;
  if (is_map(value)) keys.assign(value.keys().begin(), value.keys().end());
  return rebuilt(value, std::move(keys), std::move(elements));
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
  for (Path& path : ignored) {
    std::optional<Value> copied = copy_at(config, prior, path, 0);
    if (!copied) continue;
    config = *std::move(copied);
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
