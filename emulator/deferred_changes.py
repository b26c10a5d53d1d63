"""RDS defers some changes of an instance to its maintenance window. A request with ApplyImmediately applies its own
changes and all pending ones. moto applies each at once. After a step of storage, RDS takes no other for six hours.

https://docs.aws.amazon.com/AmazonRDS/latest/UserGuide/USER_ModifyInstance.ApplyImmediately.html
https://docs.aws.amazon.com/AmazonRDS/latest/UserGuide/USER_ModifyInstance.Settings.html"""

import time
from typing import Any

from moto.core import DEFAULT_ACCOUNT_ID
from moto.rds.models import rds_backends
from moto.rds.responses import RDSResponse

from .patching import around

DEFERRED = {
    "AllocatedStorage": "allocated_storage",
    "DBInstanceClass": "db_instance_class",
    "EngineVersion": "engine_version",
    "MultiAZ": "multi_az",
}
OPTIMIZATION_SECONDS = 6 * 3600


def is_optimizing(instance: Any) -> bool:
    return time.time() < getattr(instance, "optimizes_until", 0)


def instances() -> list[Any]:
    return [each for backend in rds_backends[DEFAULT_ACCOUNT_ID].values() for each in backend.databases.values()]


def finish_optimizations(_: str) -> None:
    for instance in instances():
        instance.optimizes_until = 0


def apply_pending(instance: Any) -> None:
    for member, value in vars(instance).pop("pending_modified_values", {}).items():
        setattr(instance, DEFERRED[member], value)


def pass_window(_: str) -> None:
    for instance in instances():
        apply_pending(instance)
    finish_optimizations("")


def install() -> None:
    @around(RDSResponse, "modify_db_instance")
    def modify(original: Any, response: Any) -> Any:
        params = response.params
        (instance,) = response.backend.describe_db_instances(params["DBInstanceIdentifier"])
        if params.get("ApplyImmediately"):
            size = instance.allocated_storage
            apply_pending(instance)
            result = original(response)
            if instance.allocated_storage != size:
                instance.optimizes_until = time.time() + OPTIMIZATION_SECONDS
            return result
        asked = {member: params.pop(member) for member in DEFERRED if member in params}
        result = original(response)
        pending = vars(instance).get("pending_modified_values", {}) | asked
        # The present value takes a pending one back.
        instance.pending_modified_values = {
            member: value for member, value in pending.items() if value != getattr(instance, DEFERRED[member])
        }
        return result
