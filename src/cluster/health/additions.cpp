#include "cluster/health/additions.h"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "aws/provider/advice.h"
#include "aws/types/ec2/protocols.h"
#include "base/json_fields.h"
#include "base/text.h"
#include "cluster/aws_cli.h"
#include "cluster/state_values.h"
#include "state/address.h"

namespace terrace::cluster {

namespace {

// Returns the first of these members that has a text.
std::string first_text_at(const nlohmann::json& object, std::initializer_list<const char*> keys) {
  for (const char* key : keys) {
    if (std::string text = text_at(object, key); !text.empty()) return text;
  }
  return {};
}

int64_t port_at(const nlohmann::json& object, const char* key) {
  return object.contains(key) && object[key].is_number() ? object[key].get<int64_t>() : -1;
}

// Returns "tcp port 22", "udp ports 10-20", "icmp type 8" or "all traffic". Equal traffic has equal texts.
std::string traffic_text(const std::string& written_protocol, int64_t from, int64_t to) {
  const std::string protocol = aws::types::protocol_name(written_protocol);
  if (protocol == "-1") return "all traffic";
  if (protocol.starts_with("icmp"))
    return protocol + (from < 0 ? "" : fmt::format(" type {}", from)) + (to < 0 ? "" : fmt::format(" code {}", to));
  if (protocol != "tcp" && protocol != "udp") return "protocol " + aws::types::protocol_number(protocol);
  return from == to ? fmt::format("{} port {}", protocol, from) : fmt::format("{} ports {}-{}", protocol, from, to);
}

// The rules, routes, associations and policies that some state has.
class ManagedParts {
 public:
  void add(const state::State& state) {
    for (std::string& id : ids_of(state)) ids_.insert(std::move(id));
    for (const auto& [address, rule] : objects_of_type(state, "aws_security_group_rule")) add_rule(rule);
    for (const auto& [address, route] : objects_of_type(state, "aws_route"))
      parts_.insert({text_at(route, "route_table_id"), "route",
                     first_text_at(route, {"destination_cidr_block", "destination_ipv6_cidr_block",
                                           "destination_prefix_list_id"})});
    for (const auto& [address, each] : objects_of_type(state, "aws_route_table_association"))
      parts_.insert({text_at(each, "route_table_id"), "association", first_text_at(each, {"subnet_id", "gateway_id"})});
    for (const auto& [address, each] : objects_of_type(state, "aws_vpc_endpoint_route_table_association"))
      parts_.insert({text_at(each, "route_table_id"), "endpoint", text_at(each, "vpc_endpoint_id")});
    for (const auto& [address, each] : objects_of_type(state, "aws_iam_role_policy"))
      parts_.insert({text_at(each, "role"), "inline_policy", text_at(each, "name")});
    for (const auto& [address, each] : objects_of_type(state, "aws_iam_role_policy_attachment"))
      parts_.insert({text_at(each, "role"), "attached_policy", text_at(each, "policy_arn")});
    for (const auto& [address, each] : objects_of_type(state, "aws_iam_policy_attachment")) {
      for (const nlohmann::json& role : list_at(each, "roles")) {
        if (role.is_string()) parts_.insert({role.get<std::string>(), "attached_policy", text_at(each, "policy_arn")});
      }
    }
  }

  bool has_id(const std::string& id) const { return !id.empty() && ids_.contains(id); }
  bool has(const std::string& object, const std::string& kind, const std::string& part) const {
    return parts_.contains({object, kind, part});
  }

 private:
  // One aws_security_group_rule is a rule in AWS for each of its sources, and the state lacks their IDs.
  void add_rule(const nlohmann::json& rule) {
    const std::string group = text_at(rule, "security_group_id");
    const std::string other = text_at(rule, "source_security_group_id");
    std::vector<std::string> peers = {flag_at(rule, "self") ? group : other.substr(other.find('/') + 1)};
    for (const char* list : {"cidr_blocks", "ipv6_cidr_blocks", "prefix_list_ids"}) {
      for (const nlohmann::json& peer : list_at(rule, list)) {
        if (peer.is_string()) peers.push_back(peer.get<std::string>());
      }
    }
    const std::string traffic =
        traffic_text(text_at(rule, "protocol"), port_at(rule, "from_port"), port_at(rule, "to_port"));
    for (const std::string& peer : peers) parts_.insert({group, text_at(rule, "type"), traffic + " " + peer});
  }

  std::set<std::string> ids_;
  std::set<std::tuple<std::string, std::string, std::string>> parts_;  // object, kind and part
};

// A security group, route table or role of the cluster.
struct CheckedObject {
  Addition about;  // has the members that describe the object
  std::string region;
  const config::Resource* block = nullptr;  // null if the configuration no longer has it

  // Returns whether the object's own block lists these parts. The plan then shows additions as drift.
  bool lists(const std::string& argument) const {
    if (block == nullptr) return false;
    const hcl::BodyContent content =
        block->body->partial_content({{{argument, false}}, {{argument, {}}, {"dynamic", {"name"}}}}).value;
    return !content.attributes.empty() || std::ranges::any_of(content.blocks, [&](const hcl::Block& each) {
      return each.type == argument || each.labels.front() == argument;
    });
  }
};

const config::Resource* block_of_object(const config::Module* module, state::ResourceAddress address) {
  for (const state::ModuleStep& step : state::module_steps(std::exchange(address.module, {}))) {
    const auto call = module->calls.find(step.name);
    if (call == module->calls.end() || call->second.module == nullptr) return nullptr;
    module = call->second.module;
  }
  const auto found = module->resources.find(address.text());
  return found == module->resources.end() ? nullptr : &found->second;
}

class AdditionFinder {
 public:
  AdditionFinder(aws::Backend& backend, const std::vector<StackObjects>& stacks, std::string profile)
      : backend_(backend), profile_(std::move(profile)) {
    for (const StackObjects& stack : stacks) {
      managed_.add(*stack.state);
      if (stack.root != nullptr) add_objects(stack);
    }
  }

  Task<Additions> run() {
    const std::vector<nlohmann::json> rules = co_await describe(groups_, kRules);
    for (const nlohmann::json& rule : rules) {
      if (const auto group = groups_.find(text_at(rule, "GroupId")); group != groups_.end())
        check_rule(group->second, rule);
    }
    const std::vector<nlohmann::json> tables = co_await describe(tables_, kTables);
    for (const nlohmann::json& each : tables) {
      const auto table = tables_.find(text_at(each, "RouteTableId"));
      if (table == tables_.end()) continue;
      for (const nlohmann::json& route : list_at(each, "Routes")) check_route(table->second, route);
      for (const nlohmann::json& link : list_at(each, "Associations")) check_association(table->second, link);
    }
    TaskGroup reads(backend_.loop());
    for (const auto& [name, role] : roles_) {
      reads.add(check_policies(role, true));
      reads.add(check_policies(role, false));
    }
    co_await reads.join();
    std::ranges::sort(result_.found, {}, [](const Addition& each) { return std::tie(each.stack, each.id, each.text); });
    co_return std::move(result_);
  }

 private:
  using Objects = std::map<std::string, CheckedObject>;  // by ID
  struct Listing {
    const char* what;
    const char* operation;
    const char* filter;
    const char* list;
  };
  static constexpr Listing kRules = {"The security groups", "DescribeSecurityGroupRules", "group-id",
                                     "SecurityGroupRules"};
  static constexpr Listing kTables = {"The route tables", "DescribeRouteTables", "route-table-id", "RouteTables"};

  void add_objects(const StackObjects& stack) {
    for (const auto& [address, resource] : stack.state->resources) {
      const bool is_group = address.type == "aws_security_group" || address.type == "aws_default_security_group";
      const bool is_table = address.type == "aws_route_table" || address.type == "aws_default_route_table";
      if (address.mode != state::Mode::kManaged || (!is_group && !is_table && address.type != "aws_iam_role")) continue;
      for (const auto& [key, instance] : resource.instances) {
        if (!instance.current) continue;
        const nlohmann::json attributes = checked_json(instance.current->attributes);
        // The cluster's credentials do not reach an object that another provider block made in another account.
        const std::vector<std::string> arn = split(text_at(attributes, "arn"), ':');
        if (arn.size() > 4 && arn[4] != backend_.account_id) continue;
        const std::string id = text_at(attributes, "id");
        const std::string name =
            is_table ? text_at(object_at(attributes, "tags"), "Name") : text_at(attributes, "name");
        const std::string region = text_at(attributes, "region");
        CheckedObject& object = (is_group ? groups_ : is_table ? tables_ : roles_)[id];
        object.about.stack = stack.name;
        object.about.address = address.instance_text(key);
        object.about.id = id;
        object.about.object = fmt::format("the {} {}",
                                          is_group   ? "security group"
                                          : is_table ? "route table"
                                                     : "role",
                                          name.empty() || name == id ? id : fmt::format("{} ({})", name, id));
        object.region = region.empty() ? backend_.region() : region;
        object.block = block_of_object(stack.root, address);
      }
    }
  }

  Task<std::vector<nlohmann::json>> describe(const Objects& objects, const Listing& listing) {
    std::map<std::string, std::vector<std::string>> ids_by_region;
    for (const auto& [id, object] : objects) ids_by_region[object.region].push_back(id);
    std::vector<nlohmann::json> items;
    for (const auto& [region, ids] : ids_by_region) {
      nlohmann::json params = nlohmann::json::object();
      params["Filters"][0]["Name"] = listing.filter;
      params["Filters"][0]["Values"] = ids;
      aws::CallOptions options;
      options.region = region;
      const aws::ApiResult response =
          co_await backend_.client().call_all("ec2", listing.operation, std::move(params), std::move(options));
      if (!response) {
        add_unchecked(listing.what, response.error());
        continue;
      }
      for (const nlohmann::json& item : list_at(*response, listing.list)) items.push_back(item);
    }
    co_return items;
  }

  void check_rule(const CheckedObject& group, const nlohmann::json& rule) {
    const bool is_egress = flag_at(rule, "IsEgress");
    const std::string direction = is_egress ? "egress" : "ingress";
    const std::string id = text_at(rule, "SecurityGroupRuleId");
    const std::string traffic =
        traffic_text(text_at(rule, "IpProtocol"), port_at(rule, "FromPort"), port_at(rule, "ToPort"));
    std::string peer = first_text_at(rule, {"CidrIpv4", "CidrIpv6", "PrefixListId"});
    if (peer.empty()) peer = text_at(object_at(rule, "ReferencedGroupInfo"), "GroupId");
    if (managed_.has_id(id) || managed_.has(group.about.id, direction, traffic + " " + peer) || group.lists(direction))
      return;
    add(group, direction + "_rule",
        fmt::format("an {} rule for {} {} {}", direction, traffic, is_egress ? "to" : "from", peer),
        "ec2 revoke-security-group-" + direction,
        aws_option("group-id", group.about.id) + aws_option("security-group-rule-ids", id));
  }

  void check_route(const CheckedObject& table, const nlohmann::json& route) {
    const std::string& id = table.about.id;
    const std::string origin = text_at(route, "Origin");
    const std::string target =
        first_text_at(route, {"GatewayId", "NatGatewayId", "TransitGatewayId", "VpcPeeringConnectionId", "InstanceId",
                              "NetworkInterfaceId", "EgressOnlyInternetGatewayId", "CarrierGatewayId", "LocalGatewayId",
                              "CoreNetworkArn", "OdbNetworkArn", "IpAddress"});
    // AWS adds local and propagated routes itself.
    if (target == "local" || (!origin.empty() && origin != "CreateRoute")) return;
    const std::string destination =
        first_text_at(route, {"DestinationCidrBlock", "DestinationIpv6CidrBlock", "DestinationPrefixListId"});
    const std::string text = fmt::format("a route to {} through {}", destination, target);
    const bool is_list = destination.starts_with("pl-");
    if (is_list && target.starts_with("vpce-")) {
      if (!managed_.has_id(target) && !managed_.has(id, "endpoint", target))
        add(table, "route", text, "ec2 modify-vpc-endpoint",
            aws_option("vpc-endpoint-id", target) + aws_option("remove-route-table-ids", id));
      return;
    }
    if (managed_.has(id, "route", destination) || table.lists("route")) return;
    const char* option = is_list                                      ? "destination-prefix-list-id"
                         : destination.find(':') != std::string::npos ? "destination-ipv6-cidr-block"
                                                                      : "destination-cidr-block";
    add(table, "route", text, "ec2 delete-route", aws_option("route-table-id", id) + aws_option(option, destination));
  }

  void check_association(const CheckedObject& table, const nlohmann::json& association) {
    const std::string user = first_text_at(association, {"SubnetId", "GatewayId"});
    const std::string state = text_at(object_at(association, "AssociationState"), "State");
    if (user.empty() || state.starts_with("disassociat") || managed_.has(table.about.id, "association", user)) return;
    add(table, "association", "an association with " + user, "ec2 disassociate-route-table",
        aws_option("association-id", text_at(association, "RouteTableAssociationId")));
  }

  Task<void> check_policies(const CheckedObject& role, bool is_inline) {
    if (role.lists(is_inline ? "inline_policy" : "managed_policy_arns")) co_return;
    const std::string& name = role.about.id;
    nlohmann::json params = nlohmann::json::object();
    params["RoleName"] = name;
    std::string operation = is_inline ? "ListRolePolicies" : "ListAttachedRolePolicies";
    const aws::ApiResult response = co_await backend_.client().call_all("iam", std::move(operation), std::move(params));
    // The plan reports a role that is gone.
    if (!response && response.error().code != "NoSuchEntity") add_unchecked("The roles", response.error());
    if (!response) co_return;
    for (const nlohmann::json& each : list_at(*response, "PolicyNames")) {
      const std::string policy = each.is_string() ? each.get<std::string>() : "";
      if (!managed_.has(name, "inline_policy", policy))
        add(role, "inline_policy", "the inline policy " + policy, "iam delete-role-policy",
            aws_option("role-name", name) + aws_option("policy-name", policy));
    }
    for (const nlohmann::json& each : list_at(*response, "AttachedPolicies")) {
      const std::string policy = text_at(each, "PolicyArn");
      if (!managed_.has(name, "attached_policy", policy))
        add(role, "attached_policy", "the attached policy " + policy, "iam detach-role-policy",
            aws_option("role-name", name) + aws_option("policy-arn", policy));
    }
  }

  void add(const CheckedObject& object, std::string kind, std::string text, const std::string& operation,
           const std::string& options) {
    Addition& addition = result_.found.emplace_back(object.about);
    addition.kind = std::move(kind);
    addition.text = std::move(text);
    addition.command = aws_command(operation, object.region, profile_) + options;
  }

  void add_unchecked(const char* what, const aws::ApiError& error) {
    if (std::ranges::count(result_.unchecked, what, &Additions::Unchecked::what) == 0)
      result_.unchecked.push_back({what, aws::with_advice(error), error.status == 401 || error.status == 403});
  }

  aws::Backend& backend_;
  std::string profile_;
  ManagedParts managed_;
  Objects groups_, tables_, roles_;
  Additions result_;
};

}  // namespace

Task<Additions> find_additions(aws::Backend& backend, std::vector<StackObjects> stacks, std::string profile) {
  AdditionFinder finder(backend, stacks, std::move(profile));
  co_return co_await finder.run();
}

}  // namespace terrace::cluster
