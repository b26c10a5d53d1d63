// aws_cloudwatch_metric_alarm
#include <fmt/format.h>

#include "aws/provider/table.h"
#include "aws/types/s3/s3.h"

namespace terrace::aws::types::aws_cloudwatch_metric_alarm {

namespace {

constexpr const char* kTable = R"(
  actions_enabled bool o default=true
  alarm_actions set(string) o is=arn|alarm_action
  alarm_description string o length=0..1024
  alarm_name string r new length=1..255
  arn string c api=AlarmArn
  comparison_operator string o one_of=GreaterThanOrEqualToThreshold|GreaterThanThreshold|LessThanThreshold|LessThanOrEqualToThreshold|LessThanLowerOrGreaterThanUpperThreshold|LessThanLowerThreshold|GreaterThanUpperThreshold any_with=evaluation_criteria
  datapoints_to_alarm number o range=1..
  dimensions map(string) o api=- zero
  evaluate_low_sample_count_percentiles string oc is=low_samples api=EvaluateLowSampleCountPercentile
  evaluation_interval number o with=evaluation_criteria
  evaluation_periods number o null range=1.. any_with=evaluation_criteria
  extended_statistic string o is=statistic
  id string oc api=-
  insufficient_data_actions set(string) o is=arn|alarm_action
  metric_name string o length=1..255 one_with=metric_query|evaluation_criteria
  namespace string o length=1..255
  ok_actions set(string) o api=OKActions is=arn|alarm_action
  period number o one_of=10|20|30 step=60
  region string oc new api=-
  statistic string o one_of=SampleCount|Average|Sum|Minimum|Maximum conflicts=extended_statistic
  include tags
  threshold number o
  threshold_metric_id string o conflicts=threshold length=1..255
  treat_missing_data string o default="missing" is=missing_data
  unit string o one_of=Seconds|Microseconds|Milliseconds|Bytes|Kilobytes|Megabytes|Gigabytes|Terabytes|Bits|Kilobits|Megabits|Gigabits|Terabits|Percent|Count|Bytes/Second|Kilobytes/Second|Megabytes/Second|Gigabytes/Second|Terabytes/Second|Bits/Second|Kilobits/Second|Megabits/Second|Gigabits/Second|Terabits/Second|Count/Second|None
  block evaluation_criteria list max=1 {
    block promql_criteria list min=1 max=1 api=PromQLCriteria {
      pending_period number o range=0..86400
      query string r length=1..10000
      recovery_period number o range=0..86400
    }
  }
  block metric_query set api=- conflicts=dimensions|extended_statistic|namespace|period|statistic {
    account_id string o length=1..255
    expression string o length=1..1024
    id string r length=1..255
    label string o
    period number o one_of=1|5|10|20|30 step=60
    return_data bool o default=false
    block metric list max=1 {
      dimensions map(string) o
      metric_name string r length=1..255
      namespace string o length=1..255
      period number r one_of=1|5|10|20|30 step=60
      stat string r is=basic_statistic|statistic
      unit string o one_of=Seconds|Microseconds|Milliseconds|Bytes|Kilobytes|Megabytes|Gigabytes|Terabytes|Bits|Kilobits|Megabits|Gigabits|Terabits|Percent|Count|Bytes/Second|Kilobytes/Second|Megabytes/Second|Gigabytes/Second|Terabytes/Second|Bits/Second|Kilobits/Second|Megabits/Second|Gigabits/Second|Terabits/Second|Count/Second|None
    }
  }
)";

constexpr Kind kAlarms{"cloudwatch", "DescribeAlarms", "", "AlarmNames", "MetricAlarms", "AlarmName", 100};
constexpr TagCalls kTags{"cloudwatch", "TagResource", "UntagResource", "Tags", "TagKeys"};

void put(Json& params, const char* member, const Json& block, const char* attribute) {
  const Json& value = block[attribute];
  if (!value.is_null() && value != Json("")) params[member] = value;
}

Json query_of(const Json& block) {
  Json query = one_member("Id", block["id"]);
  put(query, "AccountId", block, "account_id");
  put(query, "Expression", block, "expression");
  put(query, "Label", block, "label");
  put(query, "Period", block, "period");
  query["ReturnData"] = flag_at(block, "return_data");
  for (const Json& metric : block["metric"]) {
    Json named = one_member("MetricName", metric["metric_name"]);
    put(named, "Namespace", metric, "namespace");
    Json dimensions = named_tags(metric["dimensions"], "Name", "Value");
    if (!dimensions.empty()) named["Dimensions"] = std::move(dimensions);
    Json stat = one_member("Metric", std::move(named));
    stat["Period"] = metric["period"];
    stat["Stat"] = metric["stat"];
    put(stat, "Unit", metric, "unit");
    query["MetricStat"] = std::move(stat);
  }
  return query;
}

Json alarm_params(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "cloudwatch", "PutMetricAlarm"));
  Json dimensions = named_tags(c.planned["dimensions"], "Name", "Value");
  if (!dimensions.empty()) params["Dimensions"] = std::move(dimensions);
  if (!c.planned["metric_query"].empty()) {
    params["Metrics"] = Json::array();
    for (const Json& block : c.planned["metric_query"]) params["Metrics"].push_back(query_of(block));
  }
  return params;
}

Task<bool> create(Context& c) {
  std::string name = text_at(c.planned, "alarm_name");
  // PutMetricAlarm would quietly take over an alarm of this name.
  Result<Json, ApiError> there = co_await c.describe(kAlarms, name);
  if (!there) co_return c.fail(there.error(), "looking for");
  if (there->is_object())
    co_return c.fail("creating", "an alarm named " + name +
                                     " already exists. Choose another name, or import it: terrace import ADDRESS " +
                                     name);
  Json params = alarm_params(c);
  Json tags = tag_list(c.planned["tags_all"]);
  if (!tags.empty()) params["Tags"] = std::move(tags);
  ApiResult made = co_await c.call("cloudwatch", "PutMetricAlarm", std::move(params));
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = name;
  co_return true;
}

Json or_null(const Json& object, const char* member) {
  auto found = object.find(member);
  return found == object.end() || *found == Json("") ? Json(nullptr) : *found;
}

Json dimensions_of(const Json& object) {
  Json dimensions = tags_of(object.value("Dimensions", Json::array()), "Name", "Value");
  return dimensions.empty() ? Json(nullptr) : dimensions;
}

Json queries_of(const Json& alarm) {
  Json queries = Json::array();
  for (const Json& query : alarm.value("Metrics", Json::array())) {
    Json block = one_member("id", query["Id"]);
    block["account_id"] = or_null(query, "AccountId");
    block["expression"] = or_null(query, "Expression");
    block["label"] = or_null(query, "Label");
    block["period"] = or_null(query, "Period");
    block["return_data"] = flag_at(query, "ReturnData");
    block["metric"] = Json::array();
    if (const Json stat = query.value("MetricStat", Json()); stat.is_object()) {
      const Json named = stat.value("Metric", Json::object());
      Json metric = one_member("metric_name", named["MetricName"]);
      metric["namespace"] = or_null(named, "Namespace");
      metric["dimensions"] = dimensions_of(named);
      metric["period"] = stat["Period"];
      metric["stat"] = stat["Stat"];
      metric["unit"] = or_null(stat, "Unit");
      block["metric"].push_back(std::move(metric));
    }
    queries.push_back(std::move(block));
  }
  return queries;
}

Task<bool> read(Context& c) {
  Result<Json, ApiError> found = co_await c.describe(kAlarms, c.text("id"));
  if (!found) co_return c.fail(found.error(), "reading");
  const Json& alarm = *found;
  if (alarm.is_null()) {
    c.state = nullptr;
    co_return true;
  }
  // What was taken off the alarm is not in the answer at all.
  for (const char* optional :
       {"alarm_description", "comparison_operator", "datapoints_to_alarm", "evaluation_interval", "evaluation_periods",
        "extended_statistic", "metric_name", "namespace", "period", "statistic", "threshold_metric_id", "unit"}) {
    const Row* row = nullptr;
    for (const Row& each : c.rows) row = each.name == optional ? &each : row;
    if (!alarm.contains(row->api) && c.state[optional] != Json("")) c.state[optional] = nullptr;
  }
  c.state = from_api(c.rows, alarm, c.state, Blocks::kAll);
  c.state["threshold"] = or_null(alarm, "Threshold");
  if (!text_at(c.state, "threshold_metric_id").empty()) c.state["threshold"] = nullptr;
  const Json dimensions = dimensions_of(alarm);
  if (!dimensions.is_null() || c.state["dimensions"] != Json::object()) c.state["dimensions"] = dimensions;
  c.state["metric_query"] = queries_of(alarm);
  if (text_at(alarm, "TreatMissingData").empty()) c.state["treat_missing_data"] = "missing";
  if (c.state["evaluate_low_sample_count_percentiles"].is_null()) c.state["evaluate_low_sample_count_percentiles"] = "";
  Json params = one_member("ResourceARN", alarm["AlarmArn"]);
  ApiResult tags = co_await c.backend.batches().share("cloudwatch", "ListTagsForResource", params, c.region);
  if (!tags) co_return c.fail(tags.error(), "reading tags of");
  c.state["tags_all"] = tag_map(tags->value("Tags", Json::array()));
  co_return true;
}

Task<bool> update(Context& c) {
  bool own = false;
  for (const Row& row : c.rows) own = own || (row.name != "tags" && row.name != "tags_all" && c.changed(row.name));
  if (own) {
    Json params = alarm_params(c);
    ApiResult done = co_await c.call("cloudwatch", "PutMetricAlarm", std::move(params));
    if (!done) co_return c.fail(done.error(), "updating");
  }
  Json object = one_member("ResourceARN", c.prior["arn"]);
  bool ok = co_await update_tags(c, kTags, std::move(object));
  co_return ok;
}

Task<bool> remove(Context& c) {
  Json params = one_member("AlarmNames", Json::array({c.state["id"]}));
  ApiResult done = co_await c.call("cloudwatch", "DeleteAlarms", std::move(params));
  if (!done && !is_code(done.error(), {"ResourceNotFound", "ResourceNotFoundException"}))
    co_return c.fail(done.error(), "deleting");
  co_return true;
}

Task<bool> recover(Context& c) {
  std::string name = text_at(c.planned, "alarm_name");
  Result<Json, ApiError> found = co_await c.describe(kAlarms, name);
  if (!found) co_return c.fail(found.error(), "looking for");
  if (found->is_object() && made_since(c, text_at(*found, "AlarmConfigurationUpdatedTimestamp"))) c.state["id"] = name;
  co_return true;
}

std::string statistic_problem(const Json& config) {
  const bool needs = !config["metric_name"].is_null();
  return needs && config["statistic"].is_null() && config["extended_statistic"].is_null()
             ? "An alarm on a metric needs statistic or extended_statistic."
             : "";
}

std::string query_problem(const Json& query) {
  return text_at(query, "expression").empty() || query["metric"].empty()
             ? ""
             : fmt::format("The metric_query \"{}\" has an expression and a metric. Keep one of them.",
                           text_at(query, "id"));
}

}  // namespace

ResourceType cloudwatch_metric_alarm() {
  ResourceType type(kNoData);
  type.name = "aws_cloudwatch_metric_alarm";
  type.schema_version = 1;
  type.table = kTable;
  type.service = "cloudwatch";
  type.title = "CloudWatch Metric Alarm";
  type.tags = TagStyle::kOther;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.checks = {{"", "metric_name statistic extended_statistic", statistic_problem},
                 {"metric_query", "id expression metric", query_problem}};
  type.reads = "cloudwatch:DescribeAlarms cloudwatch:ListTagsForResource";
  type.changes = "cloudwatch:DeleteAlarms cloudwatch:PutMetricAlarm cloudwatch:TagResource cloudwatch:UntagResource";
  return type;
}

}  // namespace terrace::aws::types::aws_cloudwatch_metric_alarm
