"""Requests held to AWS's own models of its services, as botocore ships them: members that are required, enumerations, lengths, ranges and
patterns. moto looks at few of these."""
import functools

import regex  # the patterns know \p{L}, which Python's own do not
from botocore import validate
from moto.core.exceptions import ServiceException

# Where a service does otherwise than its model says: (service, shape, what is not looked at, why).
LOOSER: tuple[tuple[str, str, str, str], ...] = (
    ("s3", "BucketCannedACL", "enum", "log-delivery-write is missing; https://docs.aws.amazon.com/AmazonS3/latest/userguide/acl-overview.html"),
)
NOT_LOOKED_AT = {(service, shape, what) for service, shape, what, _ in LOOSER}

# What each service calls a request without a member that it needs, and one with a value that it does not take.
CODES = {
    "ec2": ("MissingParameter", "InvalidParameterValue"),
    "rds": ("MissingParameter", "InvalidParameterValue"),
    "s3": ("MalformedXML", "MalformedXML"),
    "route53": ("InvalidInput", "InvalidInput"),
    "efs": ("BadRequest", "BadRequest"),
    "ecr": ("InvalidParameterException", "InvalidParameterException"),
    "logs": ("InvalidParameterException", "InvalidParameterException"),
    "secretsmanager": ("InvalidParameterException", "InvalidParameterException"),
    "sns": ("InvalidParameter", "InvalidParameter"),
}
OTHERWISE = {"query": ("ValidationError", "ValidationError")}


class Refused(ServiceException):
    """AWS's answer to a request that it does not take: a code and a message."""


@functools.cache
def compiled(pattern):
    return regex.compile(pattern.replace(r"\uD800\uDC00-\uDBFF\uDFFF", r"\U00010000-\U0010FFFF"))  # all beyond 16 bits, as Java writes it


class Validator(validate.ParamValidator):
    """botocore looks at required members and smallest values; the service looks at the rest, too."""

    def __init__(self, service):
        self.service = service

    def looked_at(self, shape, what):
        return what in shape.metadata and (self.service, shape.name, what) not in NOT_LOOKED_AT

    def bounds(self, size, shape, errors, name, what):
        if self.looked_at(shape, "min") and size < shape.metadata["min"]:
            errors.report(name, f"Member must have {what} greater than or equal to {shape.metadata['min']}", value=size)
        if self.looked_at(shape, "max") and size > shape.metadata["max"]:
            errors.report(name, f"Member must have {what} less than or equal to {shape.metadata['max']}", value=size)

    def _validate_string(self, param, shape, errors, name):
        self.bounds(len(param), shape, errors, name, "length")
        if self.looked_at(shape, "enum") and param not in shape.metadata["enum"]:
            errors.report(name, f"Member must satisfy enum value set: [{', '.join(shape.metadata['enum'])}]", value=param)
        if self.looked_at(shape, "pattern") and not compiled(shape.metadata["pattern"]).fullmatch(param):
            errors.report(name, f"Member must satisfy regular expression pattern: {shape.metadata['pattern']}", value=param)

    def _validate_list(self, param, shape, errors, name):
        self.bounds(len(param), shape, errors, name, "length")
        for number, one in enumerate(param, 1):
            self._validate(one, shape.member, errors, f"{name}.{number}")

    def _validate_number(self, param, shape, errors, name):
        self.bounds(param, shape, errors, name, "value")

    _validate_integer = _validate_long = _validate_float = _validate_double = _validate_number

    def _validate_map(self, param, shape, errors, name):
        self.bounds(len(param), shape, errors, name, "length")
        super()._validate_map(param, shape, errors, name)


@functools.cache
def validator(service):
    return Validator(service)


def check(call):
    """Raises what the service answers to a request that its model does not allow."""
    errors = validator(call.service).validate(call.asked, call.model.input_shape)._errors if call.model.input_shape else []
    if not errors:
        return
    missing, wrong = CODES.get(call.service) or OTHERWISE.get(call.protocol, ("ValidationException", "ValidationException"))
    reason, place, more = errors[0]
    if reason == "missing required field":
        name = f"{place}.{more['required_name']}".lstrip(".")
        raise Refused(missing, f"The request must contain the parameter {name}")
    raise Refused(wrong, f"1 validation error detected: Value '{more.get('value', '')}' at '{place.lstrip('.')}' "
                                  f"failed to satisfy constraint: {reason}")
