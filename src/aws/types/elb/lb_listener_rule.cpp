// aws_lb_listener_rule
#include <algorithm>

#include <fmt/format.h>

#include "aws/provider/table.h"
#include "aws/types/elb/lb.h"
#include "aws/types/elb/lb_actions.h"

namespace terrace::aws::types::aws_lb_listener_rule {

namespace {

constexpr const char* kTable = R"(
  group session {
    scope string o default="openid"
    session_cookie_name string o default="AWSELBAuthSessionCookie"
    session_timeout number o default=604800
  }
  arn string c api=RuleArn
  id string oc api=-
  listener_arn string r new is=arn
  priority number oc range=99999|1..50000
  region string oc new api=-
  include tags
  block action list min=1 api=Actions {
    include lb_action
  }
  block condition set min=1 api=Conditions {
    block host_header list max=1 api=HostHeaderConfig {
      regex_values set(string) o length=1..128
      values set(string) o length=1..128
    }
    block http_header list max=1 api=HttpHeaderConfig {
      http_header_name string r is=header_name
      regex_values set(string) o length=1..128
      values set(string) o length=1..128
    }
    block http_request_method list max=1 api=HttpRequestMethodConfig {
      values set(string) r is=http_method
    }
    block path_pattern list max=1 api=PathPatternConfig {
      regex_values set(string) o length=1..128
      values set(string) o length=1..128 items=1..
    }
    block query_string set api=- {
      key string o
      value string r
    }
    block source_ip list max=1 api=SourceIpConfig {
      values set(string) r is=network4|network6
    }
  }
  block transform set max=2 api=Transforms {
    type string r one_of=host-header-rewrite|url-rewrite
    block host_header_rewrite_config list max=1 {
      block rewrite list max=1 api=Rewrites {
        regex string r length=1..1024
        replace string r length=..1024
      }
    }
    block url_rewrite_config list max=1 {
      block rewrite list max=1 api=Rewrites {
        regex string r length=1..1024
        replace string r length=..1024
      }
    }
  }
)";

constexpr Kind kRules{"elbv2", "DescribeRules", "", "RuleArns", "Rules", "RuleArn", 20};

// What a condition looks at, by its block.
constexpr std::pair<const char*, const char*> kFields[] = {
    {"host_header", "host-header"},   {"http_header", "http-header"},   {"http_request_method", "http-request-method"},
    {"path_pattern", "path-pattern"}, {"query_string", "query-string"}, {"source_ip", "source-ip"}};
constexpr std::pair<const char*, const char*> kTransforms[] = {{"host_header_rewrite_config", "host-header-rewrite"},
                                                               {"url_rewrite_config", "url-rewrite"}};

constexpr int kDefaultRule = 99999;  // the priority that stands for the listener's own actions

// Another rule may be on its way to another priority, or away.
constexpr const char* kTaken = "PriorityInUse";
constexpr Duration kMoving = std::chrono::seconds(20);

bool has(const Json& block, const char* inner) {
  return block[inner].is_array() && !block[inner].empty();
}

Json rule_params(Context& c, const char* operation) {
  Json said = effective_actions(c, "action");
  Json params = to_api(c.rows, said, input_shape(c, "elbv2", operation));
  for (std::size_t i = 0; i < said["condition"].size(); ++i) {
    const Json& condition = said["condition"][i];
    Json& one = params["Conditions"][i];
    for (const auto& [block, field] : kFields) {
      if (has(condition, block)) one["Field"] = field;
    }
    for (const Json& pair : condition["query_string"]) {
      Json wanted = one_member("Value", pair["value"]);
      if (!text_at(pair, "key").empty()) wanted["Key"] = pair["key"];
      one["QueryStringConfig"]["Values"].push_back(std::move(wanted));
    }
  }
  return params;
}

Task<ApiResult> rules_of_listener(Context& c) {
  Json params = one_member("ListenerArn", c.planned["listener_arn"]);
  ApiResult rules = co_await c.backend.batches().share_all("elbv2", "DescribeRules", params, c.region);
  co_return rules;
}

// The tags that this context's create gives the rule: rules may be alike but for the intent's.
Json marked_tags(const Context& c) {
  Json tags = c.planned["tags_all"].is_object() ? c.planned["tags_all"] : Json::object();
  if (!c.token.empty()) tags[kIntentTag] = c.token;
  return tags;
}

Task<bool> create(Context& c) {
  Json params = rule_params(c, "CreateRule");
  params["Tags"] = tag_list(marked_tags(c));
  const bool is_given = c.planned["priority"].is_number();
  int priority = is_given ? c.planned["priority"].get<int>() : 1;
  if (!is_given) {
    ApiResult rules = co_await rules_of_listener(c);
    if (!rules) co_return c.fail(rules.error(), "looking for the priority of");
    for (const Json& rule : rules->value("Rules", Json::array()))
      priority = std::max(priority, std::atoi(text_at(rule, "Priority").c_str()) + 1);
  }
  for (;; ++priority) {
    params["Priority"] = priority;
    ApiResult made = co_await call_while(c, "elbv2", "CreateRule", params, is_given ? kTaken : "", kMoving);
    if (!made && !is_given && is_code(made.error(), {kTaken})) continue;
    if (!made) co_return c.fail(made.error(), "creating");
    c.state["id"] = (*made)["Rules"][0]["RuleArn"];
    co_return true;
  }
}

// arn:...:listener-rule/app/NAME/ID/ID/ID belongs to arn:...:listener/app/NAME/ID/ID.
std::string listener_of(std::string rule) {
  constexpr std::string_view kKind = ":listener-rule/";
  std::size_t at = rule.find(kKind);
  if (at == std::string::npos) return {};
  rule.erase(rule.rfind('/'));
  return rule.replace(at, kKind.size(), ":listener/");
}

Task<bool> read(Context& c) {
  Json before = c.state;
  Result<Json, ApiError> found = co_await c.describe(kRules, c.text("id"));
  if (!found) co_return c.fail(found.error(), "reading");
  const Json& rule = *found;
  if (rule.is_null()) {
    c.state = nullptr;
    co_return true;
  }
  // Blocks that tell a condition by what they are: nothing of one is to be found in another.
  for (const char* block : {"action", "condition", "transform"}) c.state[block] = Json::array();
  c.state = from_api(c.rows, rule, c.state, Blocks::kAll);
  c.state["id"] = rule["RuleArn"];
  c.state["listener_arn"] = listener_of(text_at(rule, "RuleArn"));
  std::string priority = text_at(rule, "Priority");
  c.state["priority"] = priority == "default" ? kDefaultRule : std::atoi(priority.c_str());
  take_actions(c, "action", rule.value("Actions", Json::array()), before);
  const Json conditions = rule.value("Conditions", Json::array());
  for (std::size_t i = 0; i < conditions.size(); ++i) {
    Json pairs = Json::array();
    for (const Json& pair : conditions[i].value("QueryStringConfig", Json::object()).value("Values", Json::array())) {
      pairs.push_back(one_member("value", pair["Value"]));
      pairs.back()["key"] = pair.value("Key", Json());
    }
    c.state["condition"][i]["query_string"] = std::move(pairs);
  }
  bool ok = co_await read_lb_tags(c);
  co_return ok;
}

Task<bool> update(Context& c) {
  if (c.changed("priority")) {
    Json pair = one_member("RuleArn", c.state["id"]);
    pair["Priority"] = c.planned["priority"];
    Json params = one_member("RulePriorities", Json::array({std::move(pair)}));
    ApiResult done = co_await call_while(c, "elbv2", "SetRulePriorities", std::move(params), kTaken, kMoving);
    if (!done) co_return c.fail(done.error(), "setting the priority of");
  }
  if (c.changed("action") || c.changed("condition") || c.changed("transform")) {
    Json params = rule_params(c, "ModifyRule");
    params["RuleArn"] = c.state["id"];
    if (c.changed("transform") && c.planned["transform"].empty()) params["ResetTransforms"] = true;
    ApiResult done = co_await c.call("elbv2", "ModifyRule", std::move(params));
    if (!done) co_return c.fail(done.error(), "updating");
  }
  bool ok = co_await update_lb_tags(c);
  co_return ok;
}

Task<bool> remove(Context& c) {
  Json params = one_member("RuleArn", c.state["id"]);
  ApiResult done = co_await c.call("elbv2", "DeleteRule", std::move(params));
  if (!done && !is_code(done.error(), {"RuleNotFound"})) co_return c.fail(done.error(), "deleting");
  co_return true;
}

Task<bool> recover(Context& c) {
  ApiResult rules = co_await rules_of_listener(c);
  if (!rules && is_code(rules.error(), {"ListenerNotFound"})) co_return true;
  if (!rules) co_return c.fail(rules.error(), "looking for");
  c.planned["tags_all"] = marked_tags(c);
  for (const Json& rule : rules->value("Rules", Json::array())) {
    Result<bool, ApiError> ours = co_await has_lb_tags(c, text_at(rule, "RuleArn"));
    if (!ours) co_return c.fail(ours.error(), "looking for");
    if (*ours) c.state["id"] = rule["RuleArn"];
  }
  co_return true;
}

std::string condition_problem(const Json& condition) {
  auto is_set = [&](const auto& field) { return has(condition, field.first); };
  if (std::count_if(std::begin(kFields), std::end(kFields), is_set) == 1) return "";
  return "A condition must have exactly one block of host_header, http_header, http_request_method, path_pattern, "
         "query_string and source_ip. Write a condition for each.";
}

std::string values_problem(const Json& condition) {
  for (const char* block : {"host_header", "http_header", "path_pattern"}) {
    const Json given = first_block(condition, block);
    if (given.is_object() && has(given, "values") == has(given, "regex_values"))
      return fmt::format("{} needs values or regex_values, and not both.", block);
  }
  return "";
}

std::string transform_problem(const Json& transform) {
  for (const auto& [block, type] : kTransforms) {
    if (has(transform, block) != (transform["type"] == type))
      return fmt::format("A transform must have a block {} if its type is \"{}\", and only then.", block, type);
  }
  return "";
}

}  // namespace

ResourceType lb_listener_rule() {
  ResourceType type(kNoData);
  type.name = "aws_lb_listener_rule";
  type.table = kTable;
  type.service = "elbv2";
  type.title = "ELBv2 Listener Rule";
  type.checks = action_checks("action");
  type.checks.push_back({"condition", "host_header http_header http_request_method path_pattern query_string source_ip",
                         condition_problem});
  type.checks.push_back({"condition", "host_header* http_header* path_pattern*", values_problem});
  type.checks.push_back({"transform", "type host_header_rewrite_config url_rewrite_config", transform_problem});
  type.tags = TagStyle::kOther;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.reads = "elbv2:DescribeRules elbv2:DescribeTags";
  type.changes =
      "elbv2:AddTags elbv2:CreateRule elbv2:DeleteRule elbv2:ModifyRule elbv2:RemoveTags elbv2:SetRulePriorities";
  return type;
}

}  // namespace terrace::aws::types::aws_lb_listener_rule
