// aws_cloudwatch_event_rule, aws_cloudwatch_event_target
#include <algorithm>

#include "aws/provider/unset.h"
#include "aws/types/common.h"
#include "base/json_fields.h"

namespace terrace::aws::types::aws_events {

namespace {

constexpr const char* kRuleTable = R"(
  arn string c
  description string o length=0..512
  event_bus_name string o default="default" new api=- is=bus_arn|bus_name length=1..1600
  event_pattern string o any_with=schedule_expression is=json
  force_destroy bool o default=false api=-
  id string oc api=-
  is_enabled bool o api=- null
  name string oc new is=rule_name length=..64
  name_prefix string oc new api=- conflicts=name is=rule_name length=..64 prefix_of=name
  region string oc new api=-
  role_arn string o is=arn
  schedule_expression string o length=0..256
  state string o one_of=ENABLED|DISABLED|ENABLED_WITH_ALL_CLOUDTRAIL_MANAGEMENT_EVENTS api=- null conflicts=is_enabled
  include tags
)";
constexpr const char* kTargetTable = R"(
  arn string r is=arn
  event_bus_name string o default="default" new api=- is=bus_arn|bus_name length=1..1600
  force_destroy bool o default=false api=-
  id string oc api=-
  input string o is=json
  input_path string o conflicts=input length=0..256
  region string oc new api=-
  role_arn string o is=arn
  rule string r new api=- is=rule_name
  target_id string oc new api=Id is=rule_name
  block appsync_target list max=1 api=AppSyncParameters {
    graphql_operation string o api=GraphQLOperation length=1..1048576
  }
  block batch_target list max=1 api=BatchParameters {
    array_size number o api=- range=2..10000
    job_attempts number o api=- range=1..10
    job_definition string r
    job_name string r
  }
  block dead_letter_config list max=1 {
    arn string o is=arn
  }
  block ecs_target list max=1 api=EcsParameters {
    enable_ecs_managed_tags bool o default=false api=EnableECSManagedTags
    enable_execute_command bool o default=false
    group string o length=1..255
    launch_type string o one_of=EC2|FARGATE|EXTERNAL
    platform_version string o length=0..1600
    propagate_tags string o one_of=TASK_DEFINITION
    tags map(string) o
    task_count number o default=1 range=1..2147483647
    task_definition_arn string r is=arn
    block capacity_provider_strategy set {
      base number o api=base range=0..100000
      capacity_provider string r api=capacityProvider
      weight number o api=weight range=0..1000
    }
    block network_configuration list max=1 api=- {
      assign_public_ip bool o default=false
      security_groups set(string) o
      subnets set(string) r
    }
    block ordered_placement_strategy list max=5 api=PlacementStrategy {
      field string o api=field length=..255
      type string r api=type one_of=random|spread|binpack
    }
    block placement_constraint set max=10 api=PlacementConstraints {
      expression string o api=expression
      type string r api=type one_of=distinctInstance|memberOf
    }
  }
  block http_target list max=1 api=HttpParameters {
    header_parameters map(string) o
    path_parameter_values list(string) o
    query_string_parameters map(string) o
  }
  block input_transformer list max=1 conflicts=input|input_path {
    input_paths map(string) o api=InputPathsMap
    input_template string r length=1..8192
  }
  block kinesis_target list max=1 api=KinesisParameters {
    partition_key_path string o length=1..256
  }
  block redshift_target list max=1 api=RedshiftDataParameters {
    database string r length=1..64
    db_user string o length=1..128
    secrets_manager_arn string o api=SecretManagerArn is=arn
    sql string o length=1..100000
    statement_name string o length=1..500
    with_event bool o
  }
  block retry_policy list max=1 {
    maximum_event_age_in_seconds number o range=0..86400
    maximum_retry_attempts number o range=0..185
  }
  block run_command_targets list max=5 {
    key string r length=1..128
    values list(string) r length=1..256
  }
  block sagemaker_pipeline_target list max=1 api=SageMakerPipelineParameters {
    block pipeline_parameter_list set max=200 {
      name string r
      value string r
    }
  }
  block sqs_target list max=1 api=SqsParameters {
    message_group_id string o
  }
)";

constexpr TagCalls kTags{"events", "TagResource", "UntagResource", "Tags", "TagKeys"};
constexpr const char* kDefaultBus = "default";

bool is_absent(const ApiError& error) {
  return is_code(error, {"ResourceNotFoundException"});
}

// The parts of an id before its last `count` slashes and after each: a bus may be called by its ARN, which has slashes
// of its own. Without a bus it is the default one.
std::vector<std::string> parts_of(std::string id, std::size_t count) {
  std::vector<std::string> parts(count + 1);
  for (std::size_t i = count; i > 0; --i) {
    std::size_t slash = id.rfind('/');
    parts[i] = slash == std::string::npos ? id : id.substr(slash + 1);
    id = slash == std::string::npos ? "" : id.substr(0, slash);
  }
  parts[0] = id.empty() ? kDefaultBus : id;
  return parts;
}

bool is_silent(const Json& value) {
  if (value.is_structured()) return std::all_of(value.begin(), value.end(), is_silent);
  return is_unset(value);
}

// Takes out of attributes that from_api made what `object` does not tell any more.
void forget_untold(const std::vector<Row>& rows, const Json& object, Json& state) {
  for (const Row& row : rows) {
    if (row.api == "-") continue;
    auto told = object.find(row.api);
    Json& value = state[row.name];
    if (row.is_block) {
      for (std::size_t i = 0; told != object.end() && i < value.size(); ++i)
        forget_untold(row.rows, told->is_array() ? (*told)[i] : *told, value[i]);
    } else if (told == object.end() && (row.default_value || !is_silent(value))) {
      value = row.default_value.value_or(Json());
    }
  }
}

std::string id_of(const std::string& bus, const std::string& separator, const std::string& rest) {
  return bus.empty() || bus == kDefaultBus ? rest : bus + separator + rest;
}

// --- rules

// Whether a rule is on is said by one of two arguments, or by none, which leaves it as it is.
std::string wanted_state(const Json& attributes) {
  if (attributes.is_object() && attributes["state"].is_string()) return text_at(attributes, "state");
  if (!attributes.is_object() || !attributes["is_enabled"].is_boolean()) return {};
  return flag_at(attributes, "is_enabled") ? "ENABLED" : "DISABLED";
}

Task<bool> put_rule(Context& c, std::string name) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "events", "PutRule"));
  params["Name"] = name;
  params["EventBusName"] = c.planned["event_bus_name"];
  std::string state = wanted_state(c.planned);
  if (!state.empty()) params["State"] = state;
  // AWS takes tags for a new rule only.
  Json tags = tag_list(c.planned["tags_all"]);
  if (c.prior.is_null() && !tags.empty()) params["Tags"] = std::move(tags);
  ApiResult done =
      co_await call_while(c, "events", "PutRule", std::move(params), "cannot be assumed by principal", kPropagation);
  if (!done) co_return c.fail(done.error(), "writing");
  c.state["id"] = id_of(text_at(c.planned, "event_bus_name"), "/", name);
  co_return true;
}

std::string rule_name_for(const Context& c) {
  return name_or_generated(c, "name", "name_prefix", "terraform-");
}

// Both arguments that say whether a rule is on are read then, whichever is configured. States of earlier releases have
// only that one.
void read_whole_state(Context& c) {
  c.state["state"] = "";
  c.state["is_enabled"] = false;
}

Task<bool> create_rule(Context& c) {
  bool ok = co_await put_rule(c, rule_name_for(c));
  read_whole_state(c);
  co_return ok;
}

// JSON as hashicorp/aws keeps it in states.
std::string plain_json(const std::string& text) {
  const Json json = checked_json(text);
  return json.is_discarded() ? text : json_text(json);
}

// One request tells all rules of a bus.
Task<bool> read_rule(Context& c) {
  const std::vector<std::string> parts = parts_of(c.text("id"), 1);
  Json params = one_member("EventBusName", parts[0]);
  ApiResult rules = co_await c.backend.batches().share_all("events", "ListRules", params, c.region);
  if (!rules && !is_absent(rules.error())) co_return c.fail(rules.error(), "reading");
  const Json all = rules ? rules->value("Rules", Json::array()) : Json::array();
  auto rule = std::find_if(all.begin(), all.end(), [&](const Json& each) { return each["Name"] == Json(parts[1]); });
  if (rule == all.end()) {
    c.state = nullptr;
    co_return true;
  }
  c.state = from_api(c.rows, *rule, c.state);
  forget_untold(c.rows, *rule, c.state);
  // AWS calls a bus by its name where it was called by its ARN.
  c.state["event_bus_name"] = parts[0];
  std::string pattern = text_at(c.state, "event_pattern");
  if (!pattern.empty()) c.state["event_pattern"] = plain_json(pattern);
  if (c.state["force_destroy"].is_null()) c.state["force_destroy"] = false;
  std::string state = text_at(*rule, "State");
  if (!c.state["state"].is_null()) c.state["state"] = state;
  if (!c.state["is_enabled"].is_null()) c.state["is_enabled"] = state != "DISABLED";
  params = one_member("ResourceARN", c.state["arn"]);
  ApiResult tags = co_await c.backend.batches().share("events", "ListTagsForResource", params, c.region);
  if (!tags) co_return c.fail(tags.error(), "reading tags of");
  c.state["tags_all"] = tag_map(tags->value("Tags", Json::array()));
  co_return true;
}

Task<bool> update_rule(Context& c) {
  bool is_own = false;
  for (const char* name : {"description", "event_pattern", "is_enabled", "role_arn", "schedule_expression", "state"})
    is_own = is_own || c.changed(name);
  if (is_own) {
    bool ok = co_await put_rule(c, text_at(c.prior, "name"));
    if (!ok) co_return false;
  }
  Json object = one_member("ResourceARN", c.prior["arn"]);
  bool ok = co_await update_tags(c, kTags, std::move(object));
  co_return ok;
}

Task<bool> remove_rule(Context& c) {
  Json params = one_member("Name", c.prior["name"]);
  params["EventBusName"] = c.prior["event_bus_name"];
  if (flag_at(c.prior, "force_destroy")) params["Force"] = true;
  // Targets that were just removed are seen for some moments more.
  ApiResult done =
      co_await call_while(c, "events", "DeleteRule", std::move(params), "can't be deleted since it has targets");
  if (!done && !is_absent(done.error())) co_return c.fail(done.error(), "deleting");
  co_return true;
}

// A rule's name is its own on its bus. It is written by a Put, so that one that is there needs no other mark.
Task<bool> recover_rule(Context& c) {
  c.state["id"] = id_of(text_at(c.planned, "event_bus_name"), "/", rule_name_for(c));
  read_whole_state(c);
  bool ok = co_await read_rule(c);
  co_return ok;
}

Task<bool> import_rule(Context& c) {
  read_whole_state(c);
  co_return true;
}

void plan_rule(const Json& config, const Json& prior, Json& planned, std::vector<std::string>&,
               std::vector<std::string>&) {
  std::string pattern = text_at(config, "event_pattern");
  if (!pattern.empty()) planned["event_pattern"] = plain_json(pattern);
  if (!prior.is_object()) return;
  std::string state = wanted_state(config);
  if (state.empty()) state = wanted_state(prior);
  if (config["state"].is_null() && !prior["state"].is_null()) planned["state"] = state;
  if (config["is_enabled"].is_null() && !prior["is_enabled"].is_null()) planned["is_enabled"] = state != "DISABLED";
}

// --- targets

std::string target_id_for(const Context& c) {
  std::string given = text_at(c.planned, "target_id");
  return given.empty() ? Backend::generated_name("terraform-", c.token) : given;
}

// hashicorp/aws joins them by hyphens, so that an id can't be taken apart.
std::string target_state_id(const Json& attributes, const std::string& target) {
  return id_of(text_at(attributes, "event_bus_name"), "-", text_at(attributes, "rule") + "-" + target);
}

Json by_rule(const Json& attributes) {
  Json params = one_member("Rule", attributes["rule"]);
  params["EventBusName"] = attributes["event_bus_name"];
  return params;
}

const Shape& inside(const Shape& shape, const char* member) {
  return *shape.member(member)->reference.shape;
}

// The target as PutTargets takes it: where the API has a structure of its own for an argument or two, it is made here.
Json target_of(Context& c) {
  const Shape& shape = *inside(input_shape(c, "events", "PutTargets"), "Targets").element.shape;
  Json target = to_api(c.rows, c.planned, shape);
  Json commands = to_api(c.rows, c.planned, inside(shape, "RunCommandParameters"));
  if (!commands.empty()) target["RunCommandParameters"] = std::move(commands);
  const Json batch = first_block(c.planned, "batch_target");
  if (batch.is_object() && batch["array_size"].is_number())
    target["BatchParameters"]["ArrayProperties"]["Size"] = batch["array_size"];
  if (batch.is_object() && batch["job_attempts"].is_number())
    target["BatchParameters"]["RetryStrategy"]["Attempts"] = batch["job_attempts"];
  const Json tasks = first_block(c.planned, "ecs_target");
  const Json network = tasks.is_object() ? first_block(tasks, "network_configuration") : Json();
  if (network.is_object()) {
    Json& vpc = target["EcsParameters"]["NetworkConfiguration"]["awsvpcConfiguration"];
    vpc["Subnets"] = network["subnets"];
    if (!is_silent(network["security_groups"])) vpc["SecurityGroups"] = network["security_groups"];
    vpc["AssignPublicIp"] = flag_at(network, "assign_public_ip") ? "ENABLED" : "DISABLED";
  }
  return target;
}

// What is wrong with the one target that a call was about; empty where nothing is.
std::string failed_entry(const Json& answer) {
  const Json entries = answer.value("FailedEntries", Json::array());
  return entries.empty() ? "" : text_at(entries[0], "ErrorCode") + ": " + text_at(entries[0], "ErrorMessage");
}

Task<bool> put_target(Context& c) {
  std::string id = target_id_for(c);
  Json target = target_of(c);
  target["Id"] = id;
  Json params = by_rule(c.planned);
  params["Targets"] = Json::array({std::move(target)});
  ApiResult done = co_await c.call("events", "PutTargets", std::move(params));
  if (!done) co_return c.fail(done.error(), "writing");
  std::string failure = failed_entry(*done);
  if (!failure.empty()) co_return c.fail("writing", failure);
  c.state["target_id"] = id;
  c.state["id"] = target_state_id(c.planned, id);
  co_return true;
}

void take_nested(const Json& target, Json& state) {
  if (!state["batch_target"].empty()) {
    const Json batch = target.value("BatchParameters", Json::object());
    state["batch_target"][0]["array_size"] = batch.value("ArrayProperties", Json::object()).value("Size", Json());
    state["batch_target"][0]["job_attempts"] = batch.value("RetryStrategy", Json::object()).value("Attempts", Json());
  }
  if (state["ecs_target"].empty()) return;
  const Json network = target["EcsParameters"].value("NetworkConfiguration", Json::object());
  Json& blocks = state["ecs_target"][0]["network_configuration"];
  const Json known = first_block(state["ecs_target"][0], "network_configuration");
  blocks = Json::array();
  if (!network.contains("awsvpcConfiguration")) return;
  const Json& vpc = network["awsvpcConfiguration"];
  Json block = one_member("subnets", vpc.value("Subnets", Json::array()));
  block["security_groups"] = vpc.value("SecurityGroups", known.is_object() ? known["security_groups"] : Json());
  block["assign_public_ip"] = text_at(vpc, "AssignPublicIp") == "ENABLED";
  blocks.push_back(std::move(block));
}

// One request tells all targets of a rule.
Task<bool> read_target(Context& c) {
  Json params = by_rule(c.state);
  ApiResult targets = co_await c.backend.batches().share_all("events", "ListTargetsByRule", params, c.region);
  if (!targets && !is_absent(targets.error())) co_return c.fail(targets.error(), "reading");
  Json all = targets ? targets->value("Targets", Json::array()) : Json::array();
  auto target =
      std::find_if(all.begin(), all.end(), [&](const Json& each) { return each["Id"] == c.state["target_id"]; });
  if (target == all.end()) {
    c.state = nullptr;
    co_return true;
  }
  const Json before = c.state;
  if (target->contains("RunCommandParameters"))
    (*target)["RunCommandTargets"] = (*target)["RunCommandParameters"]["RunCommandTargets"];
  c.state = from_api(c.rows, *target, c.state, Blocks::kAll);
  forget_untold(c.rows, *target, c.state);
  take_nested(*target, c.state);
  // Of a block that says nothing AWS tells nothing.
  for (const Row& row : c.rows) {
    const Json& known = before[row.name];
    if (row.is_block && c.state[row.name].empty() && known.is_array() && is_silent(known)) c.state[row.name] = known;
  }
  if (c.state["force_destroy"].is_null()) c.state["force_destroy"] = false;
  co_return true;
}

Task<bool> remove_target(Context& c) {
  Json params = by_rule(c.prior);
  params["Ids"] = Json::array({c.prior["target_id"]});
  if (flag_at(c.prior, "force_destroy")) params["Force"] = true;
  ApiResult done = co_await c.call("events", "RemoveTargets", std::move(params));
  if (!done && is_absent(done.error())) co_return true;
  if (!done) co_return c.fail(done.error(), "deleting");
  std::string failure = failed_entry(*done);
  if (!failure.empty()) co_return c.fail("deleting", failure);
  co_return true;
}

Task<bool> recover_target(Context& c) {
  std::string id = target_id_for(c);
  c.state["target_id"] = id;
  bool ok = co_await read_target(c);
  if (ok && c.state.is_object()) c.state["id"] = target_state_id(c.planned, id);
  co_return ok;
}

// RULE/TARGET or BUS/RULE/TARGET
Task<bool> import_target(Context& c) {
  std::string id = c.text("id");
  if (id.find('/') == std::string::npos)
    co_return c.fail("importing", "the id must be RULE/TARGET, or BUS/RULE/TARGET for a custom event bus");
  const std::vector<std::string> parts = parts_of(id, 2);
  c.state["event_bus_name"] = parts[0];
  c.state["rule"] = parts[1];
  c.state["target_id"] = parts[2];
  c.state["id"] = target_state_id(c.state, parts[2]);
  co_return true;
}

}  // namespace

ResourceType cloudwatch_event_rule() {
  ResourceType type(kNoData);
  type.name = "aws_cloudwatch_event_rule";
  type.schema_version = 1;
  type.table = kRuleTable;
  type.service = "events";
  type.title = "EventBridge Rule";
  type.tags = TagStyle::kOther;
  type.create = create_rule;
  type.read = read_rule;
  type.update = update_rule;
  type.remove = remove_rule;
  type.recover = recover_rule;
  type.import = import_rule;
  type.plan = plan_rule;
  type.reads = "events:ListRules events:ListTagsForResource";
  type.changes = "events:DeleteRule events:PutRule events:TagResource events:UntagResource";
  return type;
}

ResourceType cloudwatch_event_target() {
  ResourceType type(kNoData);
  type.name = "aws_cloudwatch_event_target";
  type.schema_version = 1;
  type.table = kTargetTable;
  type.service = "events";
  type.title = "EventBridge Target";
  type.create = put_target;
  type.read = read_target;
  type.update = put_target;
  type.remove = remove_target;
  type.recover = recover_target;
  type.import = import_target;
  type.reads = "events:ListTargetsByRule";
  type.changes = "events:PutTargets events:RemoveTargets";
  return type;
}

}  // namespace terrace::aws::types::aws_events
