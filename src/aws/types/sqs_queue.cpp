// aws_sqs_queue, aws_sqs_queue_policy
#include <fmt/format.h>

#include "aws/policy.h"
#include "aws/provider/table.h"
#include "aws/types/s3/s3.h"
#include "aws/types/settings.h"

namespace terrace::aws::types::aws_sqs_queue {

namespace {

constexpr const char* kTable = R"(
  arn string c api=-
  content_based_deduplication bool o default=false api=-
  deduplication_scope string oc one_of=messageGroup|queue api=-
  delay_seconds number o default=0 api=- range=0..900
  fifo_queue bool o default=false new api=-
  fifo_throughput_limit string oc one_of=perQueue|perMessageGroupId api=-
  id string oc api=-
  kms_data_key_reuse_period_seconds number oc api=- range=60..86400
  kms_master_key_id string o api=- zero
  max_message_size number o default=262144 api=- range=1024..1048576
  message_retention_seconds number o default=345600 api=- range=60..1209600
  name string oc new api=-
  name_prefix string oc new api=- conflicts=name prefix_of=name is=queue_name length=..54
  policy string oc policy api=- is=json
  receive_wait_time_seconds number o default=0 api=-
  redrive_allow_policy string oc policy api=- is=json
  redrive_policy string oc policy api=- is=json
  region string oc new api=-
  sqs_managed_sse_enabled bool oc api=- conflicts=kms_master_key_id
  include tags
  url string c api=-
  visibility_timeout_seconds number o default=30 api=- range=0..43200
  timeouts create=3m delete=3m update=3m
)";

constexpr Setting kSettings[] = {{"content_based_deduplication", "ContentBasedDeduplication", Form::kFlag},
                                 {"deduplication_scope", "DeduplicationScope", Form::kText},
                                 {"delay_seconds", "DelaySeconds", Form::kNumber},
                                 {"fifo_queue", "FifoQueue", Form::kFlag},
                                 {"fifo_throughput_limit", "FifoThroughputLimit", Form::kText},
                                 {"kms_data_key_reuse_period_seconds", "KmsDataKeyReusePeriodSeconds", Form::kNumber},
                                 {"kms_master_key_id", "KmsMasterKeyId", Form::kText},
                                 {"max_message_size", "MaximumMessageSize", Form::kNumber},
                                 {"message_retention_seconds", "MessageRetentionPeriod", Form::kNumber},
                                 {"policy", "Policy", Form::kText},
                                 {"receive_wait_time_seconds", "ReceiveMessageWaitTimeSeconds", Form::kNumber},
                                 {"redrive_allow_policy", "RedriveAllowPolicy", Form::kText},
                                 {"redrive_policy", "RedrivePolicy", Form::kText},
                                 {"sqs_managed_sse_enabled", "SqsManagedSseEnabled", Form::kFlag},
                                 {"visibility_timeout_seconds", "VisibilityTimeout", Form::kNumber}};

constexpr const char* kPolicyTable = R"(
  id string oc api=-
  policy string r policy api=- is=json
  queue_url string r new
  region string oc new api=-
)";

constexpr TagCalls kTags{"sqs", "TagQueue", "UntagQueue", "Tags", "TagKeys", false, true};
constexpr const char* kAbsent = "AWS.SimpleQueueService.NonExistentQueue";

bool is_absent(const ApiError& error) {
  return is_code(error, {kAbsent, "QueueDoesNotExist", "NonExistentQueue"});
}

std::string name_for(const Context& c) {
  std::string given = text_at(c.planned, "name");
  if (!given.empty()) return given;
  std::string name = name_or_generated(c, "name", "name_prefix", "terraform-");
  return flag_at(c.planned, "fifo_queue") ? name + ".fifo" : name;
}

// What SQS has by itself is left out: it refuses some of it for queues of the other kind.
Json attributes_for_create(const Context& c) {
  Json attributes = Json::object();
  for (const Setting& setting : kSettings) {
    const Json& value = c.planned[setting.attribute];
    bool says = setting.form == Form::kFlag
                    ? value == true || std::string_view(setting.attribute) == "sqs_managed_sse_enabled"
                    : !setting_text(value).empty();
    if (!value.is_null() && says) attributes[setting.name] = setting_text(value);
  }
  return attributes;
}

// SQS takes up to a minute until every part of it knows a queue's new attributes.
Task<bool> wait_for(Context& c, Json wanted) {
  Json params = one_member("QueueUrl", c.state["id"]);
  params["AttributeNames"] = Json::array({"All"});
  for (Wait wait(c);;) {
    ApiResult answer = co_await c.call("sqs", "GetQueueAttributes", params);
    if (!answer && !is_absent(answer.error())) co_return c.fail(answer.error(), "waiting for");
    std::string different;
    const Json now = answer ? answer->value("Attributes", Json::object()) : Json::object();
    for (const auto& [name, value] : wanted.items()) {
      std::string text = value.get<std::string>(), found = text_at(now, name.c_str());
      // What SQS does not report, such as an attribute that was taken off, can't be waited for.
      if (now.contains("QueueArn") && !now.contains(name)) continue;
      if (!same_policy(found, text)) different = name;
    }
    if (different.empty() && now.contains("QueueArn")) co_return true;
    if (wait.is_over("waiting for", fmt::format("its attribute {} does not have the new value yet", different)))
      co_return false;
    co_await wait.pause();
  }
}

Task<bool> create(Context& c) {
  Json params = one_member("QueueName", name_for(c));
  Json attributes = attributes_for_create(c);
  if (!attributes.empty()) params["Attributes"] = attributes;
  if (c.planned["tags_all"].is_object() && !c.planned["tags_all"].empty()) params["tags"] = c.planned["tags_all"];
  // A name is free again a minute after its queue was deleted.
  ApiResult made = co_await call_while(
      c, "sqs", "CreateQueue", std::move(params),
      "AWS.SimpleQueueService.QueueDeletedRecently|QueueDeletedRecently|Invalid value for the parameter Policy");
  if (!made) co_return c.fail(made.error(), "creating");
  c.state["id"] = (*made)["QueueUrl"];
  bool ok = co_await wait_for(c, std::move(attributes));
  co_return ok;
}

Task<bool> read(Context& c) {
  std::string url = c.text("id");
  Json params = one_member("QueueUrl", url);
  params["AttributeNames"] = Json::array({"All"});
  ApiResult answer = co_await c.backend.batches().share("sqs", "GetQueueAttributes", params, c.region);
  if (!answer && is_absent(answer.error())) {
    c.state = nullptr;
    co_return true;
  }
  if (!answer) co_return c.fail(answer.error(), "reading");
  const Json attributes = answer->value("Attributes", Json::object());
  take_settings(c, kSettings, attributes);
  // Only encrypted queues report it.
  if (!attributes.contains("KmsDataKeyReusePeriodSeconds")) c.state["kms_data_key_reuse_period_seconds"] = 300;
  c.state["arn"] = text_at(attributes, "QueueArn");
  c.state["name"] = url.substr(url.rfind('/') + 1);
  c.state["url"] = url;
  params = one_member("QueueUrl", url);
  ApiResult tags = co_await c.backend.batches().share("sqs", "ListQueueTags", params, c.region);
  if (!tags) co_return c.fail(tags.error(), "reading tags of");
  c.state["tags_all"] = tags->value("Tags", Json::object());
  co_return true;
}

Task<bool> update(Context& c) {
  Json attributes = changed_settings(c, kSettings);
  if (!attributes.empty()) {
    Json params = one_member("QueueUrl", c.state["id"]);
    params["Attributes"] = attributes;
    ApiResult done = co_await c.call("sqs", "SetQueueAttributes", std::move(params));
    if (!done) co_return c.fail(done.error(), "updating");
    bool ok = co_await wait_for(c, std::move(attributes));
    if (!ok) co_return false;
  }
  Json object = one_member("QueueUrl", c.state["id"]);
  bool ok = co_await update_tags(c, kTags, std::move(object));
  co_return ok;
}

Task<bool> remove(Context& c) {
  Json params = one_member("QueueUrl", c.state["id"]);
  ApiResult done = co_await c.call("sqs", "DeleteQueue", params);
  if (!done && is_absent(done.error())) co_return true;
  if (!done) co_return c.fail(done.error(), "deleting");
  params["AttributeNames"] = Json::array({"QueueArn"});
  for (Wait wait(c);;) {
    ApiResult left = co_await c.call("sqs", "GetQueueAttributes", params);
    if (!left && is_absent(left.error())) co_return true;
    if (!left) co_return c.fail(left.error(), "waiting for the deletion of");
    if (wait.is_over("deleting", "it still exists")) co_return false;
    co_await wait.pause();
  }
}

Task<bool> recover(Context& c) {
  Json params = one_member("QueueName", name_for(c));
  ApiResult found = co_await c.call("sqs", "GetQueueUrl", params);
  if (!found && is_absent(found.error())) co_return true;
  if (!found) co_return c.fail(found.error(), "looking for");
  params = one_member("QueueUrl", (*found)["QueueUrl"]);
  params["AttributeNames"] = Json::array({"CreatedTimestamp"});
  ApiResult answer = co_await c.call("sqs", "GetQueueAttributes", params);
  if (!answer && is_absent(answer.error())) co_return true;
  if (!answer) co_return c.fail(answer.error(), "looking for");
  if (made_since(c, text_at(answer->value("Attributes", Json::object()), "CreatedTimestamp")))
    c.state["id"] = (*found)["QueueUrl"];
  co_return true;
}

// The name with its ending, which tells a FIFO queue from another.
std::string name_problem(const Json& config) {
  constexpr std::size_t kMost = 80;
  const std::string name = text_at(config, "name");
  const bool fifo = flag_at(config, "fifo_queue");
  std::string_view plain = name;
  if (fifo && plain.ends_with(".fifo")) plain.remove_suffix(std::string_view(".fifo").size());
  const bool is_plain = std::all_of(plain.begin(), plain.end(), [](unsigned char ch) {
    return (ch < 0x80 && std::isalnum(ch) != 0) || ch == '-' || ch == '_';
  });
  if (fifo && !name.empty() && !name.ends_with(".fifo"))
    return fmt::format("name is \"{}\". The name of a FIFO queue must end with .fifo.", name);
  if (is_plain && name.size() <= kMost) return "";
  return fmt::format("name is \"{}\". It must have only letters, digits, hyphens and underscores, at most {}{}.", name,
                     kMost, fifo ? " with .fifo at its end" : "");
}

std::string deduplication_problem(const Json& config) {
  return !flag_at(config, "fifo_queue") && flag_at(config, "content_based_deduplication")
             ? "content_based_deduplication needs fifo_queue = true."
             : "";
}

// --- the policy alone

Task<bool> set_policy(Context& c, std::string policy) {
  Json attributes = one_member("Policy", std::move(policy));
  Json params = one_member("QueueUrl", c.state["id"]);
  params["Attributes"] = attributes;
  // A role that was made a moment ago is no principal yet.
  ApiResult done = co_await call_while(c, "sqs", "SetQueueAttributes", std::move(params),
                                       "Invalid value for the parameter Policy", kPropagation);
  const bool is_gone = !done && c.planned.is_null() && is_absent(done.error());
  if (is_gone) co_return true;
  if (!done) co_return c.fail(done.error(), "setting");
  bool ok = co_await wait_for(c, std::move(attributes));
  co_return ok;
}

Task<bool> put_policy(Context& c) {
  c.state["id"] = c.planned["queue_url"];
  bool ok = co_await set_policy(c, text_at(c.planned, "policy"));
  co_return ok;
}

Task<bool> read_policy(Context& c) {
  Json params = one_member("QueueUrl", c.state["id"]);
  params["AttributeNames"] = Json::array({"All"});
  ApiResult answer = co_await c.backend.batches().share("sqs", "GetQueueAttributes", params, c.region);
  if (!answer && !is_absent(answer.error())) co_return c.fail(answer.error(), "reading");
  std::string policy = answer ? text_at(answer->value("Attributes", Json::object()), "Policy") : "";
  if (policy.empty()) {
    c.state = nullptr;
    co_return true;
  }
  c.state["policy"] = policy;
  c.state["queue_url"] = c.state["id"];
  co_return true;
}

Task<bool> remove_policy(Context& c) {
  std::string none;
  bool ok = co_await set_policy(c, none);
  co_return ok;
}

// A queue has one policy: whichever is there is what this one writes over.
Task<bool> recover_policy(Context& c) {
  c.state["id"] = c.planned["queue_url"];
  bool ok = co_await read_policy(c);
  co_return ok;
}

}  // namespace

ResourceType sqs_queue() {
  ResourceType type(HeldData{"the queue", "name"});
  type.name = "aws_sqs_queue";
  type.table = kTable;
  type.service = "sqs";
  type.title = "SQS Queue";
  type.tags = TagStyle::kOther;
  type.create = create;
  type.read = read;
  type.update = update;
  type.remove = remove;
  type.recover = recover;
  type.checks = {{"", "name fifo_queue", name_problem},
                 {"", "fifo_queue content_based_deduplication", deduplication_problem}};
  type.reads = "sqs:GetQueueAttributes sqs:GetQueueUrl sqs:ListQueueTags";
  type.changes = "sqs:CreateQueue sqs:DeleteQueue sqs:SetQueueAttributes sqs:TagQueue sqs:UntagQueue";
  return type;
}

ResourceType sqs_queue_policy() {
  ResourceType type(kNoData);
  type.name = "aws_sqs_queue_policy";
  type.schema_version = 1;
  type.table = kPolicyTable;
  type.service = "sqs";
  type.title = "SQS Queue Policy";
  type.create = put_policy;
  type.read = read_policy;
  type.update = put_policy;
  type.remove = remove_policy;
  type.recover = recover_policy;
  type.reads = "sqs:GetQueueAttributes";
  type.changes = "sqs:SetQueueAttributes";
  return type;
}

}  // namespace terrace::aws::types::aws_sqs_queue
