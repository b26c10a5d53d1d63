// terrace doctor: checks for problems that would stop the first apply.
#include <algorithm>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "cli/commands/commands.h"
#include "cli/run/cluster_access.h"
#include "cluster/doctor.h"
#include "cluster/value_checks.h"
#include "diag/location.h"

namespace terrace::cli {

namespace {

using Level = cluster::Finding::Level;

const char* word_of(Level level) {
  return level == Level::kOk ? "ok" : level == Level::kWarning ? "warning" : "error";
}

// Adds a finding for each diagnostic, with its file and line.
void add_diagnostics(const Diagnostics& diagnostics, const char* name, std::vector<cluster::Finding>& findings) {
  for (const Diagnostic& each : diagnostics.items()) {
    const std::string location = each.subject.valid() ? fmt::format("{}: ", file_and_line(each.subject)) : "";
    findings.push_back({each.severity == Severity::kError ? Level::kError : Level::kWarning, name,
                        location + each.summary, each.detail});
  }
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

std::vector<cluster::Finding> examine(Context& context, ClusterAccess& access, const std::vector<std::string>& names,
                                      bool are_named) {
  std::vector<cluster::Finding> findings;
  std::vector<SourceFilePtr> sources;
  Diagnostics diagnostics =
      cluster::check_values(context.files, access.stacks(), names, context.environment.all(), {}, sources);
  diagnostics.append(access.values().unused);
  add_diagnostics(diagnostics, "values", findings);
  if (diagnostics.has_errors()) return findings;
  if (findings.empty()) findings.push_back({Level::kOk, "values", "cluster.tfvars is valid", ""});

  Checked<std::shared_ptr<aws::Backend>> opened =
      context.loop.run(access.aws_access().pool.open(access.values().provider_config()));
  add_diagnostics(opened.diagnostics, "credentials", findings);
  if (opened.diagnostics.has_errors() || !opened.value) return findings;
  const std::string& account = opened.value->account_id;
  const bool is_guarded = !access.values().allowed_account_ids.empty();
  findings.push_back({is_guarded ? Level::kOk : Level::kWarning, "account", account,
                      is_guarded ? ""
                                 : fmt::format("Set allowed_account_ids = [\"{}\"] in cluster.tfvars, so that other "
                                               "credentials change nothing.",
                                               account)});
  std::set<std::string> created;
  for (const std::string& name : names) {
    if (access.was_created(name)) created.insert(name);
  }
  std::set<std::string> optional;
  if (!are_named) optional = optional_stacks(access.stacks(), created);
  for (cluster::Finding& finding : context.loop.run(
           cluster::examine_account(*opened.value, access.values(), std::set<std::string>(names.begin(), names.end()),
                                    std::move(created), std::move(optional))))
    findings.push_back(std::move(finding));
  return findings;
}

void print(Context& context, const std::vector<cluster::Finding>& findings) {
  for (const cluster::Finding& each : findings) {
    const char* style = each.level == Level::kOk ? "[green]" : each.level == Level::kWarning ? "[yellow]" : "[red]";
    context.print(context.style(style) + fmt::format("{:<8}", word_of(each.level)) + context.style("[reset]") +
                  fmt::format("{:<12} {}{}{}\n", each.name, each.text, each.fix.empty() ? "" : ". ", each.fix));
  }
}

}  // namespace

int doctor_command(Context& context, const Arguments& arguments) {
  bool json = false;
  Flags flags("doctor [options] [STACK...|all]",
              "Checks for problems that would stop \"terrace up\": wrong values, missing permissions, quotas that are "
              "too small, what the Free plan refuses, instance types that the zones do not offer, names that are "
              "taken. Changes nothing. Exit code 1 means that \"up\" would fail. Without a name it checks all stacks, "
              "and only warns of a quota or plan that is enough for \"up worker\".");
  flags.boolean("json", &json, "Print the result as JSON.");
  Arguments rest;
  if (auto code = context.parse(flags, arguments, &rest)) return *code;
  ClusterAccess access(context);
  if (!access.read()) return 1;
  Checked<std::vector<std::string>> names = access.stacks().select(rest, false, false);
  context.show(names.diagnostics);
  if (names.diagnostics.has_errors()) return 1;
  const std::vector<cluster::Finding> findings = examine(context, access, names.value, !rest.empty());
  const bool is_stopped = std::any_of(findings.begin(), findings.end(),
                                      [](const cluster::Finding& each) { return each.level == Level::kError; });
  if (json) {
    nlohmann::ordered_json report = {{"ok", !is_stopped}, {"findings", nlohmann::ordered_json::array()}};
    for (const cluster::Finding& each : findings)
      report["findings"].push_back(
          {{"level", word_of(each.level)}, {"name", each.name}, {"text", each.text}, {"fix", each.fix}});
    context.print(report.dump(2) + "\n");
  } else {
    print(context, findings);
  }
  return is_stopped ? 1 : 0;
}

}  // namespace terrace::cli
