#!/usr/bin/env python3
"""Compares the endpoints that terrace finds with botocore's, for every built-in service over many combinations of the
parameters of its rules, and records some of them for the unit tests.

usage: tools/record_endpoint_cases.py AWS_CONFORMANCE [SAMPLES] [--record FILE]

The conformance program is built by `cmake --build build/release --target aws-conformance`. SAMPLES (default 3000) is the
number of combinations a service, drawn from a seeded generator, so that a run can be repeated.
"""

import json
import os
import random
import sys

import botocore.endpoint_provider
import botocore.exceptions
import botocore.loaders

from record_wire_cases import MODELS, conformance

SWITCH = [None, False, True]
ARN = "arn:aws:s3:us-west-2:123456789012:accesspoint"
VALUES = {
    "Region": [None, "us-east-1", "us-west-2", "eu-central-1", "ap-southeast-7", "aws-global", "us-gov-west-1", "us-gov-east-1",
               "cn-north-1", "cn-northwest-1", "us-iso-east-1", "us-isob-east-1", "eusc-de-east-1", "eu-north-9", "local",
               "bad region!"],
    "Endpoint": [None, None, None, "http://127.0.0.1:5000", "https://example.com", "https://example.com/a/b/", "http://[::1]:80/x",
                 "https://example.com?query=1", "example.com", "http://localhost:99999"],
    "Bucket": [None, "my-bucket", "my-bucket", "with.dots", "Upper", "ab", "under_score", "10.0.0.1", "a b/c", "-dash", "x" * 64, "bucket.",
               "data--use1-az1--x-s3", "data--usw2-lax1-az1--x-s3", "alias-123--op-s3", "test-accessp-o0b1d075431d83bebde8xz5w8ijx1qzlbp3i3kebeta0--op-s3",
               "arn:", "arn:aws:s3:::bucket", f"{ARN}/mine", f"{ARN}:mine", f"{ARN}/", f"{ARN}/a/b", f"{ARN}/under_score",
               "arn:aws-cn:s3:cn-north-1:123456789012:accesspoint/mine", "arn:aws:s3::123456789012:accesspoint:name.mrap",
               "arn:aws:s3:us-west-2::accesspoint/mine", "arn:aws:ec2:us-west-2:123456789012:accesspoint/mine",
               "arn:aws:s3-object-lambda:us-west-2:123456789012:accesspoint/mine",
               "arn:aws:s3-outposts:us-west-2:123456789012:outpost/op-01234567890123456/accesspoint/reports",
               "arn:aws:s3-outposts:us-west-2:123456789012:outpost/op-01234567890123456", "arn:aws:s3:us-west-2:123456789012:job:x"],
    "Key": [None, "a/b"],
    "Prefix": [None, "p"],
    "CopySource": [None, "/other/key"],
    "ResourceArn": [None, "table", "arn:aws:dynamodb:us-west-2:123456789012:table/t", "arn:aws:s3:us-west-2:123456789012:table/t"],
    "AccountId": [None, "123456789012", ""],
    "AccountIdEndpointMode": [None, "preferred", "required", "disabled"],
    "EndpointId": [None, "abc123.456def", "bad id"],
}


def botocores(provider, params):
    """What the conformance program should answer."""
    try:
        found = provider.resolve_endpoint(**params)
    except botocore.exceptions.EndpointProviderError as problem:
        return {"error": str(problem)}
    answer = {"url": found.url}
    if found.headers:
        answer["headers"] = found.headers
    if "authSchemes" in found.properties:
        answer["auth_schemes"] = found.properties["authSchemes"]
    return answer


def main():
    samples = int(sys.argv[2]) if len(sys.argv) > 2 and sys.argv[2].isdigit() else 3000
    generator = random.Random(20220801)
    loader = botocore.loaders.create_loader()
    partitions = loader.load_data("partitions")
    good = count = 0
    recorded = []
    for file_name in sorted(os.listdir(MODELS)):
        service = file_name.removesuffix(".json")
        if not file_name.endswith(".json") or service == "partitions":
            continue
        rules = loader.load_service_model(service, "endpoint-rule-set-1")
        provider = botocore.endpoint_provider.EndpointProvider(rules, partitions)
        cases = {}
        for _ in range(samples):
            params = {name: generator.choice(VALUES.get(name, SWITCH)) for name in rules["parameters"] if name != "ResourceArnList"}
            params = {name: value for name, value in params.items() if value is not None}
            cases[json.dumps(params, sort_keys=True)] = params
        lines = [{"service": service, "params": params} for params in cases.values()]
        seen = set()
        for line, answer in zip(lines, conformance(sys.argv[1], "endpoint", lines)):
            expected = botocores(provider, line["params"])
            count += 1
            if answer == expected:
                good += 1
            else:
                print(service, json.dumps(line["params"]), "\n  botocore:", json.dumps(expected), "\n  terrace: ", json.dumps(answer))
            # One of each kind of answer: the same but for the region.
            kind = json.dumps(expected).replace(line["params"].get("Region", "-"), "")
            if kind not in seen and len(seen) < (120 if service == "s3" else 12):
                seen.add(kind)
                recorded.append(line | {"expected": expected})
    print(f"endpoint: {good} of {count} as botocore")
    if "--record" in sys.argv:
        with open(sys.argv[sys.argv.index("--record") + 1], "w", encoding="utf-8") as file:
            file.writelines(json.dumps(line) + "\n" for line in recorded)
    sys.exit(0 if good == count else 1)


if __name__ == "__main__":
    main()
