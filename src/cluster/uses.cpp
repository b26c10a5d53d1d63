#include "cluster/uses.h"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "state/value_json.h"

namespace terrace::cluster {

namespace {

// AWS fills these attributes with whatever other resources have attached to the object.
constexpr std::array<std::string_view, 6> kMirroredAttributes = {"egress", "ingress",        "instances",
                                                                 "route",  "traffic_source", "managed_policy_arns"};

nlohmann::json attributes_json(const lang::Value& value) {
  return value.has_content() ? checked_json(state::encode_value(value, value.type())) : nlohmann::json();
}

void add_unplanned(const std::string& stack, const state::State& state, const std::set<std::string>& planned,
                   std::vector<StackObject>& objects) {
  for (const auto& [resource, stored] : state.resources) {
    if (resource.mode != state::Mode::kManaged) continue;
    for (const auto& [key, instance] : stored.instances) {
      const std::string address = resource.instance_text(key);
      if (!instance.current || planned.contains(address)) continue;
      const nlohmann::json attributes = checked_json(instance.current->attributes);
      objects.push_back({stack, resource, address, nullptr, attributes, attributes});
    }
  }
}

void add_strings(const nlohmann::json& value, std::set<std::string>& strings) {
  if (value.is_string()) strings.insert(value.get<std::string>());
  if (!value.is_structured()) return;
  for (const nlohmann::json& part : value) add_strings(part, strings);
}

// Returns the strings in `attributes`, one side of `user`, that can refer to other objects.
std::set<std::string> references_in(const StackObject& user, const nlohmann::json& attributes) {
  std::set<std::string> strings;
  if (!attributes.is_object()) return strings;
  for (const auto& [name, value] : attributes.items()) {
    if (name == "tags" || name == "tags_all" || name == "tag" || name == "id" || name == "name") continue;
    const bool is_unchanged =
        user.after.is_object() && user.before.value(name, nlohmann::json()) == user.after.value(name, nlohmann::json());
    if (is_unchanged && std::ranges::count(kMirroredAttributes, name) > 0) continue;
    add_strings(value, strings);
  }
  return strings;
}

// Returns whether AWS generated `id`, so that no other object has it: "subnet-0a1b2c3d", or an ARN.
bool is_unique_id(const std::string& id) {
  constexpr std::size_t kShortestSuffix = 8;
  const std::size_t dash = id.find('-');
  return id.starts_with("arn:") || (dash != std::string::npos && id.size() - dash > kShortestSuffix &&
                                    id.find_first_not_of("0123456789abcdef", dash + 1) == std::string::npos);
}

// Returns the strings by which others refer to `object`. A setting of another object, such as a bucket's versioning,
// has that object's ID and no ARN, and nothing refers to it.
std::vector<std::string> identifiers_of(const StackObject& object) {
  const std::string id = text_at(object.before, "id");
  const std::string arn = text_at(object.before, "arn");
  if (!arn.empty()) return {id, arn};
  if (std::ranges::count(object.before, nlohmann::json(id)) == 1) return {id};
  return {};
}

bool depends_on(const stacks::StackGraph& stacks, const std::string& stack, const std::string& other) {
  return std::ranges::count(stacks.select({stack}, false, false).value, other) > 0;
}

Use::End end_of_use(const StackObject& user, bool refers_afterwards) {
  if (user.change == nullptr) return Use::End::kNotPlanned;
  if (user.is_removed()) return Use::End::kRemoval;
  return refers_afterwards ? Use::End::kNever : Use::End::kUpdate;
}

// A database stays in the zone where it was created. The zone of a standby is not known.
void add_database_uses(const std::vector<StackObject>& objects, const StackObject& database, std::vector<Use>& uses) {
  std::set<std::string> subnets;
  for (const StackObject& group : objects) {
    if (group.resource.type == "aws_db_subnet_group" &&
        text_at(group.before, "id") == text_at(database.before, "db_subnet_group_name"))
      add_strings(list_at(group.before, "subnet_ids"), subnets);
  }
  for (const StackObject& subnet : objects) {
    if (subnet.resource.type != "aws_subnet" || !subnet.is_removed()) continue;
    if (!subnets.contains(text_at(subnet.before, "id"))) continue;
    const bool is_its_zone =
        text_at(subnet.before, "availability_zone") == text_at(database.before, "availability_zone");
    if (!is_its_zone && !flag_at(database.before, "multi_az")) continue;
    uses.push_back({&subnet, &database,
                    fmt::format("the database {} {} in it", text_at(database.before, "identifier"),
                                is_its_zone ? "runs" : "may have its standby"),
                    database.is_removed() ? Use::End::kRemoval : Use::End::kNever});
  }
}

}  // namespace

bool removes(const plan::ResourceChange& change) {
  return change.action == plan::Action::kDelete || change.action == plan::Action::kDeleteThenCreate ||
         change.action == plan::Action::kCreateThenDelete;
}

bool StackObject::is_removed() const {
  return change != nullptr && removes(*change);
}

std::vector<StackObject> stack_objects(const Plans& plans, const std::map<std::string, const state::State*>& others) {
  std::vector<StackObject> objects;
  for (const auto& [stack, plan] : plans) {
    std::set<std::string> planned;
    for (const plan::ResourceChange& change : plan->changes) {
      const state::ResourceAddress& resource = plan->resource_of(change).address;
      if (resource.mode != state::Mode::kManaged) continue;
      const bool is_forgotten = change.action == plan::Action::kForget;
      objects.push_back({stack, resource, plan->address_of(change), &change, attributes_json(change.before),
                         attributes_json(is_forgotten ? change.before : change.after)});
      planned.insert(objects.back().address);
    }
    add_unplanned(stack, plan->prior_state, planned, objects);
  }
  for (const auto& [stack, state] : others) add_unplanned(stack, *state, {}, objects);
  return objects;
}

std::vector<Use> uses_by_objects(const std::vector<StackObject>& objects, const stacks::StackGraph& stacks) {
  std::multimap<std::string, const StackObject*> removed;
  for (const StackObject& object : objects) {
    if (!object.is_removed() || !object.resource.type.starts_with("aws_")) continue;
    for (const std::string& identifier : identifiers_of(object)) {
      if (!identifier.empty()) removed.emplace(identifier, &object);
    }
  }
  std::vector<Use> uses;
  for (const StackObject& user : objects) {
    if (!user.resource.type.starts_with("aws_")) continue;
    if (user.resource.type == "aws_db_instance") add_database_uses(objects, user, uses);
    const std::set<std::string> afterwards = references_in(user, user.after);
    for (const std::string& reference : references_in(user, user.before)) {
      const auto [first, last] = removed.equal_range(reference);
      for (auto found = first; found != last; ++found) {
        const StackObject& object = *found->second;
        if (object.stack == user.stack) continue;  // the stack's own graph orders these
        if (!is_unique_id(reference) && !depends_on(stacks, user.stack, object.stack)) continue;
        uses.push_back({&object, &user, fmt::format("{} of the stack {} uses it", user.address, user.stack),
                        end_of_use(user, afterwards.contains(reference))});
      }
    }
  }
  return uses;
}

}  // namespace terrace::cluster
