"""One HTTPS server for init_table_test.py: a registry, archives, a state server and an S3 bucket."""

import http.server
import io
import json
import tarfile
import urllib.parse
from typing import ClassVar

Response = tuple[int, dict[str, str], bytes]
JSON = {"Content-Type": "application/json"}


def archive() -> bytes:
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w:gz") as tar:
        for folder in "", "top/", "top/inner/":
            text = f"# archive {folder}\n".encode()
            entry = tarfile.TarInfo(f"{folder}main.tf")
            entry.size = len(text)
            tar.addfile(entry, io.BytesIO(text))
    return data.getvalue()


class Mock(http.server.BaseHTTPRequestHandler):
    requests: ClassVar[list[str]] = []
    stored: ClassVar[dict[str, bytes]] = {}
    denied_prefixes: ClassVar[list[str]] = []

    def modules(self, path: str) -> Response:
        here = f"https://127.0.0.1:{self.connection.getsockname()[1]}"
        page = f"<html><head><META content='{here}/m.tgz//top?a=1&amp;b=2' name='terraform-get'></head></html>"
        fixed: dict[str, Response] = {
            "/.well-known/terraform.json": (200, JSON, b'{"modules.v1": "/modules"}'),
            "/header": (200, {"X-Terraform-Get": f"{here}/m.tgz//top/inner"}, b""),
            "/page": (200, {}, page.encode()),
        }
        if path.startswith("/moved/"):
            return 302, {"Location": path.removeprefix("/moved")}, b""
        if path.endswith("/versions"):
            return 200, JSON, json.dumps({"modules": [{"versions": [{"version": "1.0.0"}]}]}).encode()
        if path.endswith("/download"):
            return 204, {"X-Terraform-Get": f"{here}/m//top?archive=tar.gz" if "/part/" in path else "/m.tgz"}, b""
        if path in ("/m", "/m.tgz", "/m.tar.gz"):
            return 200, {}, archive()
        return fixed.get(path, (404, {}, b""))

    def store(self, path: str, body: bytes) -> Response:
        """The path of the state server has the status of each change: /state/STATUS/NAME."""
        if path.rstrip("/") == "/bucket" and self.command == "GET":
            prefix = urllib.parse.parse_qs(urllib.parse.urlsplit(self.path).query).get("prefix", [""])[0]
            if prefix in self.denied_prefixes:
                return 403, {}, b"<Error><Code>AccessDenied</Code></Error>"
            keys = sorted(each.removeprefix("/bucket/") for each in self.stored)
            listed = "".join(f"<Contents><Key>{key}</Key></Contents>" for key in keys if key.startswith(prefix))
            return 200, {}, f"<ListBucketResult>{listed}</ListBucketResult>".encode()
        if path.rstrip("/") == "/bucket":
            return 501, {}, b"<Error><Code>NotImplemented</Code></Error>"
        if self.command in ("GET", "HEAD"):
            missing = 404, {}, b"<Error><Code>NoSuchKey</Code></Error>"
            return (200, {"ETag": '"1"'}, self.stored[path]) if path in self.stored else missing
        status = int(path.split("/")[2]) if path.startswith("/state/") else 200
        if self.command in ("DELETE", "UNLOCK"):
            self.stored.pop(path, None)
        elif status in (200, 201, 204):
            self.stored[path] = body
        return status, {"ETag": '"1"'}, b""

    def respond(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        path = urllib.parse.unquote(self.path.partition("?")[0])
        is_state = path.startswith(("/bucket", "/state/"))
        if not is_state and self.command != "HEAD":  # Terraform asks whether it can resume a download
            self.requests.append(f"{self.command} {self.path} {self.headers.get('Authorization', '')}".strip())
        status, headers, content = self.store(path, body) if is_state else self.modules(path)
        self.send_response(status)
        for name, value in (headers | {"Content-Length": str(len(content))}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else content)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = do_LOCK = do_UNLOCK = respond

    def log_message(self, *_: object) -> None:
        pass
