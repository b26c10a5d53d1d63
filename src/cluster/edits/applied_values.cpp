#include "cluster/edits/applied_values.h"

#include <algorithm>
#include <set>

#include "config/object_graph.h"
#include "lang/json.h"
#include "plan/provider_table.h"

namespace terrace::cluster {

namespace {

// Returns the root variables that the resources refer to, directly or not. The provider's arguments do not count.
std::set<std::string> variables_behind(const config::Configuration& configuration,
                                       const std::vector<state::ResourceAddress>& resources) {
  const config::ObjectGraph graph = config::build_object_graph(configuration).value;
  std::vector<uint32_t> open;
  for (const state::ResourceAddress& resource : resources) {
    const int64_t node = graph.find_resource(plan::config_address(resource));
    if (node >= 0) open.push_back(static_cast<uint32_t>(node));
  }
  std::set<uint32_t> seen;
  std::set<std::string> names;
  while (!open.empty()) {
    const uint32_t node = open.back();
    open.pop_back();
    const config::Object& object = graph.objects()[node];
    if (!seen.insert(node).second || object.kind == config::ObjectKind::kProvider) continue;
    if (object.kind == config::ObjectKind::kVariable && object.module_path == 0)
      names.insert(object.text.substr(object.text.find('.') + 1));
    open.insert(open.end(), graph.needs(node).begin(), graph.needs(node).end());
  }
  return names;
}

// Infers the earlier value of a variable that is now `after`, for a state without recorded values: from an attribute
// that has this value and forces a replacement, or from an output list that now has this length.
std::string inferred_value(const plan::Plan& plan, const std::string& after) {
  for (const auto& [name, output] : plan.outputs) {
    const auto is_list = [](const lang::Value& value) {
      return value.has_content() && value.type().kind() == lang::TypeKind::kList;
    };
    if (is_list(output.before) && is_list(output.after) && output.before.length() != output.after.length() &&
        std::to_string(output.after.length()) == after)
      return std::to_string(output.before.length());
  }
  for (const plan::ResourceChange& change : plan.changes) {
    for (const lang::Path& path : change.details->replace_paths) {
      if (path.size() != 1) continue;
      const lang::Value& before = change.before.attribute(path[0].name);
      const lang::Value& now = change.after.attribute(path[0].name);
      if (now.has_content() && now.is_wholly_known() && !any(before.marks_deep()) && lang::encode_json(now) == after)
        return lang::encode_json(before);
    }
  }
  return after;
}

std::vector<EditedValue> edited_values(const stacks::Stack& stack, const plan::Plan& plan) {
  const std::map<std::string, std::string>& recorded = plan.prior_state.applied_values;
  std::vector<EditedValue> edits;
  for (const auto& [name, after] : values_to_record(plan, *stack.configuration->root)) {
    const std::string before = recorded.contains(name) ? recorded.at(name) : inferred_value(plan, after);
    if (before != after) edits.push_back({name, before, after});
  }
  return edits;
}

}  // namespace

std::map<std::string, std::string> values_to_record(const plan::Plan& plan, const config::Module& root) {
  std::map<std::string, std::string> values;
  for (const auto& [name, declared] : root.variables) {
    if (declared.ephemeral || declared.sensitive) continue;
    const auto given = plan.variables.find(name);
    const lang::Value value =
        given == plan.variables.end() ? declared.default_value.value_or(lang::Value()) : given->second.value;
    if (value.is_wholly_known()) values[name] = lang::encode_json(value);
  }
  return values;
}

std::vector<EditedValue> edits_behind(const stacks::StackGraph& stacks, const Plans& plans, const std::string& stack,
                                      const std::vector<state::ResourceAddress>& resources) {
  const std::set<std::string> names = variables_behind(*stacks.at(stack).configuration, resources);
  std::vector<EditedValue> edits = edited_values(stacks.at(stack), *plans.at(stack));
  std::erase_if(edits, [&](const EditedValue& edit) { return !names.contains(edit.name); });
  for (const std::string& needed : stacks.at(stack).needs) {
    if (!edits.empty() || !plans.contains(needed)) continue;
    const plan::Plan& plan = *plans.at(needed);
    std::vector<state::ResourceAddress> replaced;
    for (const plan::ResourceChange& change : plan.changes) {
      if (plan::is_replace(change.action)) replaced.push_back(plan.resource_of(change).address);
    }
    if (!replaced.empty()) edits = edits_behind(stacks, plans, needed, replaced);
  }
  return edits;
}

}  // namespace terrace::cluster
