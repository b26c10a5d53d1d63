// aws_network_acl, and aws_default_network_acl: the one that a VPC is born with, which is adopted as it is and never
// deleted.
#include "aws/types/ec2/network_acl.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>

#include <fmt/format.h>

#include "aws/provider/table.h"
#include "aws/types/ec2/protocols.h"
#include "aws/types/found.h"
#include "aws/types/together.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::aws::types {

const Kind kNetworkAcls{"ec2", "DescribeNetworkAcls", "", "NetworkAclIds", "NetworkAcls", "NetworkAclId"};

namespace {

constexpr const char* kAclTable = R"(
  arn string c api=-
  egress set(object({action=string,cidr_block=string,from_port=number,icmp_code=number,icmp_type=number,ipv6_cidr_block=string,protocol=string,rule_no=number,to_port=number})) oc api=-
  rules egress {
    action is=acl_action
    cidr_block is=network4|empty
    from_port range=0..65535
    ipv6_cidr_block is=network6|empty
    protocol is=acl_protocol
    rule_no range=1..32766
    to_port range=0..65535
  }
  id string oc api=-
  ingress set(object({action=string,cidr_block=string,from_port=number,icmp_code=number,icmp_type=number,ipv6_cidr_block=string,protocol=string,rule_no=number,to_port=number})) oc api=-
  rules ingress {
    action is=acl_action
    cidr_block is=network4|empty
    from_port range=0..65535
    ipv6_cidr_block is=network6|empty
    protocol is=acl_protocol
    rule_no range=1..32766
    to_port range=0..65535
  }
  owner_id string c
  region string oc new api=-
  subnet_ids set(string) oc api=-
  include tags
  vpc_id string r new
)";

constexpr const char* kDefaultAclTable = R"(
  arn string c api=-
  default_network_acl_id string r new api=-
  id string oc api=-
  owner_id string c
  region string oc new api=-
  subnet_ids set(string) o api=- zero
  include tags
  vpc_id string c
  block egress set api=- {
    action string r is=acl_action
    cidr_block string o is=network4
    from_port number r range=0..65535
    icmp_code number o
    icmp_type number o
    ipv6_cidr_block string o is=network6
    protocol string r is=acl_protocol
    rule_no number r range=1..32766
    to_port number r range=0..65535
  }
  block ingress set api=- {
    action string r is=acl_action
    cidr_block string o is=network4
    from_port number r range=0..65535
    icmp_code number o
    icmp_type number o
    ipv6_cidr_block string o is=network6
    protocol string r is=acl_protocol
    rule_no number r range=1..32766
    to_port number r range=0..65535
  }
)";

constexpr std::pair<const char*, bool> kDirections[] = {{"ingress", false}, {"egress", true}};
// Rules from this number on are AWS's own: they deny what no other rule allows.
constexpr int kFirstOwnRule = 32767;

Json range_of(const char* first, Json from, const char* second, Json to) {
  Json range = one_member(first, from.is_null() ? Json(0) : std::move(from));
  range[second] = to.is_null() ? Json(0) : std::move(to);
  return range;
}

}  // namespace

Json acl_entry(const Json& rule, bool egress) {
  Json entry = one_member("RuleNumber", rule["rule_no"]);
  std::string action = ascii_lower(text_at(rule, "action")), protocol = protocol_number(text_at(rule, "protocol"));
  entry["Egress"] = egress;
  entry["RuleAction"] = action;
  entry["Protocol"] = protocol;
  if (!text_at(rule, "cidr_block").empty()) entry["CidrBlock"] = rule["cidr_block"];
  if (!text_at(rule, "ipv6_cidr_block").empty()) entry["Ipv6CidrBlock"] = rule["ipv6_cidr_block"];
  if (protocol == "1" || protocol == "58")
    entry["IcmpTypeCode"] = range_of("Type", rule.value("icmp_type", Json()), "Code", rule.value("icmp_code", Json()));
  if (protocol == "6" || protocol == "17")
    entry["PortRange"] = range_of("From", rule.value("from_port", Json()), "To", rule.value("to_port", Json()));
  return entry;
}

Json acl_rule(const Json& entry) {
  Json rule = one_member("rule_no", entry["RuleNumber"]);
  rule["action"] = text_at(entry, "RuleAction");
  rule["protocol"] = text_at(entry, "Protocol");
  for (const auto& [name, member] :
       {std::pair("cidr_block", "CidrBlock"), std::pair("ipv6_cidr_block", "Ipv6CidrBlock")})
    rule[name] = text_at(entry, member).empty() ? Json(nullptr) : entry[member];
  const Json ports = entry.value("PortRange", Json::object()), icmp = entry.value("IcmpTypeCode", Json::object());
  rule["from_port"] = ports.value("From", Json(0));
  rule["to_port"] = ports.value("To", Json(0));
  rule["icmp_type"] = icmp.value("Type", Json());
  rule["icmp_code"] = icmp.value("Code", Json());
  return rule;
}

namespace {

bool has_rule(const Json& rules, const Json& rule, bool egress, Json* found = nullptr) {
  if (!rules.is_array()) return false;
  const Json entry = acl_entry(rule, egress);
  for (const Json& each : rules) {
    if (acl_entry(each, egress) != entry) continue;
    if (found != nullptr) *found = each;
    return true;
  }
  return false;
}

// The ACL's rules, each as `wanted` writes it where that has it.
Json acl_rules(const Json& acl, bool egress, const Json& wanted) {
  Json rules = Json::array();
  for (const Json& entry : acl.value("Entries", Json::array())) {
    if (flag_at(entry, "Egress") != egress || entry["RuleNumber"] >= Json(kFirstOwnRule)) continue;
    Json rule = acl_rule(entry);
    has_rule(wanted, rule, egress, &rule);
    rules.push_back(std::move(rule));
  }
  return rules;
}

Json subnets_of(const Json& acl) {
  Json subnets = Json::array();
  for (const Json& association : acl.value("Associations", Json::array()))
    subnets.push_back(text_at(association, "SubnetId"));
  return subnets;
}

Task<bool> read_acl(Context& c) {
  const Json before = c.state;
  Json acl;
  bool ok = co_await read_ec2(c, kNetworkAcls, acl);
  if (!ok || c.state.is_null()) co_return ok;
  c.state["arn"] = ec2_arn(c, "network-acl", c.text("id"));
  for (const auto& [block, egress] : kDirections)
    c.state[block] = acl_rules(acl, egress, before.value(block, Json::array()));
  c.state["subnet_ids"] = subnets_of(acl);
  co_return true;
}

// --- rules

Task<bool> change_entry(Context& c, const char* operation, Json entry) {
  std::string what =
      fmt::format("{} rule {} of", flag_at(entry, "Egress") ? "egress" : "ingress", json_text(entry["RuleNumber"]));
  const bool is_to_go = !entry.contains("RuleAction");
  entry["NetworkAclId"] = c.state["id"];
  ApiResult done = co_await c.call("ec2", operation, std::move(entry));
  if (done || (is_to_go && is_code(done.error(), {"InvalidNetworkAclEntry.NotFound"}))) co_return true;
  co_return c.fail(done.error(), "changing " + what);
}

bool has_number(const Json& rules, const Json& number) {
  return std::any_of(rules.begin(), rules.end(), [&](const Json& rule) { return rule["rule_no"] == number; });
}

// A rule that changes under its number is replaced at once, so that traffic never finds it gone. Others go before new
// ones come, because AWS allows few.
Task<bool> change_entries(Context& c, const char* block, bool egress) {
  const Json none = Json::array();
  const Json before = c.prior.is_object() && c.prior[block].is_array() ? c.prior[block] : none;
  const Json after = c.planned[block].is_array() ? c.planned[block] : none;
  std::vector<Task<bool>> old_ones, new_ones;
  for (const Json& rule : before) {
    if (has_number(after, rule["rule_no"])) continue;
    Json entry = one_member("RuleNumber", rule["rule_no"]);
    entry["Egress"] = egress;
    old_ones.push_back(change_entry(c, "DeleteNetworkAclEntry", std::move(entry)));
  }
  for (const Json& rule : after) {
    if (has_rule(before, rule, egress)) continue;
    const char* operation = has_number(before, rule["rule_no"]) ? "ReplaceNetworkAclEntry" : "CreateNetworkAclEntry";
    new_ones.push_back(change_entry(c, operation, acl_entry(rule, egress)));
  }
  bool ok = co_await together(c, std::move(old_ones));
  if (ok) ok = co_await together(c, std::move(new_ones));
  co_return ok;
}

Task<bool> change_acl_rules(Context& c) {
  bool ok = co_await change_entries(c, "ingress", false);
  if (ok) ok = co_await change_entries(c, "egress", true);
  co_return ok;
}

// --- subnets: each has always one ACL

// False in `is_done` where something else has given the subnet another ACL in the meantime.
Task<bool> move_subnet(Context& c, Json association, std::string acl, bool& is_done) {
  Json params = one_member("AssociationId", association["NetworkAclAssociationId"]);
  params["NetworkAclId"] = acl;
  ApiResult done = co_await c.call("ec2", "ReplaceNetworkAclAssociation", std::move(params));
  is_done = done.ok();
  if (done || is_code(done.error(), {"InvalidAssociationID.NotFound"})) co_return true;
  co_return c.fail(done.error(), "giving " + text_at(association, "SubnetId") + " the network ACL " + acl + " for");
}

Task<bool> add_subnets(Context& c, Json subnets) {
  std::string id = c.text("id");
  for (Wait wait(c); !subnets.empty();) {
    Json filter = one_member("Name", "association.subnet-id");
    filter["Values"] = subnets;
    Json params = one_member("Filters", one_block(std::move(filter)));
    ApiResult found = co_await c.call("ec2", "DescribeNetworkAcls", std::move(params));
    if (!found) co_return c.fail(found.error(), "looking for the network ACLs of the subnets of");
    Json left = Json::array();
    for (const Json& acl : found->value("NetworkAcls", Json::array())) {
      for (const Json& association : acl.value("Associations", Json::array())) {
        const Json subnet = association["SubnetId"];
        if (std::find(subnets.begin(), subnets.end(), subnet) == subnets.end()) continue;
        bool is_done = false;
        bool ok = co_await move_subnet(c, association, id, is_done);
        if (!ok) co_return false;
        if (!is_done) left.push_back(subnet);
      }
    }
    subnets = std::move(left);
    if (subnets.empty()) co_return true;
    if (wait.is_over("associating subnets with", "something else keeps changing their network ACL")) co_return false;
    co_await wait.pause();
  }
  co_return true;
}

// The default ACL of the VPC takes those that are still here and not in `kept`.
Task<bool> release_subnets(Context& c, Json kept) {
  std::string id = c.text("id");
  Result<Json, ApiError> acl = co_await c.describe(kNetworkAcls, id);
  if (!acl) co_return c.fail(acl.error(), "reading");
  Json associations = acl->is_object() ? acl->value("Associations", Json::array()) : Json::array();
  for (std::size_t i = associations.size(); i-- > 0;) {
    if (std::find(kept.begin(), kept.end(), associations[i]["SubnetId"]) != kept.end()) associations.erase(i);
  }
  if (associations.empty()) co_return true;
  Json params = one_member("Filters", filters({{"vpc-id", text_at(*acl, "VpcId")}, {"default", "true"}}));
  ApiResult found = co_await c.call("ec2", "DescribeNetworkAcls", std::move(params));
  if (!found) co_return c.fail(found.error(), "looking for the default network ACL of the VPC of");
  for (const Json& other : found->value("NetworkAcls", Json::array())) {
    for (const Json& association : associations) {
      bool is_done = false;
      bool ok = co_await move_subnet(c, association, text_at(other, "NetworkAclId"), is_done);
      if (!ok) co_return false;
    }
  }
  co_return true;
}

// --- a network ACL of one's own

Task<bool> create_acl(Context& c) {
  Json made;
  bool ok = co_await create_ec2(c, "CreateNetworkAcl", "NetworkAcl", "NetworkAclId", "network-acl", true, made);
  if (ok) ok = co_await change_acl_rules(c);
  if (!ok || !c.planned["subnet_ids"].is_array()) co_return ok;
  ok = co_await add_subnets(c, c.planned["subnet_ids"]);
  co_return ok;
}

Task<bool> update_acl(Context& c) {
  bool ok = co_await change_acl_rules(c);
  if (!ok || !c.changed("subnet_ids")) co_return ok;
  Json added = difference(c.planned["subnet_ids"], c.prior["subnet_ids"]);
  ok = co_await add_subnets(c, std::move(added));
  if (ok) ok = co_await release_subnets(c, c.planned["subnet_ids"]);
  co_return ok;
}

Task<bool> remove_acl(Context& c) {
  Json none = Json::array();
  bool ok = co_await release_subnets(c, std::move(none));
  if (!ok) co_return false;
  std::string id = c.text("id");
  ok = co_await remove_ec2(c, "DeleteNetworkAcl", "NetworkAclId", id, "InvalidNetworkAclID.NotFound",
                           "DependencyViolation");
  co_return ok;
}

Task<bool> recover_acl(Context& c) {
  Result<Json, ApiError> id = co_await find_by_intent(c, "DescribeNetworkAcls", "NetworkAcls", "NetworkAclId");
  if (!id) co_return c.fail(id.error(), "looking for");
  c.state["id"] = *id;
  co_return true;
}

Task<bool> import_acl(Context& c) {
  std::string id = c.text("id");
  Result<Json, ApiError> acl = co_await c.describe(kNetworkAcls, id);
  if (!acl) co_return c.fail(acl.error(), "importing");
  if (acl->is_object() && flag_at(*acl, "IsDefault"))
    co_return c.fail("importing", "it is the default network ACL of its VPC. Import it as aws_default_network_acl");
  co_return true;
}

// --- the default one

Task<bool> read_default(Context& c) {
  const bool unset = c.state["subnet_ids"].is_null();
  bool ok = co_await read_acl(c);
  if (!ok || c.state.is_null()) co_return ok;
  c.state["default_network_acl_id"] = c.state["id"];
  if (unset && c.state["subnet_ids"].empty()) c.state["subnet_ids"] = nullptr;
  co_return true;
}

// Subnets that are left out stay here until something gives them another ACL.
Task<bool> update_default(Context& c) {
  bool ok = co_await change_acl_rules(c);
  if (!ok) co_return false;
  Json added = difference(c.planned["subnet_ids"], c.prior["subnet_ids"]);
  ok = co_await add_subnets(c, std::move(added));
  co_return ok;
}

Task<bool> adopt(Context& c) {
  std::string id = text_at(c.planned, "default_network_acl_id");
  Result<Json, ApiError> acl = co_await c.describe(kNetworkAcls, id);
  if (!acl) co_return c.fail(acl.error(), "looking for");
  if (acl->is_null() || !flag_at(*acl, "IsDefault"))
    co_return c.fail("adopting",
                     id + " is not the default network ACL of a VPC. Use default_network_acl_id of the VPC");
  c.state["id"] = id;
  c.prior = one_member("tags_all", shown_tags(c, acl->value("Tags", Json::array())));
  for (const auto& [block, egress] : kDirections) c.prior[block] = acl_rules(*acl, egress, Json());
  c.prior["subnet_ids"] = subnets_of(*acl);
  bool ok = co_await update_ec2_tags(c);
  if (ok) ok = co_await update_default(c);
  co_return ok;
}

// It goes with its VPC.
Task<bool> leave(Context&) {
  co_return true;
}

// Adopting it again changes nothing.
Task<bool> recover_default_acl(Context&) {
  co_return true;
}

// --- configurations

// A rule that is written otherwise and means the same is no change.
void plan_acl(const Json&, const Json& prior, Json& planned, std::vector<std::string>&, std::vector<std::string>&) {
  if (!prior.is_object()) return;
  for (const auto& [block, egress] : kDirections) {
    if (!planned[block].is_array()) continue;
    for (Json& rule : planned[block]) has_rule(prior[block], rule, egress, &rule);
  }
}

std::string ports_problem(const Json& rule) {
  const bool has_ports = rule["from_port"] != Json(0) || rule["to_port"] != Json(0);
  return protocol_number(text_at(rule, "protocol")) == "-1" && has_ports
             ? fmt::format("Rule {} is for all protocols, so from_port and to_port must be 0.",
                           json_text(rule["rule_no"]))
             : "";
}

}  // namespace

ResourceType default_network_acl() {
  ResourceType type(kNoData);
  type.name = "aws_default_network_acl";
  type.table = kDefaultAclTable;
  type.title = "Default Network ACL";
  type.tags = TagStyle::kEc2;
  type.create = adopt;
  type.read = read_default;
  type.update = update_default;
  type.remove = leave;
  type.recover = recover_default_acl;
  type.plan = plan_acl;
  type.checks = {{"ingress", "protocol from_port to_port", ports_problem},
                 {"egress", "protocol from_port to_port", ports_problem}};
  type.reads = "ec2:DescribeNetworkAcls";
  type.changes =
      "ec2:CreateNetworkAclEntry ec2:CreateTags ec2:DeleteNetworkAclEntry ec2:DeleteTags "
      "ec2:ReplaceNetworkAclAssociation ec2:ReplaceNetworkAclEntry";
  return type;
}

ResourceType network_acl() {
  ResourceType type(kNoData);
  type.name = "aws_network_acl";
  type.table = kAclTable;
  type.title = "EC2 Network ACL";
  type.tags = TagStyle::kEc2;
  type.create = create_acl;
  type.read = read_acl;
  type.update = update_acl;
  type.remove = remove_acl;
  type.recover = recover_acl;
  type.import = import_acl;
  type.plan = plan_acl;
  type.checks = {{"ingress", "protocol from_port to_port", ports_problem},
                 {"egress", "protocol from_port to_port", ports_problem}};
  type.reads = "ec2:DescribeNetworkAcls";
  type.changes =
      "ec2:CreateNetworkAcl ec2:CreateNetworkAclEntry ec2:DeleteNetworkAcl ec2:DeleteNetworkAclEntry "
      "ec2:ReplaceNetworkAclAssociation ec2:ReplaceNetworkAclEntry";
  return type;
}

}  // namespace terrace::aws::types
