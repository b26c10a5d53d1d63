// aws_lb_target_group
#include "aws/types/elb/lb.h"

#include <algorithm>

#include <fmt/format.h>

#include "aws/provider/table.h"

namespace terrace::aws::types {

const Kind kTargetGroups{"elbv2", "DescribeTargetGroups", "", "TargetGroupArns", "TargetGroups", "TargetGroupArn", 20};

}  // namespace terrace::aws::types

namespace terrace::aws::types::aws_lb_target_group {

namespace {

constexpr const char* kTable = R"(
  arn string c api=TargetGroupArn
  arn_suffix string c api=-
  connection_termination bool oc api=-
  deregistration_delay string o default="300" api=- is=integer range=0..3600
  id string oc api=-
  ip_address_type string oc new one_of=ipv4|ipv6
  lambda_multi_value_headers_enabled bool o default=false api=-
  load_balancer_arns set(string) c
  load_balancing_algorithm_type string oc one_of=round_robin|least_outstanding_requests|weighted_random api=-
  load_balancing_anomaly_mitigation string oc one_of=on|off api=-
  load_balancing_cross_zone_enabled string oc one_of=true|false|use_load_balancer_configuration api=-
  name string oc new api=- is=lb_name length=..32
  name_prefix string oc new api=- conflicts=name is=lb_prefix length=..6 prefix_of=name
  port number o new range=1..65535
  preserve_client_ip string oc api=- is=flag
  protocol string o new one_of=HTTP|HTTPS|TCP|TLS|UDP|TCP_UDP|GENEVE|QUIC|TCP_QUIC
  protocol_version string oc new upper one_of=GRPC|HTTP1|HTTP2
  proxy_protocol_v2 bool o default=false api=-
  region string oc new api=-
  slow_start number o default=0 api=- range=0|30..900
  include tags
  target_control_port number o new range=1..65535 zero
  target_type string o default="instance" one_of=instance|ip|lambda|alb new
  vpc_id string o new
  block health_check list max=1 api=- computed {
    enabled bool o default=true
    healthy_threshold number o default=3 range=2..10
    interval number o default=30 range=5..300
    matcher string oc
    path string oc is=url_path
    port string o default="traffic-port" is=traffic_port
    protocol string o default="HTTP" upper one_of=HTTP|HTTPS|TCP
    timeout number oc range=2..120
    unhealthy_threshold number o default=3 range=2..10
  }
  block stickiness list max=1 api=- computed {
    cookie_duration number o default=86400 range=0..604800
    cookie_name string o
    enabled bool o default=true
    type string r one_of=lb_cookie|app_cookie|source_ip|source_ip_dest_ip|source_ip_dest_ip_proto
  }
  block target_failover list api=- computed {
    on_deregistration string r one_of=rebalance|no_rebalance
    on_unhealthy string r one_of=rebalance|no_rebalance
  }
  block target_group_health list max=1 api=- computed {
    block dns_failover list max=1 {
      minimum_healthy_targets_count string o default="off" is=count_or_off
      minimum_healthy_targets_percentage string o default="off" is=percentage_or_off
    }
    block unhealthy_state_routing list max=1 {
      minimum_healthy_targets_count number o default=1
      minimum_healthy_targets_percentage string o default="off" is=percentage_or_off
    }
  }
  block target_health_state list api=- computed {
    enable_unhealthy_connection_termination bool r
    unhealthy_draining_interval number o default=0 range=0..360000
  }
)";

constexpr Kind kByName{"elbv2", "DescribeTargetGroups", "", "Names", "TargetGroups", "TargetGroupName", 20};

constexpr unsigned kHosts = 1, kLambda = 2, kBalancer = 4;  // by what the targets are
constexpr KeyedAttribute kAttributes[] = {
    {"connection_termination", "deregistration_delay.connection_termination.enabled", kHosts},
    {"deregistration_delay", "deregistration_delay.timeout_seconds", kHosts},
    {"lambda_multi_value_headers_enabled", "lambda.multi_value_headers.enabled", kLambda},
    {"load_balancing_algorithm_type", "load_balancing.algorithm.type", kHosts},
    {"load_balancing_anomaly_mitigation", "load_balancing.algorithm.anomaly_mitigation", kHosts},
    {"load_balancing_cross_zone_enabled", "load_balancing.cross_zone.enabled", kHosts},
    {"preserve_client_ip", "preserve_client_ip.enabled", kHosts},
    {"proxy_protocol_v2", "proxy_protocol_v2.enabled", kHosts},
    {"slow_start", "slow_start.duration_seconds", kHosts}};

// The arguments of blocks that are such attributes.
struct BlockAttribute {
  const char* argument;
  const char* key;
  enum { kText, kNumber, kFlag } form;
};
constexpr BlockAttribute kFailover[] = {
    {"on_deregistration", "target_failover.on_deregistration", BlockAttribute::kText},
    {"on_unhealthy", "target_failover.on_unhealthy", BlockAttribute::kText}};
constexpr BlockAttribute kHealthState[] = {
    {"enable_unhealthy_connection_termination", "target_health_state.unhealthy.connection_termination.enabled",
     BlockAttribute::kFlag},
    {"unhealthy_draining_interval", "target_health_state.unhealthy.draining_interval_seconds",
     BlockAttribute::kNumber}};
constexpr BlockAttribute kDnsFailover[] = {
    {"minimum_healthy_targets_count", "target_group_health.dns_failover.minimum_healthy_targets.count",
     BlockAttribute::kText},
    {"minimum_healthy_targets_percentage", "target_group_health.dns_failover.minimum_healthy_targets.percentage",
     BlockAttribute::kText}};
constexpr BlockAttribute kUnhealthyRouting[] = {
    {"minimum_healthy_targets_count", "target_group_health.unhealthy_state_routing.minimum_healthy_targets.count",
     BlockAttribute::kNumber},
    {"minimum_healthy_targets_percentage",
     "target_group_health.unhealthy_state_routing.minimum_healthy_targets.percentage", BlockAttribute::kText}};

unsigned kind_of(const Json& attributes) {
  std::string type = text_at(attributes, "target_type");
  return type == "lambda" ? kLambda : type == "alb" ? kBalancer : kHosts;
}

std::string name_for(const Context& c) {
  return name_or_generated(c, "name", "name_prefix", "tf-").substr(0, 32);
}

void add_block(Json& list, const Json& block, std::span<const BlockAttribute> attributes) {
  if (!block.is_object()) return;
  for (const BlockAttribute& each : attributes) {
    if (!block[each.argument].is_null()) list.push_back(keyed_value(each.key, block[each.argument]));
  }
}

void add_stickiness(Json& list, const Json& block) {
  list.push_back(keyed_value("stickiness.enabled", block.is_object() && flag_at(block, "enabled")));
  if (!block.is_object()) return;
  std::string type = text_at(block, "type");
  list.push_back(keyed_value("stickiness.type", type));
  if (type == "lb_cookie") {
    list.push_back(keyed_value("stickiness.lb_cookie.duration_seconds", block["cookie_duration"]));
  } else if (type == "app_cookie") {
    list.push_back(keyed_value("stickiness.app_cookie.cookie_name", block["cookie_name"]));
    list.push_back(keyed_value("stickiness.app_cookie.duration_seconds", block["cookie_duration"]));
  }
}

Task<bool> put_attributes(Context& c) {
  unsigned kind = kind_of(c.planned);
  Json list = keyed_changes(c, kAttributes, kind);
  auto to_set = [&](const char* block) {
    return c.changed(block) && (c.prior.is_object() || !c.planned[block].empty());
  };
  if (kind == kHosts) {
    if (to_set("stickiness")) add_stickiness(list, first_block(c.planned, "stickiness"));
    if (to_set("target_failover")) add_block(list, first_block(c.planned, "target_failover"), kFailover);
    if (to_set("target_health_state")) add_block(list, first_block(c.planned, "target_health_state"), kHealthState);
  }
  if (kind != kLambda && to_set("target_group_health") && !c.planned["target_group_health"].empty()) {
    const Json health = first_block(c.planned, "target_group_health");
    if (health.is_object()) {
      add_block(list, first_block(health, "dns_failover"), kDnsFailover);
      add_block(list, first_block(health, "unhealthy_state_routing"), kUnhealthyRouting);
    }
  }
  bool ok = co_await put_keyed(c, "ModifyTargetGroupAttributes", "TargetGroupArn", std::move(list));
  co_return ok;
}

// The health check as the operations take it.
void add_health_check(const Context& c, Json& params) {
  const Json check = first_block(c.planned, "health_check");
  if (!check.is_object()) return;
  params["HealthCheckEnabled"] = flag_at(check, "enabled");
  params["HealthCheckIntervalSeconds"] = check["interval"];
  params["HealthyThresholdCount"] = check["healthy_threshold"];
  params["UnhealthyThresholdCount"] = check["unhealthy_threshold"];
  if (check["timeout"].is_number() && check["timeout"] != Json(0))
    params["HealthCheckTimeoutSeconds"] = check["timeout"];
  if (text_at(check, "protocol") != "TCP") {
    if (!text_at(check, "path").empty()) params["HealthCheckPath"] = check["path"];
    bool grpc = text_at(c.planned, "protocol_version") == "GRPC";
    if (!text_at(check, "matcher").empty())
      params["Matcher"] = one_member(grpc ? "GrpcCode" : "HttpCode", check["matcher"]);
  }
  if (kind_of(c.planned) == kLambda) return;
  params["HealthCheckPort"] = check["port"];
  params["HealthCheckProtocol"] = check["protocol"];
}

Task<bool> create(Context& c) {
  std::string name = name_for(c);
  // Asked for the same once more, AWS gives the group that is there: somebody else's.
  Result<Json, ApiError> there = co_await c.describe(kByName, name);
  if (!there) co_return c.fail(there.error(), "looking for");
  if (there->is_object())
    co_return c.fail(
        "creating",
        fmt::format(
            "a target group named {} already exists. Choose another name, or import it: terrace import ADDRESS {}",
            name, text_at(*there, "TargetGroupArn")));
  Json params = to_api(c.rows, c.planned, input_shape(c, "elbv2", "CreateTargetGroup"));
  params["Name"] = name;
  if (kind_of(c.planned) == kLambda) {
    // A function is in no network, but modules name one for all their target groups.
    for (const char* host : {"Port", "Protocol", "ProtocolVersion", "VpcId"}) params.erase(host);
  }
  add_health_check(c, params);
  bool ok = co_await create_tagged(c, "CreateTargetGroup", kTargetGroups, std::move(params));
  if (ok) ok = co_await put_attributes(c);
  co_return ok;
}

void take_health_check(Context& c, const Json& group) {
  Json check = Json::object();
  check["enabled"] = flag_at(group, "HealthCheckEnabled");
  check["healthy_threshold"] = group.value("HealthyThresholdCount", Json(3));
  check["unhealthy_threshold"] = group.value("UnhealthyThresholdCount", Json(3));
  check["interval"] = group.value("HealthCheckIntervalSeconds", Json(30));
  check["timeout"] = group.value("HealthCheckTimeoutSeconds", Json(0));
  check["path"] = text_at(group, "HealthCheckPath");
  check["port"] = text_at(group, "HealthCheckPort");
  check["protocol"] = text_at(group, "HealthCheckProtocol");
  const Json matcher = group.value("Matcher", Json::object());
  check["matcher"] = matcher.contains("GrpcCode") ? text_at(matcher, "GrpcCode") : text_at(matcher, "HttpCode");
  // A function is asked on no port.
  const Json known = first_block(c.state, "health_check");
  for (const char* absent : {"port", "protocol"}) {
    if (text_at(check, absent).empty() && known.is_object()) check[absent] = known[absent];
  }
  c.state["health_check"] = one_block(std::move(check));
}

Json block_of_values(const Json& values, std::span<const BlockAttribute> attributes, const Json& known) {
  Json block = known;
  for (const BlockAttribute& each : attributes) {
    if (!values.contains(each.key)) continue;
    std::string text = text_at(values, each.key);
    if (each.form == BlockAttribute::kFlag) {
      block[each.argument] = text == "true";
    } else if (each.form == BlockAttribute::kNumber) {
      block[each.argument] = std::strtoll(text.c_str(), nullptr, 10);
    } else {
      block[each.argument] = text;
    }
  }
  return block;
}

void take_block(Json& attributes, const char* name, const Json& values, std::span<const BlockAttribute> keys) {
  const Json known = first_block(attributes, name);
  if (known.is_object() || values.contains(keys[0].key))
    attributes[name] = one_block(block_of_values(values, keys, known));
}

void take_stickiness(Context& c, const Json& values) {
  const Json known = first_block(c.state, "stickiness");
  bool on = text_at(values, "stickiness.enabled") == "true";
  if (!values.contains("stickiness.enabled") && known.is_null()) return;
  Json block = known.is_object() ? known : Json::object();
  block["enabled"] = on;
  std::string type = text_at(values, "stickiness.type");
  if (!type.empty()) block["type"] = type;
  std::string seconds = text_at(values, type == "app_cookie" ? "stickiness.app_cookie.duration_seconds"
                                                             : "stickiness.lb_cookie.duration_seconds");
  bool cookie = type == "app_cookie" || type == "lb_cookie";
  if (cookie && !seconds.empty()) block["cookie_duration"] = std::strtoll(seconds.c_str(), nullptr, 10);
  if (!block.contains("cookie_duration")) block["cookie_duration"] = 86400;
  if (!block.contains("cookie_name")) block["cookie_name"] = nullptr;
  std::string name = text_at(values, "stickiness.app_cookie.cookie_name");
  if (type == "app_cookie" && !name.empty()) block["cookie_name"] = name;
  c.state["stickiness"] = one_block(std::move(block));
}

Task<bool> read(Context& c) {
  Result<Json, ApiError> found = co_await c.describe(kTargetGroups, c.text("id"));
  if (!found) co_return c.fail(found.error(), "reading");
  const Json& group = *found;
  if (group.is_null()) {
    c.state = nullptr;
    co_return true;
  }
  c.state = from_api(c.rows, group, c.state);
  std::string own = text_at(group, "TargetGroupArn");
  c.state["id"] = own;
  c.state["arn_suffix"] = own.substr(own.find("targetgroup/"));
  c.state["name"] = group["TargetGroupName"];
  for (const char* text : {"ip_address_type", "protocol_version"}) {
    if (c.state[text].is_null()) c.state[text] = "";
  }
  c.state["load_balancer_arns"] = group.value("LoadBalancerArns", Json::array());
  take_health_check(c, group);
  Json params = one_member("TargetGroupArn", own);
  ApiResult attributes = co_await c.backend.batches().share("elbv2", "DescribeTargetGroupAttributes", params, c.region);
  if (!attributes) co_return c.fail(attributes.error(), "reading attributes of");
  const Json values = keyed_values(attributes->value("Attributes", Json::array()));
  take_keyed(c, kAttributes, kind_of(c.state), values);
  // Attributes for targets of another type have their defaults, also after an import.
  for (const Row& row : c.rows) {
    if (row.default_value && c.state[row.name].is_null()) c.state[row.name] = *row.default_value;
  }
  take_stickiness(c, values);
  take_block(c.state, "target_failover", values, kFailover);
  take_block(c.state, "target_health_state", values, kHealthState);
  if (c.state["target_group_health"].empty() && values.contains(kDnsFailover[0].key))
    c.state["target_group_health"] = one_block(Json::object());
  if (!c.state["target_group_health"].empty() && c.state["target_group_health"][0].is_object()) {
    Json& health = c.state["target_group_health"][0];
    take_block(health, "dns_failover", values, kDnsFailover);
    take_block(health, "unhealthy_state_routing", values, kUnhealthyRouting);
  }
  for (const char* text : {"load_balancing_algorithm_type", "load_balancing_anomaly_mitigation",
                           "load_balancing_cross_zone_enabled", "preserve_client_ip"}) {
    if (c.state[text].is_null()) c.state[text] = "";
  }
  bool ok = co_await read_lb_tags(c);
  co_return ok;
}

Task<bool> update(Context& c) {
  if (c.changed("health_check") && !c.planned["health_check"].empty()) {
    Json params = one_member("TargetGroupArn", c.state["id"]);
    add_health_check(c, params);
    ApiResult done = co_await c.call("elbv2", "ModifyTargetGroup", std::move(params));
    if (!done) co_return c.fail(done.error(), "updating");
  }
  bool ok = co_await put_attributes(c);
  if (ok) ok = co_await update_lb_tags(c);
  co_return ok;
}

Task<bool> remove(Context& c) {
  Json params = one_member("TargetGroupArn", c.state["id"]);
  // A listener that was just deleted holds it for some moments more.
  ApiResult done = co_await call_while(c, "elbv2", "DeleteTargetGroup", std::move(params), "ResourceInUse");
  if (!done && !is_code(done.error(), {"TargetGroupNotFound"})) co_return c.fail(done.error(), "deleting");
  co_return true;
}

// A target group's name is its own in account and region; it does not tell when it was made, so its tags must agree.
Task<bool> recover(Context& c) {
  Result<Json, ApiError> found = co_await c.describe(kByName, name_for(c));
  if (!found) co_return c.fail(found.error(), "looking for");
  if (!found->is_object()) co_return true;
  Result<bool, ApiError> ours = co_await has_lb_tags(c, text_at(*found, "TargetGroupArn"));
  if (!ours) co_return c.fail(ours.error(), "looking for");
  if (*ours) c.state["id"] = (*found)["TargetGroupArn"];
  co_return true;
}

// Stickiness without a cookie has no duration.
void plan(const Json&, const Json& prior, Json& planned, std::vector<std::string>&, std::vector<std::string>&) {
  if (!prior.is_object() || prior["stickiness"].empty() || planned["stickiness"].empty()) return;
  Json& stickiness = planned["stickiness"][0];
  if (text_at(stickiness, "type").starts_with("source_ip"))
    stickiness["cookie_duration"] = prior["stickiness"][0]["cookie_duration"];
}

// What a group of instances or addresses needs, and one for a function does not.
Check needed(const char* attribute) {
  return {"", std::string("target_type ") + attribute, [attribute](const Json& config) -> std::string {
            if (text_at(config, "target_type") == "lambda" || !config[attribute].is_null()) return "";
            return fmt::format("A target group needs {}, unless its target_type is \"lambda\".", attribute);
          }};
}

std::string matcher_problem(const Json& check) {
  return text_at(check, "protocol") == "TCP" && !text_at(check, "matcher").empty()
             ? "A health check with the protocol TCP has no matcher. Remove matcher."
             : "";
}

std::string stickiness_problem(const Json& block) {
  return text_at(block, "type") == "app_cookie" && text_at(block, "cookie_name").empty()
             ? "stickiness of the type app_cookie needs a cookie_name."
             : "";
}

}  // namespace

ResourceType lb_target_group() {
  ResourceType type(kNoData);
  type.name = "aws_lb_target_group";
  type.table = kTable;
  type.service = "elbv2";
  type.title = "ELBv2 Target Group";
  type.checks = {needed("port"),
                 needed("protocol"),
                 needed("vpc_id"),
                 {"stickiness", "type cookie_name", stickiness_problem},
                 {"health_check", "protocol matcher", matcher_problem}};
  type.tags = TagStyle::kOther;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.plan = plan;
  type.reads = "elbv2:DescribeTags elbv2:DescribeTargetGroupAttributes elbv2:DescribeTargetGroups";
  type.changes =
      "elbv2:AddTags elbv2:CreateTargetGroup elbv2:DeleteTargetGroup elbv2:ModifyTargetGroup "
      "elbv2:ModifyTargetGroupAttributes elbv2:RemoveTags";
  return type;
}

}  // namespace terrace::aws::types::aws_lb_target_group
