#include <algorithm>

#include <fmt/format.h>

#include "base/age.h"
#include "base/text.h"
#include "cli/error_causes.h"
#include "cli/views/apply_text.h"
#include "cli/views/plan_text.h"
#include "cli/views/plan_view.h"
#include "cli/views/run_view.h"

namespace terrace::cli {

namespace {

Task<void> flush_in_next_turn(Terminal& terminal) {
  terminal.flush();
  co_return;
}

class TextView final : public RunView, plan::PlanObserver {
 public:
  TextView(Context& context, bool compact_warnings)
      : context_(context), printer_(context), compact_warnings_(compact_warnings) {}

  plan::PlanObserver& plan_observer() override { return *this; }
  apply::Observer& apply_observer() override { return printer_; }

  void diagnostics(const Diagnostics& diagnostics) override {
    if (!compact_warnings_ || diagnostics.has_errors()) {
      context_.show(diagnostics);
    } else {
      context_.print(render_compact_warnings(diagnostics, context_.render_options()));
    }
  }

  void planned(const plan::Plan& plan, schema::ProviderRegistry& registry, bool errored) override {
    if (errored && !plan::has_changes(plan)) return;
    write_plan_text(plan, registry, errored, context_.terminal.color(), context_.terminal.width(),
                    [this](const std::string& piece) { context_.print(piece); });
  }

  void loaded(const plan::Plan&) override {}

  void saved(const plan::Plan& plan, const std::string& path) override {
    if (!plan::has_changes(plan)) return;
    std::string rule = rule_text(context_.terminal.color(), context_.terminal.width());
    if (!path.empty()) {
      context_.print(rule +
                     fmt::format("\nSaved the plan to: {0}\n\nTo perform exactly these actions, run the following "
                                 "command to apply:\n    terrace apply \"{0}\"\n",
                                 path));
    } else if (context_.environment.get("TF_IN_AUTOMATION").empty()) {
      context_.print(rule +
                     "\nNote: You didn't use the -out option to save this plan, so terrace can't\nguarantee to take "
                     "exactly these actions if you run \"terrace apply\" now.\n");
    }
  }

  void applied(const apply::ApplyResult& result, const state::State& state, bool destroy) override {
    if (!result.diagnostics.has_errors() && !result.interrupted) {
      context_.print(context_.style("\n[bold][green]" + apply_summary(result, destroy) + "\n[reset]"));
      std::string outputs = outputs_text(state, context_);
      if (!outputs.empty() && !destroy) context_.print(context_.style("\n[bold][green]Outputs:[reset]\n\n") + outputs);
      return;
    }
    context_.print(fmt::format("\nApply stopped after {} added, {} changed, {} destroyed.\n", result.added,
                               result.changed, result.destroyed));
    if (!result.skipped.empty()) {
      context_.print(fmt::format("Not started: {}", result.skipped[0]));
      for (std::size_t i = 1; i < result.skipped.size() && i < 20; ++i) context_.print(", " + result.skipped[i]);
      context_.print(result.skipped.size() > 20 ? fmt::format(" and {} more.\n", result.skipped.size() - 20) : ".\n");
    }
    const bool is_unsaved = std::ranges::any_of(
        result.diagnostics.items(), [](const Diagnostic& each) { return unsaved_state(each) != UnsavedState::kNo; });
    context_.print(
        is_unsaved
            ? "The state could not be saved. The error above says how to continue.\n"
            : "All changes made so far are saved in the state. Fix the problem and run the same command again to "
              "continue.\n");
  }

 private:
  void refresh_started(const std::string& address, const std::string& id) override {
    const std::string line = id.empty() ? address + ": Refreshing state...\n"
                                        : concatenated({address, ": Refreshing state... [id=", id, "]\n"});
    if (context_.terminal.print_buffered(line)) context_.loop.spawn(flush_in_next_turn(context_.terminal));
  }
  void import_started(const std::string& address, const std::string& id) override {
    context_.print(fmt::format("{}: Preparing import... [id={}]\n", address, id));
  }
  void lease_started(const std::string& address, plan::LeaseStep step) override {
    context_.print(fmt::format("{}: {}...\n", address, lease_words(step).doing));
  }
  void lease_completed(const std::string& address, plan::LeaseStep step, Duration elapsed) override {
    context_.print(fmt::format("{}: {} complete after {}s\n", address, lease_words(step).doing,
                               elapsed / std::chrono::seconds(1)));
  }
  void read_started(const std::string& address) override { context_.print(fmt::format("{}: Reading...\n", address)); }
  void read_completed(const std::string& address, const std::string& id, Duration elapsed) override {
    auto seconds = whole_seconds(elapsed);
    context_.print(fmt::format("{}: Read complete after {}s{}\n", address, seconds,
                               id.empty() ? "" : fmt::format(" [id={}]", id)));
  }

  Context& context_;
  ApplyPrinter printer_;
  bool compact_warnings_;
};

}  // namespace

std::unique_ptr<RunView> make_text_view(Context& context, bool compact_warnings) {
  return std::make_unique<TextView>(context, compact_warnings);
}

}  // namespace terrace::cli
