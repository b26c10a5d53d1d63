"""A server for the backend "http" on the loopback address. It is as strict as GitLab: it accepts each serial once,
checks the ID of the lock, and returns only the ID, the user and the time of a lock that is held."""

import base64
import contextlib
import hashlib
import http.server
import json
import ssl
import threading
import urllib.parse
from collections.abc import Callable

PASSWORD = "glpat-hunter2"
Response = tuple[int, bytes]


class StateServer:
    def __init__(self, tls: ssl.SSLContext | None = None) -> None:
        self.state: bytes | None = None
        self.lock: dict[str, str] | None = None
        self.requests: list[tuple[str, str]] = []
        # Runs for each request, with its method and a function that serves it. Returns the response.
        self.around: Callable[[str, Callable[[], Response]], Response] = lambda method, serve: serve()
        self.guard = threading.Lock()
        server = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def respond(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                server.requests.append((self.command, self.path))
                status, content = server.around(self.command, lambda: server.serve(self, body))
                with contextlib.suppress(OSError):
                    self.send_response(status)
                    if status // 100 == 3:
                        self.send_header("Location", content.decode())
                    self.send_header("Content-Length", str(len(content)))
                    self.end_headers()
                    self.wfile.write(content)

            do_GET = do_POST = do_PUT = do_DELETE = do_LOCK = do_UNLOCK = respond

            def log_message(self, *_: object) -> None:
                pass

        class Server(http.server.ThreadingHTTPServer):
            def handle_error(self, *_: object) -> None:  # clients are killed
                pass

        self.server = Server(("127.0.0.1", 0), Handler)
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server.server_address[1]}/state"
        threading.Thread(target=self.server.serve_forever, args=(0.01,), daemon=True).start()

    def environment(self) -> dict[str, str]:
        """Returns the variables that GitLab's documentation sets."""
        return {
            "TF_HTTP_ADDRESS": self.url,
            "TF_HTTP_LOCK_ADDRESS": self.url + "/lock",
            "TF_HTTP_UNLOCK_ADDRESS": self.url + "/lock",
            "TF_HTTP_LOCK_METHOD": "POST",
            "TF_HTTP_UNLOCK_METHOD": "DELETE",
            "TF_HTTP_USERNAME": "ada",
            "TF_HTTP_PASSWORD": PASSWORD,
            "TF_HTTP_RETRY_WAIT_MIN": "0",
        }

    def serve(self, request: http.server.BaseHTTPRequestHandler, body: bytes) -> Response:
        if request.headers.get("Authorization") != "Basic " + base64.b64encode(f"ada:{PASSWORD}".encode()).decode():
            return 401, b""
        if body and request.headers.get("Content-MD5") != base64.b64encode(hashlib.md5(body).digest()).decode():
            return 400, b""
        url = urllib.parse.urlsplit(request.path)
        with self.guard:
            if url.path.endswith("/lock"):
                return self.serve_lock(request.command, body)
            if request.command == "GET":
                return (200, self.state) if self.state else (404, b"")
            if self.lock and urllib.parse.parse_qs(url.query).get("ID") != [self.lock["ID"]]:
                return 409, b""
            if self.state and json.loads(body)["serial"] <= json.loads(self.state)["serial"]:
                return 422, b""
            self.state = body
            return 200, b""

    def serve_lock(self, method: str, body: bytes) -> Response:
        if method in ("DELETE", "UNLOCK"):
            if self.lock and body and json.loads(body)["ID"] != self.lock["ID"]:
                return 409, b""
            self.lock = None
        elif self.lock:
            return 409, json.dumps({name: self.lock[name] for name in ("ID", "Who", "Created")}).encode()
        else:
            self.lock = json.loads(body)
        return 200, b""

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()
