#include "cluster/edits/refusals.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/text.h"
#include "cluster/edits/applied_values.h"
#include "cluster/edits/data_holders.h"
#include "cluster/fixed_values.h"
#include "lang/members.h"

namespace terrace::cluster {

namespace {

constexpr std::size_t kListedConflicts = 6;

std::string refusal_summary(const std::vector<EditedValue>& edits, const std::string& otherwise) {
  std::vector<std::string> parts;
  parts.reserve(edits.size());
  for (const EditedValue& edit : edits)
    parts.push_back(fmt::format("{} from {} to {}", edit.name, edit.before, edit.after));
  return edits.empty() ? otherwise : "Cannot change " + joined(parts, " and ");
}

std::string undo_advice(const std::vector<EditedValue>& edits, const std::vector<const Use*>& conflicts) {
  std::vector<std::string> steps;
  steps.reserve(edits.size());
  for (const EditedValue& edit : edits) steps.push_back(fmt::format("restore {} = {}", edit.name, edit.before));
  for (const Use* use : conflicts) {
    if (!steps.empty()) break;
    const StackObject& object = *use->object;
    if (object.change->reason == plan::ActionReason::kReplaceByRequest) steps.emplace_back("leave out -replace");
    if (object.change->reason == plan::ActionReason::kDeleteBecauseNoResourceConfig)
      steps.emplace_back("put the resource back, or add a moved block if you renamed it");
    if (object.change->reason == plan::ActionReason::kReplaceBecauseTainted)
      return fmt::format("To keep the cluster as it is, remove the mark:\n  terrace -chdir=stacks/{} untaint '{}'",
                         object.stack, object.address);
  }
  return fmt::format("To keep the cluster as it is, {}.", steps.empty() ? "undo the edit" : joined(steps, " and "));
}

// "is deleted", or "is replaced because cidr_block changes".
std::string fate_of(const plan::ResourceChange& change) {
  if (change.action == plan::Action::kDelete) return "is deleted";
  if (change.action == plan::Action::kUpdate) return "is changed";
  if (change.reason == plan::ActionReason::kReplaceByRequest) return "is replaced because of -replace";
  if (change.reason == plan::ActionReason::kReplaceBecauseTainted) return "is replaced because it is tainted";
  if (change.details->replace_paths.empty()) return "is replaced";
  return fmt::format("is replaced because {} changes", change.details->replace_paths.front().front().name);
}

// Lists each object once, with its first user.
std::string conflict_list(const std::vector<const Use*>& conflicts) {
  std::set<const StackObject*> listed;
  std::string text;
  for (const Use* use : conflicts) {
    if (!listed.insert(use->object).second || listed.size() > kListedConflicts) continue;
    text += fmt::format("  {} {};\n    {}\n", use->object->address, fate_of(*use->object->change), use->how);
  }
  if (listed.size() > kListedConflicts) text += fmt::format("  and {} more\n", listed.size() - kListedConflicts);
  return text;
}

std::string way_forward(const stacks::StackGraph& stacks, const std::vector<StackObject>& objects,
                        const std::vector<std::string>& users) {
  if (users.empty()) return kNewClusterAdvice;
  const std::vector<std::string> taken_down = stacks.select(users, false, true).value;
  const bool loses_data = std::ranges::any_of(objects, [&](const StackObject& object) {
    return object.before.is_object() && std::ranges::count(taken_down, object.stack) > 0 &&
           !data_holder(object.stack, object.resource.type).empty();
  });
  if (loses_data) return kNewClusterAdvice;
  std::vector<std::string> again = taken_down;
  std::erase_if(again, [&](const std::string& stack) {
    return std::ranges::none_of(
        objects, [&](const StackObject& each) { return each.stack == stack && each.before.is_object(); });
  });
  return fmt::format(
      "To apply the change, first destroy the stacks that use these objects:\n  terrace down {}\n  terrace up existing "
      "{}",
      joined(users, " "), joined(again, " "));
}

}  // namespace

Diagnostics refuse_conflicts(const stacks::StackGraph& stacks, const Plans& plans,
                             const std::vector<StackObject>& objects, std::vector<const Use*> conflicts) {
  Diagnostics diagnostics;
  if (conflicts.empty()) return diagnostics;
  const std::string stack = conflicts.front()->object->stack;
  const auto is_unplanned = [](const Use* use) { return use->end == Use::End::kNotPlanned; };
  std::erase_if(conflicts, [&](const Use* use) { return use->object->stack != stack; });
  const bool needs_more_stacks = std::ranges::all_of(conflicts, is_unplanned);
  if (!needs_more_stacks) std::erase_if(conflicts, is_unplanned);
  std::vector<state::ResourceAddress> resources;
  std::set<std::string> user_stacks;
  for (const Use* use : conflicts) {
    if (use->object->change->reason != plan::ActionReason::kReplaceByRequest)
      resources.push_back(use->object->resource);
    if (use->user != nullptr) user_stacks.insert(use->user->stack);
  }
  const std::vector<std::string> users(user_stacks.begin(), user_stacks.end());
  const std::vector<EditedValue> edits = edits_behind(stacks, plans, stack, resources);
  const std::string summary = refusal_summary(edits, "Cannot remove objects that are in use");
  const std::string cause =
      fmt::format("The plan of the stack {} removes objects that are in use. Nothing was changed.\n\n{}", stack,
                  conflict_list(conflicts));
  if (needs_more_stacks) {
    diagnostics.error(summary + " in this stack alone",
                      fmt::format("{}\nThis run does not include the stacks that use these objects. To change them "
                                  "together, run:\n  terrace up {} {}",
                                  cause, stack, joined(users, " ")));
  } else {
    diagnostics.error(
        summary, fmt::format("{}\n{}\n{}", cause, undo_advice(edits, conflicts), way_forward(stacks, objects, users)));
  }
  return diagnostics;
}

Diagnostics refuse_renamed_database(const Plans& plans) {
  Diagnostics diagnostics;
  if (!plans.contains("rds")) return diagnostics;
  const plan::Plan& plan = *plans.at("rds");
  for (const plan::ResourceChange& change : plan.changes) {
    if (plan.resource_of(change).address.type != "aws_db_instance" || !change.before.has_content() ||
        !change.after.has_content())
      continue;
    const std::string now = lang::text_of(change.before, "identifier"), own = lang::text_of(change.after, "identifier");
    const auto name = plan.variables.find("cluster_name");
    // An operator who edits the identifier in the stack wants the new name.
    if (now == own || name == plan.variables.end() ||
        own != name->second.value.as_string() + "-" + lang::text_of(change.after, "engine"))
      continue;
    diagnostics.error(
        fmt::format("The database {} has been renamed", own),
        fmt::format("The server in the state is now called {0}, as after a restore. This plan would give it its "
                    "name back. Nothing was changed.\n\nTo use the server that is now called {1}, run \"terrace "
                    "database adopt\". If there is none, rename the one that you want to {1} first.",
                    now, own));
  }
  return diagnostics;
}

Diagnostics refuse_storage_change(const stacks::StackGraph& stacks, const Plans& plans) {
  Diagnostics diagnostics;
  for (const auto& [stack, plan] : plans) {
    for (const plan::ResourceChange& change : plan->changes) {
      const state::ResourceAddress& resource = plan->resource_of(change).address;
      if (resource.type != "aws_db_instance" || change.action != plan::Action::kUpdate) continue;
      const int64_t before = lang::number_of(change.before, "allocated_storage");
      const int64_t after = lang::number_of(change.after, "allocated_storage", before);
      const int64_t next = before + (before + 9) / 10;  // ModifyDBInstance adds at least 10%
      if (after == before || after >= next) continue;
      std::vector<EditedValue> edits = edits_behind(stacks, plans, stack, {resource});
      std::erase_if(edits, [&](const EditedValue& edit) { return edit.after != std::to_string(after); });
      diagnostics.error(refusal_summary(edits, "Cannot change the storage of a database"),
                        fmt::format("The database {0} has {1} GiB. AWS can only add storage, and at least 10% at a "
                                    "time. Nothing was changed.\n\nSet the size to {1}, or to {2} or more. For a "
                                    "smaller size, create another database and copy the data into it.",
                                    lang::text_of(change.before, "identifier"), before, next));
      return diagnostics;
    }
  }
  return diagnostics;
}

}  // namespace terrace::cluster
