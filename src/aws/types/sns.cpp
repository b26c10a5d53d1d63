// aws_sns_topic, aws_sns_topic_subscription
#include <algorithm>

#include <fmt/format.h>

#include "aws/provider/table.h"
#include "aws/types/settings.h"

namespace terrace::aws::types::aws_sns {

namespace {

constexpr const char* kTopicTable = R"(
  application_failure_feedback_role_arn string o api=- zero is=arn
  application_success_feedback_role_arn string o api=- zero is=arn
  application_success_feedback_sample_rate number o api=- zero range=0..100
  archive_policy string o policy api=- zero is=json
  arn string c api=TopicArn
  beginning_archive_time string c api=-
  content_based_deduplication bool o default=false api=-
  delivery_policy string o policy api=- zero is=json
  display_name string o api=- zero
  fifo_throughput_scope string oc one_of=Topic|MessageGroup api=-
  fifo_topic bool o default=false new api=-
  firehose_failure_feedback_role_arn string o api=- zero is=arn
  firehose_success_feedback_role_arn string o api=- zero is=arn
  firehose_success_feedback_sample_rate number o api=- zero range=0..100
  http_failure_feedback_role_arn string o api=- zero is=arn
  http_success_feedback_role_arn string o api=- zero is=arn
  http_success_feedback_sample_rate number o api=- zero range=0..100
  id string oc api=-
  kms_master_key_id string o api=- zero
  lambda_failure_feedback_role_arn string o api=- zero is=arn
  lambda_success_feedback_role_arn string o api=- zero is=arn
  lambda_success_feedback_sample_rate number o api=- zero range=0..100
  name string oc new
  name_prefix string oc new api=- conflicts=name prefix_of=name is=queue_name length=..230
  owner string c api=-
  policy string oc policy api=- is=json
  region string oc new api=-
  signature_version number oc api=- range=1..2
  sqs_failure_feedback_role_arn string o api=- zero is=arn
  sqs_success_feedback_role_arn string o api=- zero is=arn
  sqs_success_feedback_sample_rate number o api=- zero range=0..100
  include tags
  tracing_config string oc one_of=Active|PassThrough api=-
)";
constexpr const char* kSubscriptionTable = R"(
  arn string c api=SubscriptionArn
  confirmation_timeout_in_minutes number o default=1 api=-
  confirmation_was_authenticated bool c api=-
  delivery_policy string o policy api=- zero is=json
  endpoint string r new
  endpoint_auto_confirms bool o default=false api=-
  filter_policy string o policy api=- zero is=json
  filter_policy_scope string oc one_of=MessageAttributes|MessageBody api=-
  id string oc api=-
  owner_id string c api=-
  pending_confirmation bool c api=-
  protocol string r new one_of=application|email|email-json|firehose|http|https|lambda|sms|sqs
  raw_message_delivery bool o default=false api=-
  redrive_policy string o policy api=- zero is=json
  region string oc new api=-
  replay_policy string o policy api=- zero is=json
  subscription_role_arn string o api=- zero is=arn
  topic_arn string r new is=arn
)";

constexpr Setting kTopicSettings[] = {
    {"application_failure_feedback_role_arn", "ApplicationFailureFeedbackRoleArn", Form::kText},
    {"application_success_feedback_role_arn", "ApplicationSuccessFeedbackRoleArn", Form::kText},
    {"application_success_feedback_sample_rate", "ApplicationSuccessFeedbackSampleRate", Form::kNumber},
    {"archive_policy", "ArchivePolicy", Form::kText},
    {"content_based_deduplication", "ContentBasedDeduplication", Form::kFlag},
    {"delivery_policy", "DeliveryPolicy", Form::kText},
    {"display_name", "DisplayName", Form::kText},
    {"fifo_throughput_scope", "FifoThroughputScope", Form::kText},
    {"firehose_failure_feedback_role_arn", "FirehoseFailureFeedbackRoleArn", Form::kText},
    {"firehose_success_feedback_role_arn", "FirehoseSuccessFeedbackRoleArn", Form::kText},
    {"firehose_success_feedback_sample_rate", "FirehoseSuccessFeedbackSampleRate", Form::kNumber},
    {"http_failure_feedback_role_arn", "HTTPFailureFeedbackRoleArn", Form::kText},
    {"http_success_feedback_role_arn", "HTTPSuccessFeedbackRoleArn", Form::kText},
    {"http_success_feedback_sample_rate", "HTTPSuccessFeedbackSampleRate", Form::kNumber},
    {"kms_master_key_id", "KmsMasterKeyId", Form::kText},
    {"lambda_failure_feedback_role_arn", "LambdaFailureFeedbackRoleArn", Form::kText},
    {"lambda_success_feedback_role_arn", "LambdaSuccessFeedbackRoleArn", Form::kText},
    {"lambda_success_feedback_sample_rate", "LambdaSuccessFeedbackSampleRate", Form::kNumber},
    {"policy", "Policy", Form::kText},
    {"signature_version", "SignatureVersion", Form::kNumber},
    {"sqs_failure_feedback_role_arn", "SQSFailureFeedbackRoleArn", Form::kText},
    {"sqs_success_feedback_role_arn", "SQSSuccessFeedbackRoleArn", Form::kText},
    {"sqs_success_feedback_sample_rate", "SQSSuccessFeedbackSampleRate", Form::kNumber},
    {"tracing_config", "TracingConfig", Form::kText}};
constexpr Setting kTopicResults[] = {{"beginning_archive_time", "BeginningArchiveTime", Form::kText},
                                     {"fifo_topic", "FifoTopic", Form::kFlag},
                                     {"owner", "Owner", Form::kText}};

constexpr Setting kSubscriptionSettings[] = {{"delivery_policy", "DeliveryPolicy", Form::kText},
                                             {"filter_policy", "FilterPolicy", Form::kText},
                                             {"filter_policy_scope", "FilterPolicyScope", Form::kText},
                                             {"raw_message_delivery", "RawMessageDelivery", Form::kFlag},
                                             {"redrive_policy", "RedrivePolicy", Form::kText},
                                             {"replay_policy", "ReplayPolicy", Form::kText},
                                             {"subscription_role_arn", "SubscriptionRoleArn", Form::kText}};
constexpr Setting kSubscriptionResults[] = {
    {"confirmation_was_authenticated", "ConfirmationWasAuthenticated", Form::kFlag},
    {"owner_id", "Owner", Form::kText},
    {"pending_confirmation", "PendingConfirmation", Form::kFlag}};

constexpr const char* kNothing = "{}";  // takes off a policy that says what is kept or let through

constexpr TagCalls kTags{"sns", "TagResource", "UntagResource", "Tags", "TagKeys"};

bool is_absent(const ApiError& error) {
  return is_code(error, {"NotFound", "NotFoundException"});
}

// --- topics

std::string name_for(const Context& c) {
  std::string given = text_at(c.planned, "name");
  if (!given.empty()) return given;
  std::string name = name_or_generated(c, "name", "name_prefix", "terraform-");
  return flag_at(c.planned, "fifo_topic") ? name + ".fifo" : name;
}

Task<bool> set_topic_attribute(Context& c, std::string name, std::string value) {
  Json params = one_member("TopicArn", c.state["id"]);
  params["AttributeName"] = name;
  params["AttributeValue"] = value;
  // A role or key that was made a moment ago is not known yet.
  ApiResult done =
      co_await call_while(c, "sns", "SetTopicAttributes", std::move(params), "InvalidParameter", kPropagation);
  if (!done) co_return c.fail(done.error(), "setting " + name + " of");
  co_return true;
}

Task<bool> create_topic(Context& c) {
  Json params = one_member("Name", name_for(c));
  if (flag_at(c.planned, "fifo_topic")) params["Attributes"] = one_member("FifoTopic", "true");
  Json tags = tag_list(c.planned["tags_all"]);
  if (!tags.empty()) params["Tags"] = std::move(tags);
  ApiResult made = co_await c.call("sns", "CreateTopic", std::move(params));
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = (*made)["TopicArn"];
  for (const Setting& setting : kTopicSettings) {
    std::string name = setting.name, value = setting_text(c.planned[setting.attribute]);
    if (value.empty() || value == "false") continue;
    bool ok = co_await set_topic_attribute(c, name, value);
    if (!ok) co_return false;
  }
  co_return true;
}

Task<bool> read_topic(Context& c) {
  std::string arn = c.text("id");
  Json params = one_member("TopicArn", arn);
  ApiResult answer = co_await c.backend.batches().share("sns", "GetTopicAttributes", params, c.region);
  if (!answer && is_absent(answer.error())) {
    c.state = nullptr;
    co_return true;
  }
  if (!answer) co_return c.fail(answer.error(), "reading");
  const Json attributes = answer->value("Attributes", Json::object());
  take_settings(c, kTopicSettings, attributes);
  take_settings(c, kTopicResults, attributes);
  c.state["arn"] = arn;
  c.state["name"] = arn.substr(arn.rfind(':') + 1);
  if (c.state["signature_version"].is_null()) c.state["signature_version"] = 0;
  params = one_member("ResourceArn", arn);
  ApiResult tags = co_await c.backend.batches().share("sns", "ListTagsForResource", params, c.region);
  if (!tags) co_return c.fail(tags.error(), "reading tags of");
  c.state["tags_all"] = tag_map(tags->value("Tags", Json::array()));
  co_return true;
}

Task<bool> update_topic(Context& c) {
  const Json changes = changed_settings(c, kTopicSettings);
  for (const auto& [key, text] : changes.items()) {
    std::string name = key, value = text.get<std::string>();
    // A topic always has a policy.
    if (name == "Policy" && value.empty()) continue;
    if (name == "ArchivePolicy" && value.empty()) value = kNothing;
    bool ok = co_await set_topic_attribute(c, name, value);
    if (!ok) co_return false;
  }
  Json object = one_member("ResourceArn", c.state["id"]);
  bool ok = co_await update_tags(c, kTags, std::move(object));
  co_return ok;
}

Task<bool> remove_topic(Context& c) {
  // A topic that keeps messages can't be deleted.
  if (!text_at(c.prior, "archive_policy").empty()) {
    std::string name = "ArchivePolicy", nothing = kNothing;
    bool ok = co_await set_topic_attribute(c, name, nothing);
    if (!ok) co_return false;
  }
  Json params = one_member("TopicArn", c.state["id"]);
  ApiResult done = co_await c.call("sns", "DeleteTopic", std::move(params));
  if (!done && !is_absent(done.error())) co_return c.fail(done.error(), "deleting");
  co_return true;
}

// A topic's name is its own in account and region; it does not tell when it was made, so its tags must agree.
Task<bool> recover_topic(Context& c) {
  std::string found = arn(c, "sns", c.region, c.backend.account_id, name_for(c));
  Json params = one_member("ResourceArn", found);
  ApiResult tags = co_await c.call("sns", "ListTagsForResource", std::move(params));
  if (!tags && is_code(tags.error(), {"ResourceNotFound", "ResourceNotFoundException"})) co_return true;
  if (!tags) co_return c.fail(tags.error(), "looking for");
  if (has_planned_tags(c, tags->value("Tags", Json::array()))) c.state["id"] = found;
  co_return true;
}

// The name with its ending, which tells a FIFO topic from another.
std::string name_problem(const Json& config) {
  constexpr std::size_t kMost = 256;
  const std::string name = text_at(config, "name");
  const bool fifo = flag_at(config, "fifo_topic");
  std::string_view plain = name;
  if (fifo && plain.ends_with(".fifo")) plain.remove_suffix(std::string_view(".fifo").size());
  const bool is_plain = std::all_of(plain.begin(), plain.end(), [](unsigned char ch) {
    return (ch < 0x80 && std::isalnum(ch) != 0) || ch == '-' || ch == '_';
  });
  if (fifo && !name.empty() && !name.ends_with(".fifo"))
    return fmt::format("name is \"{}\". The name of a FIFO topic must end with .fifo.", name);
  if (is_plain && name.size() <= kMost) return "";
  return fmt::format("name is \"{}\". It must have only letters, digits, hyphens and underscores, at most {}{}.", name,
                     kMost, fifo ? " with .fifo at its end" : "");
}

std::string deduplication_problem(const Json& config) {
  return !flag_at(config, "fifo_topic") && flag_at(config, "content_based_deduplication")
             ? "content_based_deduplication needs fifo_topic = true."
             : "";
}

std::string archive_problem(const Json& config) {
  return !flag_at(config, "fifo_topic") && !text_at(config, "archive_policy").empty()
             ? "archive_policy needs fifo_topic = true."
             : "";
}

// --- subscriptions

// Whether somebody has to say yes, which may take days.
bool awaits_somebody(const Json& attributes) {
  std::string protocol = text_at(attributes, "protocol");
  return protocol.starts_with("email") ||
         (protocol.starts_with("http") && !flag_at(attributes, "endpoint_auto_confirms"));
}

Task<ApiResult> get_subscription(Context& c) {
  Json params = one_member("SubscriptionArn", c.state["id"]);
  ApiResult answer = co_await c.backend.batches().share("sns", "GetSubscriptionAttributes", params, c.region);
  co_return answer;
}

Task<bool> wait_for_confirmation(Context& c) {
  const bool by_http = text_at(c.planned, "protocol").starts_with("http");
  const int minutes = by_http ? c.planned["confirmation_timeout_in_minutes"].get<int>() : 2;
  for (Wait wait(c, std::chrono::minutes(minutes));;) {
    ApiResult answer = co_await get_subscription(c);
    if (!answer && !is_absent(answer.error())) co_return c.fail(answer.error(), "waiting for");
    if (answer && text_at(answer->value("Attributes", Json::object()), "PendingConfirmation") != "true") co_return true;
    if (wait.is_over("waiting for", by_http ? "the endpoint has not confirmed it (confirmation_timeout_in_minutes)"
                                            : "it is not confirmed"))
      co_return false;
    co_await wait.pause();
  }
}

Task<bool> create_subscription(Context& c) {
  Json params = to_api(c.rows, c.planned, input_shape(c, "sns", "Subscribe"));
  for (const Setting& setting : kSubscriptionSettings) {
    std::string value = setting_text(c.planned[setting.attribute]);
    if (!value.empty() && value != "false") params["Attributes"][setting.name] = value;
  }
  params["ReturnSubscriptionArn"] = true;
  ApiResult made = co_await c.call("sns", "Subscribe", std::move(params));
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = (*made)["SubscriptionArn"];
  if (awaits_somebody(c.planned)) co_return true;
  bool ok = co_await wait_for_confirmation(c);
  co_return ok;
}

// The subscriptions of a topic, of one request; null where there is no such topic.
Task<Result<Json, ApiError>> subscriptions_of(Context& c) {
  Json params = one_member("TopicArn", c.state["topic_arn"]);
  ApiResult all = co_await c.backend.batches().share_all("sns", "ListSubscriptionsByTopic", params, c.region);
  if (!all && !is_absent(all.error())) co_return Failure<ApiError>{all.error()};
  Json list = all ? all->value("Subscriptions", Json::array()) : Json();
  co_return list;
}

// AWS goes on telling of a subscription for a while after it, or its topic, was deleted; the topic's list does not have
// it any more. Nor does it name those that are not confirmed.
Task<bool> is_listed(Context& c, bool& listed) {
  listed = true;
  if (c.state["topic_arn"].is_null()) co_return true;
  Result<Json, ApiError> all = co_await subscriptions_of(c);
  if (!all) co_return c.fail(all.error(), "reading");
  listed = all->is_array() && (awaits_somebody(c.state) || std::any_of(all->begin(), all->end(), [&](const Json& each) {
                                 return each["SubscriptionArn"] == c.state["id"];
                               }));
  co_return true;
}

Task<bool> read_subscription(Context& c) {
  bool listed = true;
  bool ok = co_await is_listed(c, listed);
  if (!ok) co_return false;
  ApiResult answer = co_await get_subscription(c);
  if (!answer && !is_absent(answer.error())) co_return c.fail(answer.error(), "reading");
  if (!listed || !answer) {
    c.state = nullptr;
    co_return true;
  }
  Json attributes = answer->value("Attributes", Json::object());
  if (text_at(attributes, "FilterPolicy") == kNothing) {
    attributes.erase("FilterPolicy");
    attributes.erase("FilterPolicyScope");
  }
  take_settings(c, kSubscriptionSettings, attributes);
  take_settings(c, kSubscriptionResults, attributes);
  c.state["arn"] = c.state["id"];
  // These never change, and AWS hides the password in an endpoint's address.
  for (const auto& [attribute, name] :
       {std::pair("endpoint", "Endpoint"), std::pair("protocol", "Protocol"), std::pair("topic_arn", "TopicArn")}) {
    if (c.state[attribute].is_null()) c.state[attribute] = text_at(attributes, name);
  }
  co_return true;
}

Task<bool> update_subscription(Context& c) {
  Json changes = changed_settings(c, kSubscriptionSettings);
  // A policy must fit its scope at every step: that of bodies takes every policy.
  std::vector<std::string> order;
  for (const auto& [name, value] : changes.items()) order.push_back(name);
  std::string scope = changes.value("FilterPolicyScope", std::string());
  std::stable_sort(order.begin(), order.end(), [&](const std::string& a, const std::string& b) {
    auto rank = [&](const std::string& name) {
      return name != "FilterPolicyScope" ? 1 : scope == "MessageBody" ? 0 : 2;
    };
    return rank(a) < rank(b);
  });
  for (const std::string& name : order) {
    Json value = changes[name];
    // Without a policy there is no scope.
    if (name == "FilterPolicyScope" && value == "") continue;
    Json params = one_member("SubscriptionArn", c.state["id"]);
    params["AttributeName"] = name;
    if (name == "FilterPolicy" && value == "") value = kNothing;
    if (value != "") params["AttributeValue"] = value;
    ApiResult done = co_await c.call("sns", "SetSubscriptionAttributes", std::move(params));
    if (!done) co_return c.fail(done.error(), "setting " + name + " of");
  }
  co_return true;
}

Task<bool> remove_subscription(Context& c) {
  Json params = one_member("SubscriptionArn", c.state["id"]);
  ApiResult done = co_await c.call("sns", "Unsubscribe", std::move(params));
  // One that nobody confirmed AWS forgets by itself.
  if (!done && done.error().message.find("pending confirmation") != std::string::npos) co_return true;
  if (!done && !is_absent(done.error())) co_return c.fail(done.error(), "deleting");
  for (Wait wait(c);;) {
    ApiResult left = co_await get_subscription(c);
    if (!left && is_absent(left.error())) co_return true;
    if (!left) co_return c.fail(left.error(), "waiting for the deletion of");
    if (wait.is_over("deleting", "it still exists")) co_return false;
    co_await wait.pause();
  }
}

// A topic has one subscription of an endpoint. One that is not confirmed has no name; asked for again it is the same.
Task<bool> recover_subscription(Context& c) {
  Result<Json, ApiError> all = co_await subscriptions_of(c);
  if (!all) co_return c.fail(all.error(), "looking for");
  for (const Json& each : *all) {
    bool is_it = each["Protocol"] == c.planned["protocol"] && each["Endpoint"] == c.planned["endpoint"];
    if (is_it && text_at(each, "SubscriptionArn").starts_with("arn:")) c.state["id"] = each["SubscriptionArn"];
  }
  co_return true;
}

// What only a create reads is as its defaults say.
Task<bool> import_subscription(Context& c) {
  c.state["confirmation_timeout_in_minutes"] = 1;
  c.state["endpoint_auto_confirms"] = false;
  co_return true;
}

// A filter policy has a scope, without one there is none.
void plan_subscription(const Json& config, const Json& prior, Json& planned, std::vector<std::string>& unknown,
                       std::vector<std::string>&) {
  if (!prior.is_object() || !config["filter_policy_scope"].is_null()) return;
  if (text_at(prior, "filter_policy") != text_at(planned, "filter_policy")) {
    unknown.emplace_back("filter_policy_scope");
  } else if (!text_at(prior, "filter_policy_scope").empty()) {
    planned["filter_policy_scope"] = "MessageAttributes";
  }
}

std::string scope_problem(const Json& config) {
  return !text_at(config, "filter_policy_scope").empty() && text_at(config, "filter_policy").empty()
             ? "filter_policy_scope needs a filter_policy."
             : "";
}

}  // namespace

ResourceType sns_topic() {
  ResourceType type(kNoData);
  type.name = "aws_sns_topic";
  type.table = kTopicTable;
  type.service = "sns";
  type.title = "SNS Topic";
  type.tags = TagStyle::kOther;
  type.create = create_topic;
  type.read = read_topic;
  type.update = update_topic;
  type.remove = remove_topic;
  type.recover = recover_topic;
  type.checks = {{"", "name fifo_topic", name_problem},
                 {"", "fifo_topic content_based_deduplication", deduplication_problem},
                 {"", "fifo_topic archive_policy", archive_problem}};
  type.reads = "sns:GetTopicAttributes sns:ListTagsForResource";
  type.changes = "sns:CreateTopic sns:DeleteTopic sns:SetTopicAttributes sns:TagResource sns:UntagResource";
  return type;
}

ResourceType sns_topic_subscription() {
  ResourceType type(kNoData);
  type.name = "aws_sns_topic_subscription";
  type.table = kSubscriptionTable;
  type.service = "sns";
  type.title = "SNS Topic Subscription";
  type.create = create_subscription;
  type.read = read_subscription;
  type.update = update_subscription;
  type.remove = remove_subscription;
  type.recover = recover_subscription;
  type.import = import_subscription;
  type.plan = plan_subscription;
  type.checks = {{"", "filter_policy filter_policy_scope", scope_problem}};
  type.reads = "sns:GetSubscriptionAttributes sns:ListSubscriptionsByTopic";
  type.changes = "sns:SetSubscriptionAttributes sns:Subscribe sns:Unsubscribe";
  return type;
}

}  // namespace terrace::aws::types::aws_sns
