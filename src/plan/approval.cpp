#include "plan/approval.h"
#include "lang/members.h"

#include <algorithm>
#include <map>
#include <set>

namespace terrace::plan {

namespace {

// Returns whether `now` has every known part of `approved`. Neither has marks.
bool fulfills(const lang::Value& approved, const lang::Value& now) {
  if (!approved.is_known()) return true;
  if (!approved.has_content() || !now.has_content()) return approved.is_null() && now.is_null();
  const lang::TypeKind kind = approved.type().kind();
  if (kind != now.type().kind()) return false;
  if (approved.type().is_primitive()) return approved.identical(now);
  const std::span<const lang::Value> before = approved.elements(), after = now.elements();
  if (kind == lang::TypeKind::kSet) {
    // Unknown elements can turn out to be equal, and their order changes.
    const auto is_kept = [&](const lang::Value& one) {
      return std::ranges::any_of(after, [&](const lang::Value& other) { return fulfills(one, other); });
    };
    const auto was_shown = [&](const lang::Value& other) {
      return std::ranges::any_of(before, [&](const lang::Value& one) { return fulfills(one, other); });
    };
    return after.size() <= before.size() && std::ranges::all_of(before, is_kept) &&
           std::ranges::all_of(after, was_shown);
  }
  if (kind == lang::TypeKind::kMap && !std::ranges::equal(approved.keys(), now.keys())) return false;
  const auto name_of = [](const auto& attribute) -> const std::string& { return attribute.name; };
  if (kind == lang::TypeKind::kObject &&
      !std::ranges::equal(approved.type().attributes(), now.type().attributes(), {}, name_of, name_of))
    return false;
  return std::ranges::equal(before, after, fulfills);
}

// Returns the first attribute that `now` changes in another way than `approved` showed, or an empty string.
std::string unapproved_attribute(const ResourceChange& approved, const ResourceChange& now) {
  if (!approved.after.has_content() || !now.after.has_content()) return {};
  const lang::Value shown = approved.after.without_marks_deep();
  const lang::Value before = now.before.without_marks_deep(), after = now.after.without_marks_deep();
  for (const auto& attribute : after.type().attributes()) {
    const lang::Value& value = after.attribute(attribute.name);
    if (before.has_content() && before.attribute(attribute.name).identical(value)) continue;
    const lang::Value* expected = shown.find_attribute(attribute.name);
    if (expected == nullptr || !fulfills(*expected, value)) return attribute.name;
    // The approved update left it alone, and this one would undo what somebody has changed since.
    if (approved.action == Action::kUpdate &&
        approved.before.attribute(attribute.name).without_marks_deep().identical(*expected))
      return attribute.name;
  }
  return {};
}

// A replacement can shrink to an update, when a value that was unknown turns out to be the old one.
bool covers(const ResourceChange& approved, const ResourceChange& now) {
  if (!now.details->importing_id.empty() && now.details->importing_id != approved.details->importing_id) return false;
  return now.action == Action::kNoOp || now.action == approved.action || is_replace(approved.action);
}

std::string unapproved_change(const Plan& approved, const Plan& now) {
  std::map<std::string, const ResourceChange*> shown;
  for (const ResourceChange& change : approved.changes) shown[approved.address_of(change) + change.deposed] = &change;
  for (const ResourceChange& change : now.changes) {
    if (change.action == Action::kRead || (change.action == Action::kNoOp && change.details->importing_id.empty()))
      continue;
    std::string address = now.address_of(change);
    // The first part of an approved replacement has deposed the old object.
    const auto replaced = shown.find(address);
    if (!change.deposed.empty() && replaced != shown.end() && is_replace(replaced->second->action) &&
        lang::text_of(replaced->second->before, "id") == lang::text_of(change.before, "id"))
      continue;
    const auto found = shown.find(address + change.deposed);
    if (found == shown.end() || !covers(*found->second, change)) return address;
    const std::string attribute = unapproved_attribute(*found->second, change);
    if (!attribute.empty()) return address.append(" (").append(attribute).append(")");
  }
  return {};
}

// A plan that only refreshes changes the state by its drift.
std::string unapproved_drift(const Plan& approved, const Plan& now) {
  const auto address_in = [](const Plan& plan, const Drift& drift) {
    return plan.resources[drift.resource].address.instance_text(drift.key);
  };
  std::set<std::pair<std::string, Action>> shown;
  for (const Drift& drift : approved.drift) shown.emplace(address_in(approved, drift), drift.action);
  for (const Drift& drift : now.drift) {
    if (!shown.contains({address_in(now, drift), drift.action})) return address_in(now, drift);
  }
  return {};
}

std::string unapproved_output(const Plan& approved, const Plan& now) {
  for (const auto& [name, output] : now.outputs) {
    if (output.action == Action::kNoOp) continue;
    const auto shown = approved.outputs.find(name);
    if (shown == approved.outputs.end() ||
        !fulfills(shown->second.after.without_marks_deep(), output.after.without_marks_deep()))
      return "output." + name;
  }
  return {};
}

}  // namespace

std::string unapproved(const Plan& approved, const Plan& now) {
  std::string found =
      now.mode == Mode::kRefreshOnly ? unapproved_drift(approved, now) : unapproved_change(approved, now);
  return found.empty() ? unapproved_output(approved, now) : found;
}

}  // namespace terrace::plan
