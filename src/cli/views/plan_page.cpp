#include "cli/views/plan_page.h"

#include <array>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/views/line_diff.h"
#include "cli/views/page.h"
#include "cli/views/plan_listing.h"
#include "cli/views/plan_text.h"
#include "cli/views/plan_view.h"
#include "cluster/edits/node_changes.h"

namespace terrace::cli {

namespace {

using plan::Action;

// A kind of change: its class in page.css, its sign and its label.
struct ActionKind {
  const char* name;
  const char* sign;
  const char* words;
};

// In the order of the filters.
constexpr std::array<ActionKind, 10> kKinds = {{{"create", "+", "Create"},
                                                {"update", "~", "Change"},
                                                {"replace", "-/+", "Replace"},
                                                {"destroy", "-", "Destroy"},
                                                {"read", "<=", "Read"},
                                                {"move", ">", "Move"},
                                                {"import", "=", "Import"},
                                                {"forget", ".", "Forget"},
                                                {"drift", "!", "Changed outside of terrace"},
                                                {"output", "*", "Outputs"}}};

const ActionKind& kind_named(std::string_view name) {
  for (const ActionKind& kind : kKinds) {
    if (kind.name == name) return kind;
  }
  return kKinds[0];
}

const char* kind_of(const ChangeView& change) {
  switch (change.action) {
    case Action::kCreate:
      return "create";
    case Action::kRead:
      return "read";
    case Action::kUpdate:
      return "update";
    case Action::kDelete:
      return "destroy";
    case Action::kDeleteThenCreate:
    case Action::kCreateThenDelete:
    case Action::kCreateThenForget:
      return "replace";
    case Action::kForget:
      return "forget";
    case Action::kNoOp:
      break;
  }
  return change.previous_address.empty() ? "import" : "move";
}

bool is_dangerous(std::string_view kind) {
  return kind == "destroy" || kind == "replace";
}

// Renders the sign, the address and the remark of a change. `address` is HTML.
std::string change_line(const ActionKind& kind, const std::string& address, const std::string& remark) {
  return fmt::format("<span class=\"sign\" aria-label=\"{}\">{}</span> <code>{}</code> <span class=\"quiet\">{}</span>",
                     kind.words, html_text(kind.sign), address, html_text(remark));
}

std::string files_diff(const std::vector<cluster::ChangedFile>& files) {
  std::string text;
  for (const auto& [name, before, after] : files)
    text += unified_diff(before ? name : "/dev/null", after ? name : "/dev/null", before.value_or(""),
                         after.value_or(""), true) +
            "\n";
  return text;
}

std::string card(const char* kind, const char* title, const std::string& body) {
  return fmt::format("<section class=\"card {}\">\n<h2>{}</h2>\n{}</section>\n", kind, title, body);
}

class PlanPage {
 public:
  explicit PlanPage(RenderOptions options) : options_(std::move(options)) {
    options_.color = true;
    options_.width = 120;
  }

  void add(const PagePlan& stack) {
    plan::Counts counts;
    std::string changes = problems_of(stack);
    const bool failed = stack.diagnostics.has_errors();
    if (stack.plan != nullptr) {
      counts = plan::count_changes(*stack.plan);
      changes += changes_of(stack);
    }
    total_.create += counts.create;
    total_.update += counts.update;
    total_.destroy += counts.destroy;
    failed_ += failed ? 1 : 0;
    const bool changed = counts.create + counts.update + counts.destroy > 0;
    const std::string note = failed ? "could not be planned" : changed ? counted(counts) : "no changes";
    const char* kind = failed               ? "error"
                       : counts.destroy > 0 ? "destroy"
                       : counts.update > 0  ? "update"
                       : counts.create > 0  ? "create"
                                            : "none";
    const std::string anchor = changes.empty() ? "unchanged" : fmt::format("stack-{}", graph_.size() + 1);
    graph_.push_back({stack.name, stack.needs, changed && !failed ? signs(counts) : note, kind, anchor, note});
    if (changes.empty()) {
      unchanged_.push_back(stack.name);
      return;
    }
    sections_ += fmt::format(
        "<section id=\"{}\" class=\"card {}\" data-stack>\n<h2>{} <span class=\"kind\">{}</span></h2>\n{}</section>\n",
        anchor, kind, html_text(stack.name), note, changes);
  }

  std::string body(const PageSummary& summary) const {
    // A refusal can come before any plan.
    std::string text = graph_.empty() && summary.diagnostics.has_errors() ? "" : total();
    text += alerts(summary.diagnostics);
    text += dangers();
    if (!summary.nodes.empty())
      text += card("prose", "Running nodes", "<pre>" + html_text(trim(summary.nodes)) + "</pre>\n");
    if (!summary.cost_change.empty())
      text += card(
          "prose", "Cost",
          fmt::format("<p><strong>{}</strong>\n{}</p>\n", html_text(summary.cost_change), html_text(summary.costs)));
    if (graph_.size() > 1)
      text += card("wide", "Stacks <span class=\"quiet\">Arrows point to dependencies.</span>", stack_graph(graph_));
    text += filters() + sections_;
    if (!unchanged_.empty())
      text += fmt::format("<p id=\"unchanged\">No changes in {}.</p>\n", html_text(joined(unchanged_)));
    return text;
  }

 private:
  std::string total() const {
    return fmt::format(
        "<p class=\"total\"><strong>{} to add, {} to change, </strong><strong{}>{} to destroy</strong>{}</p>\n",
        total_.create, total_.update, total_.destroy > 0 ? " class=\"destroy kind\"" : "", total_.destroy,
        failed_ == 0 ? "" : fmt::format(". {} of {} stacks could not be planned.", failed_, graph_.size()));
  }

  // Renders the diagnostics of the whole run without the terminal's frame and line breaks, so that the browser can wrap
  // them.
  std::string alerts(const Diagnostics& diagnostics) const {
    if (diagnostics.empty()) return {};
    RenderOptions plain = options_;
    plain.color = false;
    plain.width = 10000;
    plain.directory.clear();
    return card("problems prose", diagnostics.has_errors() ? "The plan is refused" : "Data loss",
                "<pre>" + html_text(trim(render_diagnostics(diagnostics, plain))) + "</pre>\n");
  }

  // Lists the objects that are destroyed or replaced, with links to their changes. A long list is folded.
  std::string dangers() const {
    constexpr std::size_t kShown = 10;
    if (dangers_.empty()) return {};
    std::string first, rest;
    for (std::size_t i = 0; i < dangers_.size(); ++i) (i < kShown ? first : rest) += dangers_[i];
    std::string text = "<ul>\n" + first + "</ul>\n";
    if (!rest.empty())
      text +=
          fmt::format("<details><summary>{} more</summary>\n<ul>\n{}</ul></details>\n", dangers_.size() - kShown, rest);
    return card("problems", "Destroyed or replaced", text);
  }

  static std::string counted(const plan::Counts& counts) {
    return fmt::format("{} to add, {} to change, {} to destroy", counts.create, counts.update, counts.destroy);
  }

  // Formats counts as "+36 ~1 -2".
  static std::string signs(const plan::Counts& counts) {
    std::string text;
    for (const auto& [sign, count] :
         {std::pair("+", counts.create), std::pair("~", counts.update), std::pair("-", counts.destroy)}) {
      if (count > 0) text += fmt::format("{}{}{}", text.empty() ? "" : " ", sign, count);
    }
    return text;
  }

  std::string problems_of(const PagePlan& stack) {
    if (stack.diagnostics.empty()) return {};
    options_.directory = stack.directory;
    return fmt::format("<pre>{}</pre>\n", html_of_terminal(render_diagnostics(stack.diagnostics, options_)));
  }

  std::string change(const std::string& stack, const char* kind, const std::string& address, const std::string& remark,
                     const std::string& text) {
    const ActionKind& known = kind_named(kind);
    ++kinds_[static_cast<std::size_t>(&known - kKinds.data())];
    std::string id;
    if (is_dangerous(kind)) {
      const std::string anchor = fmt::format("danger-{}", dangers_.size() + 1);
      const std::string link = fmt::format("<a href=\"#{}\">{}: {}</a>", anchor, html_text(stack), html_text(address));
      dangers_.push_back(fmt::format("<li class=\"{}\">{}</li>\n", kind, change_line(known, link, remark)));
      id = fmt::format(" id=\"{}\"", anchor);
    }
    return fmt::format(
        "<details{0} class=\"{1}\" data-kind=\"{1}\" "
        "data-stack=\"{2}\"><summary>{3}</summary>\n<pre>{4}</pre></details>\n",
        id, kind, html_text(stack), change_line(known, html_text(address), remark), html_of_terminal(text));
  }

  // Renders a stack's changes, the dangerous ones first.
  std::string changes_of(const PagePlan& stack) {
    const PlanView view = plan_view(*stack.plan, *stack.registry);
    std::string dangerous, text;
    for (const ChangeView& drift : view.drift)
      text += change(stack.name, "drift", drift.address, "", drift_change_text(drift, true));
    auto next = view.changes.begin();
    for (const plan::ResourceChange& planned : stack.plan->changes) {
      if (is_left_alone(planned)) continue;
      const ChangeView& each = *next++;
      if (!is_shown(each)) continue;
      const std::vector<cluster::ChangedFile> files = cluster::changed_files(*stack.plan, planned);
      const std::string remark =
          each.action == Action::kDelete ? delete_reason(each) : change_remark(*stack.plan, planned);
      const char* kind = kind_of(each);
      (is_dangerous(kind) ? dangerous : text) +=
          change(stack.name, kind, each.address, remark, files_diff(files) + change_text(each, true));
    }
    const std::string outputs = members_change_text(view.outputs_before, view.outputs_after, {true});
    if (!outputs.empty()) text += change(stack.name, "output", "Changes to Outputs", "", outputs);
    return dangerous + text;
  }

  // Renders the filters. They need the script, so they are hidden until it runs.
  std::string filters() const {
    std::string boxes;
    for (std::size_t i = 0; i < kKinds.size(); ++i) {
      if (kinds_[i] == 0) continue;
      boxes += fmt::format(
          "<label class=\"{0}\"><input type=\"checkbox\" value=\"{0}\" checked> <span class=\"kind\">{1}</span> "
          "{2}</label>\n",
          kKinds[i].name, kKinds[i].words, kinds_[i]);
    }
    if (boxes.empty()) return {};
    return "<form class=\"filters\" hidden>\n<input type=\"search\" aria-label=\"Search\" placeholder=\"Search (press "
           "/)\">\n<fieldset aria-label=\"Kinds of changes\">\n" +
           boxes +
           "</fieldset>\n<button type=\"button\" name=\"open\">Expand all</button>\n<span role=\"status\" "
           "class=\"quiet\"></span>\n</form>\n";
  }

  RenderOptions options_;
  std::vector<GraphStack> graph_;
  std::string sections_;
  std::vector<std::string> dangers_;  // the items of their list
  std::vector<std::string> unchanged_;
  plan::Counts total_;
  std::size_t failed_ = 0;
  std::array<int, kKinds.size()> kinds_{};
};

}  // namespace

bool write_plan_page(Context& context, const std::string& path, const std::string& subject,
                     const std::vector<PagePlan>& plans, const PageSummary& summary) {
  PlanPage page(context.render_options());
  for (const PagePlan& plan : plans) page.add(plan);
  std::string subtitle = summary.region.empty() ? "" : summary.region + ", ";
  if (!summary.account.empty()) subtitle += "account " + summary.account + ", ";
  subtitle += "planned " + rfc3339(context.clock.wall());
  return write_page(context, path, page_text("Plan of " + subject, html_text(subtitle), page.body(summary)));
}

}  // namespace terrace::cli
