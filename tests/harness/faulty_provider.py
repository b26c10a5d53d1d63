#!/usr/bin/python3
"""plugins_provider.py with faults in the responses to the call that FAULTY_CALL names. A request selects its fault with
the text "fault-NAME-" in any of its values. With FAULTY_CALL=log, the provider writes odd lines of output instead."""

import os
import re
import sys

import msgpack

import plugins_provider as good
from plugins_provider import UNKNOWN, diagnostic, of_value, read, write

# The fields of each response that hold the value and the diagnostics.
FIELDS = {
    "UpgradeResourceState": (1, 2),
    "ReadResource": (1, 2),
    "PlanResourceChange": (1, 4),
    "ApplyResourceChange": (1, 3),
    "ImportResourceState": (2, None),
    "MoveResourceState": (1, 2),
    "ReadDataSource": (1, 2),
    "OpenEphemeralResource": (3, 1),
    "CallFunction": (1, None),
}
DEEP = b"\x91" * 5_000_000 + b"\xc0"
BAD_TEXT = b"\xff\xc3\x00\x1b[2J"

# Each returns the DynamicValue to send in place of a correct one.
VALUES = {
    "number": lambda _: of_value(7),
    "list": lambda value: of_value([value]),
    "unknown": lambda _: of_value(UNKNOWN),
    "null": lambda _: of_value(None),
    "absent": lambda _: b"",
    "empty": lambda _: of_value({}),
    "torn": lambda value: write((1, msgpack.packb(value)[:-1] or b"\x91")),
    "cut": lambda value: of_value(value)[:-1],
    "endless": lambda _: write((1, b"\xdf\xff\xff\xff\xff")),
    "deep": lambda _: write((1, b"\x81\xa1x" + DEEP)),
    "json": lambda _: write((2, b'{"id": {}, "name": [], "things": 1, "token": {}}')),
    "json_text": lambda _: write((2, b'{"id": "\xff", "name": "\\ud800", "tags": {"\xff": "a"}}')),
}
MEMBERS = {
    "wrong": {"id": 1, "things": "a", "token": [], "size": "many"},
    "nan": {"size": float("nan")},
    "infinite": {"size": float("inf")},
    "huge": {"size": "1e999999999"},
    "unknowns": {"id": UNKNOWN, "things": [UNKNOWN], "token": UNKNOWN, "tags": {"a": UNKNOWN}, "anything": UNKNOWN},
    "nulls": {"id": None, "name": None, "things": [None], "tags": {"a": None}, "rule": None},
    "null_block": {"rule": [None], "owner": {}},
    "unknown_block": {"rule": [UNKNOWN], "owner": UNKNOWN},
    "unknown_blocks": {"rule": UNKNOWN},
    "keys": {"tags": {BAD_TEXT: BAD_TEXT}, "id": BAD_TEXT, "more": {"a": [1]}},
    "other_type": {"anything": [b'["list","string"]', ["a"]]},
    "other_object": {"anything": [b'["object",{"\xff":"bool"}]', {b"\xff": True}]},
    "bad_type": {"anything": [b'["list"]', []]},
    "deep_type": {"anything": [b'["list",' * 999 + b'"bool"' + b"]" * 999, []]},
    "mixed": {"anything": [b'["set","dynamic"]', [[b'"bool"', True], [b'"string"', "a"]]]},
}
for name, members in MEMBERS.items():
    VALUES[name] = lambda value, members=members: of_value(value | members if isinstance(value, dict) else members)

PATHS = [[], [0], ["none"], ["name", "more"], ["rule", 2**63], ["tags", 0], [BAD_TEXT], ["anything", 0, 0]]


def path_of(steps):
    return b"".join(write((1, write((3 if isinstance(step, int) else 1, step)))) for step in steps)


def spoiled(call, fault, response):
    value_field, diagnostics_field = FIELDS[call]
    if fault == "malformed":
        return response + b"\x0a\x7f"
    if fault == "warnings" and diagnostics_field:
        warnings = (diagnostic(2, BAD_TEXT, BAD_TEXT) + write((4, path_of(path))) for path in PATHS)
        return response + write(*((diagnostics_field, each) for each in warnings))
    if fault == "errors":
        return response + write((diagnostics_field or 2, write((1, BAD_TEXT), (2, 2**64 - 1))))
    if fault == "paths" and call == "PlanResourceChange":
        return response + write(*((2, path_of(path)) for path in PATHS))
    if fault == "extras":  # the identity and the time of renewal
        renewal = write((2, write((1, 2**63 - 1)))) if call == "OpenEphemeralResource" else b""
        return response + write((5, write((1, of_value({"uuid": UNKNOWN}))))) + renewal
    if fault not in VALUES:
        return response
    is_import = call == "ImportResourceState"
    fields = read(read(response)[1] if is_import else response)
    fields[value_field] = VALUES[fault](good.value_of(fields.get(value_field, b"")))
    return write((1, write(*fields.items()))) if is_import else write(*fields.items())


def faulty(call, function):
    def answer(request):
        fault = re.search(r"fault-(\w+)-", repr(request))
        response = function(request)
        if not fault:
            return response
        # A provider on the legacy SDK is exempt from most checks, so its values go further.
        legacy = {"PlanResourceChange": 5, "ApplyResourceChange": 4}.get(call) if "legacy" in repr(request) else None
        if call == os.environ["FAULTY_CALL"]:
            response = spoiled(call, fault[1], response)
        return (write((legacy, 1)) if legacy else b"") + response

    return answer


def configure_loudly(request):
    values = [b"1", b"null", b"[]", b"{}", b'"\xff"', b'"none"', b"1e999", b"[" * 100_000]
    lines = [b'{"@level": %s, "@message": %s}' % (level, text) for level in values for text in values]
    for stream in (sys.stdout.buffer, sys.stderr.buffer):
        stream.write(b"\n".join([*lines, BAD_TEXT, b"{", b"x" * 20_000_000, b""]))
        stream.flush()
    return good.configure(request)


FAULTS = [*VALUES, "malformed", "warnings", "errors", "paths", "extras"]

if __name__ == "__main__":
    if os.environ["FAULTY_CALL"] == "list":
        sys.exit(print(*FAULTS))
    good.CALLS.update({call: faulty(call, good.CALLS[call]) for call in FIELDS})
    if os.environ["FAULTY_CALL"] == "log":
        good.CALLS["ConfigureProvider"] = configure_loudly
    good.main()
