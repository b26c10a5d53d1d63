"""The emulator's HTTP connections. As on AWS, they stay open for the next request."""

import io
import traceback
from typing import Any

from werkzeug.exceptions import InternalServerError
from werkzeug.serving import WSGIRequestHandler


class Handler(WSGIRequestHandler):  # type: ignore[misc]
    """werkzeug closes each connection, because an application may leave a body unread. This reads the body first."""

    disable_nagle_algorithm = True

    def run_wsgi(self) -> None:
        environ = self.make_environ()
        if environ.get("wsgi.input_terminated"):
            body = environ["wsgi.input"].read()
        else:
            length = int(environ.get("CONTENT_LENGTH") or 0)
            body = self.rfile.read(length)
            if len(body) < length:  # the client is gone
                self.close_connection = True
                return
        environ["wsgi.input"] = io.BytesIO(body)
        try:
            response = response_of(self.server.app, environ)
        except Exception:
            traceback.print_exc()
            response = response_of(InternalServerError(), environ)
        self.respond(*response)

    def respond(self, status: str, headers: list[tuple[str, str]], content: bytes) -> None:
        code, _, reason = status.partition(" ")
        self.send_response(int(code), reason)
        has_body = self.command != "HEAD" and code not in ("204", "304")
        for name, value in headers:
            if not has_body or name.lower() != "content-length":
                self.send_header(name, value)
        if has_body:
            self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        if has_body:
            self.wfile.write(content)

    def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
        pass


def response_of(application: Any, environ: dict[str, Any]) -> tuple[str, list[tuple[str, str]], bytes]:
    begun: list[Any] = []
    content = b"".join(application(environ, lambda status, headers, *_: begun.extend((status, headers))))
    return begun[0], begun[1], content
