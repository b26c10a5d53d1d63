#include "cluster/edits/uses.h"

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "state/value_json.h"

namespace terrace::cluster {

namespace {

// AWS fills these attributes with whatever other resources have attached to the object.
constexpr std::array<std::string_view, 7> kMirroredAttributes = {
    "egress", "ingress", "instances", "managed_policy_arns", "route", "target_group_arns", "traffic_source"};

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

// Returns the strings that can refer to other objects, by attribute. `attributes` is one side of `user`.
std::map<std::string, std::set<std::string>> references_in(const StackObject& user, const nlohmann::json& attributes) {
  std::map<std::string, std::set<std::string>> references;
  if (!attributes.is_object()) return references;
  for (const auto& [name, value] : attributes.items()) {
    if (name == "tags" || name == "tags_all" || name == "tag" || name == "id" || name == "name") continue;
    const bool is_unchanged =
        user.after.is_object() && user.before.value(name, nlohmann::json()) == user.after.value(name, nlohmann::json());
    if (is_unchanged && std::ranges::count(kMirroredAttributes, name) > 0) continue;
    add_strings(value, references[name]);
  }
  return references;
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

// Finds the removed objects that a string in an attribute refers to.
class RemovedObjects {
 public:
  RemovedObjects(const std::vector<StackObject>& objects, const stacks::StackGraph& stacks) : stacks_(stacks) {
    for (const StackObject& object : objects) {
      if (!object.resource.type.starts_with("aws_")) continue;
      for (const std::string& identifier : identifiers_of(object)) {
        types_[identifier].insert(object.resource.type);
        if (object.is_removed() && !identifier.empty()) removed_.emplace(identifier, &object);
      }
    }
  }

  // Leaves out the objects of the user's own stack, whose graph orders them.
  std::vector<const StackObject*> find(const StackObject& user, const std::string& attribute,
                                       const std::string& reference) const {
    std::vector<const StackObject*> found;
    const auto [first, last] = removed_.equal_range(reference);
    for (auto each = first; each != last; ++each) {
      const StackObject& object = *each->second;
      if (object.stack == user.stack) continue;
      if (is_unique_id(reference) || is_its_name(object, user, attribute, reference)) found.push_back(&object);
    }
    return found;
  }

 private:
  // A name counts in the stacks that depend on the object's stack. Where several types share it, as a role, its profile
  // and its group do, the attribute must have a word of the type: "key_name" refers to an aws_key_pair.
  bool is_its_name(const StackObject& object, const StackObject& user, const std::string& attribute,
                   const std::string& name) const {
    if (std::ranges::count(stacks_.select({user.stack}, false, false).value, object.stack) == 0) return false;
    if (types_.at(name).size() == 1) return true;
    return std::ranges::any_of(split(object.resource.type, '_'), [&](const std::string& word) {
      return word != "iam" && std::ranges::count(split(attribute, '_'), word) > 0;
    });
  }

  const stacks::StackGraph& stacks_;
  std::multimap<std::string, const StackObject*> removed_;  // by identifier
  std::map<std::string, std::set<std::string>> types_;      // of all objects, by identifier
};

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

// ACM renews a certificate with a record in the zone of each of its names, until a successor has replaced it.
void add_certificate_uses(const std::vector<StackObject>& objects, const StackObject& certificate,
                          std::vector<Use>& uses) {
  if (!certificate.is_removed()) return;
  for (const StackObject& zone : objects) {
    if (zone.resource.type != "aws_route53_zone" || !zone.is_removed() || zone.stack == certificate.stack) continue;
    if (text_at(zone.before, "name") == text_at(certificate.before, "domain_name"))
      uses.push_back({&zone, &certificate, "a certificate is renewed with it", Use::End::kRemoval});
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
  const RemovedObjects removed(objects, stacks);
  std::vector<Use> uses;
  for (const StackObject& user : objects) {
    if (!user.resource.type.starts_with("aws_") || !user.before.is_object()) continue;
    if (user.resource.type == "aws_db_instance") add_database_uses(objects, user, uses);
    if (user.resource.type == "aws_acm_certificate") add_certificate_uses(objects, user, uses);
    auto afterwards = references_in(user, user.after);
    for (const auto& [attribute, references] : references_in(user, user.before)) {
      for (const std::string& reference : references) {
        for (const StackObject* object : removed.find(user, attribute, reference)) {
          uses.push_back({object, &user, fmt::format("{} of the stack {} uses it", user.address, user.stack),
                          end_of_use(user, afterwards[attribute].contains(reference))});
        }
      }
    }
  }
  return uses;
}

}  // namespace terrace::cluster
