"""Rejects requests that AWS rejects and moto accepts.

Each request is checked against AWS's service models (strict_models.py), AWS's documentation (strict_rules.py), the
caller's policies (strict_policies.py, trust_policies.py) and the account's limits (account.py). A test can also turn on
AWS's delays (strict_times.py, late_answers.py)."""

import collections
import io
import ipaddress

from moto.core.serialize import get_serializer_class
from moto.core.utils import get_service_model

from . import strict_models, strict_policies, strict_rules, strict_times, trust_policies
from .calls import Call
from .connections import response_of
from .late_answers import LateAnswers

# These operations store 10.20.0.1/16 as 10.20.0.0/16. "We modify the specified CIDR block to its canonical form",
# https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_CreateVpc.html
CANONICAL = (
    "CreateVpc",
    "CreateSubnet",
    "CreateRoute",
    "ReplaceRoute",
    "AuthorizeSecurityGroupIngress",
    "AuthorizeSecurityGroupEgress",
)

# Tests whose requests are not checked here, with the reason.
UNCHECKED = {
    "answers_test": "its proxy checks each request against AWS's models, then rewrites it for moto (answers.py)",
}

# HTTP statuses of the errors for which AWS's models have none.
STATUS = {
    "AccessDenied": 403,
    "UnauthorizedOperation": 403,
    "InvalidBucketState": 409,
    "RequestLimitExceeded": 503,
    "DryRunOperation": 412,
    "NoSuchBucket": 404,
    "NoSuchBucketPolicy": 404,
}


class Strict:
    """The checks of one emulator. `moto` is a WSGI application."""

    def __init__(self, moto, account):
        self.moto, self.account, self.times, self.late = moto, account, strict_times.Times(), LateAnswers()
        self.enforcing, self.checked, self.refused, self.tokens = False, 0, collections.Counter(), {}

    def __call__(self, environ, start_response, request):
        """Returns the response to `request`, which is `environ` in parsed form."""
        if not self.enforcing or request.service == "?":  # an unsigned request is for moto's own API
            return self.moto(environ, start_response)
        call = Call(request)
        if not hasattr(call, "model"):
            return self.moto(environ, start_response)  # not an AWS operation
        call.region = request.region
        if call.operation == "AbortMultipartUpload" and "uploadId" not in request.parameters:  # both have the same path
            call.operation, call.model = "DeleteObject", get_service_model("s3").operation_model("DeleteObject")
            if "versionId" in request.parameters:
                call.asked["VersionId"] = request.parameters["versionId"][0]
        if call.operation == "PutBucketPolicy":  # the only S3 operation with a JSON body
            call.asked["Policy"] = request.body.decode()
        self.checked += 1
        is_late = False
        try:
            strict_policies.check(call, request)
            if self.late.enabled and strict_policies.identity(call, request) and self.late.hides_tags(call):
                is_late = True
                raise strict_models.Rejected("UnauthorizedOperation", "You are not authorized to do this.")
            strict_models.check(call)
            trust_policies.check(call, request)
            strict_rules.check(call)
            if self.times.second:
                self.times.check(call)
            if self.late.enabled:
                self.late.check(call)
            self.account.check(call, request)
            if call.service == "ec2" and call.asked.get("DryRun"):  # moto would execute some dry runs
                raise strict_models.Rejected("DryRunOperation", "Request would have succeeded, but DryRun flag is set.")
            status, headers, content = self.execute(call, environ, request)
        except strict_models.Rejected as error:
            self.refused[f"{call.service}:{call.operation} {'late' if is_late else error.code}"] += 1
            answer = get_serializer_class(call.service, call.protocol)(call.model).serialize(error)
            status = f"{STATUS.get(error.code, answer['status_code'])} Refused"
            headers, content = (
                list(answer["headers"].items()),
                b"" if request.method == "HEAD" else answer["body"].encode(),
            )
        start_response(status, headers)
        return [content]

    def execute(self, call, environ, request):
        """Returns moto's response, or the stored one if the request repeats a client token.
        https://docs.aws.amazon.com/ec2/latest/devguide/ec2-api-idempotency.html"""
        if (own := self.account.answer(call)) is not None:
            return "200 OK", [("Content-Type", "application/x-amz-json-1.1")], call.write(own)
        token = call.asked.get("ClientToken") if call.service == "ec2" else None
        if token and (call.operation, token) in self.tokens:
            asked, answer = self.tokens[call.operation, token]
            if asked != call.asked:
                raise strict_models.Rejected(
                    "IdempotentParameterMismatch", f"Client token {token} was used with other parameters."
                )
            return answer
        if call.service == "ec2" and call.operation in CANONICAL and canonical(call.asked):
            request.body = call.encode(call.asked)
            environ = {**environ, "wsgi.input": io.BytesIO(request.body), "CONTENT_LENGTH": str(len(request.body))}
        status, headers, content = response_of(self.moto, environ)
        if status.startswith("2"):
            if self.times.second:
                content = self.times.answer(call, content)
            if self.late.enabled:
                content = self.late.answer(call, content)
        if token and status.startswith("2"):
            self.tokens[call.operation, token] = call.asked, (status, headers, content)
        return status, headers, content

    def statistics(self, _):
        """Returns the counts of rules, checked requests and rejections."""
        return {
            "rules": strict_rules.count(),
            "checked": self.checked,
            "refused": self.refused,
            "early": self.times.early,
            "unbroken": strict_rules.unbroken(),
        }

    def enable(self, test):
        """Turns the checks on, unless `test` is exempt."""
        self.enforcing = test not in UNCHECKED

    def set_second(self, seconds):
        self.times.second = float(seconds)


def canonical(asked):
    """Clears the host bits of all IPv4 blocks. Returns whether any were set."""
    changed = False
    for name, value in asked.items():
        if isinstance(value, (dict, list)):
            for each in value if isinstance(value, list) else [value]:
                changed |= isinstance(each, dict) and canonical(each)
        elif name.endswith(("CidrBlock", "CidrIp")) and isinstance(value, str) and "." in value:
            asked[name] = str(ipaddress.ip_network(value, strict=False))
            changed |= asked[name] != value
    return changed
