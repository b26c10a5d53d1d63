#include "cli/views/health_view.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/age.h"
#include "base/encoding.h"
#include "base/text.h"
#include "cli/error_causes.h"
#include "cli/terminal.h"

namespace terrace::cli {

namespace {

using cluster::HealthState;
using cluster::Problem;

constexpr std::size_t kProblemIndent = 12;

// Wraps `plain` at 120 columns, and indents every line but the first.
std::string wrapped_paragraph(const std::string& plain) {
  std::string lines;
  std::size_t column = kProblemIndent;
  for (const std::string& word : split(plain, ' ')) {
    if (word.empty()) continue;
    if (!lines.empty() && column + 1 + word.size() > 120) {
      lines += "\n" + std::string(kProblemIndent, ' ');
      column = kProblemIndent;
    } else if (!lines.empty()) {
      lines += ' ';
      ++column;
    }
    lines += word;
    column += word.size();
  }
  return lines;
}

// Wraps each line of `text`, except for indented ones: these are commands to paste.
std::string hanging(const std::string& text) {
  std::vector<std::string> lines;
  for (const std::string& line : split(visible(text), '\n')) {
    if (!line.empty()) lines.push_back(line.starts_with("  ") ? line : wrapped_paragraph(line));
  }
  return joined(lines, "\n" + std::string(kProblemIndent, ' '));
}

}  // namespace

std::string verdict_headline(const cluster::Verdict& verdict) {
  if (verdict.state() == HealthState::kHealthy) return "Healthy";
  if (verdict.state() == HealthState::kUnknown) return "Health unknown";
  const auto problems = std::count_if(verdict.problems.begin(), verdict.problems.end(),
                                      [](const Problem& each) { return each.level != Problem::Level::kNotice; });
  return fmt::format("{}: {}", verdict.state() == HealthState::kCritical ? "Critical" : "Degraded",
                     count_text(problems, "problem"));
}

std::string verdict_text(const cluster::Verdict& verdict, bool color) {
  const HealthState state = verdict.state();
  const char* tags = state == HealthState::kHealthy    ? "[bold][green]"
                     : state == HealthState::kCritical ? "[bold][red]"
                                                       : "[bold][yellow]";
  const std::string text = colorize(tags + verdict_headline(verdict) + ".", color);
  return text + (verdict.observed.empty() ? "" : " " + verdict.observed) + "\n" + problems_text(verdict, color);
}

std::string problems_text(const cluster::Verdict& verdict, bool color) {
  const auto styled = [&](const char* tags, const std::string& literal) { return colorize(tags + literal, color); };
  std::string text;
  std::set<std::string> causes;
  for (const Problem& each : verdict.problems) {
    // Many parts can be unreadable for one reason. The first has its advice, and none has AWS's whole response.
    const std::string general = each.code == "unreadable" ? general_cause(each.cause) : "";
    std::string cause = general.empty() ? each.cause : brief_error(each.cause);
    if (!general.empty() && causes.insert(general).second)
      cause += each.cause.substr(std::min(each.cause.find('\n'), each.cause.size()));
    const char* tags = each.level == Problem::Level::kCritical ? "[red]"
                       : each.level == Problem::Level::kNotice ? "[dark_gray]"
                                                               : "[yellow]";
    text += fmt::format("\n  {0}{1}\n{2}{3}\n{2}Run: {4}\n", styled(tags, fmt::format("{:<10}", to_string(each.level))),
                        hanging(each.summary + "."), std::string(kProblemIndent, ' '), hanging(cause),
                        visible(each.command));
  }
  return text;
}

nlohmann::ordered_json verdict_json(const cluster::Verdict& verdict) {
  nlohmann::ordered_json problems = nlohmann::ordered_json::array();
  for (const Problem& each : verdict.problems) {
    problems.push_back({{"severity", to_string(each.level)},
                        {"code", each.code},
                        {"summary", to_utf8(each.summary)},
                        {"cause", to_utf8(each.cause)},
                        {"command", to_utf8(each.command)},
                        {"nodes", each.nodes}});
  }
  return {{"status", to_string(verdict.state())}, {"observed", verdict.observed}, {"problems", std::move(problems)}};
}

}  // namespace terrace::cli
