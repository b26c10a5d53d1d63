// terrace doctor: checks for problems that would stop an apply.
#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/json_fields.h"
#include "base/shell.h"
#include "base/text.h"
#include "cli/activity.h"
#include "cli/commands/commands.h"
#include "cli/commands/stack_commands.h"
#include "cli/run/cluster/cluster_access.h"
#include "cluster/account/production.h"
#include "cluster/directory/wanted_stacks.h"
#include "cluster/names/domains.h"
#include "cluster/run/first_run.h"
#include "cluster/states/moved_states.h"
#include "cluster/value_checks.h"
#include "diag/location.h"

namespace terrace::cli {

namespace {

using Level = cluster::Finding::Level;

const char* word_of(Level level) {
  return level == Level::kOk ? "ok" : level == Level::kWarning ? "warning" : "error";
}

// Adds a finding for each new diagnostic, with its file and line. `directory` is where the files' paths start.
void add_diagnostics(const Diagnostics& diagnostics, const char* name, std::vector<cluster::Finding>& findings,
                     const std::string& directory = {}) {
  for (const Diagnostic& each : diagnostics.items()) {
    std::string text = each.summary;
    if (each.subject.valid())
      text = fmt::format("{}: {}", clean_path(join_path(directory, file_and_line(each.subject))), text);
    const std::string fix = each.detail.empty() ? "For the details, run \"terrace plan all\"." : each.detail;
    const auto is_same = [&](const cluster::Finding& old) { return old.text == text && old.fix == fix; };
    if (std::ranges::none_of(findings, is_same))
      findings.push_back({each.severity == Severity::kError ? Level::kError : Level::kWarning, name, text, fix});
  }
}

// Runs `terrace plan` without locks and without its output, and adds its errors and warnings.
void try_plan(Context& context, const Arguments& names, std::vector<cluster::Finding>& findings) {
  const Doing doing(context, "Planning the stacks");
  TextTerminal terminal;
  Context quiet{terminal,       context.environment, context.clock,   context.files,
                context.random, context.loop,        context.network, context.log};
  bool has_reason = false;
  quiet.on_diagnostics = [&](const Diagnostics& diagnostics, const std::string& directory) {
    has_reason = has_reason || diagnostics.has_errors();
    add_diagnostics(diagnostics, "stacks", findings, directory);
  };
  RunFlags flags;
  flags.lock = false;
  flags.input = false;
  const std::string command = fmt::format("\"terrace plan {}\"", names.empty() ? "all" : joined(names, " "));
  if (plan_stacks(quiet, flags, names) == 0)
    findings.push_back({Level::kOk, "stacks", command + " succeeds", ""});
  else if (!has_reason)
    findings.push_back({Level::kError, "stacks", "the plan did not finish", "For the cause, run " + command + "."});
}

// A plan without locks does not notice those of others.
void add_locks(ClusterAccess& access, const std::vector<std::string>& names, std::vector<cluster::Finding>& findings) {
  std::map<std::string, std::vector<std::string>> locked;  // by holder
  std::map<std::string, std::string> ids;                  // of one lock of each holder
  for (const std::string& name : names) {
    const std::optional<state::LockInfo> lock = access.can_read(name) ? access.lock_of(name) : std::nullopt;
    if (!lock) continue;
    locked[lock->who].push_back(name);
    ids.emplace(lock->who, lock->id);
  }
  for (const auto& [who, stacks] : locked)
    findings.push_back({Level::kError, "locks", fmt::format("{} has locked the state of {}", who, joined(stacks)),
                        fmt::format("Wait for that run. If it has died, run \"terrace force-unlock {}\".",
                                    shell_argument(ids.at(who)))});
}

// Returns the stacks that the smallest cluster does not need, except those that already exist.
std::set<std::string> optional_stacks(const stacks::StackGraph& stacks, const std::set<std::string>& created) {
  if (!stacks.stacks().contains("worker")) return {};
  std::set<std::string> optional(stacks.order().begin(), stacks.order().end());
  const Checked<std::vector<std::string>> smallest = stacks.select({"worker"}, false, false);
  for (const std::string& name : smallest.value) optional.erase(name);
  for (const std::string& name : created) optional.erase(name);
  return optional;
}

// `names` are the stacks `named` with their dependencies.
void examine(Context& context, ClusterAccess& access, const Arguments& named, const std::vector<std::string>& names,
             std::vector<cluster::Finding>& findings) {
  std::vector<SourceFilePtr> sources;
  Diagnostics diagnostics =
      cluster::check_values(context.files, access.stacks(), names, context.environment.all(), {}, sources);
  diagnostics.append(access.values().unused);
  add_diagnostics(diagnostics, "values", findings);
  if (diagnostics.has_errors()) return;
  if (diagnostics.empty()) findings.push_back({Level::kOk, "values", "cluster.tfvars is valid", ""});

  Checked<std::shared_ptr<aws::Backend>> opened = context.loop.run(access.pool.open(access.values().provider_config()));
  add_diagnostics(opened.diagnostics, "credentials", findings);
  if (opened.diagnostics.has_errors() || !opened.value) return;
  const std::string& account = opened.value->account_id;
  const bool is_guarded = !access.values().allowed_account_ids.empty();
  findings.push_back({is_guarded ? Level::kOk : Level::kWarning, "account", account,
                      is_guarded ? ""
                                 : fmt::format("Set allowed_account_ids = [\"{}\"] in cluster.tfvars, so that other "
                                               "credentials change nothing.",
                                               account)});
  std::set<std::string> optional;
  if (named.empty()) optional = optional_stacks(access.stacks(), cluster::begun_stacks(access, names));
  for (cluster::Finding& finding : context.loop.run(cluster::examine_stacks(access, *opened.value, names, optional)))
    findings.push_back(std::move(finding));
  if (findings.back().is_final) return;
  if (std::ranges::count(names, "https") > 0) {
    for (cluster::Finding& finding : cluster::examine_external_records(access.values(), access.state("https"),
                                                                       cluster::resolver_for(*opened.value), false))
      findings.push_back(std::move(finding));
  }
  if (const std::optional<cluster::MovedStates> moved =
          cluster::find_moved_states(access, cluster::MoveSearch::kDefaultBucket))
    findings.push_back({Level::kWarning, "states", moved->summary, moved->cause + " " + moved->advice});
  try_plan(context, named, findings);
  add_locks(access, names, findings);
}

void print(Context& context, const std::vector<cluster::Finding>& findings) {
  for (const cluster::Finding& each : findings) {
    const char* style = each.level == Level::kOk ? "[green]" : each.level == Level::kWarning ? "[yellow]" : "[red]";
    std::vector<std::string> lines = split(each.text + (each.fix.empty() ? "" : ". ") + each.fix, '\n');
    std::erase(lines, "");
    context.print(context.style(style) + fmt::format("{:<8}", word_of(each.level)) + context.style("[reset]") +
                  fmt::format("{:<12} {}\n", each.name, visible(joined(lines, "\n" + std::string(21, ' ')))));
  }
}

}  // namespace

int doctor_command(Context& context, const Arguments& arguments) {
  bool json = false;
  bool production = false;
  Flags flags("doctor [options] [STACK...|all]",
              "Checks for problems that would stop \"terrace up\": wrong values, missing permissions, quotas that are "
              "too small, what the Free plan refuses, instance types that the zones do not offer, names that are "
              "taken, and everything that \"terrace plan\" refuses. Changes nothing. Exit code 1 means that \"up\" "
              "would fail. Without a name it checks the stacks of \"terrace up\". If those are all, it "
              "only warns of a quota or plan that is enough for \"terrace up worker\".");
  flags.boolean("production", &production, "Instead, list what cluster.tfvars and the directory lack for production.");
  flags.boolean("json", &json, "Print the result as JSON.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  ClusterAccess access(context);
  if (!context.check(access.read())) return 1;
  if (production && !rest.empty()) return context.fail("-production takes no stack", "It judges the whole cluster.");
  if (production && !context.check(access.require_values())) return 1;
  const Result<Arguments> named = rest.empty() ? cluster::wanted_stacks(access) : rest;
  if (!context.check(named)) return 1;
  const Result<std::vector<std::string>> names = access.select(*named, false);
  if (!context.check(names)) return 1;
  std::vector<cluster::Finding> findings;
  context.on_diagnostics = [&](const Diagnostics& diagnostics, const std::string& directory) {
    add_diagnostics(diagnostics, "stacks", findings, directory);
  };
  if (production) {
    std::ranges::move(cluster::examine_for_production(access), std::back_inserter(findings));
  } else {
    examine(context, access, *named, *names, findings);
  }
  context.on_diagnostics = nullptr;
  const bool is_stopped = std::ranges::count(findings, Level::kError, &cluster::Finding::level) > 0;
  if (json) {
    nlohmann::ordered_json report = {{"ok", !is_stopped}, {"findings", nlohmann::ordered_json::array()}};
    for (const cluster::Finding& each : findings)
      report["findings"].push_back(
          {{"level", word_of(each.level)}, {"name", each.name}, {"text", each.text}, {"fix", each.fix}});
    context.print(json_text(report, 2) + "\n");
  } else {
    print(context, findings);
  }
  return is_stopped ? 1 : 0;
}

}  // namespace terrace::cli
