#include "cli/views/plan_listing.h"

#include <algorithm>

#include "base/text.h"
#include "cli/terminal.h"
#include "cluster/edits/node_changes.h"
#include "cluster/plans.h"

namespace terrace::cli {

namespace {

std::string sign(plan::Action action, bool color) {
  switch (action) {
    case plan::Action::kCreate:
      return colorize("  [green]+[reset] ", color);
    case plan::Action::kUpdate:
      return colorize("  [yellow]~[reset] ", color);
    case plan::Action::kDelete:
      return colorize("  [red]-[reset] ", color);
    case plan::Action::kDeleteThenCreate:
      return colorize("[red]-[reset]/[green]+[reset] ", color);
    case plan::Action::kCreateThenDelete:
      return colorize("[green]+[reset]/[red]-[reset] ", color);
    case plan::Action::kCreateThenForget:
      return colorize("[green]+[reset]/[red].[reset] ", color);
    case plan::Action::kRead:
      return colorize(" [cyan]<=[reset] ", color);
    case plan::Action::kForget:
      return colorize("  [red].[reset] ", color);
    case plan::Action::kNoOp:
      break;
  }
  return "    ";
}

// Names the changed files of a node configuration, or the changed attributes of any other object.
std::string update_remark(const plan::Plan& plan, const plan::ResourceChange& change) {
  std::vector<std::string> files;
  for (const cluster::ChangedFile& file : cluster::changed_files(plan, change))
    files.push_back(file.name + (!file.before ? " (added)" : !file.after ? " (removed)" : ""));
  return joined(files.empty() ? cluster::changed_attributes(change.before, change.after) : files);
}

}  // namespace

std::string change_remark(const plan::Plan& plan, const plan::ResourceChange& change) {
  if (change.action == plan::Action::kUpdate) return update_remark(plan, change);
  if (!plan::is_replace(change.action)) return {};
  std::vector<std::string> paths;
  for (const lang::Path& path : change.details->replace_paths) {
    std::string text = lang::path_text(path);
    paths.push_back(text.starts_with(".") ? text.substr(1) : text);
  }
  if (!paths.empty()) return "forced by " + joined(paths);
  return change.reason == plan::ActionReason::kReplaceBecauseTainted ? "tainted" : "as requested";
}

std::string plan_listing(const plan::Plan& plan, bool color) {
  std::string text;
  for (const plan::ResourceChange& change : plan.changes) {
    if (change.action == plan::Action::kNoOp) continue;
    text += sign(change.action, color) + plan.address_of(change);
    if (!change.deposed.empty()) text += " (deposed object " + change.deposed + ")";
    if (!change.details->importing_id.empty()) text += " (imported from " + change.details->importing_id + ")";
    std::string more = change_remark(plan, change);
    if (!more.empty()) text += "  (" + more + ")";
    text += "\n";
  }
  for (const auto& [name, output] : plan.outputs) {
    if (output.action != plan::Action::kNoOp && plan::count_changes(plan).create == 0)
      text += sign(output.action, color) + "output " + name + "\n";
  }
  return text;
}

}  // namespace terrace::cli
