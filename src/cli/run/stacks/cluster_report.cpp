// The output of a run across stacks: the plans, the approval prompt and the summary.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text.h"
#include "cli/activity.h"
#include "cli/error_causes.h"
#include "cli/run/stacks/cluster_run.h"
#include "cli/views/plan_listing.h"
#include "cli/views/plan_page.h"
#include "cli/views/plan_text.h"
#include "cli/views/plan_view.h"
#include "cli/views/table.h"
#include "cluster/data_requests.h"
#include "cluster/edits/data_loss.h"
#include "cluster/edits/node_changes.h"
#include "cluster/edits/prices.h"
#include "cluster/run/first_run.h"
#include "cluster/run/local_files.h"
#include "cluster/secrets/backup_passwords.h"
#include "cluster/secrets/stored_key.h"
#include "cluster/state_values.h"
#include "cluster/states/leftovers.h"
#include "diag/render.h"

namespace terrace::cli {

namespace {

// The outputs of a failed plan don't count: those that it could not evaluate look as if they were removed.
bool has_changes_to_show(const plan::Plan& plan, bool failed) {
  if (!failed) return plan::has_changes(plan);
  const plan::Counts counts = plan::count_changes(plan);
  return counts.create + counts.update + counts.destroy + counts.import + counts.forget > 0;
}

// The outputs of the platform's stacks that hold addresses.
constexpr const char* kAddresses[] = {"deploy_role_arns", "dns_name",    "endpoints",
                                      "name_servers",     "nat_address", "repository_urls"};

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

const Diagnostic* first_error_of(const Diagnostics& diagnostics) {
  const auto first = std::ranges::find(diagnostics.items(), Severity::kError, &Diagnostic::severity);
  return first == diagnostics.items().end() ? nullptr : &*first;
}

// Returns the first error as one line, with the number of further errors.
std::string first_error(const Diagnostics& diagnostics) {
  const Diagnostic* first = first_error_of(diagnostics);
  if (first == nullptr) return {};
  const bool is_request = first->code == Code::kRequestFailed;
  std::string text = brief_error(is_request && !first->brief.empty() ? first->brief : first->summary);
  const std::string cause = general_cause(*first);
  std::string detail = brief_error(first->brief.empty() ? first->detail : first->brief);
  detail = !cause.empty() && first->brief.empty() && detail.find(cause) != std::string::npos
               ? cause
               : detail.substr(0, detail.find(". "));
  // A long summary already fills the line.
  if (!is_request && !detail.empty() && detail != text && text.size() < kShortSummary) text += ": " + detail;
  const auto more = std::ranges::count_if(diagnostics.items(), [&](const Diagnostic& each) {
    return each.severity == Severity::kError && &each != first && unsaved_state(each) == UnsavedState::kNo &&
           (cause.empty() || general_cause(each) != cause);
  });
  if (more > 0) text += fmt::format(" (and {} more error{})", more, more == 1 ? "" : "s");
  return text;
}

}  // namespace

std::string stack_heading(const Context& context, const std::string& name) {
  std::string line = "──── " + name + " ";
  for (int i = static_cast<int>(name.size()) + 6; i < std::min(context.terminal.width(), 100); ++i) line += "─";
  return context.style("\n[bold]") + line + context.style("[reset]") + "\n";
}

std::string total_text(const Context& context, const cluster::Plans& plans) {
  plan::Counts total;
  std::vector<std::string> unchanged;
  for (const auto& [name, plan] : plans) {
    const plan::Counts counts = plan::count_changes(*plan);
    total.create += counts.create;
    total.update += counts.update;
    total.destroy += counts.destroy;
    if (!plan::has_changes(*plan)) unchanged.push_back(name);
  }
  return (unchanged.empty() ? "" : fmt::format("\nNo changes in {}.", joined(unchanged))) +
         context.style("\n[bold]Total of all stacks:[reset] ") +
         fmt::format("{} to add, {} to change, {} to destroy, in {} of {} stacks.\n", total.create, total.update,
                     total.destroy, plans.size() - unchanged.size(), plans.size());
}

std::string tasks_text(const Context& context, const std::vector<std::string>& tasks) {
  std::string text = tasks.empty() ? "" : context.style("\n[bold]Only you can do this:[reset]") + "\n";
  for (const std::string& task : tasks) text += context.list_item(task);
  return text;
}

bool show_refusal(Context& context, const RunFlags& flags, const Diagnostics& diagnostics) {
  if (diagnostics.has_errors() && (flags.json || context.json_file)) {
    print_json_version(context);
    make_json_view(context)->diagnostics(diagnostics);
  }
  if (!flags.json) context.show(diagnostics);
  return diagnostics.has_errors();
}

// Repeats the causes at the end of a failed run, because they may be thousands of lines above.
void ClusterRun::show_failures() const {
  struct Row {
    std::string cause, stacks, error;
  };
  std::vector<Row> rows;
  std::vector<std::string> blocked;
  std::size_t failed = 0, widest = 0;
  for (const std::string& name : selected_) {
    const StackRun& run = *runs_.at(name);
    if (!run.failed) continue;
    ++failed;
    if (!run.needs_failed.empty()) {
      blocked.push_back(name);
      continue;
    }
    const Diagnostic& error = *first_error_of(run.diagnostics);
    const std::string cause = cause_of(error);
    auto row = std::ranges::find(rows, cause, &Row::cause);
    if (row == rows.end()) {
      row = rows.insert(row, {cause, name, first_error(run.diagnostics)});
    } else {
      row->stacks += ", " + name;
      // The failed request was only the first stack's.
      if (error.code == Code::kRequestFailed && !general_cause(error).empty()) row->error = cause;
    }
    widest = std::max(widest, row->stacks.size());
  }
  context_.show_once(access_.other_profile());
  context_.print("\n" + errors_.permissions_text() + errors_.unsaved_text());
  if (!blocked.empty())
    context_.print(fmt::format("Not planned, because a stack that they depend on failed: {}.\n", joined(blocked)));
  context_.print(context_.style("[bold]") +
                 fmt::format("{} of {} stacks could not be planned:", failed, selected_.size()) +
                 context_.style("[reset]") + "\n");
  for (const Row& row : rows) context_.print(fmt::format("  {:<{}}  {}\n", row.stacks, widest, visible(row.error)));
}

// Returns whether a plan failed.
bool ClusterRun::show_json_plans() {
  bool failed = false;
  for (const std::string& name : access_.stacks().order()) {
    if (!runs_.contains(name)) continue;
    StackRun& run = *runs_.at(name);
    if (run.made || empty_.contains(name))
      view_of(name)->planned(run.operation->run().plan(), registry(name), run.diagnostics.has_errors());
    view_of(name)->diagnostics(run.diagnostics);
    failed = failed || run.failed;
  }
  return failed;
}

void ClusterRun::show_plan(const std::string& name, Listing listing) {
  const StackRun& run = *runs_.at(name);
  if (!run.needs_failed.empty()) return;
  // What could be planned without the network or a permission tells nothing.
  const bool has_plan = run.made && (!run.failed || general_cause(*first_error_of(run.diagnostics)).empty());
  const bool changes = has_plan && !is_brief(name) && has_changes_to_show(run.operation->run().plan(), run.failed);
  const Diagnostics unseen = errors_.add(name, run.diagnostics);
  if (changes || unseen.has_errors() || (listing == Listing::kFull && !unseen.empty()))
    context_.print(stack_heading(context_, name));
  if (changes) {
    const plan::Plan& plan = run.operation->run().plan();
    const bool color = context_.terminal.color();
    if (listing == Listing::kFull) {
      PlanView view = plan_view(plan, registry(name));
      if (run.failed) view.outputs_after = view.outputs_before;
      context_.print(plan_text(view, color, context_.terminal.width()));
    } else {
      context_.print(plan_listing(plan, color));
    }
  }
  context_.show(unseen, access_.stacks().at(name).directory);
}

void ClusterRun::show_new_stacks() {
  std::vector<std::vector<std::string>> rows = {{"NEW STACK", "OBJECTS", "A MONTH"}};
  for (const std::string& name : selected_) {
    if (!is_brief(name)) continue;
    const double dollars =
        cluster::monthly_costs(access_.values(), {name}, cluster::has_site_certificate(access_)).total();
    rows.push_back({name, std::to_string(plan::count_changes(*plan_of(name)).create),
                    dollars > 0 ? fmt::format("${:.2f}", dollars) : "-"});
  }
  if (rows.size() > 1)
    context_.print("\n" + table_text(rows, context_.terminal.color()) + "\"terrace plan\" shows each object.\n");
}

std::string ClusterRun::no_changes_text() const {
  if (!flags_.unchanged.empty()) return flags_.unchanged;
  const std::string start = context_.style("\n[bold][green]No changes.[reset][bold] ");
  const std::string end = ".\n" + context_.style("[reset]");
  if (selected_.empty()) {
    const std::string stacks = joined({empty_.begin(), empty_.end()});
    return fmt::format("{}There is nothing to {}: {}{}", start, flags_.destroy ? "destroy" : "refresh",
                       empty_.size() == access_.stacks().order().size() ? "the states of all stacks are empty"
                       : empty_.size() == 1                             ? "the state of " + stacks + " is empty"
                                                                        : "the states of " + stacks + " are empty",
                       end);
  }
  if (flags_.destroy) return start + "There is nothing to destroy" + end;
  if (flags_.refresh_only) return start + "Your infrastructure still matches the state of " + joined(selected_) + end;
  return start + "Your infrastructure matches the configuration of " +
         (selected_.size() == 1 ? selected_.front() : fmt::format("all {} stacks", selected_.size())) + end;
}

int ClusterRun::show_plans(Listing listing) {
  if (interrupted_) return 1;
  if (refusal_.has_errors()) {
    tell(first_stack(), refusal_);
    return 1;
  }
  if (flags_.json || context_.json_file) {
    const bool failed = show_json_plans();
    if (flags_.json) {
      if (!refusal_.empty()) tell(first_stack(), refusal_);
      return failed ? 1 : 0;
    }
  }
  for (const std::string& name : selected_) show_plan(name, listing);
  if (!refusal_.empty()) tell(first_stack(), refusal_);
  const bool failed = plans().size() < selected_.size();
  if (!failed) show_new_stacks();
  if (!failed) context_.print(has_changes() ? total_text(context_, plans()) : no_changes_text());
  const std::string costs = !failed && has_changes() ? costs_text() : "";
  if (!costs.empty()) context_.print(costs + "\n");
  // Repeat these warnings, which were printed before the plans.
  if (failed || has_changes()) context_.show(access_.values().unused);
  if (failed) show_failures();
  return failed ? 1 : 0;
}

std::string ClusterRun::costs_text() const {
  if (flags_.destroy || flags_.refresh_only) return {};
  const bool has_certificate =
      std::ranges::count(selected_, "elb-dockerhub") > 0 && cluster::has_site_certificate(access_);
  return cluster::costs_text(cluster::monthly_costs(access_.values(), selected_, has_certificate));
}

bool ClusterRun::show_node_changes() {
  if ((flags_.json && flags_.html.empty()) || flags_.refresh_only || interrupted_) return true;
  const std::vector<cluster::NodeChange> changes = cluster::node_changes(plans());
  const std::set<std::string> removed = cluster::removed_groups(plans());
  if (changes.empty() && removed.empty()) return true;
  Result<std::vector<cluster::Group>> groups = access_.groups();
  if (!context_.check(groups)) return false;
  node_changes_text_ = cluster::terminated_nodes_text(removed, *groups);
  std::erase_if(*groups, [&](const cluster::Group& group) { return removed.contains(group.name); });
  roles_to_roll_ = cluster::roles_to_roll(changes, *groups);
  for (const cluster::Group& group : *groups) {
    if (flags_.roll && std::ranges::count(roles_to_roll_, group.role) > 0) gate_.add_rolled(group.nodes);
  }
  node_changes_text_ += cluster::node_changes_text(changes, *groups, flags_.roll);
  if (!flags_.json) context_.print(node_changes_text_);
  return true;
}

void ClusterRun::show_disk_growth() {
  if (interrupted_ || !flags_.listed_app.empty()) return;
  const cluster::DataSizes sizes = cluster::planned_data_sizes(plans());
  if (sizes.empty()) return;
  const Status<> connected = access_.connect();
  const Result<std::vector<cluster::DiskGrowth>> disks =
      connected.ok() ? cluster::find_small_disks(access_.cluster(), sizes) : Failure{connected.error()};
  if (!disks.ok())
    return access_.reporter.caution("Cannot tell whether a data disk must grow. " + sentences_of(disks.error()));
  if (disks->empty()) return;
  data_sizes_ = sizes;
  const std::string text = cluster::growth_text(*disks);
  node_changes_text_ += text;
  flags_.json ? access_.reporter.note(text) : context_.print(text);
}

Status<> ClusterRun::grow_disks() {
  if (data_sizes_.empty()) return {};
  if (!has_changes()) TRY(flags_.consent.ask(access_.reporter, {"Apply", "Do you want to grow these disks?"}));
  // Nodes may have come and gone since the plan.
  return cluster::grow_disks(access_.cluster(), access_.reporter,
                             TRY(cluster::find_small_disks(access_.cluster(), data_sizes_)));
}

bool ClusterRun::show_data_loss() {
  const Result<cluster::Losses> losses = cluster::find_losses(access_, gate_.change().effects());
  if (!losses) return check(Failure{losses.error()});
  data_loss_ = cluster::loss_warnings(*losses, flags_.destroy);
  tell(first_stack(), data_loss_);
  return true;
}

bool ClusterRun::write_page(const std::string& path) {
  if (interrupted_) return false;
  std::vector<PagePlan> shown;
  for (const std::string& name : selected_) {
    const StackRun& run = *runs_.at(name);
    // An edit was refused before any stack was planned.
    if (!run.operation && !run.failed) continue;
    const stacks::Stack& stack = access_.stacks().at(name);
    const bool has_plan = run.operation && run.made && run.needs_failed.empty();
    shown.push_back({name, stack.needs, has_plan ? &run.operation->run().plan() : nullptr, &registry(name),
                     run.diagnostics, stack.directory});
  }
  PageSummary summary;
  summary.region = access_.values().region;
  summary.diagnostics = refusal_;
  if (!refusal_.has_errors()) summary.diagnostics.append(data_loss_);
  summary.nodes = node_changes_text_;
  const bool is_planned = plans().size() == selected_.size();
  // Do not wait for an unreachable AWS a second time.
  if (!plans().empty() && access_.try_to_connect()) summary.account = access_.account();
  if (is_planned && !flags_.refresh_only) {
    summary.cost_change = cluster::cost_change_text(access_.values(), plans());
    summary.costs = costs_text();
  }
  return write_plan_page(context_, path, access_.values().name, shown, summary);
}

Status<> ClusterRun::ask_for_approval() {
  if (!flags_.consent.auto_approve && (!flags_.input || flags_.json))
    return cluster::refuse(
        "Approval required",
        fmt::format("terrace cannot ask for approval when {} is set. To run without approval, use -auto-approve.",
                    flags_.json ? "-json" : "-input=false"));
  const cluster::Losses& losses = gate_.findings().losses;
  return flags_.consent.ask(access_.reporter, losses.empty() || flags_.destroy
                                                  ? plain_question()
                                                  : cluster::loss_question(access_.values(), losses));
}

cluster::Question ClusterRun::plain_question() const {
  std::vector<std::string> concerned = selected_;
  std::erase_if(concerned,
                [this](const std::string& name) { return flags_.destroy && !plan::has_changes(*plan_of(name)); });
  const std::string listed = joined(concerned);
  const bool alone = concerned.size() == 1;
  if (flags_.destroy)
    return {"Destroy", "Do you really want to destroy what is shown above?",
            fmt::format("This destroys everything in the {} {}{}. There is no undo.", alone ? "stack" : "stacks",
                        listed, alone ? "" : ", in reverse order of dependency"),
            access_.values().name};
  return {"Apply", "Do you want to perform these actions?",
          fmt::format("terrace will perform the actions described above in {}.",
                      alone ? "the stack " + listed : "all stacks (" + listed + ")")};
}

void ClusterRun::show_remaining() {
  const auto is_left_out = [&](const std::string& name) {
    return !runs_.contains(name) && name != cluster::kBackupsStack;
  };
  if (std::ranges::any_of(access_.stacks().order(), is_left_out) || !context_.check(access_.connect())) return;
  const bool keeps_backups = cluster::has_backups(access_).value_or(true);
  const auto remaining = context_.loop.run(cluster::remaining_text(access_.aws(), access_.values(), keeps_backups));
  std::string text = remaining ? *remaining
                               : fmt::format("  perhaps a key pair and parameters, which could not be listed: {}\n",
                                             remaining.error().message);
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
      if (!text.empty() && (!is_guided() || found->first == "deploy_role_arns" || found->first == "nat_address"))
        rows.push_back({name, output, text});
    }
    if (state.outputs.contains("autoscaling_group_name")) nodes = name;
  }
  if (rows.size() > 1) context_.print("\n" + table_text(rows, context_.terminal.color()));
  if (is_guided()) return;  // the rest follows the wait for the nodes
  if (runs_.contains("route53") && runs_.at("route53")->added > 0)
    context_.print(tasks_text(
        context_, cluster::operator_tasks(access_, runs_.at("route53")->operation->session().state(), {}, {})));
  context_.print(context_.style("\n[bold]Next:[reset]\n") +
                 "  terrace status        shows the stacks and nodes; new nodes need some minutes\n");
  if (nodes.empty()) return;
  const cluster::Values& values = access_.values();
  const bool has_key =
      !values.text("ssh_public_key").empty() || context_.files.exists(cluster::key_path(values.name) + ".pub");
  context_.print(has_key
                     ? fmt::format("  terrace ssh {:<9} opens a shell on a node\n", nodes)
                     : "  terrace keys create   the nodes have no SSH key; then run \"terrace up -roll existing\"\n");
}

void ClusterRun::show_how_to_continue() const {
  const std::string unsaved = errors_.unsaved_text();
  const bool was_interrupted = context_.signals != nullptr && context_.signals->interrupt.requested;
  const char* start = !unsaved.empty()  ? "Then run"
                      : was_interrupted ? "All changes made so far are saved in the states. Run"
                                        : "All changes made so far are saved in the states. Fix the problem and run";
  context_.print(fmt::format(
      "\n{}{}{} {} to continue.\n", errors_.permissions_text(), unsaved, start,
      flags_.saved == nullptr ? "the same command again" : "\"terrace plan\" with -out again, and apply the new plan"));
}

int ClusterRun::summarize() {
  close();  // its errors come before the last lines
  if (flags_.json) return totals().has_failed;
  std::vector<std::string> order = selected_;
  if (flags_.destroy) std::reverse(order.begin(), order.end());
  const auto [added, updated, destroyed, failed] = totals();
  context_.print(context_.style(failed ? "\n[bold]" : "\n[bold][green]") + (flags_.destroy ? "Destroy " : "Apply ") +
                 (failed ? "did not complete:" : "complete!") + context_.style("[reset]") +
                 fmt::format(" {} added, {} changed, {} destroyed in {}.\n", added, updated, destroyed,
                             elapsed_text(context_.clock.monotonic() - begun_)));
  // After a failure every stack keeps its line, which shows how far the run got.
  std::vector<std::string> unchanged;
  std::ranges::copy_if(order, std::back_inserter(unchanged), [&](const std::string& name) {
    return !failed && runs_.at(name)->outcome == cluster::kStackUnchanged;
  });
  std::erase_if(order, [&](const std::string& name) { return std::ranges::count(unchanged, name) > 0; });
  std::size_t widest = 0;
  for (const std::string& name : order) widest = std::max(widest, name.size());
  for (const std::string& name : order) {
    const StackRun& run = *runs_.at(name);
    context_.print(fmt::format("  {} {:<{}}  {}\n", run.not_applied ? "!" : "·", name, widest,
                               visible(run.outcome + first_error(run.outcome_errors))));
  }
  if (!unchanged.empty()) context_.print(fmt::format("  No changes in {}.\n", joined(unchanged)));
  if (!failed && flags_.destroy) show_remaining();
  if (!failed && !flags_.destroy && added > 0) show_addresses();
  if (!failed) return 0;
  show_how_to_continue();
  return 1;
}

}  // namespace terrace::cli
