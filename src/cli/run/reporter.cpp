#include "cli/run/reporter.h"

#include <fmt/format.h>
#include "base/json_fields.h"
#include "cli/run/signals.h"
#include "cli/views/table.h"

namespace terrace::cli {

namespace {

std::string as_lines(const std::string& text) {
  return visible(text) + (text.ends_with('\n') ? "" : "\n");
}

}  // namespace

void TerminalReporter::event(const nlohmann::ordered_json& json, const std::string& text) {
  if (json_ && !json.is_null()) context_.print(json_text(json) + "\n");
  if (!json_ && !text.empty()) context_.print(as_lines(text));
}

void TerminalReporter::table(std::vector<std::vector<std::string>> rows) {
  if (!json_) context_.print(table_text(std::move(rows), context_.terminal.color()) + "\n");
}

void TerminalReporter::progress(const std::string& text) {
  if (text.empty()) return doing_.reset();
  if (doing_) return doing_->update(visible(text));
  doing_.emplace(context_, visible(text));
}

void TerminalReporter::remark(const std::string& text, Remark kind) {
  if (text.empty() || (kind == Remark::kNoteOnce && !context_.shown_once.insert(text).second)) return;
  if (kind == Remark::kCaution) return context_.warn(text);
  context_.terminal.print_error(kind == Remark::kItem ? context_.list_item(text) : as_lines(text));
}

void TerminalReporter::diagnostics(const Diagnostics& diagnostics, const std::string& directory, Show show) {
  const bool is_for_result = context_.terminal.is_for_result();
  context_.terminal.set_for_result(is_for_result || show == Show::kAside);
  show == Show::kAlways ? context_.show(diagnostics, directory) : context_.show_once(diagnostics, directory);
  context_.terminal.set_for_result(is_for_result);
}

Status<> TerminalReporter::confirm(const cluster::Question& question) {
  TRY(check_interrupt());
  const std::string& name = question.cluster_name;
  const std::string how = name.empty() ? "Only 'yes' will be accepted to approve."
                                       : fmt::format("Enter the cluster's name, {}, to confirm.", name);
  const std::string detail = question.detail.empty() ? "" : "  " + visible(question.detail) + "\n";
  if (approve(context_, visible(question.text), detail + "  " + how, name.empty() ? "yes" : name)) return {};
  return fail_with(Error::kRefused, question.operation + " cancelled", "Nothing was changed.");
}

Status<> TerminalReporter::check_interrupt() {
  if (context_.signals == nullptr || !context_.signals->interrupt.requested) return {};
  return fail_with(Error::kInterrupted, "Interrupted", "To continue, run the same command again.");
}

Status<> TerminalReporter::run_until_signal(Task<bool> task) {
  return cluster::shown_unless(cli::run_until_signal(context_, std::move(task)).has_value());
}

}  // namespace terrace::cli
