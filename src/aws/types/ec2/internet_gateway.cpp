// aws_internet_gateway
#include "aws/types/common.h"

namespace terrace::aws::types::aws_internet_gateway {

namespace {

constexpr const char* kTable = R"(
  arn string c api=-
  id string oc api=-
  owner_id string c
  region string oc new api=-
  include tags
  vpc_id string oc api=-
  timeouts create=20m delete=20m update=20m
)";

Task<bool> attach(Context& c, const std::string& vpc) {
  Json params = Json::object();
  params["InternetGatewayId"] = c.state["id"];
  params["VpcId"] = vpc;
  ApiResult done = co_await c.call("ec2", "AttachInternetGateway", params);
  if (!done) co_return c.fail(done.error(), "attaching");
  co_return true;
}

// Addresses of the VPC that are still in use go away with what uses them.
Task<bool> detach(Context& c, const std::string& vpc) {
  Json params = Json::object();
  params["InternetGatewayId"] = c.state["id"];
  params["VpcId"] = vpc;
  ApiResult done = co_await call_while(c, "ec2", "DetachInternetGateway", params, "DependencyViolation");
  if (!done && !is_code(done.error(), {"Gateway.NotAttached", "InvalidInternetGatewayID.NotFound"}))
    co_return c.fail(done.error(), "detaching");
  co_return true;
}

Task<bool> create(Context& c) {
  Json made;
  bool ok = co_await create_ec2(c, "CreateInternetGateway", "InternetGateway", "InternetGatewayId", "internet-gateway",
                                true, made);
  std::string vpc = text_at(c.planned, "vpc_id");
  if (ok && !vpc.empty()) ok = co_await attach(c, vpc);
  co_return ok;
}

Task<bool> read(Context& c) {
  Json gateway;
  bool ok = co_await read_ec2(c, kInternetGateways, gateway);
  if (!ok || c.state.is_null()) co_return ok;
  c.state["arn"] = ec2_arn(c, "internet-gateway", c.text("id"));
  const Json attachments = gateway.value("Attachments", Json::array());
  c.state["vpc_id"] = attachments.empty() ? "" : text_at(attachments[0], "VpcId");
  co_return true;
}

Task<bool> update(Context& c) {
  if (!c.changed("vpc_id")) co_return true;
  std::string before = text_at(c.prior, "vpc_id");
  std::string after = text_at(c.planned, "vpc_id");
  bool ok = true;
  if (!before.empty()) ok = co_await detach(c, before);
  if (ok && !after.empty()) ok = co_await attach(c, after);
  co_return ok;
}

Task<bool> remove(Context& c) {
  std::string vpc = text_at(c.prior, "vpc_id");
  if (!vpc.empty()) {
    bool detached = co_await detach(c, vpc);
    if (!detached) co_return false;
  }
  std::string id = c.text("id");
  bool ok = co_await remove_ec2(c, "DeleteInternetGateway", "InternetGatewayId", id,
                                "InvalidInternetGatewayID.NotFound", "DependencyViolation");
  co_return ok;
}

Task<bool> recover(Context& c) {
  Result<Json, ApiError> id =
      co_await find_by_intent(c, "DescribeInternetGateways", "InternetGateways", "InternetGatewayId");
  if (!id) co_return c.fail(id.error(), "looking for");
  c.state["id"] = *id;
  co_return true;
}

}  // namespace

ResourceType internet_gateway() {
  ResourceType type(kNoData);
  type.name = "aws_internet_gateway";
  type.table = kTable;
  type.title = "EC2 Internet Gateway";
  type.tags = TagStyle::kEc2;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.reads = "ec2:DescribeInternetGateways";
  type.changes =
      "ec2:AttachInternetGateway ec2:CreateInternetGateway ec2:DeleteInternetGateway "
      "ec2:DetachInternetGateway";
  return type;
}

}  // namespace terrace::aws::types::aws_internet_gateway
