#include "cli/context.h"

#include <cctype>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "cli/block_header.h"
#include "cli/error_causes.h"
#include "cli/shown_diagnostics.h"

namespace terrace::cli {

const std::string& Environment::get(const std::string& name) const {
  static const std::string kUnset;
  const auto found = variables_.find(name);
  return found == variables_.end() ? kUnset : found->second;
}

std::function<const char*(const char*)> Environment::look_up() const {
  return [this](const char* name) -> const char* {
    const auto found = variables_.find(name);
    return found == variables_.end() ? nullptr : found->second.c_str();
  };
}

RenderOptions Context::render_options() const {
  return RenderOptions{terminal.color(), terminal.width(), block_header, ""};
}

void Context::show(const Diagnostics& diagnostics, const std::string& directory) const {
  if (on_diagnostics) return on_diagnostics(diagnostics, directory);
  RenderOptions options = render_options();
  options.directory = directory;
  Diagnostics arranged = arrange(without_secrets(diagnostics, typed));
  for (Diagnostic& diagnostic : arranged.items()) {
    diagnostic.summary = visible(diagnostic.summary);
    diagnostic.detail = visible(has_changed ? after_earlier_changes(diagnostic.detail) : diagnostic.detail);
    const std::string text = render_diagnostic(diagnostic, options);
    if (diagnostic.severity == Severity::kError || terminal.is_for_result()) {
      terminal.print_error(text);
    } else {
      terminal.print(text);
    }
  }
}

void Context::show_once(const Diagnostics& diagnostics, const std::string& directory) {
  Diagnostics shown;
  for (const Diagnostic& each : diagnostics.items()) {
    if (shown_once.insert(cause_of(each)).second) shown.add(each);
  }
  show(shown, directory);
}

void Context::warn(const std::string& text) const {
  const std::string label = "Warning:";
  std::vector<std::string> lines = split(label + " " + visible(text), '\n');
  if (lines.back().empty()) lines.pop_back();
  for (std::string& line : lines) line = wrap_words(line, line.starts_with(' ') ? 0 : terminal.width() - 1);
  terminal.print_error(style("[yellow]" + label + "[reset]") + joined(lines, "\n").substr(label.size()) + "\n");
}

std::string Context::list_item(const std::string& text) const {
  std::vector<std::string> lines = split(visible(text), '\n');
  lines.front() = joined(split(wrap_words(lines.front(), terminal.width() - 2), '\n'), "\n  ");
  return "- " + joined(lines, "\n  ") + "\n";
}

std::string value_prompt(const Context& context) {
  return "  " + context.style(fmt::format("[bold]{}[reset]", kValuePrompt)) + " ";
}

bool approve(Context& context, const std::string& question, const std::string& detail, const std::string& wanted) {
  const auto print = [&](const std::string& text) {
    context.is_for_programs ? context.terminal.print_error(text) : context.print(text);
  };
  print(context.style("\n[bold]" + question + "[reset]") + "\n" + detail + "\n\n" + value_prompt(context));
  std::optional<std::string> answer = context.terminal.read_line();
  print("\n");
  return answer && *answer == wanted;
}

bool Context::refuse(std::string summary, std::string detail) const {
  fail(std::move(summary), std::move(detail));
  return false;
}

int Context::fail(std::string summary, std::string detail) const {
  Diagnostics diagnostics;
  diagnostics.error(std::move(summary), std::move(detail));
  show(diagnostics);
  return 1;
}

int Context::fail(const Error& error) const {
  if (error.code == Error::kInterrupted) terminal.print_error(error.message + ". " + error.detail + "\n");
  if (error.code == Error::kInterrupted || error.code == Error::kShown) return 1;
  return fail(error.message, error.detail);
}

void Context::sleep(Duration length) const {
  loop.run([](Loop& timers, Duration time) -> Task<void> { co_await timers.sleep(time); }(loop, length));
}

std::optional<int> Context::parse(Flags& flags, const Arguments& arguments, Arguments* rest) const {
  Result<Arguments, std::string> parsed = flags.parse(arguments);
  if (!parsed) {
    fail("Failed to parse command-line flags", parsed.error());
    terminal.print_error(
        fmt::format("\nFor more help on using this command, run:\n  terrace {} -help\n", flags.command_name()));
    return 1;
  }
  if (flags.wants_help()) {
    terminal.print(flags.help());
    return 0;
  }
  for (const std::string& warning : flags.warnings()) warn(warning);
  *rest = std::move(*parsed);
  return std::nullopt;
}

void Context::print_json(const nlohmann::ordered_json& json) const {
  print(json_text(json, 2) + "\n");
}

std::optional<int> Context::parse_by_usage(Flags& flags, const Arguments& arguments, Arguments* rest) const {
  if (const std::optional<int> code = parse(flags, arguments, rest)) return code;
  const Status<> counted = flags.check_count(*rest);
  return counted.ok() ? std::nullopt : std::optional(fail(counted.error()));
}

std::optional<int> Context::parse(Flags& flags, const Arguments& arguments) const {
  Arguments rest;
  std::optional<int> code = parse(flags, arguments, &rest);
  if (code || rest.empty()) return code;
  return fail("Too many command line arguments",
              fmt::format("\"terrace {}\" only accepts options. To specify a working "
                          "directory, use the global -chdir option.",
                          flags.command_name()));
}

}  // namespace terrace::cli
