#include "cli/views/verdict_card.h"

#include <fmt/format.h>

#include "base/text.h"
#include "cli/views/page.h"
#include "cluster/health/problem_groups.h"

namespace terrace::cli {

std::string verdict_card(const cluster::Verdict& all, const std::string& id,
                         const std::function<std::string(const cluster::Verdict&)>& headline) {
  constexpr size_t kUnfoldedProblems = 4;  // more would push the applications off the first screen
  cluster::Verdict verdict{{}, all.observed};
  std::string shown, folded;
  for (const auto& [each, effects] : cluster::group_problems(all.problems)) {
    verdict.problems.push_back(each);
    const auto key = [](const cluster::Problem& problem) {
      return html_text(problem.code + " " + problem.app + " " + joined(problem.nodes));
    };
    std::string more;
    for (const cluster::Problem& effect : effects)
      more += fmt::format("<li data-key=\"{}\"><strong>{}.</strong><p>{}</p><code>{}</code></li>", key(effect),
                          html_text(effect.summary), html_text(effect.cause), html_text(effect.command));
    if (!more.empty())
      more = fmt::format("<details><summary>{}{}</summary><ol>{}</ol></details>", html_text(effects.front().summary),
                         effects.size() == 1 ? "." : fmt::format(", and {} more.", effects.size() - 1), more);
    (verdict.problems.size() <= kUnfoldedProblems ? shown : folded) += fmt::format(
        "<li class=\"{0}\" data-key=\"{5}\"><span "
        "class=\"kind\">{0}</span><div><strong>{1}.</strong><p>{2}</p><code>{3}</code>{4}</div></li>\n",
        to_string(each.level), html_text(each.summary), html_text(each.cause), html_text(each.command), more,
        key(each));
  }
  if (!shown.empty()) shown = "<ul>\n" + shown + "</ul>\n";
  if (!folded.empty())
    shown += fmt::format("<details><summary>{} more</summary><ul>\n{}</ul></details>\n",
                         verdict.problems.size() - kUnfoldedProblems, folded);
  return fmt::format("<section{} class=\"card verdict {}\">\n<h2 class=\"kind\">{}</h2>\n{}{}</section>\n",
                     id.empty() ? "" : " id=\"" + id + "\"", to_string(verdict.state()), html_text(headline(verdict)),
                     verdict.observed.empty() ? "" : "<p>" + html_text(verdict.observed) + "</p>\n", shown);
}

}  // namespace terrace::cli
