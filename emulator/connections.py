"""The emulator's HTTP connections. As on AWS, they stay open for the next request."""

import io
import traceback
from typing import Any

from werkzeug.exceptions import InternalServerError
from werkzeug.serving import WSGIRequestHandler

Response = tuple[str, list[tuple[str, str]], bytes]  # the status, the headers and the body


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
        """Writes once, so that the client wakes once."""
        if self.command == "HEAD" or status.startswith(("204", "304")):
            content = b""
        else:
            headers = [each for each in headers if each[0].lower() != "content-length"]
            headers.append(("Content-Length", str(len(content))))
        fields = "".join(f"{name}: {value}\r\n" for name, value in headers)
        head = f"{self.protocol_version} {status}\r\nDate: {self.date_time_string()}\r\n{fields}\r\n"
        self.wfile.write(head.encode("latin-1") + content)


def response_of(application: Any, environ: dict[str, Any], *more: Any) -> Response:
    begun: list[Any] = []
    content = b"".join(application(environ, lambda status, headers, *_: begun.extend((status, headers)), *more))
    return begun[0], begun[1], content
