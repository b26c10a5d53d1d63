#include "cli/run/variable_questions.h"

#include <algorithm>

namespace terrace::cli {

bool may_ask(const Context& context) {
  const std::string& input = context.environment.get("TF_INPUT");
  return input != "0" && input != "false";
}

std::vector<config::VariableOption> ask_for_variables(Context& context, const config::Module& root,
                                                      config::VariableSources sources) {
  std::vector<config::VariableOption> answers;
  std::vector<SourceFilePtr> kept;
  sources.directory = ".";
  const Diagnostics diagnostics = config::collect_variables(context.files, root, sources, kept).diagnostics;
  // An invalid value ends the run anyway, so do not prompt first.
  const auto is_invalid_value = [](const Diagnostic& each) {
    return each.severity == Severity::kError && each.code != Code::kVariableNotSet;
  };
  if (std::any_of(diagnostics.items().begin(), diagnostics.items().end(), is_invalid_value)) return answers;
  for (const auto& [name, variable] : root.variables) {
    const bool is_missing =
        std::any_of(diagnostics.items().begin(), diagnostics.items().end(), [&](const Diagnostic& each) {
          return each.code == Code::kVariableNotSet && each.subject.file == variable.range.file &&
                 each.subject.start == variable.range.start;
        });
    if (!is_missing) continue;
    context.print(context.style("[bold]var." + name + "[reset]") + "\n");
    if (!variable.description.empty()) context.print("  " + visible(variable.description) + "\n\n");
    const std::string question = value_prompt(context);
    std::optional<std::string> answer;
    if (variable.sensitive && context.terminal.input_is_terminal()) {
      answer = context.terminal.read_secret(question);
    } else {
      context.print(question);
      answer = context.terminal.read_line();
    }
    context.print("\n");
    if (!answer) break;
    answers.push_back({config::VariableOption::Kind::kValue, name + "=" + *answer});
  }
  return answers;
}

}  // namespace terrace::cli
