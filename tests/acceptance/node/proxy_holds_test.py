"""Held requests in the real HAProxy, with a worker's configuration."""

import base64
import concurrent.futures
import hmac
import pathlib
import re
import shutil
import tempfile
import unittest

import nodes
import proxy_text
import web_servers
from polling import until

HOST, LOST_HOST, LIMIT = "shop.example.com", "blog.example.com", 3
SALT = "0123456789ab"
HASH = f"{SALT}:{hmac.new(SALT.encode(), b'secret', 'sha256').hexdigest()}"
LOGIN = f"Authorization: Basic {base64.b64encode(b'ada:secret').decode()}"
ROUTES = {
    "hosts": {LOST_HOST: {"app": "blog", "ports": {}}},
    "private": {HOST: {"app": "shop", "ports": {"web": 80}, "password": HASH}},
}


class Holds(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="proxy-")))
        self.port = self.enterContext(web_servers.echo_server())
        self.hold_ports = {"9982": web_servers.free_port(), "9983": web_servers.free_port()}
        self.configure()
        haproxy = str(shutil.which("haproxy", path=f"{nodes.PROGRAMS}:/usr/sbin"))
        command = [haproxy, "-W", "-db", "-S", f"{folder}/master", "-f", f"{folder}/haproxy.cfg"]
        self.enterContext(web_servers.running(command, folder / "9980", folder))

    def configure(self, *predecessor: str) -> None:
        self.text = proxy_text.of_routes(ROUTES, *predecessor)
        # Only the addresses and the numbers are the test's.
        text = proxy_text.in_folder(self.text, self.folder)
        text = re.sub(r"(?<=127.0.0.1:)998[23]", lambda port: str(self.hold_ports[port[0]]), text)
        text = text.replace("be_conn gt 1000", f"be_conn gt {LIMIT}")
        text = proxy_text.with_server(text, f"server task 127.0.0.1:{self.port} disabled")
        (self.folder / "haproxy.cfg").write_text(text)

    def reload(self) -> None:
        def process() -> str:
            return str(re.findall(r"pid = </b> *(\d+)", proxy_text.admin(self.folder, "/"))[0])

        before = process()
        self.configure(self.text)
        master = until("the master listens", lambda: web_servers.connect(self.folder / "master"), eager=True)
        with master:
            master.sendall(b"reload\n")
            until("a new process answers", lambda: process() != before, eager=True)

    def switch_on(self, server: str) -> None:
        proxy_text.switch(self.folder, HOST, server, "ready")

    def waiting(self) -> int:
        return int(proxy_text.statistics(self.folder, HOST)["BACKEND"]["scur"])

    def status(self, host: str = HOST) -> int:
        return web_servers.ask(self.folder / "9980", "/", [f"Host: {host}", LOGIN]).status

    def has_task(self) -> bool:
        name, _, count = web_servers.ask(self.folder / "9981", "/servers", []).body.decode().partition("=")
        self.assertEqual(name, HOST)
        return int(count) > 0

    def test_requests_wait_for_the_task_up_to_the_limit(self) -> None:
        self.assertEqual((self.status(), self.status(LOST_HOST), self.has_task()), (503, 503, False))
        self.switch_on("held")
        with concurrent.futures.ThreadPoolExecutor(LIMIT) as pool:
            held = [pool.submit(self.status) for _ in range(LIMIT)]
            until("they wait", lambda: self.waiting() == LIMIT, eager=True)
            self.assertEqual((self.status(), self.has_task()), (503, False))
            self.switch_on("task")
            self.assertEqual([each.result() for each in held], [200] * LIMIT)
        self.assertTrue(self.has_task())

    def test_a_route_without_a_service_holds_nothing(self) -> None:
        self.reload()
        self.assertIn("held", proxy_text.statistics(self.folder, HOST))
        self.assertEqual(list(proxy_text.statistics(self.folder, LOST_HOST)), ["BACKEND"])
        self.assertEqual(self.status(LOST_HOST), 503)

    def test_held_requests_outlast_reloads(self) -> None:
        self.switch_on("held")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            held = pool.submit(self.status)
            for _ in range(3):
                until("it waits in the newest process", lambda: self.waiting() == 1, eager=True)
                self.reload()
            self.assertEqual(web_servers.ask(self.folder / "9980", "/", [f"Host: {HOST}"]).status, 401)
            self.switch_on("task")
            self.assertEqual(held.result(), 200)


if __name__ == "__main__":
    unittest.main()
