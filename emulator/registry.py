"""Plays ECR in the lab: docker-registry, behind a gate that admits only connections with a valid token.

Unlike ECR, it speaks HTTP, accepts any repository, and does not check whose token it is."""

import base64
import contextlib
import pathlib
import re
import select
import socket
import socketserver
import subprocess
import threading

from . import registry_uploads
from .registry_tokens import RegistryTokens

STORE = ("127.0.0.1", 5999)
CHUNK = 1 << 16
CONFIGURATION = """\
version: 0.1
log: {{level: warn, accesslog: {{disabled: true}}}}
storage: {{filesystem: {{rootdirectory: images}}}}
http: {{addr: "{}:{}", secret: lab}}
"""
REFUSAL = b'{"errors": [{"code": "DENIED", "message": "Your authorization token has expired or is missing."}]}'
REFUSAL_HEAD = (
    b'HTTP/1.1 401 Unauthorized\r\nWWW-Authenticate: Basic realm="ecr"\r\nContent-Type: application/json\r\n'
    b"Connection: close\r\nContent-Length: %d\r\n\r\n" % len(REFUSAL)
)


def forward(client: socket.socket, received: bytes) -> None:
    with socket.create_connection(STORE) as store:
        store.sendall(received)
        while True:
            source = select.select([client, store], [], [])[0][0]
            if not (chunk := source.recv(CHUNK)):
                return
            (store if source is client else client).sendall(chunk)


def start(folder: pathlib.Path, address: str, tokens: RegistryTokens) -> None:
    class Gate(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            """Checks the first request. Docker sends only one on each connection."""
            with contextlib.suppress(ConnectionError):
                received = b""
                while b"\r\n\r\n" not in received and (chunk := self.request.recv(CHUNK)):
                    received += chunk
                given = re.search(rb"(?im)^authorization: Basic (\S+)", received)
                valid = [base64.b64encode(f"AWS:{each}".encode()) for each in tokens.valid_passwords("")]
                if given and given[1] in valid:
                    forward(self.request, received)
                else:
                    self.request.sendall(REFUSAL_HEAD + REFUSAL)

    registry_uploads.install(STORE)
    folder.mkdir()
    (folder / "config.yml").write_text(CONFIGURATION.format(*STORE))
    with (folder / "log").open("ab") as log:
        subprocess.Popen(["docker-registry", "serve", "config.yml"], cwd=folder, stdout=log, stderr=log)
    threading.Thread(target=socketserver.ThreadingTCPServer((address, 80), Gate).serve_forever, daemon=True).start()
