"""The health check of the real HAProxy, with a worker's configuration, while Docker hangs."""

import pathlib
import socketserver
import tempfile
import threading
import unittest

import nodes
import proxy_text
import web_servers
from polling import until

ROUTES = {"hosts": {"shop.example.com": {"app": "shop", "ports": {"web": 80}}}}
FORMAT_ERROR = bytes.fromhex("8001") + bytes(8)  # what follows the ID in the answer of Docker's DNS


class Health(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="proxy-")))
        self.responds = responds = threading.Event()

        class Dns(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                query = self.rfile.read(int.from_bytes(self.rfile.read(2)))
                if responds.is_set():
                    self.wfile.write((12).to_bytes(2) + query[:2] + FORMAT_ERROR)
                else:
                    self.rfile.read()

        server = self.enterContext(socketserver.ThreadingUnixStreamServer(str(self.folder / "dns"), Dns))
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        self.addCleanup(server.shutdown)

    def start(self, routes: object) -> None:
        # Only the addresses and the times are the test's.
        text = proxy_text.in_folder(proxy_text.of_routes(routes), self.folder)
        text = text.replace("bind 127.0.0.1:", f"bind unix@{self.folder}/").replace("inter 5s", "inter 100ms")
        text = proxy_text.with_server(text, "").replace("timeout check 12s", "timeout check 500ms")
        (self.folder / "haproxy.cfg").write_text(text)
        command = [str(nodes.PROGRAMS / "haproxy"), "-db", "-f", f"{self.folder}/haproxy.cfg"]
        self.enterContext(web_servers.running(command, self.folder / "9981", self.folder))

    def until_status(self, status: int) -> bytes:
        """Returns the body, by which the agent knows the configuration."""

        def check() -> web_servers.Response | None:
            response = web_servers.ask(self.folder / "9981", "/", [])
            return response if response.status == status else None

        return bytes(until(f"the health check has status {status}", check, eager=True).body)

    def test_it_fails_as_long_as_docker_hangs(self) -> None:
        self.start(ROUTES)
        first = self.until_status(503)
        self.responds.set()
        self.assertEqual(self.until_status(200), first)
        self.responds.clear()
        self.assertEqual(self.until_status(503), first)

    def test_a_proxy_without_a_network_has_no_dns_to_check(self) -> None:
        self.assertNotIn("backend docker", proxy_text.of_routes({"hosts": {}}))


if __name__ == "__main__":
    unittest.main()
