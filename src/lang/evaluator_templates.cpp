// Strings with interpolations and directives.
#include <fmt/format.h>

#include "lang/convert.h"
#include "lang/evaluating.h"

namespace terrace::lang {

Value Evaluator::template_value(const hcl::Template& expression, const LocalNames* names) {
  if (const std::string* literal = hcl::as_literal_string(expression)) return Value::string(*literal);
  std::string text;
  std::string prefix;
  bool known = true;
  Marks marks = Marks::kNone;
  bool failed = false;
  for (const hcl::ExpressionPtr& part : expression.parts) {
    Value value = run(*part, names);
    marks = marks | value.marks();
    if (value.is_null()) {
      with_values(*part, names, [&] {
        return fail("Invalid template interpolation value",
                    "The expression result is null. Cannot include a null value in a string template.", part->range,
                    expression.range);
      });
      failed = true;
      continue;
    }
    if (!value.is_known()) {
      if (known) prefix = text + value.refinement().prefix;
      known = false;
      marks = marks | value.marks();
      continue;
    }
    if (value.type().kind() == TypeKind::kString) {
      if (known) text += value.as_string();
      continue;
    }
    Result<Value, ConvertError> string = convert(value, Type::string());
    if (!string) {
      with_values(*part, names, [&] {
        return fail("Invalid template interpolation value",
                    fmt::format("Cannot include the given value in a string template: {}.", string.error().message),
                    part->range, expression.range);
      });
      failed = true;
      continue;
    }
    if (known) text += string->as_string();
  }
  if (failed) return Value::unknown(Type::string()).with_marks(marks);
  if (!known) {
    Refinement refinement = not_null();
    refinement.prefix = std::move(prefix);
    return Value::unknown(Type::string(), std::move(refinement)).with_marks(marks);
  }
  return Value::string(std::move(text)).with_marks(marks);
}

Value Evaluator::template_join(const hcl::TemplateJoin& expression, const LocalNames* names) {
  Value list = run(*expression.list, names);
  if (!list.is_known()) return Value::unknown(Type::string()).with_marks(list.marks());
  std::string text;
  Marks marks = list.marks();
  for (const Value& element : list.elements()) {
    marks = marks | element.marks();
    if (!element.is_known()) return Value::unknown(Type::string(), not_null()).with_marks(list.marks_deep());
    Result<Value, ConvertError> string = convert(element, Type::string());
    if (!string || string->is_null()) {
      return fail("Invalid template interpolation value", "An iteration result cannot be included in the string.",
                  expression.range);
    }
    text += string->as_string();
  }
  return Value::string(std::move(text)).with_marks(marks);
}

}  // namespace terrace::lang
