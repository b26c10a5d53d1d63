"""clients.py FILE: sends requests to the lab's load balancer until it is stopped, and never retries. Appends each
result to FILE, as the JSON of a judges.Request."""

import http.client
import itertools
import json
import os
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from balancer_connection import Connection

NOTES, LIVE, SHOP, UPLOAD, FILES = (f"{name}.lab.localhost" for name in ("notes", "live", "shop", "upload", "files"))
TIMEOUT = 45
CLOSE = 0x88  # the first byte of a WebSocket's closing frame


def send(host: str, path: str, body: object = None) -> str:
    connection = Connection(host, timeout=TIMEOUT)
    try:
        connection.request("GET" if body is None else "POST", path, None if body is None else str(body))
        response = connection.getresponse()
        if response.status != 200:
            raise OSError(f"status {response.status} {response.read(160).decode(errors='replace')}")
        return response.read().decode()
    finally:
        connection.close()


def chat(_: int) -> dict[str, Any]:
    """Keeps a WebSocket busy for ten seconds. The server may close it properly."""
    connection = Connection(LIVE, timeout=TIMEOUT)
    upgrade = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13"}
    connection.request("GET", "/", headers=upgrade | {"Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ=="})
    with connection.sock as sock, sock.makefile("rb") as frames:
        if b" 101 " not in (status := frames.readline()):
            raise OSError(status.decode().strip())
        http.client.parse_headers(frames)
        for _ in range(10):
            head = frames.read(2)  # the server sends a short frame each second
            if len(head) < 2:
                raise OSError("cut without a closing frame")
            frames.read(head[1])
            if head[0] == CLOSE:
                break
        sock.sendall(bytes([CLOSE, 0x80, 0, 0, 0, 0]))
    return {}


def write(path: str) -> Callable[[int], dict[str, Any]]:
    def one(number: int) -> dict[str, Any]:
        send(NOTES, path, number)
        return {"number": number}

    return one


def upload(number: int) -> dict[str, Any]:
    send(UPLOAD, "/cgi-bin/add", number)
    if (content := send(FILES, f"/uploads/{number}")) != f"{number}\n":
        raise OSError(f"the upload has {content!r}")
    return {"number": number}


STREAMS: dict[str, Callable[[int], dict[str, Any]]] = {
    "notes": lambda _: {"version": send(NOTES, "/version")},
    "slow": lambda _: {"version": send(NOTES, "/version?seconds=20")},
    "rds": write("/rds"),
    "store": write("/store"),
    "live": chat,
    "uploads": upload,
    "shop": lambda _: {"version": send(SHOP, "/cgi-bin/slow").split()[-1]},
}


def run(stream: str, file: int) -> None:
    for number in itertools.count(1):
        began = time.time()
        try:
            result = STREAMS[stream](number)
        except (OSError, http.client.HTTPException, IndexError) as error:
            result = {"error": repr(error)}
        os.write(file, f"{json.dumps({'stream': stream, 'began': began, 'ended': time.time()} | result)}\n".encode())
        time.sleep(0.5)


if __name__ == "__main__":
    history = os.open(sys.argv[1], os.O_WRONLY | os.O_APPEND)
    for name in STREAMS:
        threading.Thread(target=run, args=(name, history)).start()
