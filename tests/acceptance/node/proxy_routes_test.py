"""Wildcard hosts and compression in the real HAProxy, with a worker's configuration."""

import gzip
import http.client
import http.server
import pathlib
import queue
import socket
import tempfile
import unittest
import urllib.parse
import zlib
from typing import Any

import missing
import nodes
import proxy_text
import web_servers

PAGE = b"<p>A line of text.</p>\n" * 10000
PIECES: queue.Queue[bytes] = queue.Queue()  # of a streamed response; an empty one ends it


def route(service: str, **more: object) -> dict[str, Any]:
    return {"app": service, "ports": {service: 80}, "compress": True} | more


ROUTES = {
    "hosts": {
        "shop.example.com": route("shop"),
        "plain.example.com": route("plain", compress=False),
        "closed.example.com": route("closed"),
        "stopped.example.com": route("stopped"),
        "lost.example.com": route("lost", ports={}),
    },
    "more": {
        "hooks.example.com/in": route("hooks"),
        "www.example.com": route("shop", ports={}, redirect="shop.example.com"),
    },
    "wildcards": {"*.example.com": route("tenants"), "*.example.com/api": route("api")},
    "private": {
        "office.example.com": route("office", allow="203.0.113.7"),
        "*.example.com/admin": route("admin", allow="203.0.113.7"),
        "*.eu.example.com": route("europe", allow="203.0.113.7"),
    },
    "maintenance": {"closed": "Back soon"},
}


class Program(http.server.BaseHTTPRequestHandler):
    """The query has the response's headers."""

    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        path, _, query = self.path.partition("?")
        headers = {"Content-Type": "text/html; charset=utf-8"} | dict(urllib.parse.parse_qsl(query))
        headers |= {"Seen": f"{self.headers['Service']} {self.headers['Host']}"}
        if path == "/socket":
            self.begin(101, {"Connection": "upgrade", "Upgrade": "websocket", "Sec-WebSocket-Accept": "a"} | headers)
            self.wfile.write(self.rfile.readline())
        elif path == "/stream":
            self.begin(200, headers | {"Transfer-Encoding": "chunked"})
            for piece in iter(PIECES.get, b""):
                self.wfile.write(b"%x\r\n%s\r\n" % (len(piece), piece))
            self.wfile.write(b"0\r\n\r\n")
        elif "Range" in self.headers:
            self.whole(206, headers | {"Content-Range": f"bytes 0-4999/{len(PAGE)}"}, PAGE[:5000])
        else:
            self.whole(200, headers, gzip.compress(PAGE) if "Content-Encoding" in headers else PAGE)

    def begin(self, status: int, headers: dict[str, str]) -> None:
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()

    def whole(self, status: int, headers: dict[str, str], body: bytes) -> None:
        self.begin(status, headers | {"Content-Length": str(len(body))})
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


class ProxyCase(unittest.TestCase):
    haproxy = nodes.PROGRAMS / "haproxy"
    text_encoding: str | None = "gzip"
    address: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="proxy-")))
        port = cls.enterClassContext(web_servers.serving(Program))
        # Only the addresses are the test's. A header tells the program which service it is.
        text = proxy_text.in_folder(proxy_text.of_routes(ROUTES), folder)
        text = text.replace("bind 127.0.0.1:", f"bind unix@{folder}/")
        text = proxy_text.with_server(text, "", "stopped")
        server = rf"server task 127.0.0.1:{port}\n  http-request set-header Service \1"
        (folder / "haproxy.cfg").write_text(proxy_text.with_server(text, server))
        cls.address = folder / "9980"
        command = [str(cls.haproxy), "-db", "-f", f"{folder}/haproxy.cfg"]
        cls.enterClassContext(web_servers.running(command, cls.address, folder))

    def connect(self) -> socket.socket:
        connection = web_servers.connect(self.address)
        assert connection is not None
        return self.enterContext(connection)

    def get(self, target: str, headers: dict[str, str] | None = None) -> http.client.HTTPResponse:
        client = http.client.HTTPConnection("proxy")
        client.sock = self.connect()
        client.request("GET", target, headers={"Host": "shop.example.com", "Accept-Encoding": "gzip"} | (headers or {}))
        return self.enterContext(client.getresponse())


class Routes(ProxyCase):
    def outcome(self, address: str, client: str = "192.0.2.1") -> str | int:
        """Returns the service that has answered, or else the proxy's status."""
        host, _, path = address.partition("/")
        response = self.get(f"/{path}", {"Host": host, "X-Forwarded-For": client})
        response.read()
        if response.status != 200:
            return response.status
        service, seen_host = response.headers["Seen"].split()
        self.assertEqual(seen_host, host)
        return service

    def test_a_wildcard_gets_the_names_of_one_label(self) -> None:
        expected = {
            "ada.example.com": "tenants",
            "Ada-2.Example.com:443/a": "tenants",
            "eu.example.com": "tenants",
            "ada.example.com/api/users": "api",
            "ada.example.com/apiary": "tenants",
            "example.com": 404,
            "a.b.example.com": 404,
            "a.shop.example.com": 404,
            "ada.example.com.org": 404,
            "*.example.com": 404,
        }
        self.assertEqual({each: self.outcome(each) for each in expected}, expected)

    def test_an_exact_host_never_falls_through(self) -> None:
        expected = {
            "shop.example.com": "shop",
            "SHOP.example.com:443/api": "shop",
            "shop.example.com.": 404,
            "closed.example.com/api": 503,
            "stopped.example.com": 503,
            "lost.example.com": 503,
            "office.example.com/api": 403,
            "www.example.com/api": 308,
            "hooks.example.com/in": "hooks",
            "hooks.example.com": 404,
            "hooks.example.com/api": 404,
        }
        self.assertEqual({each: self.outcome(each) for each in expected}, expected)

    def test_a_wildcard_can_be_private(self) -> None:
        for address, service in ("a.eu.example.com", "europe"), ("a.example.com/admin", "admin"):
            for spelling in address, "_" + address[1:]:
                self.assertEqual((self.outcome(spelling), self.outcome(spelling, "203.0.113.7")), (403, service))
        self.assertEqual(self.outcome("a.example.com//admin"), 400)

    def test_other_responses_stay_as_they_are(self) -> None:
        cases: list[tuple[str, dict[str, str], bytes]] = [
            ("", {"Accept-Encoding": "identity"}, PAGE),
            ("", {"Host": "plain.example.com"}, PAGE),
            ("", {"Range": "bytes=0-4999"}, PAGE[:5000]),
            ("Content-Type=image/png", {}, PAGE),
            ("Cache-Control=no-transform", {}, PAGE),
            ("Content-Encoding=gzip", {}, PAGE),
        ]
        for query, headers, body in cases:
            with self.subTest(query=query, headers=headers):
                response = self.get(f'/?ETag="1"&Accept-Ranges=bytes&{query}', headers)
                is_encoded = "gzip" in query
                self.assertEqual(response.headers.get_all("Content-Encoding"), ["gzip"] if is_encoded else None)
                self.assertEqual(gzip.decompress(response.read()) if is_encoded else response.read(), body)
                self.assertEqual((response.headers["ETag"], response.headers["Accept-Ranges"]), ('"1"', "bytes"))

    def test_each_piece_of_a_stream_arrives_before_the_next(self) -> None:
        for kind, encoding in ("text/event-stream", None), ("text/plain", self.text_encoding):
            response, unpacker = self.get(f"/stream?Content-Type={kind}"), zlib.decompressobj(wbits=31)
            try:
                self.assertEqual(response.headers["Content-Encoding"], encoding)
                for piece in b"a", b"data: 1\n\n", PAGE, b"the end":
                    PIECES.put(piece)
                    arrived = b""
                    while len(arrived) < len(piece):
                        self.assertTrue(more := response.read1())
                        arrived += unpacker.decompress(more) if encoding else more
                    self.assertEqual(arrived, piece)
            finally:
                PIECES.put(b"")
            response.read()

    def test_a_websocket_stays_as_it_is(self) -> None:
        connection = self.connect()
        head = ["GET /socket HTTP/1.1", "Host: shop.example.com", "Accept-Encoding: gzip", "Connection: upgrade"]
        head += ["Upgrade: websocket", f"Sec-WebSocket-Key: {'A' * 22}==", "", ""]
        connection.sendall("\r\n".join(head).encode())
        with connection.makefile("rb") as reader:
            self.assertIn(b" 101 ", reader.readline())
            self.assertNotIn("Content-Encoding", http.client.parse_headers(reader))
            connection.sendall(b"a frame\n")
            self.assertEqual(reader.readline(), b"a frame\n")


class OlderHaproxy(Routes):
    """Debian 12 has 2.6."""

    haproxy = pathlib.Path("/usr/sbin/haproxy")
    text_encoding = None


class Compression(ProxyCase):
    def test_text_is_compressed(self) -> None:
        for kind in "text/html", "text/css", "application/json", "application/javascript", "image/svg%2Bxml":
            response = self.get(f'/?Content-Type={kind}&ETag="1"&Vary=Cookie&Accept-Ranges=bytes')
            body, headers = response.read(), response.headers
            self.assertEqual(gzip.decompress(body), PAGE)
            self.assertLess(len(body), len(PAGE) / 10)
            self.assertEqual((headers["Content-Encoding"], headers["ETag"]), ("gzip", 'W/"1"'))
            self.assertRegex(",".join(headers.get_all("Vary", [])), "^Cookie, ?Accept-Encoding$")
            self.assertNotIn("Accept-Ranges", headers)


if __name__ == "__main__":
    if not ProxyCase.haproxy.exists():
        missing.skip_all("the nodes' HAProxy is not installed")
    unittest.main()
