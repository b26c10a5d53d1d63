"""RDS defers some changes of an instance to its maintenance window. A request with ApplyImmediately applies its own
changes and all pending ones. moto applies each at once.

https://docs.aws.amazon.com/AmazonRDS/latest/UserGuide/USER_ModifyInstance.ApplyImmediately.html
https://docs.aws.amazon.com/AmazonRDS/latest/UserGuide/USER_ModifyInstance.Settings.html"""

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


def apply_pending(instance: Any) -> None:
    for member, value in vars(instance).pop("pending_modified_values", {}).items():
        setattr(instance, DEFERRED[member], value)


def pass_window(_: str) -> None:
    for backend in rds_backends[DEFAULT_ACCOUNT_ID].values():
        for instance in backend.databases.values():
            apply_pending(instance)


def install() -> None:
    @around(RDSResponse, "modify_db_instance")
    def modify(original: Any, response: Any) -> Any:
        params = response.params
        (instance,) = response.backend.describe_db_instances(params["DBInstanceIdentifier"])
        if params.get("ApplyImmediately"):
            apply_pending(instance)
            return original(response)
        asked = {member: params.pop(member) for member in DEFERRED if member in params}
        result = original(response)
        pending = vars(instance).get("pending_modified_values", {}) | asked
        # The present value takes a pending one back.
        instance.pending_modified_values = {
            member: value for member, value in pending.items() if value != getattr(instance, DEFERRED[member])
        }
        return result
