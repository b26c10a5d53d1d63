#!/usr/bin/python3
"""plugins_provider.py under the names of some types of hashicorp/aws. It only plans, and its plans have the id
"external", by which tests see which provider served a resource."""

import json

import plugins_provider as base
from plugins_provider import attribute, block, of_value, read, value_of, write

TYPES = {
    "aws_launch_template": ["name"],
    "aws_vpc": ["cidr_block", "invented_later"],
    "aws_iam_access_key": ["user", "pgp_key", "status"],
}


def block_of(names):
    return block([attribute("id", "string", "computed"), *(attribute(name, "string", "optional") for name in names)])


def get_schema(_):
    switches = [
        attribute(name, "bool", "optional") for name in ("skip_credentials_validation", "skip_requesting_account_id")
    ]
    settings = block(
        [*switches, attribute("region", "string", "optional"), attribute("retry_mode", "string", "optional")]
    )
    types = [(2, write((1, kind), (2, write((2, block_of(names)))))) for kind, names in TYPES.items()]
    return write((1, write((2, settings))), *types)


def upgrade(request):
    stored = json.loads(read(request[3])[1])
    return write((1, of_value({name: stored.get(name) for name in ["id", *TYPES[request[1].decode()]]})))


def plan(request):
    proposed = value_of(request[3])
    return write((1, of_value(dict(proposed, id=proposed["id"] or "external"))))


if __name__ == "__main__":
    base.CALLS.update(GetProviderSchema=get_schema, UpgradeResourceState=upgrade, PlanResourceChange=plan)
    base.CALLS.update(ConfigureProvider=lambda _: b"", ValidateResourceConfig=lambda _: b"")
    base.main()
