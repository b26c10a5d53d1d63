// hashicorp/template, which older modules use where newer ones call templatefile().
#include <fmt/format.h>

#include "base/encoding.h"
#include "diag/location.h"
#include "hcl/parser.h"
#include "lang/convert.h"
#include "lang/evaluator.h"
#include "lang/hash.h"
#include "providers/data_providers.h"
#include "providers/table_provider.h"

namespace terrace::providers {

namespace {

using lang::Type;
using lang::Value;

Checked<Value> not_rendered(const Diagnostics& diagnostics) {
  const Diagnostic& first = diagnostics.items()[0];
  const SourcePosition at = start_position(first.subject);
  return refusal("The template can't be rendered", fmt::format("Line {}, column {} of the template: {}. {}", at.line,
                                                               at.column, first.summary, first.detail));
}

Checked<Value> render(const DataEffects& effects, Value config) {
  const SourceFile source{"<template_file>", text_of(config, "template")};
  Checked<hcl::ExpressionPtr> parsed = hcl::parse_template(source);
  if (parsed.diagnostics.has_errors()) return not_rendered(parsed.diagnostics);
  std::vector<std::pair<std::string, Value>> variables;
  const Value& given = config.attribute("vars");
  for (std::size_t i = 0; given.has_content() && i < given.length(); ++i) {
    if (!given.elements()[i].is_null()) variables.emplace_back(given.keys()[i], given.elements()[i]);
  }
  lang::FunctionContext functions;
  functions.files = &effects.files;
  functions.clock = &effects.loop.clock();
  functions.random = &effects.random;
  functions.base_directory = effects.working_directory;
  lang::ValuesScope scope(std::move(variables), functions);
  Diagnostics diagnostics;
  const Value value = lang::evaluate(*parsed.value, scope, diagnostics);
  if (diagnostics.has_errors()) return not_rendered(diagnostics);
  const Result<Value, lang::ConvertError> text = lang::convert(value, Type::string());
  if (!text || !text->has_content())
    return refusal("The template can't be rendered",
                   "The result must be a string, not " + value.type().friendly_name() + ".");
  const std::string id = hex_encode(lang::digest("sha256", text->as_string()));
  return {with(std::move(config), {{"id", Value::string(id)}, {"rendered", *text}}), {}};
}

}  // namespace

std::unique_ptr<schema::Provider> make_template_provider(const DataEffects& effects) {
  TableData data;
  data.fields = {{"filename", Type::string()},
                 {"id", Type::string(), Mode::kComputed},
                 {"rendered", Type::string(), Mode::kComputed},
                 {"template", Type::string()},
                 {"vars", Type::map(Type::string())}};
  data.validate = [](const Value& config, Diagnostics& diagnostics) {
    if (!config.attribute("filename").is_null())
      diagnostics.error("Removed argument",
                        "The argument \"filename\" was removed. Use template = file(...) in its place.");
  };
  data.read = [effects](Value config) { return done(render(effects, std::move(config))); };
  Tables tables;
  tables.data_sources["template_file"] = std::move(data);
  return make_table_provider(std::move(tables));
}

}  // namespace terrace::providers
