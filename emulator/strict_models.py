"""Checks requests against AWS's service models, as botocore ships them: required members, enumerations, lengths, ranges
and patterns. moto checks few of these."""

import functools

import regex  # the patterns know \p{L}, which Python's own do not
from botocore import validate
from moto.core.exceptions import ServiceException

# Constraints that a service does not enforce: (service, shape, constraint, reason).
LOOSER: tuple[tuple[str, str, str, str], ...] = (
    (
        "s3",
        "BucketCannedACL",
        "enum",
        "log-delivery-write is missing; https://docs.aws.amazon.com/AmazonS3/latest/userguide/acl-overview.html",
    ),
)
UNENFORCED = {(service, shape, what) for service, shape, what, _ in LOOSER}

# Each service's error codes for a missing member and for an invalid value.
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


class Rejected(ServiceException):
    """AWS's error for a rejected request: a code and a message."""


@functools.cache
def compiled(pattern):
    # Java writes the characters beyond 16 bits as surrogate pairs.
    return regex.compile(pattern.replace(r"\uD800\uDC00-\uDBFF\uDFFF", r"\U00010000-\U0010FFFF"))


class Validator(validate.ParamValidator):
    """Checks all constraints of a model. botocore checks only required members and minimums."""

    def __init__(self, service):
        self.service = service

    def enforces(self, shape, what):
        return what in shape.metadata and (self.service, shape.name, what) not in UNENFORCED

    def bounds(self, size, shape, errors, name, what):
        if self.enforces(shape, "min") and size < shape.metadata["min"]:
            errors.report(name, f"Member must have {what} greater than or equal to {shape.metadata['min']}", value=size)
        if self.enforces(shape, "max") and size > shape.metadata["max"]:
            errors.report(name, f"Member must have {what} less than or equal to {shape.metadata['max']}", value=size)

    def _validate_string(self, param, shape, errors, name):
        self.bounds(len(param), shape, errors, name, "length")
        if self.enforces(shape, "enum") and param not in shape.metadata["enum"]:
            errors.report(
                name, f"Member must satisfy enum value set: [{', '.join(shape.metadata['enum'])}]", value=param
            )
        if self.enforces(shape, "pattern") and not compiled(shape.metadata["pattern"]).fullmatch(param):
            errors.report(
                name, f"Member must satisfy regular expression pattern: {shape.metadata['pattern']}", value=param
            )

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
    """Raises the service's error if the request violates its model."""
    errors = (
        validator(call.service).validate(call.asked, call.model.input_shape)._errors if call.model.input_shape else []
    )
    if not errors:
        return
    missing, wrong = CODES.get(call.service) or OTHERWISE.get(
        call.protocol, ("ValidationException", "ValidationException")
    )
    reason, place, more = errors[0]
    if reason == "missing required field":
        name = f"{place}.{more['required_name']}".lstrip(".")
        raise Rejected(missing, f"The request must contain the parameter {name}")
    raise Rejected(
        wrong,
        f"1 validation error detected: Value '{more.get('value', '')}' at '{place.lstrip('.')}' "
        f"failed to satisfy constraint: {reason}",
    )
