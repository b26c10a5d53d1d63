"""Real proxies on this machine's loopback, in front of a program that tells what it has received."""

import contextlib
import dataclasses
import http.server
import json
import pathlib
import socket
import subprocess
import threading
from collections.abc import Iterable, Iterator

from polling import until


class Echo(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        headers = {name.lower(): value for name, value in self.headers.items()}
        body = json.dumps({"target": self.requestline.split(" ")[1], "headers": headers}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def serving(handler: type[http.server.BaseHTTPRequestHandler]) -> Iterator[int]:
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()


def echo_server() -> contextlib.AbstractContextManager[int]:
    return serving(Echo)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return int(server.getsockname()[1])


def connect(address: pathlib.Path | int) -> socket.socket | None:
    """Takes a Unix socket or a port."""
    connection = socket.socket(socket.AF_INET if isinstance(address, int) else socket.AF_UNIX)
    connection.settimeout(60)
    if connection.connect_ex(("127.0.0.1", address) if isinstance(address, int) else str(address)) == 0:
        return connection
    connection.close()
    return None


@contextlib.contextmanager
def running(command: list[str], address: pathlib.Path | int, home: pathlib.Path) -> Iterator[None]:
    """Waits until the program listens."""
    log = home / "log"
    with log.open("w") as file, subprocess.Popen(command, stdout=file, stderr=file, env={"HOME": home}) as process:

        def listens() -> socket.socket | None:
            assert process.poll() is None, log.read_text()
            return connect(address)

        try:
            until(f"{command[0]} listens", listens, 120, eager=True).close()
            yield
        finally:
            process.terminate()


@dataclasses.dataclass
class Response:
    status: int
    head: str  # in lower case
    body: bytes


def ask(address: pathlib.Path | int, target: str, headers: Iterable[str]) -> Response:
    """Sends the request as it is written."""
    connection = connect(address)
    assert connection is not None, f"nothing listens on {address}"
    with connection, connection.makefile("rb") as reader:
        connection.sendall("\r\n".join([f"GET {target} HTTP/1.1", *headers, "Connection: close", "", ""]).encode())
        head, _, body = reader.read().partition(b"\r\n\r\n")
    return Response(int(head.split()[1]), head.decode().lower(), body)
