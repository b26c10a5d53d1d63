#include "plugins/diagnostics.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/encoding.h"
#include "plugins/wire.h"

namespace terrace::plugins {

namespace {

using lang::Path;
using lang::PathStep;
using lang::Value;

void collect_secrets(const Value& value, bool within, std::vector<std::string>& secrets) {
  const bool is_secret = within || value.has(lang::kSecret);
  if (!value.has_content()) return;
  const lang::TypeKind kind = value.type().kind();
  // Shorter secrets would match unrelated text.
  constexpr size_t kShortest = 4;
  if (kind == lang::TypeKind::kString && is_secret && value.as_string().size() >= kShortest)
    secrets.push_back(value.as_string());
  if (kind == lang::TypeKind::kNumber && is_secret && value.as_number().text().size() >= kShortest)
    secrets.push_back(value.as_number().text());
  if (value.type().is_primitive()) return;
  for (const Value& element : value.elements()) collect_secrets(element, is_secret, secrets);
}

void replace_all(std::string& text, const std::string& what, std::string_view by) {
  for (size_t at = text.find(what); at != std::string::npos; at = text.find(what, at + by.size()))
    text.replace(at, what.size(), by);
}

}  // namespace

Path read_path(std::string_view message) {
  Path path;
  MessageReader steps(message);
  while (steps.next()) {
    if (steps.field() != 1) continue;
    MessageReader step(steps.bytes());
    while (step.next()) {
      if (step.field() == 1) path.push_back(PathStep::attribute(to_utf8(step.text())));
      if (step.field() == 2) path.push_back(PathStep::index(Value::string(step.text())));
      if (step.field() == 3) path.push_back(PathStep::index(Value::number(static_cast<int64_t>(step.number()))));
    }
  }
  return path;
}

Diagnostic read_diagnostic(std::string_view message) {
  Diagnostic diagnostic;
  Path path;
  MessageReader fields(message);
  while (fields.next()) {
    if (fields.field() == 1 && fields.number() == 2) diagnostic.severity = Severity::kWarning;
    if (fields.field() == 2) diagnostic.summary = to_utf8(fields.text());
    if (fields.field() == 3) diagnostic.detail = to_utf8(fields.text());
    if (fields.field() == 4) path = read_path(fields.bytes());
  }
  if (diagnostic.summary.empty()) diagnostic.summary = "The provider reported a problem";
  if (path.empty()) return diagnostic;
  const std::string location = lang::path_text(path).substr(1);
  if (diagnostic.detail.find(path[0].name) == std::string::npos &&
      diagnostic.summary.find(path[0].name) == std::string::npos)
    diagnostic.detail += (diagnostic.detail.empty() ? "" : "\n\n") + ("This is about the argument " + location + ".");
  return diagnostic;
}

Diagnostics read_diagnostics(std::string_view response, int field) {
  Diagnostics diagnostics;
  MessageReader fields(response);
  while (fields.next()) {
    if (fields.field() == field) diagnostics.add(read_diagnostic(fields.bytes()));
  }
  return diagnostics;
}

Diagnostics invalid_response(const std::string& provider, const std::string& what) {
  Diagnostics diagnostics;
  diagnostics.error(
      "Invalid response from a provider",
      fmt::format("Provider {} sent {}. This is a bug in the provider. Report it to the provider's developers.",
                  provider, what));
  return diagnostics;
}

void hide_secrets(Diagnostics& diagnostics, const Value& value) {
  if (diagnostics.empty() || !any(value.marks_deep() & lang::kSecret)) return;
  std::vector<std::string> secrets;
  collect_secrets(value, false, secrets);
  // One secret may contain another.
  std::sort(secrets.begin(), secrets.end(), [](const auto& a, const auto& b) { return a.size() > b.size(); });
  for (Diagnostic& diagnostic : diagnostics.items()) {
    for (const std::string& secret : secrets) {
      replace_all(diagnostic.summary, secret, "(sensitive value)");
      replace_all(diagnostic.detail, secret, "(sensitive value)");
    }
  }
}

}  // namespace terrace::plugins
