"""Replaces methods of moto's classes."""

from collections.abc import Callable
from typing import Any


def around(owner: Any, name: str) -> Callable[[Callable[..., Any]], None]:
    """Replaces a method with the decorated function, which gets the original as its first argument."""
    method = getattr(owner, name)
    return lambda function: setattr(owner, name, lambda *arguments, **named: function(method, *arguments, **named))


def operation_of(responses: Any) -> Callable[[Callable[..., Any]], None]:
    """Makes the decorated function handle the operation of the same name."""
    return lambda function: setattr(responses, function.__name__, function)
