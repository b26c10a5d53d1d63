// The objects that a running node needs. A node keeps them from its launch, whatever its launch template says now.
#include <algorithm>
#include <array>
#include <set>
#include <string_view>
#include <tuple>

#include <fmt/format.h>

#include "base/json_fields.h"
#include "cluster/edits/uses.h"

namespace terrace::cluster {

namespace {

constexpr std::array<std::string_view, 6> kHeldTypes = {
    "aws_vpc", "aws_subnet", "aws_security_group", "aws_iam_instance_profile", "aws_iam_role", "aws_s3_bucket"};
constexpr std::array<std::string_view, 6> kRoutingTypes = {
    "aws_route_table_association", "aws_route_table", "aws_route",
    "aws_internet_gateway",        "aws_nat_gateway", "aws_eip"};

using Side = nlohmann::json StackObject::*;  // `before` or `after`

// The objects of all stacks, for lookups by attribute.
class Inventory {
 public:
  explicit Inventory(const std::vector<StackObject>& objects) {
    for (const StackObject& object : objects) by_type_[object.resource.type].push_back(&object);
  }

  std::vector<const StackObject*> find(const std::string& type, const char* attribute, const std::string& value,
                                       Side side = &StackObject::before) const {
    std::vector<const StackObject*> found;
    for (const StackObject* object : of_type(type)) {
      if (!value.empty() && text_at(object->*side, attribute) == value) found.push_back(object);
    }
    return found;
  }

  std::vector<const StackObject*> of_type(const std::string& type) const {
    return by_type_.contains(type) ? by_type_.at(type) : std::vector<const StackObject*>();
  }

 private:
  std::map<std::string, std::vector<const StackObject*>> by_type_;
};

// The objects between a subnet and the internet.
struct Egress {
  std::vector<const StackObject*> objects;
  bool works = false;  // also true if it leads to an object that the plan creates

  void add(const std::vector<const StackObject*>& more) { objects.insert(objects.end(), more.begin(), more.end()); }
};

// Follows the default route of `subnet`. An internet gateway serves only senders with a public address.
void follow_route(const Inventory& inventory, Side side, const std::string& subnet, bool has_public_address,
                  Egress& egress) {
  const auto associations = inventory.find("aws_route_table_association", "subnet_id", subnet, side);
  egress.add(associations);
  if (associations.empty()) return;
  const std::string table = text_at(associations.front()->*side, "route_table_id");
  egress.works = table.empty();
  egress.add(inventory.find("aws_route_table", "id", table));
  for (const StackObject* route : inventory.find("aws_route", "route_table_id", table, side)) {
    if (text_at(route->*side, "destination_cidr_block") != "0.0.0.0/0") continue;
    if (std::ranges::count(egress.objects, route) > 0) return;  // a NAT gateway behind itself
    egress.objects.push_back(route);
    const std::string gateway = text_at(route->*side, "gateway_id");
    egress.add(inventory.find("aws_internet_gateway", "id", gateway));
    egress.works = !gateway.starts_with("igw-") || has_public_address;
    for (const StackObject* nat : inventory.find("aws_nat_gateway", "id", text_at(route->*side, "nat_gateway_id"))) {
      egress.objects.push_back(nat);
      egress.add(inventory.find("aws_eip", "id", text_at(nat->before, "allocation_id")));
      egress.works = false;
      follow_route(inventory, side, text_at(nat->before, "subnet_id"), true, egress);
    }
  }
}

class NodeUses {
 public:
  explicit NodeUses(const std::vector<StackObject>& objects) : inventory_(objects) {}

  void add(const Group& group, const Node& node) {
    const auto groups = inventory_.find("aws_autoscaling_group", "id", group.name);
    group_ = groups.empty() ? nullptr : groups.front();
    node_ = fmt::format("node {} of {}", node.id, group.role);
    hold(inventory_.find("aws_vpc", "id", node.vpc_id), "runs in it");
    hold(inventory_.find("aws_subnet", "id", node.subnet_id), "runs in it");
    for (const std::string& id : node.security_group_ids)
      hold(inventory_.find("aws_security_group", "id", id), "is a member");
    const auto profiles = inventory_.find("aws_iam_instance_profile", "arn", node.instance_profile_arn);
    hold(profiles, "gets its credentials from it");
    for (const StackObject* profile : profiles)
      hold(inventory_.find("aws_iam_role", "id", text_at(profile->before, "role")), "gets its credentials from it");
    for (const StackObject* file : inventory_.of_type("aws_s3_object")) {
      if (group_ != nullptr && file->stack == group_->stack)
        hold(inventory_.find("aws_s3_bucket", "id", text_at(file->before, "bucket")), "reads its configuration there");
    }
    add_route(node);
  }

  std::vector<Use> uses;

 private:
  void add_route(const Node& node) {
    Egress before;
    Egress after;
    follow_route(inventory_, &StackObject::before, node.subnet_id, !node.public_address.empty(), before);
    follow_route(inventory_, &StackObject::after, node.subnet_id, !node.public_address.empty(), after);
    const bool is_lost = before.works && !after.works;
    for (const StackObject* object : before.objects) {
      const bool is_rerouted = is_lost && object->resource.type != "aws_route_table" && reroutes(*object);
      if (!object->is_removed() && !is_rerouted) continue;
      record(*object,
             node.public_address.empty() ? "has no public address, and reaches the internet through it"
                                         : "reaches the internet through it",
             is_lost || is_still_needed(*object, after) ? Use::End::kNever : Use::End::kUpdate);
    }
  }

  // A subnet has one association, and a table one default route: a successor cannot exist next to the old one.
  static bool is_still_needed(const StackObject& object, const Egress& after) {
    if (object.resource.type == "aws_route_table_association") return true;
    return std::ranges::any_of(after.objects, [&](const StackObject* kept) {
      if (object.resource.type != "aws_route") return kept == &object;
      return text_at(kept->after, "route_table_id") == text_at(object.before, "route_table_id");
    });
  }

  static bool reroutes(const StackObject& object) {
    return std::ranges::any_of(std::array{"route_table_id", "gateway_id", "nat_gateway_id"}, [&](const char* target) {
      return text_at(object.before, target) != text_at(object.after, target);
    });
  }

  void hold(const std::vector<const StackObject*>& objects, const char* how) {
    for (const StackObject* object : objects) {
      if (object->is_removed()) record(*object, how, Use::End::kNever);
    }
  }

  // One node stands for all nodes of its group that use the object in the same way.
  void record(const StackObject& object, const char* how, Use::End end) {
    if (group_ != nullptr && group_->is_removed()) {
      // The stack's own graph orders its objects, and an update needs no order.
      if (group_->stack == object.stack || !object.is_removed()) return;
      end = Use::End::kRemoval;
    }
    if (recorded_.emplace(&object, group_, end).second) uses.push_back({&object, group_, node_ + " " + how, end});
  }

  Inventory inventory_;
  const StackObject* group_ = nullptr;  // of the current node
  std::string node_;
  std::set<std::tuple<const StackObject*, const StackObject*, Use::End>> recorded_;
};

}  // namespace

std::vector<Use> uses_by_nodes(const std::vector<StackObject>& objects, const std::vector<Group>& groups) {
  NodeUses found(objects);
  for (const Group& group : groups) {
    for (const Node& node : group.nodes) {
      if (node.state != "terminated" && node.state != "shutting-down") found.add(group, node);
    }
  }
  return std::move(found.uses);
}

bool may_concern_nodes(const plan::Plan& plan, const plan::ResourceChange& change) {
  const std::string& type = plan.resource_of(change).address.type;
  if (change.action == plan::Action::kUpdate) return type == "aws_route_table_association" || type == "aws_route";
  return removes(change) && (std::ranges::count(kHeldTypes, type) > 0 || std::ranges::count(kRoutingTypes, type) > 0);
}

}  // namespace terrace::cluster
