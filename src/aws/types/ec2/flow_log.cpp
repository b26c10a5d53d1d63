// aws_flow_log
#include "aws/types/common.h"

namespace terrace::aws::types::aws_flow_log {

namespace {

constexpr const char* kTable = R"(
  arn string c api=-
  deliver_cross_account_role string o new is=arn
  eni_id string o new api=- one_with=regional_nat_gateway_id|subnet_id|transit_gateway_attachment_id|transit_gateway_id|vpc_id
  iam_role_arn string o new api=DeliverLogsPermissionArn is=arn
  id string oc api=-
  log_destination string oc new is=arn
  log_destination_type string o new default="cloud-watch-logs" one_of=cloud-watch-logs|kinesis-data-firehose|s3
  log_format string oc new
  max_aggregation_interval number o new default=600 one_of=60|600
  region string oc new api=-
  regional_nat_gateway_id string o new api=-
  subnet_id string o new api=-
  include tags
  traffic_type string o new one_of=ACCEPT|ALL|REJECT
  transit_gateway_attachment_id string o new api=-
  transit_gateway_id string o new api=-
  vpc_id string o new api=-
  block destination_options list max=1 new computed {
    file_format string o default="plain-text" one_of=parquet|plain-text
    hive_compatible_partitions bool o default=false
    per_hour_partition bool o default=false
  }
)";

// DescribeFlowLogs alone calls its filters so.
const Kind kFlowLogs{"ec2", "DescribeFlowLogs", "flow-log-id", "", "FlowLogs", "FlowLogId", 200, false, "Filter"};

// Whose traffic is logged: the argument, the API's word for it, and how its ids begin. An attachment's begin as a
// transit gateway's do, and longer.
struct Source {
  const char* attribute;
  const char* type;
  const char* prefix;
};
constexpr Source kSources[] = {{"eni_id", "NetworkInterface", "eni-"},
                               {"regional_nat_gateway_id", "RegionalNatGateway", "nat-"},
                               {"subnet_id", "Subnet", "subnet-"},
                               {"transit_gateway_attachment_id", "TransitGatewayAttachment", "tgw-attach-"},
                               {"transit_gateway_id", "TransitGateway", "tgw-"},
                               {"vpc_id", "VPC", "vpc-"}};

std::string without_streams(std::string group) {
  if (group.ends_with(":*")) group.resize(group.size() - 2);
  return group;
}

// What an operation could not do of all that it was asked.
bool has_failed(Context& c, const Json& answer, const char* what) {
  const Json items = answer.value("Unsuccessful", Json::array());
  if (items.empty()) return false;
  const Json error = items[0].value("Error", Json::object());
  if (text_at(error, "Code") == "InvalidFlowLogId.NotFound") return false;
  c.fail(what, text_at(error, "Code") + ": " + text_at(error, "Message"));
  return true;
}

Task<bool> create(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "ec2", "CreateFlowLogs"));
  for (const Source& source : kSources) {
    std::string id = text_at(c.planned, source.attribute);
    if (id.empty()) continue;
    params["ResourceType"] = source.type;
    params["ResourceIds"] = Json::array({id});
    // A transit gateway's log has all traffic.
    if (id.starts_with("tgw-")) params.erase("TrafficType");
  }
  // older_provider.cpp passes the log_group_name of version 5 as the destination.
  if (params.contains("LogDestination") && !text_at(params, "LogDestination").starts_with("arn:")) {
    params["LogGroupName"] = params["LogDestination"];
    params.erase("LogDestination");
  }
  if (params.contains("LogDestination"))
    params["LogDestination"] = without_streams(text_at(c.planned, "log_destination"));
  Json tags = tag_specifications(c, "vpc-flow-log", true);
  if (!tags.empty()) params["TagSpecifications"] = std::move(tags);
  ApiResult made = co_await call_while(c, "ec2", "CreateFlowLogs", std::move(params), "Unable to assume given IAM role",
                                       kPropagation);
  if (!made) co_return c.fail(made.error(), "creating");
  if (has_failed(c, *made, "creating")) co_return false;
  const Json ids = made->value("FlowLogIds", Json::array());
  if (ids.empty()) co_return c.fail("creating", "the response has no flow log");
  c.state["id"] = ids[0];
  co_return true;
}

Task<bool> read(Context& c) {
  const std::string destination = text_at(c.state, "log_destination");
  Json log;
  bool ok = co_await read_ec2(c, kFlowLogs, log);
  if (!ok || c.state.is_null()) co_return ok;
  c.state["arn"] = ec2_arn(c, "vpc-flow-log", c.text("id"));
  if (without_streams(destination) == text_at(log, "LogDestination")) c.state["log_destination"] = destination;
  const std::string id = text_at(log, "ResourceId");
  for (const Source& source : kSources) {
    if (!id.starts_with(source.prefix)) continue;
    c.state[source.attribute] = id;
    break;
  }
  co_return true;
}

Task<bool> remove(Context& c) {
  Json params = one_member("FlowLogIds", Json::array({c.prior["id"]}));
  ApiResult done = co_await c.call("ec2", "DeleteFlowLogs", std::move(params));
  if (!done && is_code(done.error(), {"InvalidFlowLogId.NotFound"})) co_return true;
  if (!done) co_return c.fail(done.error(), "deleting");
  co_return !has_failed(c, *done, "deleting");
}

Task<bool> recover(Context& c) {
  Result<Json, ApiError> id = co_await find_by_intent(c, "DescribeFlowLogs", "FlowLogs", "FlowLogId");
  if (!id) co_return c.fail(id.error(), "looking for");
  c.state["id"] = *id;
  co_return true;
}

}  // namespace

ResourceType flow_log() {
  ResourceType type(kNoData);
  type.name = "aws_flow_log";
  type.schema_version = 1;
  type.table = kTable;
  type.title = "Flow Log";
  type.tags = TagStyle::kEc2;
  type.create = create;
  type.read = read;
  type.remove = remove;
  type.recover = recover;
  type.reads = "ec2:DescribeFlowLogs";
  type.changes = "ec2:CreateFlowLogs ec2:DeleteFlowLogs";
  return type;
}

}  // namespace terrace::aws::types::aws_flow_log
