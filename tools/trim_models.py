#!/usr/bin/env python3
"""Writes src/aws/model/ from an installed botocore: the operations that resource types name and those below, the shapes
they reach, their paginators and endpoint rules, and the partitions, without documentation and constraints.

usage: tools/trim_models.py [OUTPUT_FOLDER]
"""

import gzip
import json
import os
import pathlib
import re
import sys

import botocore

DATA = os.path.join(os.path.dirname(botocore.__file__), "data")
OUTPUT = sys.argv[1] if len(sys.argv) > 1 else os.path.join(os.path.dirname(__file__), "..", "src", "aws", "model")

# What the commands, the agent and the tests of the client send, where no resource type does.
OPERATIONS = {
    "autoscaling": """
        AttachInstances CompleteLifecycleAction DescribeAutoScalingInstances DescribeInstanceRefreshes DescribeTags
        DescribeWarmPool DetachInstances EnterStandby ExitStandby RecordLifecycleActionHeartbeat SetDesiredCapacity
        SetInstanceHealth TerminateInstanceInAutoScalingGroup
    """,
    "cloudwatch": """
        PutMetricData SetAlarmState
    """,
    "dynamodb": """
        DeleteItem GetItem PutItem UpdateItem
    """,
    "ec2": """
        CreateDefaultVpc CreateKeyPair DeleteLaunchTemplateVersions DeleteNetworkInterface DeleteSnapshot
        DescribeAccountAttributes DescribeAddressesAttribute DescribeInstanceStatus DescribeInstanceTypeOfferings
        DescribeManagedPrefixLists DescribeTags DescribeVpcClassicLink DetachNetworkInterface GetConsoleOutput
        GetEbsDefaultKmsKeyId GetIpamPoolAllocations ModifyAddressAttribute RebootInstances ResetAddressAttribute
    """,
    "ecr": """
        BatchDeleteImage CompleteLayerUpload DescribeImages GetAuthorizationToken InitiateLayerUpload PutImage
        UploadLayerPart
    """,
    "efs": """
        DescribeTags
    """,
    "freetier": """
        GetAccountPlanState
    """,
    "iam": """
        AttachGroupPolicy DetachGroupPolicy GetGroup ListAccountAliases ListEntitiesForPolicy ListInstanceProfileTags
        ListInstanceProfiles ListRoleTags ListRoles ListServerCertificates ListUsers UpdateRoleDescription
    """,
    "kms": """
        CancelKeyDeletion Decrypt Encrypt GenerateDataKey
    """,
    "logs": """
        FilterLogEvents
    """,
    "rds": """
        DeleteBlueGreenDeployment DescribeBlueGreenDeployments DescribeDBSnapshots RebootDBInstance
    """,
    "s3": """
        CopyObject DeleteBucketCors DeleteBucketReplication DeleteBucketWebsite DeleteObject DeleteObjectTagging
        GetBucketAccelerateConfiguration GetBucketCors GetBucketLocation GetBucketReplication GetBucketRequestPayment
        GetObjectLockConfiguration ListObjects ListObjectsV2 ListParts PutBucketAccelerateConfiguration PutBucketCors
        PutBucketReplication PutBucketRequestPayment PutBucketWebsite PutObjectLockConfiguration
    """,
    "secretsmanager": """
        ListSecretVersionIds
    """,
    "service-quotas": """
        GetAWSDefaultServiceQuota GetServiceQuota
    """,
    "sqs": """
        DeleteMessage ListQueues ReceiveMessage SendMessage
    """,
    "sts": """
        AssumeRole AssumeRoleWithWebIdentity DecodeAuthorizationMessage GetFederationToken GetSessionToken
    """,
}

# What the codec and the client read of a shape, of a use of one, and of an operation.
SHAPE_KEYS = {
    "type", "members", "required", "member", "key", "value", "payload", "document", "sensitive",
    "exception", "error", "flattened", "locationName", "location", "queryName", "xmlNamespace", "xmlAttribute",
    "timestampFormat", "streaming", "eventstream", "jsonvalue", "idempotencyToken", "shape",
    "contextParam",
}
OPERATION_KEYS = {
    "name", "http", "input", "output", "errors", "endpoint", "httpChecksum", "httpChecksumRequired", "authtype",
    "unsignedPayload", "staticContextParams",
}
# A service that speaks several protocols is spoken to in the first of these.
PROTOCOLS = ("json", "query", "ec2", "rest-json", "rest-xml")
METADATA_KEYS = {
    "apiVersion", "endpointPrefix", "globalEndpoint", "jsonVersion", "protocol", "serviceId", "signingName",
    "targetPrefix", "xmlNamespace", "awsQueryCompatible",
}


def load(service, name):
    folder = os.path.join(DATA, service)
    path = os.path.join(folder, max(os.listdir(folder)), name)
    if os.path.exists(path + ".gz"):
        with gzip.open(path + ".gz", "rt", encoding="utf-8") as file:
            return json.load(file)
    if os.path.exists(path):
        with open(path, encoding="utf-8") as file:
            return json.load(file)
    return {}


def trim_reference(reference):
    return {key: value for key, value in reference.items() if key in SHAPE_KEYS}


def trim_shape(shape):
    kept = trim_reference(shape)
    if "members" in kept:
        kept["members"] = {name: trim_reference(member) for name, member in kept["members"].items()}
    for part in ("member", "key", "value"):
        if isinstance(kept.get(part), dict):
            kept[part] = trim_reference(kept[part])
    return kept


def references(shape):
    for member in shape.get("members", {}).values():
        yield member["shape"]
    for part in ("member", "key", "value"):
        if isinstance(shape.get(part), dict):
            yield shape[part]["shape"]


def without_documentation(part):
    if isinstance(part, dict):
        return {key: without_documentation(value) for key, value in part.items() if key != "documentation"}
    return [without_documentation(value) for value in part] if isinstance(part, list) else part


def trim_service(service, names):
    model = load(service, "service-2.json")
    missing = sorted(set(names) - set(model["operations"]))
    if missing:
        sys.exit(f"{service}: botocore has no {', '.join(missing)}")
    operations = {}
    waiting = []
    for name in sorted(names):
        operation = {key: value for key, value in model["operations"][name].items() if key in OPERATION_KEYS}
        for part in ("input", "output"):
            if part in operation:
                operation[part] = {k: v for k, v in operation[part].items() if k in SHAPE_KEYS | {"resultWrapper"}}
                waiting.append(operation[part]["shape"])
        if "errors" in operation:
            operation["errors"] = [{"shape": error["shape"]} for error in operation["errors"]]
            waiting += [error["shape"] for error in operation["errors"]]
        operations[name] = operation
    shapes = {}
    while waiting:
        name = waiting.pop()
        if name not in shapes:
            shapes[name] = trim_shape(model["shapes"][name])
            waiting += references(shapes[name])
    metadata = model["metadata"]
    if metadata["protocol"] not in PROTOCOLS:
        metadata["protocol"] = next(protocol for protocol in PROTOCOLS if protocol in metadata["protocols"])
    rules = without_documentation(load(service, "endpoint-rule-set-1.json"))
    pages = load(service, "paginators-1.json").get("pagination", {})
    return {
        "metadata": {key: value for key, value in metadata.items() if key in METADATA_KEYS},
        "operations": operations,
        "pagination": {name: pages[name] for name in operations if name in pages},
        "shapes": dict(sorted(shapes.items())),
        "endpointRules": {"parameters": rules["parameters"], "rules": rules["rules"]},
    }


def lines(value):
    """JSON with one operation, shape or partition a line. src/aws/model.cpp finds the definitions by their lines."""
    def text(part):
        return json.dumps(part, separators=(",", ":"), ensure_ascii=False)

    sections = []
    for key, section in value.items():
        if isinstance(section, dict):
            entries = ",\n".join(f"{text(name)}:{text(entry)}" for name, entry in section.items())
            sections.append(f"{text(key)}:{{\n{entries}\n}}")
        else:
            sections.append(f"{text(key)}:[\n" + ",\n".join(text(entry) for entry in section) + "\n]")
    return "{" + ",\n".join(sections) + "}"


def write(name, value):
    path = os.path.join(OUTPUT, name + ".json")
    with open(path, "w", encoding="utf-8") as file:
        file.write(lines(value) + "\n")
    return os.path.getsize(path)


def trim_partitions():
    with open(os.path.join(DATA, "partitions.json"), encoding="utf-8") as file:
        partitions = json.load(file)["partitions"]
    for partition in partitions:
        partition["regions"] = {name: region.get("description", "") for name, region in partition["regions"].items()}
    return {"partitions": partitions}


def operations() -> dict[str, set[str]]:
    """Resource types and data sources name theirs as "service:Operation", for the operator's policy."""
    found = {service: set(names.split()) for service, names in OPERATIONS.items()}
    for path in pathlib.Path(__file__).resolve().parents[1].glob("src/aws/types/**/*.cpp"):
        for service, name in re.findall(r'[" ]([a-z0-9-]+):([A-Z]\w+)', path.read_text()):
            found.setdefault(service, set()).add(name)
    return found


def main():
    os.makedirs(OUTPUT, exist_ok=True)
    size = write("partitions", trim_partitions())
    count = 0
    for service, names in sorted(operations().items()):
        model = trim_service(service, names)
        size += write(service, model)
        count += len(model["operations"])
        print(f"{service}: {len(model['operations'])} operations, {len(model['shapes'])} shapes")
    with open(os.path.join(OUTPUT, "NOTICE"), "w", encoding="utf-8") as file:
        file.write(
            "The *.json files here are derived from botocore "
            f"{botocore.__version__} (https://github.com/boto/botocore):\n"
            "a subset of its service models, with documentation and constraints removed, written by\n"
            "tools/trim_models.py. They are licensed under the Apache License, Version 2.0.\n\n"
            "Botocore\nCopyright 2012-2022 Amazon.com, Inc. or its affiliates. All Rights Reserved.\n"
        )
    print(f"{count} operations, {size} bytes")


if __name__ == "__main__":
    main()
