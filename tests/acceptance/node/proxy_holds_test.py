"""Held requests in the real HAProxy, with a worker's configuration."""

import concurrent.futures
import csv
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import nodes
import web_servers
from polling import until

HOST, LOST_HOST, LIMIT = "shop.example.com", "blog.example.com", 3
ROUTES = {"hosts": {HOST: {"app": "shop", "ports": {"web": 80}}, LOST_HOST: {"app": "blog", "ports": {}}}}


class Holds(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="proxy-")))
        port = self.enterContext(web_servers.echo_server())
        program = pathlib.Path(os.environ["TERRACE"]).with_name("proxy-config")
        text = subprocess.check_output([program], input=json.dumps(ROUTES), text=True)
        # Only the addresses and the numbers are the test's.
        text = re.sub(r"bind :(\d+)", rf"bind unix@{folder}/\1", text).replace("/dev/shm", str(folder))
        text = text.replace("maxconn 8000", "maxconn 100").replace("be_conn gt 1000", f"be_conn gt {LIMIT}")
        text = re.sub(r"server-template .*", f"server task 127.0.0.1:{port} disabled", text)
        (folder / "haproxy.cfg").write_text(text)
        haproxy = str(shutil.which("haproxy", path=f"{nodes.PROGRAMS}:/usr/sbin"))
        command = [haproxy, "-db", "-f", f"{folder}/haproxy.cfg"]
        self.enterContext(web_servers.running(command, folder / "9980", folder))

    def admin(self, path: str, *options: str) -> str:
        command = ["curl", "-sS", "--unix-socket", f"{self.folder}/admin.sock", *options, f"http://proxy{path}"]
        return subprocess.check_output(command, text=True)

    def switch_on(self, server: str) -> None:
        self.admin("/", "--data", f"b=host.{HOST}&s={server}&action=ready")

    def waiting(self) -> int:
        rows = csv.DictReader(self.admin("/;csv").splitlines())
        return next(int(row["scur"]) for row in rows if (row["# pxname"], row["svname"]) == (f"host.{HOST}", "BACKEND"))

    def status(self, host: str = HOST) -> int:
        return web_servers.ask(self.folder / "9980", "/", [f"Host: {host}"]).status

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


if __name__ == "__main__":
    unittest.main()
