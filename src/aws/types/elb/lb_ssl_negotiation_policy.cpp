// aws_lb_ssl_negotiation_policy: which TLS versions and ciphers a classic load balancer's listener accepts
#include <algorithm>

#include "aws/types/elb/elb.h"
#include "base/json_fields.h"

namespace terrace::aws::types::aws_lb_ssl_negotiation_policy {

namespace {

constexpr const char* kTable = R"(
  id string oc api=-
  lb_port number r new api=LoadBalancerPort range=1..65535
  load_balancer string r new api=LoadBalancerName
  name string r new api=PolicyName
  region string oc new api=-
  triggers map(string) o new api=-
  block attribute set new api=PolicyAttributes {
    name string r api=AttributeName
    value string r api=AttributeValue
  }
)";

std::string id_for(const Context& c) {
  return text_at(c.planned, "load_balancer") + ":" + json_text(c.planned["lb_port"]) + ":" + text_at(c.planned, "name");
}

Json listener_params(const Json& attributes, Json policies) {
  Json params = one_member("LoadBalancerName", attributes["load_balancer"]);
  params["LoadBalancerPort"] = attributes["lb_port"];
  params["PolicyNames"] = std::move(policies);
  return params;
}

Json params_of_create(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "elb", "CreateLoadBalancerPolicy"));
  params["PolicyTypeName"] = "SSLNegotiationPolicyType";
  return params;
}

// Returns true if the policy already exists. A killed run may have left one that no listener uses.
Task<bool> has_same_policy(Context& c) {
  Json params = one_member("LoadBalancerName", c.planned["load_balancer"]);
  params["PolicyNames"] = Json::array({c.planned["name"]});
  ApiResult found = co_await c.call("elb", "DescribeLoadBalancerPolicies", std::move(params));
  if (!found) co_return false;
  const Json policies = found->value("PolicyDescriptions", Json::array());
  const Json desired = params_of_create(c).value("PolicyAttributes", Json::array());
  const Json known = policies.empty() ? Json() : policies[0].value("PolicyAttributeDescriptions", Json::array());
  co_return known.is_array() && std::all_of(desired.begin(), desired.end(), [&](const Json& each) {
    return std::find(known.begin(), known.end(), each) != known.end();
  });
}

Task<bool> create(Context& c) {
  Json params = params_of_create(c);
  ApiResult made = co_await c.call("elb", "CreateLoadBalancerPolicy", std::move(params));
  if (!made) {
    bool is_known = is_code(made.error(), {"DuplicatePolicyName"});
    if (is_known) is_known = co_await has_same_policy(c);
    if (!is_known) co_return c.fail(made.error(), "creating");
  }
  params = listener_params(c.planned, Json::array({c.planned["name"]}));
  ApiResult used = co_await c.call("elb", "SetLoadBalancerPoliciesOfListener", std::move(params));
  if (!used) co_return c.fail(used.error(), "setting the policy of the listener of");
  c.state["id"] = id_for(c);
  co_return true;
}

// The policy counts as existing while its listener uses it.
Task<bool> read(Context& c) {
  Result<Json, ApiError> balancer = co_await c.describe(kClassicBalancers, text_at(c.state, "load_balancer"));
  if (!balancer) co_return c.fail(balancer.error(), "reading");
  const Json none = Json::array();
  const Json listeners = balancer->is_object() ? balancer->value("ListenerDescriptions", none) : none;
  const bool is_used = std::any_of(listeners.begin(), listeners.end(), [&](const Json& each) {
    const Json policies = each.value("PolicyNames", none);
    return each["Listener"]["LoadBalancerPort"] == c.state["lb_port"] &&
           std::find(policies.begin(), policies.end(), c.state["name"]) != policies.end();
  });
  if (!is_used) c.state = nullptr;
  co_return true;
}

// Detaches the policy first, because it cannot be deleted while a listener uses it.
Task<bool> remove(Context& c) {
  Json params = listener_params(c.prior, Json::array());
  ApiResult done = co_await c.call("elb", "SetLoadBalancerPoliciesOfListener", std::move(params));
  if (!done && is_code(done.error(), {"LoadBalancerNotFound"})) co_return true;
  if (!done && !is_code(done.error(), {"ListenerNotFound"}))
    co_return c.fail(done.error(), "removing the policy from the listener of");
  params = one_member("LoadBalancerName", c.prior["load_balancer"]);
  params["PolicyName"] = c.prior["name"];
  done = co_await c.call("elb", "DeleteLoadBalancerPolicy", std::move(params));
  if (!done && !is_code(done.error(), {"LoadBalancerNotFound"})) co_return c.fail(done.error(), "deleting");
  co_return true;
}

// Recovers a create from the listener that uses the policy, which is its only trace.
Task<bool> recover(Context& c) {
  bool ok = co_await read(c);
  if (ok && c.state.is_object()) c.state["id"] = id_for(c);
  co_return ok;
}

Task<bool> reject_import(Context& c) {
  co_return c.fail(
      "importing",
      "this type can't be imported. Delete the policy of the load balancer; the next apply creates it again");
}

}  // namespace

ResourceType lb_ssl_negotiation_policy() {
  ResourceType type(kNoData);
  type.name = "aws_lb_ssl_negotiation_policy";
  type.table = kTable;
  type.service = "elb";
  type.title = "ELB Classic SSL Negotiation Policy";
  type.create = create;
  type.read = read;
  type.remove = remove;
  type.recover = recover;
  type.import = reject_import;
  type.reads = "elb:DescribeLoadBalancers";
  type.changes =
      "elb:CreateLoadBalancerPolicy elb:DeleteLoadBalancerPolicy elb:DescribeLoadBalancerPolicies "
      "elb:SetLoadBalancerPoliciesOfListener";
  return type;
}

}  // namespace terrace::aws::types::aws_lb_ssl_negotiation_policy
