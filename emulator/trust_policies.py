"""Checks who may assume a role. The account's owner may assume any: tests and the lab play EC2 with it.

https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRole.html
https://docs.aws.amazon.com/STS/latest/APIReference/API_AssumeRoleWithWebIdentity.html"""

import base64
import json
import time
from typing import Any

from moto.core import DEFAULT_ACCOUNT_ID

from . import strict_policies
from .strict_conditions import aws, listed
from .strict_models import Rejected

ACCOUNT = {DEFAULT_ACCOUNT_ID, f"arn:aws:iam::{DEFAULT_ACCOUNT_ID}:root", "*"}
HOUR = 3600


def requested_role(call: Any) -> Any:
    return next((each for each in aws(call, "iam").roles.values() if each.arn == call.asked["RoleArn"]), None)


def effects(call: Any, kind: str, names: set[str], context: dict[str, str]) -> set[str]:
    """Returns the effects of the trust policy's statements about one of these principals. A missing role has none."""
    role, found = requested_role(call), set()
    for one in listed(json.loads(role.assume_role_policy_document).get("Statement", [])) if role else []:
        principal = {kind: "*"} if one["Principal"] == "*" else one["Principal"]
        if (
            names & set(listed(principal.get(kind, [])))
            and strict_policies.fits(f"sts:{call.operation}", one["Action"], {})
            and strict_policies.condition_matches(one.get("Condition", {}), context, {})
        ):
            found.add(one["Effect"])
    return found


def check_duration(call: Any, is_chained: bool) -> None:
    seconds = call.asked.get("DurationSeconds", HOUR)
    if is_chained and seconds > HOUR:
        limit = "1 hour session limit for roles assumed by role chaining"
    elif seconds > int(requested_role(call).max_session_duration or HOUR):
        limit = "MaxSessionDuration set for this role"
    else:
        return
    raise Rejected("ValidationError", f"The requested DurationSeconds exceeds the {limit}.")


def check_caller(call: Any, request: Any) -> None:
    """A trust policy that names the caller is enough. One that names the account also needs the caller's own right."""
    who = strict_policies.identity(call, request)
    if not who:
        return
    is_chained = hasattr(who, "_owner_role_name")
    principal = aws(call, "iam").get_role(who._owner_role_name).arn if is_chained else who.arn
    context = {"aws:PrincipalArn": principal, "sts:RoleSessionName": call.asked["RoleSessionName"]}
    if "ExternalId" in call.asked:
        context["sts:ExternalId"] = call.asked["ExternalId"]
    named, of_account = effects(call, "AWS", {principal, who.arn}, context), effects(call, "AWS", ACCOUNT, context)
    own = strict_policies.effects(who.collect_policies(), "sts:AssumeRole", call.asked["RoleArn"], context, {})
    if "Deny" in named | of_account | own or not (named or of_account and own):
        raise strict_policies.denied(call, who, "sts:AssumeRole", call.asked["RoleArn"])
    check_duration(call, is_chained)


def claims_of(token: str) -> tuple[str, str, str, float]:
    """Returns a token's issuer without its scheme, its audience, subject and end. The signature is not checked."""
    try:
        _, payload, _ = token.split(".")
        claims = json.loads(base64.urlsafe_b64decode(payload + "=="))
        return claims["iss"].removeprefix("https://"), claims["aud"], claims["sub"], float(claims["exp"])
    except (ValueError, KeyError, TypeError) as error:
        raise Rejected("InvalidIdentityToken", "The ID Token provided is not a valid JWT.") from error


def check_web_identity(call: Any) -> None:
    issuer, audience, subject, end = claims_of(call.asked["WebIdentityToken"])
    provider = next((each for each in aws(call, "iam").open_id_providers.values() if each.url == issuer), None)
    if not provider:
        raise Rejected("InvalidIdentityToken", f"No OpenIDConnect provider found in your account for https://{issuer}")
    if audience not in provider.client_id_list:
        raise Rejected("InvalidIdentityToken", "Incorrect token audience")
    if end <= time.time():
        raise Rejected("ExpiredTokenException", "Token expired")
    if effects(call, "Federated", {provider.arn}, {f"{issuer}:aud": audience, f"{issuer}:sub": subject}) != {"Allow"}:
        raise Rejected("AccessDenied", "Not authorized to perform sts:AssumeRoleWithWebIdentity")
    check_duration(call, is_chained=False)


def check(call: Any, request: Any) -> None:
    if (call.service, call.operation) == ("sts", "AssumeRole"):
        check_caller(call, request)
    elif (call.service, call.operation) == ("sts", "AssumeRoleWithWebIdentity"):
        check_web_identity(call)
