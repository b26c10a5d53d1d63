"""Replaces methods of moto's classes."""
from collections.abc import Callable
from typing import Any


def around(owner: Any, name: str) -> Callable[[Callable[..., Any]], None]:
    """The decorated function takes the method's place, and gets the method as its first argument."""
    method = getattr(owner, name)
    return lambda function: setattr(owner, name, lambda *arguments, **named: function(method, *arguments, **named))


def operation_of(responses: Any) -> Callable[[Callable[..., Any]], None]:
    """The decorated function answers the operation of its name."""
    return lambda function: setattr(responses, function.__name__, function)
