// aws_elb: the classic load balancer
#include <algorithm>

#include <fmt/format.h>

#include "aws/provider/table.h"
#include "aws/types/elb/elb.h"
#include "aws/types/s3/s3.h"
#include "aws/types/together.h"
#include "base/text.h"

namespace terrace::aws::types {

const Kind kClassicBalancers{
    "elb", "DescribeLoadBalancers", "", "LoadBalancerNames", "LoadBalancerDescriptions", "LoadBalancerName", 100};

}  // namespace terrace::aws::types

namespace terrace::aws::types::aws_elb {

namespace {

constexpr const char* kTable = R"(
  arn string c api=-
  availability_zones set(string) oc
  connection_draining bool o default=false api=-
  connection_draining_timeout number o default=300 api=-
  cross_zone_load_balancing bool o default=true api=-
  desync_mitigation_mode string o default="defensive" one_of=monitor|defensive|strictest api=-
  dns_name string c api=DNSName
  id string oc api=-
  idle_timeout number o default=60 api=- range=1..4000
  instances set(string) oc api=-
  internal bool oc new api=-
  name string oc new api=- is=lb_name|empty length=..32
  name_prefix string oc new api=- conflicts=name prefix_of=name
  region string oc new api=-
  security_groups set(string) oc
  source_security_group string oc api=-
  source_security_group_id string c api=-
  subnets set(string) oc
  include tags
  zone_id string c api=CanonicalHostedZoneNameID zero
  block access_logs list max=1 api=- {
    bucket string r
    bucket_prefix string o
    enabled bool o default=true
    interval number o default=60
  }
  block health_check list max=1 api=- computed {
    healthy_threshold number r range=2..10
    interval number r range=5..300
    target string r is=elb_target
    timeout number r range=2..60
    unhealthy_threshold number r range=2..10
  }
  block listener set min=1 api=- {
    instance_port number r range=1..65535
    instance_protocol string r lower one_of=HTTP|HTTPS|SSL|TCP
    lb_port number r range=1..65535
    lb_protocol string r lower one_of=HTTP|HTTPS|SSL|TCP
    ssl_certificate_id string o is=arn
  }
  timeouts create=5m update=5m
)";

constexpr Kind kTagsOf{.service = "elb",
                       .operation = "DescribeTags",
                       .filter = "",
                       .parameter = "LoadBalancerNames",
                       .result = "TagDescriptions",
                       .id = "LoadBalancerName",
                       .most = 20,
                       .is_optional = true};
constexpr TagCalls kTags{"elb", "AddTags", "RemoveTags", "Tags", "Tags", true};

// A balancer's network interfaces and roles need a while before the API takes them.
constexpr const char* kNotYet = "CertificateNotFound";
// Nor does it know at once that a port or a zone is free again.
constexpr const char* kNotFree =
    "CertificateNotFound|DuplicateListener|cannot be attached to multiple subnets in the same AZ";

Json of(const Context& c) {
  Json params = Json::object();
  params["LoadBalancerName"] = c.state["id"];
  return params;
}

Json listener_params(const Json& blocks) {
  Json list = Json::array();
  if (!blocks.is_array()) return list;
  for (const Json& block : blocks) {
    Json one = Json::object();
    one["InstancePort"] = block["instance_port"];
    one["InstanceProtocol"] = block["instance_protocol"];
    one["LoadBalancerPort"] = block["lb_port"];
    one["Protocol"] = block["lb_protocol"];
    if (!text_at(block, "ssl_certificate_id").empty()) one["SSLCertificateId"] = block["ssl_certificate_id"];
    list.push_back(std::move(one));
  }
  return list;
}

Task<bool> call(Context& c, const char* operation, Json more, const char* what, const char* retry = kNotYet) {
  Json params = of(c);
  params.update(more);
  ApiResult done = co_await call_while(c, "elb", operation, std::move(params), retry);
  if (!done) co_return c.fail(done.error(), what);
  co_return true;
}

Json attributes_of(const Context& c) {
  Json attributes = Json::object();
  Json cross = Json::object();
  cross["Enabled"] = flag_at(c.planned, "cross_zone_load_balancing");
  attributes["CrossZoneLoadBalancing"] = std::move(cross);
  Json draining = Json::object();
  draining["Enabled"] = flag_at(c.planned, "connection_draining");
  if (flag_at(c.planned, "connection_draining")) draining["Timeout"] = c.planned["connection_draining_timeout"];
  attributes["ConnectionDraining"] = std::move(draining);
  Json settings = Json::object();
  settings["IdleTimeout"] = c.planned["idle_timeout"];
  attributes["ConnectionSettings"] = std::move(settings);
  Json logs = Json::object();
  logs["Enabled"] = false;
  for (const Json& block : c.planned["access_logs"]) {
    logs["Enabled"] = flag_at(block, "enabled");
    logs["EmitInterval"] = block["interval"];
    logs["S3BucketName"] = block["bucket"];
    if (!text_at(block, "bucket_prefix").empty()) logs["S3BucketPrefix"] = block["bucket_prefix"];
  }
  attributes["AccessLog"] = std::move(logs);
  Json desync = Json::object();
  desync["Key"] = "elb.http.desyncmitigationmode";
  desync["Value"] = c.planned["desync_mitigation_mode"];
  attributes["AdditionalAttributes"] = Json::array();
  attributes["AdditionalAttributes"].push_back(std::move(desync));
  Json params = Json::object();
  params["LoadBalancerAttributes"] = std::move(attributes);
  return params;
}

Json health_check_of(const Json& block) {
  Json check = Json::object();
  check["HealthyThreshold"] = block["healthy_threshold"];
  check["UnhealthyThreshold"] = block["unhealthy_threshold"];
  check["Interval"] = block["interval"];
  check["Target"] = block["target"];
  check["Timeout"] = block["timeout"];
  Json params = Json::object();
  params["HealthCheck"] = std::move(check);
  return params;
}

Json instances_of(const Json& ids) {
  Json list = Json::array();
  for (const Json& id : ids) {
    Json one = Json::object();
    one["InstanceId"] = id;
    list.push_back(std::move(one));
  }
  Json params = Json::object();
  params["Instances"] = std::move(list);
  return params;
}

Task<bool> create(Context& c) {
  std::string name = name_or_generated(c, "name", "name_prefix", "tf-lb-").substr(0, 32);
  Json params = Json::object();
  params["LoadBalancerName"] = name;
  params["Listeners"] = listener_params(c.planned["listener"]);
  put_if_set(params, "AvailabilityZones", c, "availability_zones");
  put_if_set(params, "Subnets", c, "subnets");
  put_if_set(params, "SecurityGroups", c, "security_groups");
  if (params.contains("Subnets")) params.erase("AvailabilityZones");
  if (flag_at(c.planned, "internal")) params["Scheme"] = "internal";
  Json tags = tag_list(c.planned["tags_all"]);
  if (!tags.empty()) params["Tags"] = std::move(tags);
  ApiResult made = co_await call_while(c, "elb", "CreateLoadBalancer", std::move(params), kNotYet);
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = name;
  c.state["name"] = name;
  Json attributes = attributes_of(c);
  bool ok = co_await call(c, "ModifyLoadBalancerAttributes", std::move(attributes), "setting attributes of");
  if (!ok) co_return false;
  for (const Json& block : c.planned["health_check"]) {
    Json check = health_check_of(block);
    ok = co_await call(c, "ConfigureHealthCheck", std::move(check), "setting the health check of");
    if (!ok) co_return false;
  }
  if (c.planned["instances"].is_array() && !c.planned["instances"].empty()) {
    Json instances = instances_of(c.planned["instances"]);
    ok = co_await call(c, "RegisterInstancesWithLoadBalancer", std::move(instances), "registering instances with");
  }
  co_return ok;
}

// Listeners as AWS has them.
Json listeners_of(const Json& balancer, const Json& before) {
  Json list = Json::array();
  for (const Json& description : balancer.value("ListenerDescriptions", Json::array())) {
    const Json& listener = description["Listener"];
    Json one = Json::object();
    one["instance_port"] = listener["InstancePort"];
    one["lb_port"] = listener["LoadBalancerPort"];
    one["instance_protocol"] = ascii_lower(text_at(listener, "InstanceProtocol"));
    one["lb_protocol"] = ascii_lower(text_at(listener, "Protocol"));
    one["ssl_certificate_id"] = text_at(listener, "SSLCertificateId");
    if (before.is_array()) {
      for (const Json& known : before) {
        if (known["lb_port"] != one["lb_port"]) continue;
        if (known["ssl_certificate_id"].is_null() && text_at(one, "ssl_certificate_id").empty())
          one["ssl_certificate_id"] = nullptr;
      }
    }
    list.push_back(std::move(one));
  }
  return list;
}

void take_attributes(Context& c, const Json& attributes, bool imported) {
  const Json cross = attributes.value("CrossZoneLoadBalancing", Json::object());
  c.state["cross_zone_load_balancing"] = flag_at(cross, "Enabled");
  const Json draining = attributes.value("ConnectionDraining", Json::object());
  c.state["connection_draining"] = flag_at(draining, "Enabled");
  if (flag_at(draining, "Enabled") && draining.contains("Timeout")) {
    c.state["connection_draining_timeout"] = draining["Timeout"];
  } else if (imported) {
    c.state["connection_draining_timeout"] = 300;
  }
  const Json settings = attributes.value("ConnectionSettings", Json::object());
  if (settings.contains("IdleTimeout")) c.state["idle_timeout"] = settings["IdleTimeout"];
  const Json logs = attributes.value("AccessLog", Json::object());
  bool wanted = c.state["access_logs"].is_array() && !c.state["access_logs"].empty();
  if (flag_at(logs, "Enabled") || (wanted && !text_at(logs, "S3BucketName").empty())) {
    Json block = Json::object();
    block["bucket"] = logs["S3BucketName"];
    block["bucket_prefix"] = logs.contains("S3BucketPrefix") ? logs["S3BucketPrefix"] : Json(nullptr);
    block["enabled"] = flag_at(logs, "Enabled");
    block["interval"] = logs.value("EmitInterval", 60);
    c.state["access_logs"] = Json::array();
    c.state["access_logs"].push_back(std::move(block));
  } else {
    c.state["access_logs"] = Json::array();
  }
  std::string mode;
  for (const Json& more : attributes.value("AdditionalAttributes", Json::array())) {
    if (text_at(more, "Key") == "elb.http.desyncmitigationmode") mode = text_at(more, "Value");
  }
  if (!mode.empty()) c.state["desync_mitigation_mode"] = mode;
  if (c.state["desync_mitigation_mode"].is_null()) c.state["desync_mitigation_mode"] = "defensive";
}

Task<bool> take_source_group(Context& c, const Json& balancer) {
  const Json group = balancer.value("SourceSecurityGroup", Json::object());
  std::string owner = text_at(group, "OwnerAlias"), name = text_at(group, "GroupName");
  c.state["source_security_group"] = owner.empty() ? name : owner + "/" + name;
  c.state["source_security_group_id"] = "";
  if (name.empty()) co_return true;
  Json params = Json::object();
  params["Filters"] = filters({{"group-name", name}});
  if (!text_at(balancer, "VPCId").empty())
    params["Filters"] = filters({{"group-name", name}, {"vpc-id", text_at(balancer, "VPCId")}});
  ApiResult found = co_await c.backend.batches().share("ec2", "DescribeSecurityGroups", params, c.region);
  if (!found) co_return c.fail(found.error(), "reading the security group of");
  for (const Json& one : found->value("SecurityGroups", Json::array()))
    c.state["source_security_group_id"] = one["GroupId"];
  co_return true;
}

Task<bool> read_attributes(Context& c, bool imported) {
  Json params = of(c);
  ApiResult attributes = co_await c.backend.batches().share("elb", "DescribeLoadBalancerAttributes", params, c.region);
  if (!attributes) co_return c.fail(attributes.error(), "reading attributes of");
  take_attributes(c, (*attributes)["LoadBalancerAttributes"], imported);
  co_return true;
}

Task<bool> read_tags(Context& c) {
  std::string id = c.text("id");
  Result<Json, ApiError> tags = co_await c.describe(kTagsOf, id);
  if (!tags) co_return c.fail(tags.error(), "reading tags of");
  c.state["tags_all"] = tags->is_null() ? Json::object() : tag_map(tags->value("Tags", Json::array()));
  co_return true;
}

Task<bool> read(Context& c) {
  bool imported = c.planned.is_null() && c.state["name"].is_null();
  Json before = c.state;
  Result<Json, ApiError> found = co_await c.describe(kClassicBalancers, c.text("id"));
  if (!found) co_return c.fail(found.error(), "reading");
  const Json& balancer = *found;
  if (balancer.is_null()) {
    c.state = nullptr;
    co_return true;
  }
  c.state = from_api(c.rows, balancer, c.state);
  c.state["name"] = c.state["id"];
  c.state["arn"] = arn(c, "elasticloadbalancing", c.region, c.backend.account_id, "loadbalancer/" + c.text("id"));
  c.state["internal"] = text_at(balancer, "Scheme") == "internal";
  c.state["listener"] = listeners_of(balancer, before["listener"]);
  Json instances = Json::array();
  for (const Json& one : balancer.value("Instances", Json::array())) instances.push_back(one["InstanceId"]);
  c.state["instances"] = std::move(instances);
  for (const char* list : {"security_groups", "subnets", "availability_zones"}) {
    if (c.state[list].is_null()) c.state[list] = Json::array();
  }
  const Json check = balancer.value("HealthCheck", Json::object());
  Json block = Json::object();
  block["healthy_threshold"] = check.value("HealthyThreshold", Json());
  block["unhealthy_threshold"] = check.value("UnhealthyThreshold", Json());
  block["interval"] = check.value("Interval", Json());
  block["target"] = check.value("Target", Json());
  block["timeout"] = check.value("Timeout", Json());
  c.state["health_check"] = text_at(block, "target").empty() ? Json::array() : one_block(std::move(block));
  std::vector<Task<bool>> parts;
  parts.push_back(read_attributes(c, imported));
  parts.push_back(take_source_group(c, balancer));
  parts.push_back(read_tags(c));
  bool ok = co_await together(c, std::move(parts));
  co_return ok;
}

Task<bool> update_listeners(Context& c) {
  Json before = listener_params(c.prior["listener"]), after = listener_params(c.planned["listener"]);
  Json gone = difference(before, after), added = difference(after, before);
  if (!gone.empty()) {
    Json params = Json::object();
    params["LoadBalancerPorts"] = Json::array();
    for (const Json& listener : gone) params["LoadBalancerPorts"].push_back(listener["LoadBalancerPort"]);
    bool ok = co_await call(c, "DeleteLoadBalancerListeners", std::move(params), "removing listeners of");
    if (!ok) co_return false;
  }
  if (!added.empty()) {
    Json params = Json::object();
    params["Listeners"] = added;
    bool ok = co_await call(c, "CreateLoadBalancerListeners", std::move(params), "adding listeners to", kNotFree);
    if (!ok) co_return false;
  }
  co_return true;
}

struct ListCalls {
  const char* attribute;
  const char* member;
  const char* add;
  const char* remove;
};

Task<bool> update_list(Context& c, const ListCalls& calls) {
  if (!c.planned[calls.attribute].is_array()) co_return true;
  Json added = difference(c.planned[calls.attribute], c.prior[calls.attribute]);
  Json gone = difference(c.prior[calls.attribute], c.planned[calls.attribute]);
  const std::string_view member = calls.member;
  bool instances = member == "Instances";
  std::pair<const Json*, const char*> steps[] = {{&added, calls.add}, {&gone, calls.remove}};
  // A balancer stands in one subnet of a zone.
  if (member == "Subnets") std::swap(steps[0], steps[1]);
  for (const auto& [list, operation] : steps) {
    if (list->empty()) continue;
    Json params = Json::object();
    if (instances) {
      params = instances_of(*list);
    } else {
      params[calls.member] = *list;
    }
    bool ok = co_await call(c, operation, std::move(params), "updating", kNotFree);
    if (!ok) co_return false;
  }
  co_return true;
}

Task<bool> update(Context& c) {
  static constexpr ListCalls kLists[] = {
      {"instances", "Instances", "RegisterInstancesWithLoadBalancer", "DeregisterInstancesFromLoadBalancer"},
      {"subnets", "Subnets", "AttachLoadBalancerToSubnets", "DetachLoadBalancerFromSubnets"},
      {"availability_zones", "AvailabilityZones", "EnableAvailabilityZonesForLoadBalancer",
       "DisableAvailabilityZonesForLoadBalancer"}};
  bool ok = true;
  if (c.changed("listener")) ok = co_await update_listeners(c);
  for (const ListCalls& calls : kLists) {
    // In a VPC the zones follow the subnets.
    bool follows = std::string_view(calls.attribute) == "availability_zones" && c.changed("subnets");
    if (ok && !follows && c.changed(calls.attribute)) ok = co_await update_list(c, calls);
  }
  bool attributes = false;
  for (const char* name : {"cross_zone_load_balancing", "connection_draining", "connection_draining_timeout",
                           "idle_timeout", "access_logs", "desync_mitigation_mode"})
    attributes = attributes || c.changed(name);
  if (ok && attributes) {
    Json params = attributes_of(c);
    ok = co_await call(c, "ModifyLoadBalancerAttributes", std::move(params), "setting attributes of");
  }
  if (ok && c.changed("health_check") && !c.planned["health_check"].empty()) {
    Json check = health_check_of(c.planned["health_check"][0]);
    ok = co_await call(c, "ConfigureHealthCheck", std::move(check), "setting the health check of");
  }
  if (ok && c.changed("security_groups") && c.planned["security_groups"].is_array()) {
    Json groups = Json::object();
    groups["SecurityGroups"] = c.planned["security_groups"];
    ok = co_await call(c, "ApplySecurityGroupsToLoadBalancer", std::move(groups), "setting the security groups of");
  }
  if (!ok) co_return false;
  Json object = Json::object();
  object["LoadBalancerNames"] = Json::array();
  object["LoadBalancerNames"].push_back(c.state["id"]);
  ok = co_await update_tags(c, kTags, std::move(object));
  co_return ok;
}

Task<bool> remove(Context& c) {
  Json params = of(c);
  ApiResult done = co_await c.call("elb", "DeleteLoadBalancer", std::move(params));
  if (!done && !is_code(done.error(), {"LoadBalancerNotFound"})) co_return c.fail(done.error(), "deleting");
  // Its network interfaces go after it; what they stand in can't be deleted before.
  std::string description = "ELB " + c.text("id");
  for (Wait wait(c);;) {
    Json query = Json::object();
    query["Filters"] = filters({{"description", description}});
    ApiResult left = co_await c.call("ec2", "DescribeNetworkInterfaces", std::move(query));
    if (!left) co_return c.fail(left.error(), "waiting for the network interfaces of");
    if (left->value("NetworkInterfaces", Json::array()).empty()) co_return true;
    if (wait.is_over("deleting", "its network interfaces still exist")) co_return false;
    co_await wait.pause();
  }
}

Task<bool> recover(Context& c) {
  std::string name = name_or_generated(c, "name", "name_prefix", "tf-lb-").substr(0, 32);
  Result<Json, ApiError> found = co_await c.describe(kClassicBalancers, name);
  if (!found) co_return c.fail(found.error(), "looking for");
  if (found->is_object() && made_since(c, text_at(*found, "CreatedTime"))) c.state["id"] = name;
  co_return true;
}

// It can't leave all its subnets at once.
void plan(const Json&, const Json& prior, Json& planned, std::vector<std::string>&, std::vector<std::string>& replace) {
  if (!prior.is_object() || !prior["subnets"].is_array() || !planned["subnets"].is_array()) return;
  const Json& before = prior["subnets"];
  if (!before.empty() && difference(before, planned["subnets"]).size() == before.size()) replace.push_back("subnets");
}

}  // namespace

ResourceType elb() {
  ResourceType type(kNoData);
  type.name = "aws_elb";
  type.table = kTable;
  type.service = "elb";
  type.title = "ELB Classic Load Balancer";
  type.tags = TagStyle::kOther;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.plan = plan;
  type.reads =
      "ec2:DescribeSecurityGroups elb:DescribeLoadBalancerAttributes elb:DescribeLoadBalancers "
      "elb:DescribeTags";
  type.changes =
      "ec2:DescribeNetworkInterfaces elb:AddTags elb:ApplySecurityGroupsToLoadBalancer "
      "elb:AttachLoadBalancerToSubnets elb:ConfigureHealthCheck elb:CreateLoadBalancer "
      "elb:CreateLoadBalancerListeners elb:DeleteLoadBalancer elb:DeleteLoadBalancerListeners "
      "elb:DeregisterInstancesFromLoadBalancer elb:DetachLoadBalancerFromSubnets "
      "elb:DisableAvailabilityZonesForLoadBalancer elb:EnableAvailabilityZonesForLoadBalancer "
      "elb:ModifyLoadBalancerAttributes elb:RegisterInstancesWithLoadBalancer elb:RemoveTags";
  return type;
}

}  // namespace terrace::aws::types::aws_elb
