"""The real HAProxy, with a worker's configuration, while Docker unlists a service's only task. Docker stops that task
two seconds later, and a program resets the connections that it has not accepted by then."""

import concurrent.futures
import pathlib
import re
import socket
import socketserver
import tempfile
import threading
import unittest

import nodes
import proxy_text
import web_servers
from polling import until

HOST = "shop.example.com"
# Docker passes on what the node's DNS says of an unknown name, and answers SERVFAIL if it can't ask (RFC 1035, 4.1.1).
LISTED, SERVFAIL, NXDOMAIN, REFUSED = 0, 2, 3, 5
TYPE_A = bytes.fromhex("0001 0001")
LOOPBACK = bytes.fromhex("c00c 0001 0001 00000258 0004 7f000001")


class Dns(socketserver.UDPServer):
    code = LISTED

    def finish_request(self, request: socket.socket | tuple[bytes, socket.socket], client: tuple[str, int]) -> None:
        assert isinstance(request, tuple)
        query, code = request[0], self.code
        question = query[12 : query.index(0, 12) + 5]
        answers = [LOOPBACK] if code == LISTED and question.endswith(TYPE_A) else []
        head = query[:2] + bytes([0x81, 0x80 | code, 0, 1, 0, len(answers), 0, 0, 0, 0])
        request[1].sendto(b"".join([head, question, *answers]), client)


class LastTask(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="proxy-")))
        self.dns = self.enterContext(Dns(("127.0.0.1", 0), socketserver.BaseRequestHandler))
        threading.Thread(target=self.dns.serve_forever, args=(0.02,)).start()
        self.addCleanup(self.dns.shutdown)
        routes = {"hosts": {HOST: {"app": "shop", "ports": {"web": self.enterContext(web_servers.echo_server())}}}}
        # Only the addresses are the test's. And each wait that would keep an unlisted task takes an hour.
        text = proxy_text.in_folder(proxy_text.of_routes(routes), folder)
        text = text.replace("127.0.0.11:53", f"127.0.0.1:{self.dns.server_address[1]}")
        text = re.sub(r"(hold nx|hold other|hold refused|timeout retry) [1-9]\w+", r"\1 1h", text)
        text = text.replace("bind 127.0.0.1:", f"bind unix@{folder}/").replace(":9982", f":{web_servers.free_port()}")
        (folder / "haproxy.cfg").write_text(text)
        command = [str(nodes.PROGRAMS / "haproxy"), "-db", "-f", f"{folder}/haproxy.cfg"]
        self.enterContext(web_servers.running(command, folder / "9980", folder))

    def row(self) -> dict[str, str]:
        return dict(proxy_text.statistics(self.folder, HOST)["BACKEND"])

    def hold(self, action: str) -> None:
        proxy_text.switch(self.folder, HOST, "held", action)

    def status(self) -> int:
        return web_servers.ask(self.folder / "9980", "/", [f"Host: {HOST}"]).status

    def test_it_gets_requests_only_until_they_can_be_held(self) -> None:
        until("the task is found", lambda: self.row()["act"] == self.row()["bck"] == "1", eager=True)
        for code in SERVFAIL, NXDOMAIN, REFUSED:
            with self.subTest(code), concurrent.futures.ThreadPoolExecutor(1) as pool:
                self.hold("maint")
                self.dns.code = code
                until("the task is unlisted", lambda: self.row()["act"] == "0", eager=True)
                self.assertEqual(self.status(), 200)
                self.hold("ready")
                retries = self.row()["wretr"], self.row()["wredis"]
                held = pool.submit(self.status)
                until("it waits", lambda r=retries: (self.row()["wretr"], self.row()["wredis"]) != r, eager=True)
                self.assertFalse(held.done())
                self.dns.code = LISTED
                self.assertEqual(held.result(), 200)


if __name__ == "__main__":
    unittest.main()
