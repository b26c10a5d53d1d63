// aws_network_acl_rule
#include "aws/types/ec2/network_acl.h"

#include <charconv>

#include <fmt/format.h>

#include "aws/provider/forms.h"
#include "aws/provider/table.h"
#include "aws/types/ec2/protocols.h"
#include "base/json_fields.h"
#include "base/text.h"

namespace terrace::aws::types::aws_network_acl_rule {

namespace {

constexpr const char* kTable = R"(
  cidr_block string o new api=- zero one_with=ipv6_cidr_block
  egress bool o new api=- default=false
  from_port number o new api=- zero
  icmp_code number o new api=- zero
  icmp_type number o new api=- zero
  id string oc api=-
  ipv6_cidr_block string o new api=- zero
  network_acl_id string r new api=-
  protocol string r api=- is=acl_protocol
  region string oc new api=-
  rule_action string r new api=- one_of=allow|deny
  rule_number number r new api=-
  to_port number o new api=- zero
)";

// With the names that inline rules have.
Json inline_rule(Json attributes) {
  attributes["rule_no"] = attributes["rule_number"];
  attributes["action"] = attributes["rule_action"];
  return attributes;
}

// As hashicorp/aws makes it.
std::string id_of(const Json& rule) {
  return fmt::format(
      "nacl-{}", crc32_of(fmt::format("{}-{}-{}-{}-", text_at(rule, "network_acl_id"), json_text(rule["rule_number"]),
                                      flag_at(rule, "egress"), text_at(rule, "protocol"))));
}

// The API's entry under the rule's number, or null.
Task<Result<Json, ApiError>> find_entry(Context& c, Json rule) {
  std::string id = text_at(rule, "network_acl_id");
  Result<Json, ApiError> acl = co_await c.describe(kNetworkAcls, id);
  if (!acl || acl->is_null()) co_return acl;
  Json found = nullptr;
  for (const Json& entry : acl->value("Entries", Json::array())) {
    if (entry["RuleNumber"] == rule["rule_number"] && flag_at(entry, "Egress") == flag_at(rule, "egress"))
      found = entry;
  }
  co_return found;
}

// AWS takes a rule that is there already for a new one.
Task<bool> create(Context& c) {
  Result<Json, ApiError> there = co_await find_entry(c, c.planned);
  if (!there) co_return c.fail(there.error(), "looking for");
  if (!there->is_null())
    co_return c.fail("creating",
                     fmt::format("{} already has a rule {}. Import it, or choose another rule_number",
                                 text_at(c.planned, "network_acl_id"), json_text(c.planned["rule_number"])));
  Json params = acl_entry(inline_rule(c.planned), flag_at(c.planned, "egress"));
  params["NetworkAclId"] = c.planned["network_acl_id"];
  ApiResult done = co_await c.call("ec2", "CreateNetworkAclEntry", std::move(params));
  if (!done) co_return c.fail(done.error(), "creating");
  c.state["id"] = id_of(c.planned);
  c.state["protocol"] = protocol_number(text_at(c.planned, "protocol"));
  co_return true;
}

Task<bool> read(Context& c) {
  Result<Json, ApiError> entry = co_await find_entry(c, c.state);
  if (!entry) co_return c.fail(entry.error(), "reading");
  if (entry->is_null()) {
    c.state = nullptr;
    co_return true;
  }
  const Json rule = acl_rule(*entry);
  c.state["rule_action"] = rule["action"];
  if (protocol_number(text_at(c.state, "protocol")) != text_at(rule, "protocol"))
    c.state["protocol"] = rule["protocol"];
  take_text(c, "cidr_block", text_at(rule, "cidr_block"));
  take_text(c, "ipv6_cidr_block", text_at(rule, "ipv6_cidr_block"));
  // Ports and kinds are there only for protocols that have them.
  for (const auto& [member, names] : {std::pair("PortRange", std::array{"from_port", "to_port"}),
                                      std::pair("IcmpTypeCode", std::array{"icmp_type", "icmp_code"})}) {
    if (!entry->contains(member)) continue;
    for (const char* name : names) {
      if (!c.state[name].is_null() || rule[name] != Json(0)) c.state[name] = rule[name];
    }
  }
  co_return true;
}

Task<bool> remove(Context& c) {
  Json params = one_member("NetworkAclId", c.prior["network_acl_id"]);
  params["RuleNumber"] = c.prior["rule_number"];
  params["Egress"] = flag_at(c.prior, "egress");
  ApiResult done = co_await c.call("ec2", "DeleteNetworkAclEntry", std::move(params));
  if (!done && !is_code(done.error(), {"InvalidNetworkAclID.NotFound", "InvalidNetworkAclEntry.NotFound"}))
    co_return c.fail(done.error(), "deleting");
  co_return true;
}

// An ACL has a number once.
Task<bool> recover(Context& c) {
  Result<Json, ApiError> entry = co_await find_entry(c, c.planned);
  if (!entry) co_return c.fail(entry.error(), "looking for");
  const bool egress = flag_at(c.planned, "egress");
  if (entry->is_object() && acl_entry(acl_rule(*entry), egress) == acl_entry(inline_rule(c.planned), egress)) {
    c.state["id"] = id_of(c.planned);
    c.state["protocol"] = protocol_number(text_at(c.planned, "protocol"));
  }
  co_return true;
}

// ACL:NUMBER:PROTOCOL:EGRESS
Task<bool> import(Context& c) {
  std::string id = c.text("id");
  std::vector<std::string> parts;
  for (std::size_t at = 0; at <= id.size();) {
    std::size_t end = std::min(id.find(':', at), id.size());
    parts.push_back(id.substr(at, end - at));
    at = end + 1;
  }
  const std::string egress = ascii_lower(parts.back());
  int number = 0;
  const bool well = parts.size() == 4 && !parts[0].empty() && (egress == "true" || egress == "false") &&
                    is_of(*form_named("acl_protocol"), parts[2]) &&
                    std::from_chars(parts[1].data(), parts[1].data() + parts[1].size(), number).ptr ==
                        parts[1].data() + parts[1].size();
  if (!well)
    co_return c.fail("importing", "the id must be ACL:NUMBER:PROTOCOL:EGRESS, such as acl-7aaabd18:100:tcp:false");
  c.state["network_acl_id"] = parts[0];
  c.state["rule_number"] = number;
  c.state["protocol"] = parts[2];
  c.state["egress"] = egress == "true";
  c.state["id"] = id_of(c.state);
  c.state["protocol"] = protocol_number(parts[2]);
  co_return true;
}

// Another name of the same protocol is no change.
void plan(const Json&, const Json& prior, Json& planned, std::vector<std::string>&, std::vector<std::string>& replace) {
  if (!prior.is_object()) return;
  if (protocol_number(text_at(prior, "protocol")) == protocol_number(text_at(planned, "protocol"))) {
    planned["protocol"] = prior["protocol"];
  } else {
    replace.push_back("protocol");
  }
}

}  // namespace

ResourceType network_acl_rule() {
  ResourceType type(kNoData);
  type.name = "aws_network_acl_rule";
  type.table = kTable;
  type.title = "EC2 Network ACL Rule";
  type.create = create;
  type.read = read;
  type.remove = remove;
  type.recover = recover;
  type.import = import;
  type.plan = plan;
  type.reads = "ec2:DescribeNetworkAcls";
  type.changes = "ec2:CreateNetworkAclEntry ec2:DeleteNetworkAclEntry";
  return type;
}

}  // namespace terrace::aws::types::aws_network_acl_rule
