"""The public DNS: records outside of AWS, and the Route 53 zones to which they delegate. Once a test has turned it on,
ACM sees only what it resolves, and obeys CAA records."""

import contextlib
import json
import socket
import struct
import threading
from typing import Any

from moto.core import DEFAULT_ACCOUNT_ID
from moto.route53.models import route53_backends

TYPES = {1: "A", 2: "NS", 5: "CNAME", 257: "CAA"}
HEADER_BYTES = 12
Records = dict[str, dict[str, list[str]]]  # by name and type


def plain(name: str) -> str:
    return name.rstrip(".").lower().replace("\\052", "*")


def with_parents(name: str) -> list[str]:
    """Returns the name, and then its parents."""
    labels = name.split(".")
    return [".".join(labels[index:]) for index in range(len(labels))]


def records_of(zone: Any) -> Records:
    records: Records = {}
    for each in (each for each in zone.rrsets if each.type in TYPES.values()):
        records.setdefault(plain(each.name), {})[each.type] = [plain(value) for value in each.records]
    return records


def encoded(kind: str, value: str) -> bytes:
    if kind == "A":
        return socket.inet_aton(value)
    if kind == "CAA":
        flags, tag, text = value.split(maxsplit=2)
        return bytes([int(flags), len(tag)]) + tag.encode() + text.strip('"').encode()
    return b"".join(bytes([len(label)]) + label.encode() for label in plain(value).split(".")) + b"\0"


class PublicDns:
    def __init__(self) -> None:
        self.outside: Records | None = None
        self.socket: socket.socket | None = None

    def set_records(self, text: str) -> str:
        """Takes the records outside of AWS as JSON. Returns the address of a server for TERRACE_DNS_SERVER."""
        self.outside = json.loads(text)
        if self.socket is None:
            self.socket = socket.socket(type=socket.SOCK_DGRAM)
            self.socket.bind(("127.0.0.1", 0))
            threading.Thread(target=self.serve, args=(self.socket,), daemon=True).start()
        return f"127.0.0.1:{self.socket.getsockname()[1]}"

    def resolve(self, name: str, kind: str) -> list[str]:
        records = self.outside or {}
        zones = [*route53_backends[DEFAULT_ACCOUNT_ID]["aws"].zones.values()]
        for ancestor in reversed(with_parents(name)):
            servers = {plain(each) for each in records.get(ancestor, {}).get("NS", [])}
            for zone in (each for each in zones if plain(each.name) == ancestor and not each.private_zone):
                if servers and servers <= set(records_of(zone)[ancestor]["NS"]):
                    records = records_of(zone)
                    break
        return records.get(name, records.get("*." + name.partition(".")[2], {})).get(kind, [])

    def allows_amazon(self, name: str) -> bool:
        nearest = next(filter(None, (self.resolve(each, "CAA") for each in with_parents(name.removeprefix("*.")))), [])
        wildcards = [each for each in nearest if " issuewild " in each and name.startswith("*")]
        issuers = wildcards or [each for each in nearest if " issue " in each]
        return not issuers or any("amazon" in each for each in issuers)

    def respond(self, query: bytes) -> bytes:
        labels, at = [], HEADER_BYTES
        while query[at]:
            labels.append(query[at + 1 : at + 1 + query[at]].decode())
            at += 1 + query[at]
        (number,) = struct.unpack_from("!H", query, at + 1)
        values = [encoded(TYPES[number], each) for each in self.resolve(plain(".".join(labels)), TYPES[number])]
        answers = b"".join(struct.pack("!HHHIH", 0xC00C, number, 1, 1, len(each)) + each for each in values)
        return query[:2] + struct.pack("!5H", 0x8180, 1, len(values), 0, 0) + query[HEADER_BYTES : at + 5] + answers

    def serve(self, listener: socket.socket) -> None:
        while True:
            query, client = listener.recvfrom(512)
            with contextlib.suppress(LookupError, struct.error):
                listener.sendto(self.respond(query), client)


PUBLIC_DNS = PublicDns()
