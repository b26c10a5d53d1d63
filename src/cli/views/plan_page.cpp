#include "cli/views/plan_page.h"

#include <array>

#include <fmt/format.h>

#include "cli/views/page.h"
#include "cli/views/plan_listing.h"
#include "cli/views/plan_text.h"
#include "cli/views/plan_view.h"

namespace terrace::cli {

namespace {

using plan::Action;

// A kind of change: its class in page.css, its sign and its label.
struct Kind {
  const char* name;
  const char* sign;
  const char* words;
};

// In the order of the filters.
constexpr std::array<Kind, 10> kKinds = {{{"create", "+", "Create"},
                                          {"update", "~", "Change"},
                                          {"replace", "-/+", "Replace"},
                                          {"destroy", "-", "Destroy"},
                                          {"read", "<=", "Read"},
                                          {"move", ">", "Move"},
                                          {"import", "=", "Import"},
                                          {"forget", ".", "Forget"},
                                          {"drift", "!", "Changed outside of terrace"},
                                          {"output", "*", "Outputs"}}};

const Kind& kind_named(std::string_view name) {
  for (const Kind& kind : kKinds) {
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

class PlanPage {
 public:
  explicit PlanPage(RenderOptions options) : options_(std::move(options)) {
    options_.color = true;
    options_.width = 120;
  }

  void add(const PagePlan& stack) {
    const std::string anchor = fmt::format("stack-{}", graph_.size() + 1);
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
    graph_.push_back({stack.name, stack.needs, changed && !failed ? signs(counts) : note, kind, anchor, note});
    sections_ += fmt::format(
        "<section id=\"{}\" class=\"card {}\" data-stack>\n<h2>{} <span class=\"kind\">{}</span></h2>\n{}</section>\n",
        anchor, kind, html_text(stack.name), note, changes);
  }

  std::string body() const {
    std::string text =
        fmt::format("<p class=\"total\"><strong>{}</strong>{}</p>\n", counted(total_),
                    failed_ == 0 ? "" : fmt::format(". {} of {} stacks could not be planned.", failed_, graph_.size()));
    if (graph_.size() > 1)
      text +=
          "<section class=\"card wide\">\n<h2>Stacks <span class=\"quiet\">each depends on those that lead to "
          "it</span></h2>\n" +
          stack_graph(graph_) + "</section>\n";
    return text + filters() + sections_;
  }

 private:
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
    const Kind& known = kind_named(kind);
    ++kinds_[static_cast<std::size_t>(&known - kKinds.data())];
    return fmt::format(
        "<details class=\"{0}\" data-kind=\"{0}\" data-stack=\"{1}\"><summary><span class=\"sign\" aria-label=\"{2}\">"
        "{3}</span> <code>{4}</code> <span class=\"quiet\">{5}</span></summary>\n<pre>{6}</pre></details>\n",
        kind, html_text(stack), known.words, html_text(known.sign), html_text(address), html_text(remark),
        html_of_terminal(text));
  }

  std::string changes_of(const PagePlan& stack) {
    const PlanView view = plan_view(*stack.plan, *stack.registry);
    std::string text;
    for (const ChangeView& drift : view.drift)
      text += change(stack.name, "drift", drift.address, "", drift_change_text(drift, true));
    auto next = view.changes.begin();
    for (const plan::ResourceChange& planned : stack.plan->changes) {
      if (is_left_alone(planned)) continue;
      const ChangeView& each = *next++;
      if (!is_shown(each)) continue;
      const std::string remark = each.action == Action::kDelete ? delete_reason(each) : change_remark(planned);
      text += change(stack.name, kind_of(each), each.address, remark, change_text(each, true));
    }
    const std::string outputs = members_change_text(view.outputs_before, view.outputs_after, {true});
    if (!outputs.empty()) text += change(stack.name, "output", "Changes to Outputs", "", outputs);
    return text;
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
  plan::Counts total_;
  std::size_t failed_ = 0;
  std::array<int, kKinds.size()> kinds_{};
};

}  // namespace

bool write_plan_page(Context& context, const std::string& path, const std::string& subject,
                     const std::vector<PagePlan>& plans) {
  PlanPage page(context.render_options());
  for (const PagePlan& plan : plans) page.add(plan);
  const std::string text =
      page_text("Plan of " + subject, html_text("planned " + rfc3339(context.clock.wall())), page.body());
  return write_page(context, path, text);
}

}  // namespace terrace::cli
