// Functions that providers bring along, by the providers' source addresses.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "diag/location.h"
#include "hcl/format.h"
#include "hcl/parser.h"
#include "hcl/scanner.h"
#include "lang/evaluator.h"
#include "lang/function_tables.h"
#include "lang/quote.h"

namespace terrace::lang {

namespace {

std::string expression_text(const Value& value);

// "name = value" in lines, which is a file of variables and the inside of an object.
std::string arguments_text(const Value& value) {
  std::string out;
  for (std::size_t i = 0; i < value.length(); ++i) {
    const std::string& name = value.type().is_object() ? value.type().attributes()[i].name : value.keys()[i];
    out += fmt::format("{} = {}\n", hcl::is_identifier(name) ? name : quoted_literal(name),
                       expression_text(value.elements()[i]));
  }
  return out;
}

std::string expression_text(const Value& value) {
  if (value.is_null()) return "null";
  switch (value.type().kind()) {
    case TypeKind::kString:
      return quoted_literal(value.as_string());
    case TypeKind::kNumber:
      return value.as_number().text();
    case TypeKind::kBool:
      return value.as_bool() ? "true" : "false";
    case TypeKind::kMap:
    case TypeKind::kObject:
      return value.length() == 0 ? "{}" : "{\n" + arguments_text(value) + "}";
    default: {
      std::string items;
      for (const Value& element : value.elements()) items += (items.empty() ? "" : ", ") + expression_text(element);
      return "[" + items + "]";
    }
  }
}

FunctionResult encode_expr(const Call& call) {
  if (!call.arguments[0].is_wholly_known()) return Value::unknown(Type::string());
  return Value::string(hcl::format_expression(expression_text(call.arguments[0])));
}

FunctionResult encode_tfvars(const Call& call) {
  const Value& variables = call.arguments[0];
  const Type& type = variables.type();
  if (!type.is_object() && type.kind() != TypeKind::kMap)
    return call_error(
        "invalid value to encode: must be an object whose attribute names will become the encoded "
        "variable names");
  if (!variables.is_wholly_known()) return Value::unknown(Type::string());
  for (std::size_t i = 0; i < variables.length(); ++i) {
    const std::string& name = type.is_object() ? type.attributes()[i].name : variables.keys()[i];
    if (!hcl::is_identifier(name))
      return call_error(
          fmt::format("invalid variable name \"{}\": must be a valid identifier, as in the declaration of "
                      "an input variable",
                      name));
  }
  return Value::string(hcl::format_expression(arguments_text(variables)));
}

FunctionResult decode_tfvars(const Call& call) {
  auto source = std::make_shared<SourceFile>(SourceFile{"<decode_tfvars argument>", call.arguments[0].as_string()});
  auto failed = [](const std::string& what, const Diagnostics& problems) {
    const Diagnostic& first = problems.items().front();
    const SourceRange& at = first.subject;
    return call_error(fmt::format("{}: {}: {}; {}", what, file_and_range(at), first.summary, first.detail));
  };
  Checked<hcl::File> file = hcl::parse_file(source);
  if (file.diagnostics.has_errors()) return failed("invalid tfvars syntax", file.diagnostics);
  Checked<std::vector<hcl::Attribute>> attributes = file.value.body->just_attributes();
  if (attributes.diagnostics.has_errors()) return failed("invalid tfvars content", attributes.diagnostics);
  std::vector<Value::Member> variables;
  for (const hcl::Attribute& attribute : attributes.value) {
    Diagnostics problems;
    std::optional<Value> value = constant(*attribute.expression, problems);
    if (!value) return failed(fmt::format("invalid expression for variable \"{}\"", attribute.name), problems);
    variables.emplace_back(attribute.name, *std::move(value));
  }
  return Value::object(std::move(variables));
}

// arn:partition:service:region:account:resource; the last part may have colons of its own.
constexpr std::array kArnParts = {"partition", "service", "region", "account_id", "resource"};

std::optional<std::vector<std::string>> arn_parts(std::string_view arn) {
  if (!arn.starts_with("arn:")) return std::nullopt;
  arn.remove_prefix(4);
  std::vector<std::string> parts;
  while (parts.size() + 1 < kArnParts.size()) {
    std::size_t colon = arn.find(':');
    if (colon == std::string_view::npos) return std::nullopt;
    parts.emplace_back(arn.substr(0, colon));
    arn.remove_prefix(colon + 1);
  }
  parts.emplace_back(arn);
  return parts;
}

FunctionResult not_an_arn(const std::string& text) {
  return call_error(fmt::format("\"{}\" is not an ARN, arn:partition:service:region:account:resource", text), 0);
}

FunctionResult arn_parse(const Call& call) {
  const std::string& arn = call.arguments[0].as_string();
  std::optional<std::vector<std::string>> parts = arn_parts(arn);
  if (!parts) return not_an_arn(arn);
  std::vector<Value::Member> members;
  for (std::size_t i = 0; i < parts->size(); ++i) members.emplace_back(kArnParts[i], Value::string((*parts)[i]));
  return Value::object(std::move(members));
}

FunctionResult arn_build(const Call& call) {
  std::string arn = "arn";
  for (const Value& part : call.arguments) arn += ":" + part.as_string();
  return Value::string(arn);
}

FunctionResult trim_iam_role_path(const Call& call) {
  const std::string& arn = call.arguments[0].as_string();
  std::optional<std::vector<std::string>> parts = arn_parts(arn);
  if (!parts) return not_an_arn(arn);
  const std::string& resource = parts->back();
  if ((*parts)[1] != "iam" || !resource.starts_with("role/"))
    return call_error(fmt::format("\"{}\" is not the ARN of an IAM role", arn), 0);
  return Value::string(arn.substr(0, arn.size() - resource.size()) + "role/" +
                       resource.substr(resource.rfind('/') + 1));
}

}  // namespace

const std::vector<Function>& provider_functions(std::string_view source) {
  static const std::vector<Function> kNone;
  static const Parameter kValue{"value", Type::dynamic()};
  static const std::vector<Function> kTerraform = {
      {"decode_tfvars", {{"src", Type::string()}}, std::nullopt, Type::dynamic(), decode_tfvars},
      {"encode_expr", {kValue}, std::nullopt, Type::string(), encode_expr},
      {"encode_tfvars", {kValue}, std::nullopt, Type::string(), encode_tfvars},
  };
  static const std::vector<Function> kAws = [] {
    Parameter arn{"arn", Type::string()};
    std::vector<Parameter> parts;
    for (const char* part : kArnParts) parts.push_back({part, Type::string()});
    return std::vector<Function>{
        {"arn_build", parts, std::nullopt, Type::string(), arn_build},
        {"arn_parse", {arn}, std::nullopt, Type::dynamic(), arn_parse},
        {"trim_iam_role_path", {arn}, std::nullopt, Type::string(), trim_iam_role_path},
    };
  }();
  if (source == "terraform.io/builtin/terraform") return kTerraform;
  if (source == "registry.terraform.io/hashicorp/local") return local_provider_functions();
  if (source == "registry.terraform.io/hashicorp/time") return time_provider_functions();
  return source == "registry.terraform.io/hashicorp/aws" ? kAws : kNone;
}

const Function* find_provider_function(std::string_view source, std::string_view name) {
  const std::vector<Function>& functions = provider_functions(source);
  auto found =
      std::find_if(functions.begin(), functions.end(), [&](const Function& function) { return name == function.name; });
  return found == functions.end() ? nullptr : &*found;
}

}  // namespace terrace::lang
