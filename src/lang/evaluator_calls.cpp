// Function calls: arguments and their errors, try and can, and the templates that functions render.
#include <algorithm>
#include <memory>

#include <fmt/format.h>

#include "diag/location.h"
#include "hcl/native_body.h"
#include "hcl/parser.h"
#include "lang/convert.h"
#include "lang/evaluating.h"
#include "lang/function_tables.h"
#include "lang/type_constraint.h"

namespace terrace::lang {

namespace {

// templatestring renders a string that comes from elsewhere; nullptr for an expression that can name one.
const char* template_reference_problem(const Expression& expression) {
  switch (expression.kind) {
    case hcl::ExpressionKind::kScopeTraversal:
    case hcl::ExpressionKind::kIndex:
    case hcl::ExpressionKind::kRelativeTraversal:
      return nullptr;
    case hcl::ExpressionKind::kTemplateWrap:
      return "templatestring is only for rendering templates retrieved dynamically from elsewhere; to treat the "
             "inner "
             "expression as template syntax, write the reference expression directly without any template "
             "interpolation syntax";
    case hcl::ExpressionKind::kTemplate:
    case hcl::ExpressionKind::kLiteral:
      return "templatestring is only for rendering templates retrieved dynamically from elsewhere, and so does not "
             "support providing a literal template; consider using a template string expression instead";
    default:
      return "must be a direct reference to a single string from elsewhere, containing valid Terraform template "
             "syntax";
  }
}

// The name of a call and its parenthesis.
SourceRange opening(const hcl::FunctionCall& expression) {
  SourceRange range = expression.name_range;
  ++range.end;
  return range;
}

// Where an expression begins, as errors of arguments point at it: its first operand, name, bracket or text.
SourceRange start_of(const Expression& expression) {
  switch (expression.kind) {
    case ExpressionKind::kTemplate: {
      const auto& parts = static_cast<const hcl::Template&>(expression).parts;
      return parts.empty() ? expression.range : start_of(*parts[0]);
    }
    case ExpressionKind::kRelativeTraversal:
      return start_of(*static_cast<const hcl::RelativeTraversal&>(expression).source);
    case ExpressionKind::kIndex:
      return start_of(*static_cast<const hcl::Index&>(expression).collection);
    case ExpressionKind::kSplat:
      return start_of(*static_cast<const hcl::Splat&>(expression).source);
    case ExpressionKind::kFunctionCall:
      return static_cast<const hcl::FunctionCall&>(expression).name_range;
    case ExpressionKind::kConditional:
      return start_of(*static_cast<const hcl::Conditional&>(expression).condition);
    case ExpressionKind::kBinary:
      return start_of(*static_cast<const hcl::Binary&>(expression).left);
    case ExpressionKind::kTuple:
    case ExpressionKind::kObject:
    case ExpressionKind::kFor: {
      SourceRange bracket = expression.range;
      bracket.end = bracket.start + 1;
      return bracket;
    }
    default:
      return expression.range;
  }
}

Result<Value, FunctionError> render_template(Scope& scope, const std::string& file, const std::string& text,
                                             const Value& variables) {
  auto source = std::make_shared<SourceFile>(SourceFile{file, text});
  Checked<hcl::ExpressionPtr> parsed = hcl::parse_template(*source);
  auto first_error = [](const Diagnostics& diagnostics) {
    for (const Diagnostic& diagnostic : diagnostics.items()) {
      if (diagnostic.severity != Severity::kError) continue;
      const SourceRange& at = diagnostic.subject;
      std::string place = at.valid() ? fmt::format("{}: ", file_and_range(at)) : "";
      return fmt::format("{}{}; {}", place, diagnostic.summary, diagnostic.detail);
    }
    return std::string("invalid template");
  };
  if (!parsed.value) return Failure<FunctionError>{{first_error(parsed.diagnostics), -1}};
  std::vector<std::pair<std::string, Value>> values;
  for (std::size_t i = 0; i < variables.length(); ++i) {
    std::string name = variables.type().is_object() ? variables.type().attributes()[i].name : variables.keys()[i];
    values.emplace_back(std::move(name), variables.elements()[i]);
  }
  // A name that the template uses and the caller does not give is the caller's mistake.
  std::string missing;
  hcl::for_each_traversal(*parsed.value, [&](const hcl::Traversal& traversal) {
    bool given =
        std::any_of(values.begin(), values.end(), [&](const auto& value) { return value.first == traversal.root; });
    if (!given && missing.empty()) {
      missing = fmt::format("vars map does not contain key \"{}\", referenced at {}", traversal.root,
                            file_and_range(traversal.root_range));
    }
  });
  if (!missing.empty()) return Failure<FunctionError>{{missing, 1}};
  FunctionContext functions = scope.functions();
  functions.inside_template = true;
  ValuesScope inner(std::move(values), functions);
  Diagnostics diagnostics;
  Value value = lang::evaluate(*parsed.value, inner, diagnostics);
  if (diagnostics.has_errors()) return Failure<FunctionError>{{first_error(diagnostics), -1}};
  return value;
}

}  // namespace

const Function* Evaluator::function_of(const std::string& name) const {
  constexpr std::string_view kPrefix = "provider::";
  if (!name.starts_with(kPrefix)) return find_function(name);
  std::size_t end = name.find("::", kPrefix.size());
  if (end == std::string::npos) return nullptr;
  const std::string source = scope_.required_provider(name.substr(kPrefix.size(), end - kPrefix.size()));
  const std::string own = name.substr(end + 2);
  if (const Function* built_in = find_provider_function(source, own)) return built_in;
  return scope_.functions().external ? scope_.functions().external(source, own) : nullptr;
}

Value Evaluator::call(const hcl::FunctionCall& expression, const LocalNames* names) {
  if (!scope_.allows_calls())
    return fail("Function calls not allowed", "Functions may not be called here.", expression.range);
  std::string_view name = expression.name;
  if (name.starts_with("core::")) name.remove_prefix(6);
  if (name == "try" || name == "can") return attempt(expression, name == "can", names);
  if (name == "convert") return conversion(expression, names);
  const Function* function = function_of(expression.name);
  if (function == nullptr) return unknown_function(expression);
  if (name == "templatestring" && !expression.arguments.empty()) {
    if (const char* problem = template_reference_problem(*expression.arguments[0])) {
      return call_failed(expression, *function, {std::string("invalid template expression: ") + problem, 0},
                         {expression.arguments[0].get()}, names);
    }
  }
  std::size_t before = diagnostics_.items().size();
  std::vector<Value> arguments;
  std::vector<const Expression*> places;
  for (const hcl::ExpressionPtr& argument : expression.arguments) {
    arguments.push_back(run(*argument, names));
    places.push_back(argument.get());
  }
  if (diagnostics_.items().size() > before) return Value::unknown(function->result);
  Marks marks = Marks::kNone;
  if (expression.expand_final) {
    Value last = std::move(arguments.back());
    arguments.pop_back();
    const Expression* place = places.back();
    places.pop_back();
    marks = last.marks();
    last = last.without_marks();
    bool sequence =
        last.type().is_tuple() || last.type().kind() == TypeKind::kList || last.type().kind() == TypeKind::kSet;
    if (last.is_null()) {
      return with_values(*place, names, [&] {
        return fail("Invalid expanding argument value", "The expanding argument (indicated by ...) must not be null.",
                    place->range, expression.range);
      });
    }
    if (!last.is_known() && (last.type().is_dynamic() || sequence))
      return Value::unknown(function->result).with_marks(marks);
    if (!sequence) {
      return with_values(*place, names, [&] {
        return fail("Invalid expanding argument value",
                    "The expanding argument (indicated by ...) must be of a tuple, list, or set type.", place->range,
                    expression.range);
      });
    }
    for (const Value& element : last.elements()) {
      arguments.push_back(element);
      places.push_back(place);
    }
  }
  if (!arity_fits(expression, *function, arguments.size())) return Value::unknown(function->result);
  Scope& scope = scope_;
  TemplateRenderer render = [&scope](const std::string& file, const std::string& text, const Value& variables) {
    return render_template(scope, file, text, variables);
  };
  FunctionResult result = call_function(*function, std::move(arguments), scope_.functions(), render);
  if (!result) return call_failed(expression, *function, result.error(), places, names);
  return result->with_marks(marks);
}

bool Evaluator::arity_fits(const hcl::FunctionCall& expression, const Function& function, std::size_t count) {
  std::size_t wanted = function.parameters.size();
  if (count < wanted) {
    diagnostics_.error(
        "Not enough function arguments",
        fmt::format("Function \"{}\" expects {}{} argument(s). Missing value for \"{}\".", expression.name,
                    function.variadic ? "at least " : "", wanted, function.parameters[count].name),
        expression.close_range, expression.range);
    return false;
  }
  if (count > wanted && !function.variadic) {
    SourceRange extra = start_of(*expression.arguments[std::min(wanted, expression.arguments.size() - 1)]);
    diagnostics_.error("Too many function arguments",
                       fmt::format("Function \"{}\" expects only {} argument(s).", expression.name, wanted), extra,
                       expression.range);
    return false;
  }
  return true;
}

Value Evaluator::call_failed(const hcl::FunctionCall& expression, const Function& function, const FunctionError& error,
                             const std::vector<const Expression*>& places, const LocalNames* names) {
  if (error.argument < 0 || static_cast<std::size_t>(error.argument) >= places.size()) {
    return with_values(expression, names, [&] {
      return fail("Error in function call",
                  fmt::format("Call to function \"{}\" failed: {}.", expression.name, error.message),
                  opening(expression), expression.range);
    });
  }
  auto index = static_cast<std::size_t>(error.argument);
  const char* parameter = index < function.parameters.size() ? function.parameters[index].name
                          : function.variadic                ? function.variadic->name
                                                             : "";
  const Expression& place = *places[index];
  return with_values(place, names, [&] {
    return fail("Invalid function argument",
                fmt::format("Invalid value for \"{}\" parameter: {}.", parameter, error.message), start_of(place),
                expression.range);
  });
}

Value Evaluator::unknown_function(const hcl::FunctionCall& expression) {
  if (expression.name.starts_with("provider::")) {
    return fail(
        "Unknown provider function",
        fmt::format(
            "There is no function named \"{}\". Ensure that its provider is declared in this module's "
            "required_providers block, that \"terrace init\" has installed it, and that it has such a function.",
            expression.name),
        expression.name_range, expression.range);
  }
  if (std::size_t colons = expression.name.find("::"); colons != std::string::npos) {
    return fail("Unknown provider function",
                fmt::format("The function namespace \"{}\" is not valid. Provider function calls must use the "
                            "\"provider::\" namespace prefix.",
                            expression.name.substr(0, colons)),
                expression.name_range, expression.range);
  }
  diagnostics_.error(Code::kNotInSchema, "Call to unknown function",
                     fmt::format("There is no function named \"{}\".{}", expression.name,
                                 hcl::did_you_mean(expression.name, function_names())),
                     expression.name_range, expression.range);
  return Value::dynamic();
}

Value Evaluator::conversion(const hcl::FunctionCall& expression, const LocalNames* names) {
  static const Function kSignature{
      "convert", {{"value", Type::dynamic()}, {"type", Type::dynamic()}}, std::nullopt, Type::dynamic(), nullptr};
  if (!arity_fits(expression, kSignature, expression.arguments.size())) return Value::dynamic();
  Checked<TypeConstraint> wanted = parse_type_constraint(*expression.arguments[1]);
  if (wanted.diagnostics.has_errors()) {
    diagnostics_.append(std::move(wanted.diagnostics));
    return Value::dynamic();
  }
  const Expression& place = *expression.arguments[0];
  std::size_t before = diagnostics_.items().size();
  Value value = run(place, names);
  if (diagnostics_.items().size() > before) return Value::unknown(wanted.value.type);
  if (wanted.value.defaults && value.has_content()) value = apply_defaults(*wanted.value.defaults, value);
  Result<Value, ConvertError> converted = convert(value, wanted.value.type);
  if (converted) return *std::move(converted);
  return call_failed(expression, kSignature, {converted.error().message, 0}, {&place}, names);
}

bool Evaluator::keep_undeclared(Diagnostics& problems) {
  auto is_mistake = [](const Diagnostic& problem) { return problem.code == Code::kUndeclared; };
  if (std::none_of(problems.items().begin(), problems.items().end(), is_mistake)) return false;
  diagnostics_.append(std::move(problems));
  return true;
}

Value Evaluator::attempt(const hcl::FunctionCall& expression, bool can, const LocalNames* names) {
  if (expression.arguments.empty()) {
    if (can) {
      return fail("Not enough function arguments",
                  "Function \"can\" expects 1 argument(s). Missing value for \"expression\".", expression.close_range,
                  expression.range);
    }
    return fail("Error in function call", "Call to function \"try\" failed: at least one argument is required.",
                opening(expression), expression.range);
  }
  if (can && expression.arguments.size() > 1) {
    return fail("Too many function arguments", "Function \"can\" expects only 1 argument(s).",
                between(expression.arguments[1]->range, expression.arguments.back()->range), expression.range);
  }
  Diagnostics all;
  for (const hcl::ExpressionPtr& argument : expression.arguments) {
    Diagnostics problems;
    Value value = Evaluator(scope_, problems, *this).run(*argument, names);
    if (!problems.has_errors()) {
      if (!can) return value;
      if (!value.is_wholly_known()) return Value::unknown(Type::boolean(), not_null()).with_marks(value.marks_deep());
      return Value::boolean(true);
    }
    if (keep_undeclared(problems)) return Value::dynamic();
    all.append(std::move(problems));
  }
  if (can) return Value::boolean(false);
  std::string list;
  for (const Diagnostic& diagnostic : all.items()) {
    const SourceRange& at = diagnostic.subject;
    list += at.valid() ? fmt::format("\n- {} (at {})\n  {}", diagnostic.summary, file_and_range(at), diagnostic.detail)
                       : fmt::format("\n- {}\n  {}", diagnostic.summary, diagnostic.detail);
  }
  return with_values(expression, names, [&] {
    return fail("Error in function call",
                fmt::format("Call to function \"{}\" failed: no expression succeeded:{}\n\nAt least one expression "
                            "must produce a successful result.",
                            expression.name, list),
                opening(expression), expression.range);
  });
}

}  // namespace terrace::lang
