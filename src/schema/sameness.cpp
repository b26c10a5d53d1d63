#include "schema/sameness.h"

#include <algorithm>

#include "schema/schema.h"

namespace terrace::schema {

using lang::Type;
using lang::TypeKind;
using lang::Value;

namespace {

Value set_as_before(const Value& before, const Value& after) {
  std::vector<Value> known(before.elements().begin(), before.elements().end());
  std::vector<Value> elements;
  for (const Value& element : after.elements()) {
    auto same = std::find_if(known.begin(), known.end(),
                             [&](const Value& old) { return as_before(old, element).identical(old); });
    elements.push_back(same == known.end() ? element : *same);
    if (same != known.end()) known.erase(same);
  }
  return Value::set(after.type().element(), std::move(elements));
}

}  // namespace

bool is_empty(const Value& value) {
  if (value.is_null()) return true;
  if (!value.has_content()) return false;
  switch (value.type().kind()) {
    case TypeKind::kString:
      return value.as_string().empty();
    case TypeKind::kBool:
      return !value.as_bool();
    case TypeKind::kNumber:
      return value.as_number().sign() == 0;
    case TypeKind::kObject:
      return std::all_of(value.elements().begin(), value.elements().end(), is_empty);
    default:
      return value.length() == 0;
  }
}

Value as_before(const Value& before, const Value& after) {
  if (is_empty(before) && is_empty(after)) return before;
  if (!before.has_content() || !after.has_content() || before.identical(after)) return after;
  const TypeKind kind = after.type().kind();
  if (kind == TypeKind::kSet) return after.type().element().is_primitive() ? after : set_as_before(before, after);
  if (kind != TypeKind::kObject && kind != TypeKind::kList) return after;
  std::vector<Value> elements(after.elements().begin(), after.elements().end());
  for (std::size_t i = 0; i < std::min(elements.size(), before.length()); ++i)
    elements[i] = as_before(before.elements()[i], elements[i]);
  return kind == TypeKind::kObject ? Value::object_like(after.type(), std::move(elements))
                                   : Value::list(after.type().element(), std::move(elements));
}

}  // namespace terrace::schema
