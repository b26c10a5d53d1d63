// aws_security_group_rule: one protocol and port range with any number of sources, which AWS keeps as a rule each.
#include <algorithm>

#include <fmt/format.h>

#include "aws/types/common.h"
#include "aws/types/ec2/protocols.h"
#include "base/json_fields.h"

namespace terrace::aws::types::aws_security_group_rule_set {

namespace {

constexpr const char* kTable = R"(
  cidr_blocks list(string) o new api=- any_with=ipv6_cidr_blocks|prefix_list_ids|self|source_security_group_id is=network4
  description string o api=- is=rule_description length=..255
  from_port number r new api=-
  id string oc api=-
  ipv6_cidr_blocks list(string) o new api=- is=network6
  prefix_list_ids list(string) o new api=- length=1..
  protocol string r new api=-
  region string oc new api=-
  security_group_id string r new api=-
  security_group_rule_id string c api=- zero
  self bool o new default=false api=- conflicts=cidr_blocks|ipv6_cidr_blocks|source_security_group_id
  source_security_group_id string oc new api=- conflicts=cidr_blocks|ipv6_cidr_blocks
  to_port number r new api=-
  type string r new api=- one_of=ingress|egress
  timeouts create=5m
)";

std::string protocol_of(const Json& attributes) {
  return protocol_name(text_at(attributes, "protocol"));
}

bool is_ingress(const Json& attributes) {
  return text_at(attributes, "type") == "ingress";
}

// Where a rule's sources stand in its attributes and in an IpPermission.
struct Sources {
  const char* attribute;
  const char* list;
  const char* member;
};
constexpr Sources kSources[] = {{"cidr_blocks", "IpRanges", "CidrIp"},
                                {"ipv6_cidr_blocks", "Ipv6Ranges", "CidrIpv6"},
                                {"prefix_list_ids", "PrefixListIds", "PrefixListId"}};

// The groups a rule names, as pairs of a UserIdGroupPair's members.
Json groups_of(const Json& attributes) {
  Json pairs = Json::array();
  std::string own = text_at(attributes, "security_group_id");
  if (flag_at(attributes, "self")) pairs.push_back(Json{{"GroupId", own}});
  std::string other = text_at(attributes, "source_security_group_id");
  if (other.empty() || (flag_at(attributes, "self") && other == own)) return pairs;
  pairs.push_back(group_pair(other));
  return pairs;
}

Json permission_of(const Json& attributes) {
  Json permission = Json::object();
  permission["IpProtocol"] = protocol_of(attributes);
  if (permission["IpProtocol"] != Json("-1")) {
    permission["FromPort"] = attributes["from_port"];
    permission["ToPort"] = attributes["to_port"];
  }
  std::string description = text_at(attributes, "description");
  auto described = [&](Json source) {
    if (!description.empty()) source["Description"] = description;
    return source;
  };
  for (const Sources& kind : kSources) {
    const Json given = attributes.value(kind.attribute, Json());
    if (!given.is_array()) continue;
    for (const Json& value : given) {
      Json source = Json::object();
      source[kind.member] = value;
      permission[kind.list].push_back(described(std::move(source)));
    }
  }
  for (const Json& pair : groups_of(attributes)) permission["UserIdGroupPairs"].push_back(described(pair));
  return permission;
}

// The id that hashicorp/aws makes of a rule, so that a state can go from one to the other.
std::string id_of(const Json& attributes) {
  Json permission = permission_of(attributes);
  std::string text = text_at(attributes, "security_group_id") + "-";
  for (const char* port : {"FromPort", "ToPort"}) {
    if (permission.contains(port) && permission[port].get<int64_t>() > 0) text += json_text(permission[port]) + "-";
  }
  text += protocol_of(attributes) + "-" + text_at(attributes, "type") + "-";
  for (const Sources& kind : kSources) {
    std::vector<std::string> values;
    for (const Json& source : permission.value(kind.list, Json::array())) values.push_back(source[kind.member]);
    std::sort(values.begin(), values.end());
    for (const std::string& value : values) text += value + "-";
  }
  std::vector<std::string> groups;
  for (const Json& pair : permission.value("UserIdGroupPairs", Json::array())) groups.push_back(pair["GroupId"]);
  std::sort(groups.begin(), groups.end());
  for (const std::string& group : groups) text += group + "--";
  return fmt::format("sgrule-{}", crc32_of(text));
}

Json rule_params(const Json& attributes) {
  Json params = Json::object();
  params["GroupId"] = attributes["security_group_id"];
  params["IpPermissions"] = Json::array();
  params["IpPermissions"].push_back(permission_of(attributes));
  return params;
}

Task<bool> create(Context& c) {
  const char* operation = is_ingress(c.planned) ? "AuthorizeSecurityGroupIngress" : "AuthorizeSecurityGroupEgress";
  Json params = rule_params(c.planned);
  ApiResult made = co_await c.call("ec2", operation, std::move(params));
  if (!made && is_code(made.error(), {"InvalidPermission.Duplicate"}))
    co_return c.fail("creating", made.error().message +
                                     ". The group already has a rule for one of these sources, from another resource, "
                                     "an inline rule or a manual change. Remove one of the two");
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = id_of(c.planned);
  const Json rules = made->value("SecurityGroupRules", Json::array());
  if (rules.size() == 1) c.state["security_group_rule_id"] = rules[0].value("SecurityGroupRuleId", Json());
  co_return true;
}

// The API's source in `permissions` for the same protocol, ports and value; null where there is none.
Json source_in(const Json& permissions, const Json& wanted, const char* list, const char* member, const Json& value) {
  for (const Json& permission : permissions) {
    if (text_at(permission, "IpProtocol") != text_at(wanted, "IpProtocol")) continue;
    bool ports = text_at(wanted, "IpProtocol") == "-1" || (permission.value("FromPort", Json()) == wanted["FromPort"] &&
                                                           permission.value("ToPort", Json()) == wanted["ToPort"]);
    if (!ports) continue;
    for (const Json& source : permission.value(list, Json::array())) {
      if (source.value(member, Json()) == value) return source;
    }
  }
  return nullptr;
}

// Takes from `state` what the group does not have: a source that was taken away is drift, and a rule without any is
// gone.
Task<bool> read(Context& c) {
  Result<Json, ApiError> group = co_await c.describe(kSecurityGroups, text_at(c.state, "security_group_id"));
  if (!group) co_return c.fail(group.error(), "reading");
  const Json permissions =
      group->is_object() ? group->value(is_ingress(c.state) ? "IpPermissions" : "IpPermissionsEgress", Json::array())
                         : Json::array();
  Json wanted = permission_of(c.state);
  std::string description;
  bool any = false;
  for (const Sources& kind : kSources) {
    if (!c.state[kind.attribute].is_array()) continue;
    Json left = Json::array();
    for (const Json& value : c.state[kind.attribute]) {
      Json source = source_in(permissions, wanted, kind.list, kind.member, value);
      if (source.is_null()) continue;
      if (description.empty()) description = text_at(source, "Description");
      left.push_back(value);
    }
    any = any || !left.empty();
    c.state[kind.attribute] = std::move(left);
  }
  std::string own = text_at(c.state, "security_group_id");
  for (const Json& pair : groups_of(c.state)) {
    Json source = source_in(permissions, wanted, "UserIdGroupPairs", "GroupId", pair["GroupId"]);
    bool self = pair["GroupId"] == Json(own) && flag_at(c.state, "self");
    if (!source.is_null()) {
      any = true;
      if (description.empty()) description = text_at(source, "Description");
    } else if (self) {
      c.state["self"] = false;
    } else {
      c.state["source_security_group_id"] = nullptr;
    }
  }
  if (!any) {
    c.state = nullptr;
    co_return true;
  }
  if (!description.empty() || c.state["description"].is_string()) c.state["description"] = description;
  if (c.state["self"].is_null()) c.state["self"] = false;
  co_return true;
}

Task<bool> update(Context& c) {
  if (!c.changed("description")) co_return true;
  Json params = rule_params(c.planned);
  ApiResult done = co_await c.call("ec2",
                                   is_ingress(c.planned) ? "UpdateSecurityGroupRuleDescriptionsIngress"
                                                         : "UpdateSecurityGroupRuleDescriptionsEgress",
                                   std::move(params));
  if (!done) co_return c.fail(done.error(), "updating");
  co_return true;
}

Task<bool> remove(Context& c) {
  Json params = rule_params(c.prior);
  const char* operation = is_ingress(c.prior) ? "RevokeSecurityGroupIngress" : "RevokeSecurityGroupEgress";
  ApiResult done = co_await c.call("ec2", operation, std::move(params));
  if (!done && !is_code(done.error(), {"InvalidPermission.NotFound", "InvalidGroup.NotFound", "InvalidGroupId.NotFound",
                                       "InvalidSecurityGroupRuleId.NotFound"}))
    co_return c.fail(done.error(), "deleting");
  co_return true;
}

// A group has a source once for a protocol and ports, and all of a rule's are made by one call.
Task<bool> recover(Context& c) {
  Json whole = c.state;
  bool ok = co_await read(c);
  bool found = ok && c.state.is_object();
  for (const Sources& kind : kSources) found = found && c.state[kind.attribute] == whole[kind.attribute];
  found = found && c.state["self"] == whole["self"];
  c.state = std::move(whole);
  if (found) c.state["id"] = id_of(c.planned);
  co_return ok;
}

bool is_port(const std::string& text) {
  return text == "-1" ||
         (!text.empty() && text.size() <= 5 && text.find_first_not_of("0123456789") == std::string::npos);
}

// GROUP_TYPE_PROTOCOL_FROM_TO_SOURCE[_SOURCE...]
Task<bool> import(Context& c) {
  std::string id = c.text("id");
  std::vector<std::string> parts;
  for (std::size_t at = 0; at <= id.size();) {
    std::size_t end = std::min(id.find('_', at), id.size());
    parts.push_back(id.substr(at, end - at));
    at = end + 1;
  }
  bool well = parts.size() >= 6 && parts[0].starts_with("sg-") && (parts[1] == "ingress" || parts[1] == "egress") &&
              is_port(parts[3]) && is_port(parts[4]);
  if (!well)
    co_return c.fail("importing", "the id must be GROUP_ingress|egress_PROTOCOL_FROMPORT_TOPORT_SOURCE[_SOURCE...]");
  Json& state = c.state;
  state["security_group_id"] = parts[0];
  state["type"] = parts[1];
  state["protocol"] = parts[2];
  state["protocol"] = protocol_of(state);
  state["from_port"] = std::stoll(parts[3]);
  state["to_port"] = std::stoll(parts[4]);
  state["self"] = false;
  for (std::size_t i = 5; i < parts.size(); ++i) {
    const std::string& source = parts[i];
    auto add = [&](const char* attribute) {
      if (!state[attribute].is_array()) state[attribute] = Json::array();
      state[attribute].push_back(source);
    };
    if (source == "self") {
      state["self"] = true;
    } else if (source.find("sg-") != std::string::npos) {
      state["source_security_group_id"] = source;
    } else if (source.find(':') != std::string::npos) {
      add("ipv6_cidr_blocks");
    } else if (source.starts_with("pl-")) {
      add("prefix_list_ids");
    } else {
      add("cidr_blocks");
    }
  }
  state["id"] = id_of(state);
  int64_t sources = groups_of(state).size();
  for (const Sources& kind : kSources) sources += state[kind.attribute].is_array() ? state[kind.attribute].size() : 0;
  if (sources != 1) co_return true;
  Json params = Json::object();
  params["Filters"] = filters({{"group-id", parts[0]}});
  ApiResult rules = co_await c.call_all("ec2", "DescribeSecurityGroupRules", std::move(params));
  if (!rules) co_return c.fail(rules.error(), "importing");
  Json wanted = permission_of(state);
  for (const Json& rule : rules->value("SecurityGroupRules", Json::array())) {
    const Json other = rule.value("ReferencedGroupInfo", Json::object()).value("GroupId", Json());
    bool same = flag_at(rule, "IsEgress") == (parts[1] == "egress") &&
                text_at(rule, "IpProtocol") == text_at(wanted, "IpProtocol") &&
                (wanted["IpProtocol"] == Json("-1") || (rule.value("FromPort", Json()) == wanted["FromPort"] &&
                                                        rule.value("ToPort", Json()) == wanted["ToPort"]));
    bool here = false;
    for (const char* member : {"CidrIpv4", "CidrIpv6", "PrefixListId"})
      here = here || rule.value(member, Json()) == Json(parts[5]);
    here = here || (!groups_of(state).empty() && other == groups_of(state)[0]["GroupId"]);
    if (same && here) state["security_group_rule_id"] = rule["SecurityGroupRuleId"];
  }
  co_return true;
}

// Another name of the same protocol is no change, nor are ports where all protocols are meant.
void plan(const Json&, const Json& prior, Json& planned, std::vector<std::string>&, std::vector<std::string>&) {
  if (planned["protocol"].is_string()) planned["protocol"] = protocol_of(planned);
  if (!prior.is_object() || !planned["protocol"].is_string() || protocol_of(prior) != protocol_of(planned)) return;
  planned["protocol"] = prior["protocol"];
  if (protocol_of(planned) != "-1") return;
  planned["from_port"] = prior["from_port"];
  planned["to_port"] = prior["to_port"];
}

}  // namespace

ResourceType security_group_rule() {
  ResourceType type(kNoData);
  type.name = "aws_security_group_rule";
  type.schema_version = 2;
  type.table = kTable;
  type.title = "Security Group Rule";
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.import = import;
  type.plan = plan;
  type.reads = "ec2:DescribeSecurityGroupRules ec2:DescribeSecurityGroups";
  type.changes =
      "ec2:AuthorizeSecurityGroupEgress ec2:AuthorizeSecurityGroupIngress ec2:RevokeSecurityGroupEgress "
      "ec2:RevokeSecurityGroupIngress ec2:UpdateSecurityGroupRuleDescriptionsEgress "
      "ec2:UpdateSecurityGroupRuleDescriptionsIngress";
  return type;
}

}  // namespace terrace::aws::types::aws_security_group_rule_set
