"""Cases of answers_test.py: topics, their subscriptions, and who tells them something."""
from answers import Case, tells

ROLE = "arn:aws:iam::123456789012:role/feedback"
KINDS = ("application", "firehose", "http", "lambda", "sqs")


def keeps_attribute(mind, asked, _):
    mind.setdefault("Attributes", {})[asked["AttributeName"]] = asked.get("AttributeValue", "")


def tells_attributes(mind, _, answer):
    answer["Attributes"].update({name: value for name, value in mind.get("Attributes", {}).items() if value != ""})


def feedback(rate):
    return "\n".join(f'{kind}_success_feedback_sample_rate = {rate}\n{kind}_success_feedback_role_arn = "{ROLE}"\n'
                     f'{kind}_failure_feedback_role_arn = "{ROLE}"' for kind in KINDS)


def notifies(mind, asked, _):
    records = mind.setdefault("NotificationConfigurations", [])
    forgets(mind, asked, _)
    records += [{"AutoScalingGroupName": asked["AutoScalingGroupName"], "TopicARN": asked["TopicARN"], "NotificationType": kind}
                for kind in asked["NotificationTypes"]]


def forgets(mind, asked, _):
    mind["NotificationConfigurations"][:] = [each for each in mind["NotificationConfigurations"]
                                             if each["AutoScalingGroupName"] != asked["AutoScalingGroupName"] or each["TopicARN"] != asked["TopicARN"]]


def another_target(count):
    return f"""
      ecs_target {{
        task_definition_arn = "arn:aws:ecs:us-west-2:123456789012:task-definition/sweep:1"
        launch_type         = "FARGATE"
        task_count          = {count}
      }}"""


TOPIC = "arn:aws:sns:us-west-2:123456789012:changes"

CASES = {
    "a topic says how it delivered": Case(
        "aws_sns_topic", body='name = "delivering"',
        steps=[(feedback(50) + '\nsignature_version = 2\ntracing_config = "Active"', {"SetTopicAttributes": [
                   {"AttributeName": "HTTPSuccessFeedbackSampleRate", "AttributeValue": "50"},
                   {"AttributeName": "SQSFailureFeedbackRoleArn", "AttributeValue": ROLE},
                   {"AttributeName": "SignatureVersion", "AttributeValue": "2"}]}),
               (feedback(100) + '\nsignature_version = 1\ntracing_config = "PassThrough"', {"SetTopicAttributes": [
                   {"AttributeName": "ApplicationSuccessFeedbackSampleRate", "AttributeValue": "100"},
                   {"AttributeName": "TracingConfig", "AttributeValue": "PassThrough"}]}),
               ("", {"SetTopicAttributes": {"AttributeName": "LambdaFailureFeedbackRoleArn", "AttributeValue": ""}})],
        rules={"SetTopicAttributes": keeps_attribute, "GetTopicAttributes": tells_attributes}),
    "a topic keeps what it was told": Case(
        "aws_sns_topic", body='name = "keeping.fifo"\nfifo_topic = true',
        steps=[('archive_policy = jsonencode({ MessageRetentionPeriod = 30 })\nfifo_throughput_scope = "MessageGroup"', {"SetTopicAttributes": [
                   {"AttributeName": "ArchivePolicy", "AttributeValue": '{"MessageRetentionPeriod":30}'},
                   {"AttributeName": "FifoThroughputScope", "AttributeValue": "MessageGroup"}]}),
               ('archive_policy = jsonencode({ MessageRetentionPeriod = 60 })\nfifo_throughput_scope = "Topic"', {"SetTopicAttributes": [
                   {"AttributeName": "ArchivePolicy", "AttributeValue": '{"MessageRetentionPeriod":60}'}]})],
        rules={"SetTopicAttributes": keeps_attribute, "GetTopicAttributes": tells_attributes},
        removed={"SetTopicAttributes": {"AttributeName": "ArchivePolicy", "AttributeValue": "{}"}}),
    "a subscription hears what was told before": Case(
        "aws_sns_topic_subscription", beside='resource "aws_sns_topic" "beside" {\nname = "told.fifo"\nfifo_topic = true\n}',
        body=f'topic_arn = aws_sns_topic.beside.arn\nprotocol = "firehose"\nendpoint = "arn:aws:firehose:us-west-2:123456789012:deliverystream/told"\n'
             f'subscription_role_arn = "{ROLE}"',
        steps=[('replay_policy = jsonencode({ PointType = "Timestamp", StartingPoint = "2026-01-01T00:00:00.000Z" })',
                {"Subscribe": {"Protocol": "firehose", "ReturnSubscriptionArn": True, "Attributes": {
                    "SubscriptionRoleArn": ROLE, "ReplayPolicy": '{"PointType":"Timestamp","StartingPoint":"2026-01-01T00:00:00.000Z"}'}}}),
               ('replay_policy = jsonencode({ PointType = "Timestamp", StartingPoint = "2026-02-01T00:00:00.000Z" })',
                {"SetSubscriptionAttributes": {"AttributeName": "ReplayPolicy"}})],
        lacking="SetSubscriptionAttributes",
        spares={"Subscribe": lambda asked: asked["Attributes"].pop("ReplayPolicy")},
        rules={"Subscribe": lambda mind, asked, _: mind.update(Attributes={"ReplayPolicy": asked["Attributes"]["ReplayPolicy"]}),
               "SetSubscriptionAttributes": keeps_attribute, "GetSubscriptionAttributes": tells_attributes}),
    "groups tell a topic what they do": Case(
        "aws_autoscaling_notification",
        beside="".join(f'resource "aws_autoscaling_group" "{name}" {{\nname = "{name}"\nmin_size = 0\nmax_size = 0\n'
                       "vpc_zone_identifier = [local.subnet_a]\nlaunch_template {\nid = local.template\n}\n}\n" for name in ("one", "two")),
        body=f'topic_arn = "{TOPIC}"',
        steps=[('group_names = [aws_autoscaling_group.one.name]\nnotifications = ["autoscaling:EC2_INSTANCE_LAUNCH"]',
                {"PutNotificationConfiguration": {"AutoScalingGroupName": "one", "TopicARN": TOPIC, "NotificationTypes": ["autoscaling:EC2_INSTANCE_LAUNCH"]}}),
               ('group_names = [aws_autoscaling_group.one.name, aws_autoscaling_group.two.name]\n'
                'notifications = ["autoscaling:EC2_INSTANCE_LAUNCH", "autoscaling:EC2_INSTANCE_TERMINATE"]',
                {"PutNotificationConfiguration": [{"AutoScalingGroupName": "one"}, {"AutoScalingGroupName": "two"}]}),
               ('group_names = [aws_autoscaling_group.two.name]\nnotifications = ["autoscaling:EC2_INSTANCE_TERMINATE"]',
                {"DeleteNotificationConfiguration": {"AutoScalingGroupName": "one"}, "PutNotificationConfiguration": {"AutoScalingGroupName": "two"}})],
        lacking="PutNotificationConfiguration DescribeNotificationConfigurations DeleteNotificationConfiguration",
        rules={"PutNotificationConfiguration": notifies, "DeleteNotificationConfiguration": forgets,
               "DescribeNotificationConfigurations": tells("", "NotificationConfigurations")},
        removed={"DeleteNotificationConfiguration": {"AutoScalingGroupName": "two", "TopicARN": TOPIC}}),
    "a rule listens on a bus of one's own": Case(
        "aws_cloudwatch_event_rule", body='name = "orders"\nevent_bus_name = local.bus',
        steps=[('event_pattern = jsonencode({ source = ["<shop>"] })', {"PutRule": {"EventBusName": "@bus", "EventPattern": '{"source":["<shop>"]}'}}),
               ('event_pattern = jsonencode({ source = ["shop"] })', {"PutRule": {"EventBusName": "@bus", "Tags": None}})],
        not_told=("is_enabled", "state"), shows={"id": "orders/orders"}),
    "a target hears from a bus of one's own": Case(
        "aws_cloudwatch_event_target",
        beside='resource "aws_cloudwatch_event_rule" "beside" {\nname = "heard"\nevent_bus_name = local.bus\nevent_pattern = jsonencode({ source = ["shop"] })\n}',
        body=f'rule = aws_cloudwatch_event_rule.beside.name\nevent_bus_name = local.bus\ntarget_id = "tasks"\n'
             f'arn = "arn:aws:ecs:us-west-2:123456789012:cluster/jobs"\nrole_arn = "{ROLE}"\ndead_letter_config {{\narn = null\n}}',
        steps=[(another_target(1), {"PutTargets": {"EventBusName": "@bus", "Rule": "heard", "Targets": [{"EcsParameters": {"LaunchType": "FARGATE"}}]}}),
               (another_target(2), {"PutTargets": {"Targets": [{"EcsParameters": {"TaskCount": 2}}]}})],
        rules={"ListTargetsByRule": lambda _, __, answer: [each.pop("DeadLetterConfig", None) for each in answer["Targets"]]},
        import_id="orders/heard/tasks", not_told=("dead_letter_config",), shows={"id": "orders-heard-tasks"}),
}
