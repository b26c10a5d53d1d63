"""The health of the instances in Auto Scaling groups. moto only records it.

A group terminates and replaces an instance that SetInstanceHealth has marked unhealthy. It waits for the end of the
instance's grace period unless the request says otherwise, and while ReplaceUnhealthy or Terminate is suspended.
A stopped instance is unhealthy at once, also within its grace period.
https://docs.aws.amazon.com/autoscaling/ec2/userguide/set-up-a-custom-health-check.html"""

import datetime
from typing import Any

from moto.autoscaling.exceptions import ValidationError
from moto.autoscaling.models import autoscaling_backends
from moto.autoscaling.responses import AutoScalingResponse
from moto.core import DEFAULT_ACCOUNT_ID
from moto.core.responses import EmptyResult
from moto.core.utils import utcnow
from moto.ec2.models.instances import Instance

from .launches import exists
from .patching import around, operation_of


def state_of(instance: str) -> Any:
    """Returns a group's record of the instance."""
    for backend in autoscaling_backends[DEFAULT_ACCOUNT_ID].values():
        for group in backend.autoscaling_groups.values():
            for state in group.instance_states:
                if state.instance_id == instance:
                    return state
    return None


def replaces_unhealthy(group: Any) -> bool:
    return not {"ReplaceUnhealthy", "Terminate"} & {each["ProcessName"] for each in group.suspended_processes}


class HealthChecks:
    def __init__(self) -> None:
        self.due: dict[Any, datetime.datetime] = {}  # when each marked instance may be terminated

    def set_status_check(self, argument: str) -> None:
        """Shows the result of EC2's status checks, ID=impaired or ID=ok. The group does not replace the instance for
        it, so that a node of the lab can stay switched off for as long as its user likes."""
        instance, _, result = argument.partition("=")
        state = state_of(instance)
        if state and state not in self.due:
            state.health_status = "Healthy" if result == "ok" else "Unhealthy"

    def replace(self) -> None:
        """Replaces the instances that are due. Runs after each request."""
        for state, due in list(self.due.items()):
            group = state.auto_scaling_group
            if not exists(group) or state not in group.instance_states:
                del self.due[state]
            elif utcnow() >= due and state.lifecycle_state == "InService" and replaces_unhealthy(group):
                del self.due[state]
                group.autoscaling_backend.terminate_instance(state.instance_id, False)

    def install(self) -> None:
        @around(Instance, "stop")
        def unhealthy_at_once(stop: Any, instance: Any) -> Any:
            state = state_of(instance.id)
            if state and state.lifecycle_state == "InService":
                state.health_status, self.due[state] = "Unhealthy", utcnow()
            return stop(instance)

        @operation_of(AutoScalingResponse)
        def set_instance_health(response: Any) -> Any:
            instance, status = response._get_param("InstanceId"), response._get_param("HealthStatus")
            state = state_of(instance)
            if not state:
                raise ValidationError(f"Instance Id not found - No managed instance found for instance ID: {instance}")
            if status not in ("Healthy", "Unhealthy"):
                raise ValidationError("Valid instance health states are: [Healthy, Unhealthy].")
            state.health_status = status
            if status == "Healthy":
                self.due.pop(state, None)
                return EmptyResult()
            waits = response._get_bool_param("ShouldRespectGracePeriod", True)
            grace = int(state.auto_scaling_group.health_check_grace_period or 0) if waits else 0
            self.due[state] = state.instance.launch_time + datetime.timedelta(seconds=grace)
            return EmptyResult()
