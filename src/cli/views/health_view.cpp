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
#include "diag/render.h"

namespace terrace::cli {

namespace {

using cluster::HealthState;
using cluster::Problem;

constexpr std::size_t kProblemIndent = 12;
constexpr int kProblemWidth = 120 - kProblemIndent;

// Wraps each line of `text`, except for indented ones: these are commands to paste.
std::string hanging(const std::string& text) {
  std::vector<std::string> lines;
  for (const std::string& line : split(visible(text), '\n')) {
    if (line.empty()) continue;
    for (std::string& part : split(wrap_words(line, line.starts_with("  ") ? 0 : kProblemWidth), '\n'))
      lines.push_back(std::move(part));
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
