// What ties Auto Scaling groups to others: aws_autoscaling_attachment to a load balancer, aws_autoscaling_notification
// to a topic.
#include <algorithm>
#include <map>

#include "aws/types/common.h"

namespace terrace::aws::types::aws_autoscaling_links {

namespace {

constexpr const char* kAttachmentTable = R"(
  autoscaling_group_name string r new api=AutoScalingGroupName
  elb string o new api=- one_with=lb_target_group_arn
  id string oc api=-
  lb_target_group_arn string o new api=-
  region string oc new api=-
)";
constexpr const char* kNotificationTable = R"(
  group_names set(string) r api=AutoScalingGroupNames
  id string oc api=-
  notifications set(string) r api=NotificationTypes
  region string oc new api=-
  topic_arn string r new api=TopicARN is=arn
)";

// --- attachments

// The two kinds of sources, with the member of a group that lists them, which the operations take as well.
struct Source {
  const char* attribute;
  const char* member;
  const char* attach;
  const char* detach;
};
constexpr Source kSources[] = {
    {"elb", "LoadBalancerNames", "AttachLoadBalancers", "DetachLoadBalancers"},
    {"lb_target_group_arn", "TargetGroupARNs", "AttachLoadBalancerTargetGroups", "DetachLoadBalancerTargetGroups"}};

const Source& source_of(const Json& attributes) {
  return text_at(attributes, "elb").empty() ? kSources[1] : kSources[0];
}

// An attachment has no id of AWS's; this one has hashicorp/aws's form.
std::string id_for(const Context& c) {
  return Backend::generated_name(text_at(c.state, "autoscaling_group_name") + "-", c.token);
}

Task<ApiResult> change_attachment(Context& c, const Json& attributes, const char* operation) {
  const Source& source = source_of(attributes);
  Json params = one_member("AutoScalingGroupName", attributes["autoscaling_group_name"]);
  params[source.member] = Json::array({attributes[source.attribute]});
  // A group takes ten changes at a time.
  ApiResult done = co_await call_while(c, "autoscaling", operation, std::move(params), "update too many");
  co_return done;
}

Task<bool> create_attachment(Context& c) {
  ApiResult done = co_await change_attachment(c, c.planned, source_of(c.planned).attach);
  if (!done) co_return c.fail(done.error(), "creating");
  c.state["id"] = id_for(c);
  co_return true;
}

Task<bool> read_attachment(Context& c) {
  Result<Json, ApiError> group = co_await c.describe(kAutoScalingGroups, text_at(c.state, "autoscaling_group_name"));
  if (!group) co_return c.fail(group.error(), "reading");
  const Source& source = source_of(c.state);
  const Json attached = group->is_object() ? group->value(source.member, Json::array()) : Json::array();
  if (std::find(attached.begin(), attached.end(), c.state[source.attribute]) == attached.end()) c.state = nullptr;
  co_return true;
}

Task<bool> remove_attachment(Context& c) {
  ApiResult done = co_await change_attachment(c, c.prior, source_of(c.prior).detach);
  // A group that is gone, or has no such source, is as good.
  if (!done && done.error().code != "ValidationError") co_return c.fail(done.error(), "deleting");
  co_return true;
}

// Attached is attached, whoever did it.
Task<bool> recover_attachment(Context& c) {
  bool ok = co_await read_attachment(c);
  if (ok && c.state.is_object()) c.state["id"] = id_for(c);
  co_return ok;
}

// GROUP/ELB or GROUP/TARGETGROUPARN
Task<bool> import_attachment(Context& c) {
  std::string id = c.text("id");
  std::size_t arn = id.find("/arn:"), slash = std::min(arn, id.rfind('/'));
  if (slash == std::string::npos) co_return c.fail("importing", "the id must be GROUP/ELB or GROUP/TARGETGROUPARN");
  c.state["autoscaling_group_name"] = id.substr(0, slash);
  c.state[arn == std::string::npos ? "elb" : "lb_target_group_arn"] = id.substr(slash + 1);
  co_return true;
}

// --- notifications

Task<bool> put_notifications(Context& c) {
  const Json before = c.prior.is_object() ? c.prior["group_names"] : Json::array();
  const Json gone = difference(before, c.planned["group_names"]);
  for (const Json& group : gone) {
    Json params = one_member("AutoScalingGroupName", group);
    params["TopicARN"] = c.planned["topic_arn"];
    ApiResult done = co_await c.call("autoscaling", "DeleteNotificationConfiguration", std::move(params));
    if (!done && done.error().code != "ValidationError") co_return c.fail(done.error(), "updating");
  }
  const Json added =
      c.changed("notifications") ? c.planned["group_names"] : difference(c.planned["group_names"], before);
  for (const Json& group : added) {
    Json params = one_member("AutoScalingGroupName", group);
    params["TopicARN"] = c.planned["topic_arn"];
    params["NotificationTypes"] = c.planned["notifications"];
    ApiResult done = co_await call_while(c, "autoscaling", "PutNotificationConfiguration", std::move(params),
                                         "Unable to publish test message to notification target", kPropagation);
    if (!done) co_return c.fail(done.error(), "writing");
  }
  c.state["id"] = c.planned["topic_arn"];
  co_return true;
}

// One request tells of all groups, a record for each group, topic and kind of event. A group that tells of other events
// than wanted shows its own, so that the plan puts all of them right.
Task<bool> read_notifications(Context& c) {
  Json params = Json::object();
  ApiResult all =
      co_await c.backend.batches().share_all("autoscaling", "DescribeNotificationConfigurations", params, c.region);
  if (!all) co_return c.fail(all.error(), "reading");
  const Json wanted_groups = c.state["group_names"], wanted = c.state["notifications"];
  std::map<std::string, Json> events;
  for (const Json& record : all->value("NotificationConfigurations", Json::array())) {
    const Json& group = record["AutoScalingGroupName"];
    bool is_wanted =
        wanted_groups.is_null() || std::find(wanted_groups.begin(), wanted_groups.end(), group) != wanted_groups.end();
    if (is_wanted && record["TopicARN"] == c.state["topic_arn"])
      events[group.get<std::string>()].push_back(record["NotificationType"]);
  }
  if (events.empty()) {
    c.state = nullptr;
    co_return true;
  }
  c.state["group_names"] = Json::array();
  for (auto& [group, told] : events) {
    c.state["group_names"].push_back(group);
    if (!difference(told, wanted).empty() || !difference(wanted, told).empty())
      c.state["notifications"] = std::move(told);
  }
  co_return true;
}

Task<bool> remove_notifications(Context& c) {
  for (const Json& group : c.prior["group_names"]) {
    Json params = one_member("AutoScalingGroupName", group);
    params["TopicARN"] = c.prior["topic_arn"];
    ApiResult done = co_await c.call("autoscaling", "DeleteNotificationConfiguration", std::move(params));
    // A group that is gone, or tells the topic nothing, is as good.
    if (!done && done.error().code != "ValidationError") co_return c.fail(done.error(), "deleting");
  }
  co_return true;
}

Task<bool> recover_notifications(Context& c) {
  bool ok = co_await read_notifications(c);
  if (ok && c.state.is_object()) c.state["id"] = c.planned["topic_arn"];
  co_return ok;
}

// The topic's ARN, for all groups that tell it something.
Task<bool> import_notifications(Context& c) {
  c.state["topic_arn"] = c.state["id"];
  c.state["group_names"] = nullptr;
  co_return true;
}

}  // namespace

ResourceType autoscaling_attachment() {
  ResourceType type(kNoData);
  type.name = "aws_autoscaling_attachment";
  type.table = kAttachmentTable;
  type.service = "autoscaling";
  type.title = "Auto Scaling Attachment";
  type.create = create_attachment;
  type.read = read_attachment;
  type.remove = remove_attachment;
  type.recover = recover_attachment;
  type.import = import_attachment;
  type.reads = "autoscaling:DescribeAutoScalingGroups";
  type.changes =
      "autoscaling:AttachLoadBalancerTargetGroups autoscaling:AttachLoadBalancers "
      "autoscaling:DetachLoadBalancerTargetGroups autoscaling:DetachLoadBalancers";
  return type;
}

ResourceType autoscaling_notification() {
  ResourceType type(kNoData);
  type.name = "aws_autoscaling_notification";
  type.table = kNotificationTable;
  type.service = "autoscaling";
  type.title = "Auto Scaling Notification";
  type.create = put_notifications;
  type.read = read_notifications;
  type.update = put_notifications;
  type.remove = remove_notifications;
  type.recover = recover_notifications;
  type.import = import_notifications;
  type.reads = "autoscaling:DescribeNotificationConfigurations";
  type.changes = "autoscaling:DeleteNotificationConfiguration autoscaling:PutNotificationConfiguration";
  return type;
}

}  // namespace terrace::aws::types::aws_autoscaling_links
