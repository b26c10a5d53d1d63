// The output of a run across stacks: the plans, the approval prompt and the summary.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/activity.h"
#include "cli/error_causes.h"
#include "cli/run/cluster_run.h"
#include "cli/run/data_loss.h"
#include "cli/run/nodes.h"
#include "cli/run/stack_run.h"
#include "cli/views/plan_listing.h"
#include "cli/views/plan_page.h"
#include "cli/views/plan_text.h"
#include "cli/views/plan_view.h"
#include "cli/views/table.h"
#include "cluster/node_changes.h"
#include "cluster/parameters.h"
#include "cluster/prices.h"
#include "cluster/state_values.h"

namespace terrace::cli {

namespace {

// The outputs of the platform's stacks that hold addresses.
constexpr const char* kAddresses[] = {"dns_name", "endpoints", "name_servers", "nat_address"};

constexpr std::size_t kShortSummary = 80;

// Formats an output as one line: "a, b" for a list, "mysql = a, postgres = b" for a map.
std::string one_line(const nlohmann::json& value) {
  if (value.is_string()) return value.get<std::string>();
  std::string text;
  for (const auto& [key, each] : value.items()) {
    if (!each.is_string()) continue;
    text += (text.empty() ? "" : ", ") + (value.is_object() ? key + " = " : std::string()) + each.get<std::string>();
  }
  return text;
}

}  // namespace

std::string first_error(const Diagnostics& diagnostics) {
  const Diagnostic* first = nullptr;
  int more = -1;
  for (const Diagnostic& each : diagnostics.items()) {
    if (each.severity != Severity::kError) continue;
    if (first == nullptr) first = &each;
    ++more;
  }
  if (first == nullptr) return {};
  std::string text = first->summary;
  const std::string& cause = first->brief.empty() ? first->detail : first->brief;
  const std::string detail = cause.substr(0, cause.find('\n'));
  // A long summary, such as that of an AWS error, already fills the line.
  if (!detail.empty() && text.size() < kShortSummary) text += ": " + detail;
  if (more > 0) text += fmt::format(" (and {} more error{})", more, more == 1 ? "" : "s");
  return text;
}

std::string ClusterRun::heading(const std::string& name) const {
  std::string line = "──── " + name + " ";
  for (int i = static_cast<int>(name.size()) + 6; i < std::min(context_.terminal.width(), 100); ++i) line += "─";
  return line;
}

std::size_t ClusterRun::changed_stacks() const {
  std::size_t changed = 0;
  for (const auto& [name, run] : runs_) changed += run->made && plan::has_changes(run->operation->run().plan()) ? 1 : 0;
  return changed;
}

void ClusterRun::show_errors(const std::string& name, std::map<std::string, std::string>& seen) {
  const StackRun& run = *runs_.at(name);
  Diagnostics shown;
  std::map<std::string, int> repeated;  // counts by the first stack that had the error
  for (const Diagnostic& each : run.diagnostics.items()) {
    const auto [before, is_new] = seen.try_emplace(cause_of(each), name);
    if (is_new || before->second == name)
      shown.add(each);
    else if (each.severity == Severity::kError)
      ++repeated[before->second];
  }
  context_.show(shown, access_.stacks().at(name).directory);
  for (const auto& [stack, count] : repeated)
    context_.print(fmt::format("{} as in {}.\n", count == 1 ? "Same error" : "Same errors", stack));
}

// Repeats the errors at the end of a failed run, because they may be thousands of lines above.
void ClusterRun::show_failures() const {
  std::size_t widest = 0, failed = 0;
  for (const std::string& name : selected_) {
    failed += runs_.at(name)->failed ? 1 : 0;
    if (runs_.at(name)->failed) widest = std::max(widest, name.size());
  }
  context_.print(context_.style("\n[bold]") +
                 fmt::format("{} of {} stacks could not be planned:", failed, selected_.size()) +
                 context_.style("[reset]") + "\n");
  context_.show(access_.other_profile());
  std::map<std::string, std::string> seen;
  for (const std::string& name : selected_) {
    const StackRun& run = *runs_.at(name);
    if (!run.failed) continue;
    const std::string error = first_error(run.diagnostics);
    const auto [first, is_new] = seen.try_emplace(error, name);
    context_.print(fmt::format("  {:<{}}  {}\n", name, widest,
                               !run.needs_failed.empty() ? "depends on " + run.needs_failed
                               : is_new                  ? error
                                                         : "same error as " + first->second));
  }
}

int ClusterRun::show_plans(Listing listing) {
  if (interrupted_) return 1;
  if (refusal_.has_errors()) {
    tell(selected_.front(), refusal_);
    return 1;
  }
  bool failed = false;
  if (flags_.json || context_.json_file) {
    for (const std::string& name : selected_) {
      StackRun& run = *runs_.at(name);
      if (run.operation && run.made)
        run.view->planned(run.operation->run().plan(), registry(name), run.diagnostics.has_errors());
      run.view->diagnostics(run.diagnostics);
      failed = failed || run.failed;
    }
    if (flags_.json) return failed ? 1 : 0;
  }
  plan::Counts total;
  std::map<std::string, std::string> seen;  // the first stack that had each error, by its cause
  bool color = context_.terminal.color();
  for (const std::string& name : selected_) {
    StackRun& run = *runs_.at(name);
    bool has_plan = run.operation && run.made && run.needs_failed.empty();
    bool changes = has_plan && plan::has_changes(run.operation->run().plan());
    if (listing == Listing::kFull || changes || run.failed)
      context_.print(context_.style("\n[bold]") + heading(name) + context_.style("[reset]") + "\n");
    if (has_plan) {
      const plan::Plan& plan = run.operation->run().plan();
      plan::Counts counts = plan::count_changes(plan);
      if (changes) {
        context_.print(listing == Listing::kFull ? plan_text(plan, registry(name), color, context_.terminal.width())
                                                 : plan_listing(plan, color));
      } else if (!run.failed && listing == Listing::kFull) {
        context_.print("No changes.\n");
      }
      total.create += counts.create;
      total.update += counts.update;
      total.destroy += counts.destroy;
    }
    if (run.needs_failed.empty())
      show_errors(name, seen);
    else
      context_.print(fmt::format("Not planned: it depends on {}, which could not be planned.\n", run.needs_failed));
    failed = failed || run.failed;
  }
  std::size_t changed = changed_stacks();
  if (!failed && changed == 0 && !flags_.unchanged.empty()) {
    context_.print(flags_.unchanged);
  } else if (!failed && changed == 0) {
    context_.print(
        context_.style("\n[bold][green]No changes.[reset][bold] Your infrastructure matches the configuration of ") +
        (selected_.size() == 1 ? selected_.front() + ".\n" : fmt::format("all {} stacks.\n", selected_.size())) +
        context_.style("[reset]"));
  } else {
    context_.print(context_.style("\n[bold]Total of all stacks:[reset] ") +
                   fmt::format("{} to add, {} to change, {} to destroy, in {} of {} stacks.\n", total.create,
                               total.update, total.destroy, changed, selected_.size()));
  }
  if (changed > 0) show_costs();
  // Repeat these warnings, which were printed before the plans.
  if (!access_.values().unused.empty() && (failed || changed > 0)) context_.show(access_.values().unused);
  if (failed) show_failures();
  return failed ? 1 : 0;
}

void ClusterRun::show_costs() const {
  if (flags_.destroy || flags_.refresh_only) return;
  const bool has_certificate = context_.files.exists("certs/site.pem");
  const std::string text = cluster::costs_text(cluster::monthly_costs(access_.values(), selected_, has_certificate));
  if (!text.empty()) context_.print(text + "\n");
}

bool ClusterRun::show_node_changes() {
  if (flags_.json || flags_.destroy || flags_.refresh_only || interrupted_) return true;
  const std::vector<cluster::NodeChange> changes = cluster::node_changes(plans());
  if (changes.empty()) return true;
  if (!access_.connect()) return false;
  const std::optional<std::vector<cluster::Group>> groups = groups_of(context_, access_, "");
  if (!groups) return false;
  roles_to_roll_ = cluster::roles_to_roll(changes, *groups);
  context_.print(cluster::node_changes_text(changes, *groups, flags_.roll));
  return true;
}

void ClusterRun::show_data_loss() {
  tell(selected_.front(), data_loss_warning(plans()));
}

bool ClusterRun::write_page(const std::string& path) {
  if (interrupted_) return false;
  std::vector<PagePlan> plans;
  for (const std::string& name : selected_) {
    const StackRun& run = *runs_.at(name);
    const stacks::Stack& stack = access_.stacks().at(name);
    const bool has_plan = run.operation && run.made && run.needs_failed.empty();
    plans.push_back({name, stack.needs, has_plan ? &run.operation->run().plan() : nullptr, &registry(name),
                     run.diagnostics, stack.directory});
  }
  return write_plan_page(context_, path, access_.values().name, plans);
}

bool ClusterRun::approved() {
  if (!flags_.auto_approve && (!flags_.input || flags_.json)) {
    tell_error(
        selected_.front(), "Approval required",
        fmt::format("terrace cannot ask for approval when {} is set. To run without approval, use -auto-approve.",
                    flags_.json ? "-json" : "-input=false"));
    return false;
  }
  if (!data_loss_warning(plans()).empty()) {
    Diagnostics diagnostics;
    const bool is_approved = approve_data_loss(context_, access_, plans(), flags_, diagnostics);
    tell(selected_.front(), diagnostics);
    return is_approved;
  }
  if (flags_.auto_approve) return true;
  std::vector<std::string> concerned = selected_;
  std::erase_if(concerned, [this](const std::string& name) {
    const auto run = runs_.find(name);
    return flags_.destroy &&
           (run == runs_.end() || !run->second->made || !plan::has_changes(run->second->operation->run().plan()));
  });
  const std::string listed = joined(concerned);
  std::string cluster = access_.values().name;
  std::string expected = flags_.destroy && !cluster.empty() ? cluster : "yes";
  std::string question =
      flags_.destroy ? "Do you really want to destroy what is shown above?" : "Do you want to perform these actions?";
  const bool alone = concerned.size() == 1;
  std::string detail =
      flags_.destroy
          ? fmt::format(
                "  This destroys everything in the {} {}{}. There is no undo.\n  Enter the cluster's name, {}, to "
                "confirm.",
                alone ? "stack" : "stacks", listed, alone ? "" : ", in reverse order of dependency", expected)
          : fmt::format(
                "  terrace will perform the actions described above in {}.\n  Only 'yes' will be accepted to approve.",
                alone ? "the stack " + listed : "all stacks (" + listed + ")");
  if (approve(context_, question, detail, expected)) return true;
  context_.print(flags_.destroy ? "Destroy cancelled. Nothing was changed.\n"
                                : "Apply cancelled. Nothing was changed.\n");
  return false;
}

void ClusterRun::show_remaining() {
  if (selected_.size() < access_.stacks().order().size() || !access_.connect()) return;
  std::string text;
  std::string parameter = fmt::format("/{}/etcd/ca", access_.values().name);
  const Result<std::optional<std::string>, aws::ApiError> ca =
      context_.loop.run(cluster::read_parameter(access_.aws(), parameter));
  if (ca && ca->has_value())
    text +=
        fmt::format("  the etcd CA in the Parameter Store, {}. To delete it:\n    terrace certs delete\n", parameter);
  const std::string& state = access_.stacks().at(selected_.front()).state;
  if (state.starts_with("s3://"))
    text +=
        fmt::format("  the bucket with the states, {}. To move the states to local files:\n    terrace backend local\n",
                    state.substr(0, state.find('/', 5)));
  if (!text.empty()) context_.print(context_.style("\n[bold]Not deleted:[reset]\n") + text);
}

void ClusterRun::show_addresses() const {
  std::vector<std::vector<std::string>> rows = {{"STACK", "OUTPUT", "ADDRESS"}};
  std::string nodes;
  for (const std::string& name : selected_) {
    const state::State& state = runs_.at(name)->operation->session().state();
    for (const char* output : kAddresses) {
      const auto found = state.outputs.find(output);
      if (found == state.outputs.end() || found->second.sensitive) continue;
      const std::string text = one_line(cluster::output_of(state, output));
      if (!text.empty()) rows.push_back({name, output, text});
    }
    if (state.outputs.contains("autoscaling_group_name")) nodes = name;
  }
  if (rows.size() > 1) context_.print("\n" + table_text(rows, context_.terminal.color()));
  context_.print(context_.style("\n[bold]Next:[reset]\n") +
                 "  terrace status        shows the stacks and nodes; new nodes need some minutes\n" +
                 (nodes.empty() ? "" : fmt::format("  terrace ssh {:<9} opens a shell on a node\n", nodes)));
}

int ClusterRun::summarize() {
  if (flags_.json)
    return std::any_of(runs_.begin(), runs_.end(), [](const auto& run) { return run.second->not_applied; });
  std::vector<std::string> order = selected_;
  if (flags_.destroy) std::reverse(order.begin(), order.end());
  bool failed = std::any_of(runs_.begin(), runs_.end(), [](const auto& run) { return run.second->not_applied; });
  int added = 0, updated = 0, destroyed = 0;
  for (const auto& [name, run] : runs_) {
    added += run->added;
    updated += run->updated;
    destroyed += run->destroyed;
  }
  context_.print(context_.style(failed ? "\n[bold]" : "\n[bold][green]") + (flags_.destroy ? "Destroy " : "Apply ") +
                 (failed ? "did not complete:" : "complete!") + context_.style("[reset]") +
                 fmt::format(" {} added, {} changed, {} destroyed in {}.\n", added, updated, destroyed,
                             elapsed_text(context_.clock.monotonic() - begun_)));
  std::size_t widest = 0;
  for (const std::string& name : order) widest = std::max(widest, name.size());
  for (const std::string& name : order) {
    const StackRun& run = *runs_.at(name);
    context_.print(fmt::format("  {} {:<{}}  {}\n", run.not_applied ? "!" : "·", name, widest, run.outcome));
  }
  if (!failed && flags_.destroy) show_remaining();
  if (!failed && !flags_.destroy && added > 0) show_addresses();
  if (!failed) return 0;
  context_.print(
      "\nAll changes made so far are saved in the states. Fix the problem and run the same command again to "
      "continue.\n");
  return 1;
}

}  // namespace terrace::cli
