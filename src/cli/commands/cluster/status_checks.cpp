#include "cli/commands/cluster/status_checks.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/age.h"
#include "cli/commands/cluster/status_report.h"
#include "cli/run/cluster/moved_states.h"
#include "cli/run/signals.h"
#include "cli/run/stacks/folderless_states.h"

namespace terrace::cli {

namespace {

// Returns why the state of a stack may lack objects that a run has created, or an empty string.
std::string why_incomplete(ClusterAccess& access, const cluster::HealthFacts& facts, const std::string& name) {
  if (!access.can_read(name)) return fmt::format("The state of {} cannot be read", name);
  const auto shown = std::ranges::find(facts.stacks, name, &cluster::StackStatus::name);
  if (shown != facts.stacks.end() && shown->condition == cluster::Condition::kNoState)
    return fmt::format("This directory has no state of {}", name);
  const bool is_known = shown != facts.stacks.end() && shown->condition != cluster::Condition::kLocked;
  const bool has_journal =
      is_known ? shown->condition == cluster::Condition::kInterrupted : access.root_state(name).is_interrupted();
  return has_journal ? fmt::format("A run on {} has not finished", name) : "";
}

}  // namespace

bool add_directory_facts(Context& context, ClusterAccess& access, const Diagnostics& refusal,
                         cluster::HealthFacts& facts) {
  for (const Diagnostic& each : refusal.items()) {
    if (each.severity == Severity::kError) facts.refused_edits.push_back({each.summary, each.detail});
  }
  Checked<std::vector<cluster::FolderlessState>> folderless = find_folderless_states(context, access);
  facts.folderless_states = std::move(folderless.value);
  for (const Diagnostic& each : folderless.diagnostics.items())
    facts.unread_states.push_back({each.summary, each.detail});

  if (const std::optional<MovedStates> moved = find_moved_states(context, access, MoveSearch::kDefaultBucket)) {
    warn_of(context, *moved);
    facts.additions_skipped = "Another copy of this directory has moved the states";
    return true;
  }
  std::vector<cluster::StackObjects> stacks;
  for (const auto& [name, stack] : access.stacks().stacks()) {
    if (const std::string why = why_incomplete(access, facts, name); !why.empty()) {
      facts.additions_skipped = why;
      return true;
    }
    const bool is_shown = std::ranges::count(facts.stacks, name, &cluster::StackStatus::name) > 0;
    stacks.push_back({name, &access.state(name), is_shown ? stack.configuration->root : nullptr});
  }
  for (const cluster::FolderlessState& each : facts.folderless_states) stacks.push_back({each.name, &each.state});
  std::optional<cluster::Additions> additions =
      run_until_signal(context, cluster::find_additions(access.aws(), std::move(stacks), access.values().profile));
  if (additions) facts.additions = std::move(*additions);
  return additions.has_value();
}

std::string stack_sentence(const cluster::HealthFacts& facts, const cluster::StackStatus& stack) {
  const std::string text = is_refused(facts, stack) ? "edit refused" : sentence(stack);
  const int64_t additions = std::ranges::count(facts.additions.found, stack.name, &cluster::Addition::stack);
  return additions == 0 ? text : fmt::format("{}; {} by hand", text, count_text(additions, "addition"));
}

}  // namespace terrace::cli
