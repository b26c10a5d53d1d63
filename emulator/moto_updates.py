"""Updates that moto lacks or refuses, and settings that it forgets. moto_worlds.py installs them."""

from collections.abc import Callable
from typing import Any

from moto.autoscaling.models import AutoScalingBackend
from moto.autoscaling.responses import AutoScalingResponse
from moto.core.responses import ActionResult, EmptyResult
from moto.core.utils import camelcase_to_underscores
from moto.elbv2.models import FakeTargetGroup, elbv2_backends
from moto.iam.responses import IamResponse
from moto.rds import utils as rds_utils
from moto.rds.responses import RDSResponse
from moto.sns.responses import SNSResponse

from .patching import around, operation_of

Original = Callable[..., Any]
SERVICES = ("Application", "Firehose", "HTTP", "Lambda", "SQS")
FEEDBACK = ("FailureFeedbackRoleArn", "SuccessFeedbackRoleArn", "SuccessFeedbackSampleRate")
TOPIC_ATTRIBUTES = ("SignatureVersion", "TracingConfig", *(a + b for a in SERVICES for b in FEEDBACK))


def client_ids(response: Any) -> Any:
    return response.backend.get_open_id_connect_provider(response._get_param("OpenIDConnectProviderArn")).client_id_list


def add_client_ids() -> None:
    @operation_of(IamResponse)
    def add_client_id_to_open_id_connect_provider(response: Any) -> Any:
        ids = client_ids(response)
        ids[:] = dict.fromkeys([*ids, response._get_param("ClientID")])
        return EmptyResult()

    @operation_of(IamResponse)
    def remove_client_id_from_open_id_connect_provider(response: Any) -> Any:
        ids = client_ids(response)
        ids[:] = [each for each in ids if each != response._get_param("ClientID")]
        return EmptyResult()


def correct_databases() -> None:
    @operation_of(RDSResponse)
    def reset_db_parameter_group(response: Any) -> Any:
        group = response.backend.modify_db_parameter_group(response.params["DBParameterGroupName"], [])
        named = [each["ParameterName"] for each in response.params.get("Parameters", [])]
        for name in list(group.parameters) if response.params.get("ResetAllParameters") else named:
            group.parameters.pop(name, None)
        return ActionResult({"DBParameterGroupName": group.name})

    @around(rds_utils, "get_overlap_between_two_date_ranges")
    def one_may_begin_when_the_other_ends(overlap: Original, *times: Any) -> int:
        return int(overlap(*times)) - 1


def keep_settings() -> None:
    @around(SNSResponse, "get_topic_attributes")
    def with_all_attributes(get: Original, response: Any) -> Any:
        answer, topic = get(response), response.backend.get_topic(response._get_param("TopicArn"))
        stored = {name: getattr(topic, camelcase_to_underscores(name), "") for name in TOPIC_ATTRIBUTES}
        answer.result["Attributes"] |= {name: value for name, value in stored.items() if value}
        return answer

    def with_warmup(change: Original, response: Any) -> Any:
        answer = change(response)
        group = response.autoscaling_backend.autoscaling_groups[response._get_param("AutoScalingGroupName")]
        for name, unset in ("DefaultInstanceWarmup", -1), ("MaxInstanceLifetime", 0):
            if (seconds := response._get_param(name)) is not None:
                setattr(group, camelcase_to_underscores(name), None if int(seconds) == unset else int(seconds))
        return answer

    for operation in "create_auto_scaling_group", "update_auto_scaling_group":
        around(AutoScalingResponse, operation)(with_warmup)


def show_unused_targets() -> None:
    @around(FakeTargetGroup, "health_for")
    def without_a_listener(health_for: Original, group: Any, target: Any, ec2: Any) -> Any:
        status = health_for(group, target, ec2)
        balancers = elbv2_backends[ec2.account_id][ec2.region_name].load_balancers.values()
        listeners = [each for balancer in balancers for each in balancer.listeners.values()]
        rules = [rule for listener in listeners for rule in listener.rules.values()]
        if status.status == "healthy" and not any(group.arn in str(one.data) for each in rules for one in each.actions):
            status.status, status.reason = "unused", "Target.NotInUse"
            status.description = "Target group is not configured to receive traffic from the load balancer"
        return status


def register_successors() -> None:
    """After TerminateInstances, moto registers a group's new instances only with classic load balancers."""

    @around(AutoScalingBackend, "update_attached_elbs")
    def also_with_target_groups(update: Original, backend: Any, group_name: str) -> None:
        update(backend, group_name)
        backend.update_attached_target_groups(group_name)


def install() -> None:
    add_client_ids()
    correct_databases()
    keep_settings()
    show_unused_targets()
    register_successors()
