#include "cli/run/cluster/operation.h"

#include <fmt/format.h>
#include "base/json_fields.h"
#include "cli/activity.h"
#include "cli/run/signals.h"
#include "cli/views/table.h"

namespace terrace::cli {

namespace {

class TerminalReporter final : public cluster::Reporter {
 public:
  TerminalReporter(Context& context, bool json) : context_(context), json_(json) {
    if (context.signals == nullptr) own_signals_.emplace(context);
  }

  void event(const nlohmann::ordered_json& json, const std::string& text) override {
    if (json_ ? !json.is_null() : !text.empty()) context_.print((json_ ? json_text(json) : visible(text)) + "\n");
  }

  void table(std::vector<std::vector<std::string>> rows) override {
    if (!json_) context_.print(table_text(std::move(rows), context_.terminal.color()) + "\n");
  }

  void progress(const std::string& text) override {
    if (doing_) return doing_->update(visible(text));
    doing_.emplace(context_, visible(text));
  }

  void warn(const std::string& summary, const std::string& detail) override {
    Diagnostics diagnostics;
    diagnostics.warning(summary, detail);
    context_.show(diagnostics);
  }

  Status<> confirm(const cluster::Question& question) override {
    TRY(check_interrupt());
    return cli::confirm(context_, question);
  }

  Status<> check_interrupt() override {
    if (!context_.signals->interrupt.requested) return {};
    return fail_with(Error::kInterrupted, "Interrupted", "To continue, run the same command again.");
  }

 private:
  Context& context_;
  bool json_;
  std::optional<Signals> own_signals_;
  std::optional<Doing> doing_;
};

}  // namespace

int run_operation(Context& context, ClusterAccess& access, bool json, const Operation& operation) {
  TerminalReporter reporter(context, json);
  return context.check(operation(access.cluster(), reporter)) ? 0 : 1;
}

Status<> confirm(Context& context, const cluster::Question& question) {
  const std::string& name = question.cluster_name;
  const std::string how = name.empty() ? "Only 'yes' will be accepted to approve."
                                       : fmt::format("Enter the cluster's name, {}, to confirm.", name);
  const std::string detail = question.detail.empty() ? "" : "  " + visible(question.detail) + "\n";
  if (approve(context, visible(question.text), detail + "  " + how, name.empty() ? "yes" : name)) return {};
  return fail_with(Error::kRefused, question.operation + " cancelled", "Nothing was changed.");
}

}  // namespace terrace::cli
