"""Seeded paths and headers against the real HAProxy, with a worker's configuration. TERRACE_LIVES=FIRST-LAST chooses
other seeds."""

import base64
import hmac
import ipaddress
import itertools
import json
import os
import pathlib
import posixpath
import random
import re
import shutil
import tempfile
import unittest
import urllib.parse
from collections.abc import Iterator

import nodes
import proxy_text
import web_servers
from web_servers import Response

PASSWORD, SALT = "sword:fish ü", "0123456789ab"
HASH = f"{SALT}:{hmac.new(SALT.encode(), PASSWORD.encode(), 'sha256').hexdigest()}"
BLOCKS = ["203.0.113.0/24", "198.51.100.7", "2001:db8::/32"]
ROUTE = {"app": "shop", "ports": {"web": 80}}
ROUTES = {
    "hosts": {"open.example.com": ROUTE, "site.example.com": ROUTE},
    "more": {"tool.example.com/webhook": ROUTE},
    "private": {
        "site.example.com/a/admin": ROUTE | {"password": HASH},
        "password.example.com": ROUTE | {"password": HASH},
        "office.example.com": ROUTE | {"allow": ",".join(BLOCKS)},
        "both.example.com": ROUTE | {"password": HASH, "allow": ",".join(BLOCKS)},
        "damaged.example.com": ROUTE | {"password": "secret://team", "allow": "0.0.0.0/0"},
    },
}
DOTS = [".", ".", "%2e", "%2E", "%252e", "%25%32%65", "%%32%65", "%c0%ae", "%u002e"]
SLASHES = ["/", "/", "//", "\\", "%2f", "%2F", "%5c", "%252f", "%c0%af"]
ENDINGS = ["", "", "", ";", ";a=b", "%3b", "%20", "%09", "%00"]


def dice_of_each_life() -> Iterator[random.Random]:
    first, last = map(int, os.environ.get("TERRACE_LIVES", "1-1500").split("-"))
    return map(random.Random, range(first, last + 1))


def readings(target: str) -> Iterator[str]:
    """Yields the paths that careless servers make of it."""
    path = target.partition("?")[0]
    for _ in range(3):
        for each in path, re.sub(r";[^/]*|[ \t]+(?=/|$)|\x00[^/]*", "", path.replace("\\", "/")):
            yield posixpath.normpath(each)
        path = urllib.parse.unquote(re.sub("(?i)%c0%ae|%u002e", ".", re.sub("(?i)%c0%af", "/", path)))


def basic(text: str) -> str:
    return f"Authorization: Basic {base64.b64encode(text.encode()).decode()}"


class Guards(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="proxy-")))
        port = cls.enterClassContext(web_servers.echo_server())
        # Only the addresses are the test's.
        text = proxy_text.in_folder(proxy_text.of_routes(ROUTES), folder)
        text = text.replace("bind 127.0.0.1:", f"bind unix@{folder}/")
        text = proxy_text.with_server(text, f"server echo 127.0.0.1:{port}")
        (folder / "haproxy.cfg").write_text(text)
        cls.socket = folder / "9980"
        haproxy = str(shutil.which("haproxy", path=f"{nodes.PROGRAMS}:/usr/sbin"))
        cls.enterClassContext(web_servers.running([haproxy, "-db", "-f", f"{folder}/haproxy.cfg"], cls.socket, folder))

    def ask(self, host: str, target: str = "/", *headers: str) -> Response:
        return web_servers.ask(self.socket, target, [f"Host: {host}", *headers])

    def test_a_route_for_a_path_opens_no_other(self) -> None:
        passed = refused = 0
        for dice in dice_of_each_life():
            target = dice.choice(["/webhook", "/webhook/", "/webhook/", "/webhook/a/", "/", "//webhook/"])
            for _ in range(dice.randint(1, 3)):
                name = "".join(dice.choices(DOTS, k=dice.choice([1, 2, 2, 3]))) if dice.random() < 0.7 else "a"
                target += name + dice.choice(ENDINGS) + dice.choice(SLASHES)
            target += dice.choice(["admin", "", "admin?a=/webhook/"])
            response = self.ask("tool.example.com", target, "X-Original-URL: /admin", "X-Rewrite-URL: /admin")
            refused += response.status == 400
            if response.status == 200:
                passed += 1
                seen = json.loads(response.body)
                outside = [each for each in readings(seen["target"]) if not f"{each}/".startswith("/webhook/")]
                self.assertEqual((outside, seen["target"]), ([], target))
                self.assertNotIn("/admin", seen["headers"].values())
        self.assertGreater(min(passed, refused), 0)

    def test_no_spelling_of_a_private_path_reaches_the_open_route_above_it(self) -> None:
        joints = ["/", "/", "//", "/./", "/.//./", "/b/../", "%2f", "\\", "/%2e/", ";b/"]
        for dice in itertools.islice(dice_of_each_life(), 500):
            target = dice.choice(["/", "//", "/./", "/b/../"]) + dice.choice(["a", "%61"]) + dice.choice(joints)
            target += dice.choice(["admin", "%61dmin", "Admin"]) + dice.choice(["", "/", "/b", ";b", "%2f"])
            self.assertIn(self.ask("site.example.com", target).status, (400, 401), target)
        for target in "/", "/a", "/a/administrator", "/b/a/admin", "//a/b":
            self.assertEqual(self.ask("site.example.com", target).status, 200, target)

    def test_ordinary_paths_pass_unchanged(self) -> None:
        for target in "", "/", "/a..b/.well-known/c.", "/a%2Fb%20c", "/100%25", "/%C3%BC", "/..a", "?next=/../a%":
            response = self.ask("tool.example.com", f"/webhook{target}")
            self.assertEqual((response.status, json.loads(response.body)["target"]), (200, f"/webhook{target}"))
        self.assertEqual(self.ask("open.example.com", "/a/../b").status, 200)

    def test_only_the_password_and_the_address_that_the_load_balancer_saw_open_a_host(self) -> None:
        right = [basic(f"{user}:{PASSWORD}") for user in ("", "ada")]
        wrong = [basic(each) for each in ("", ":", PASSWORD, f"a:{PASSWORD}x", "a:sword", f"a:{HASH}", "a:sword\0")]
        wrong += ["Authorization: Basic", "Authorization: Bearer a", f"Proxy-{right[0]}", "A: b"]
        claims = ["203.0.113.7", '203.0.113.7 "', '"203.0.113.7', "203.0.113.7,", "203.0.113.7\\", "::ffff:203.0.113.7"]
        clients = ["203.0.113.9", "198.51.100.7", "2001:db8::1", "198.51.100.70", "203.0.114.1", "2001:db9::1", "::1"]
        outcomes = set()
        for dice in dice_of_each_life():
            name, client = dice.choice([each for each in ROUTES["private"] if "/" not in each]), dice.choice(clients)
            host = dice.choice([name, name.upper(), f"{name}:443"])
            login = dice.choice(dice.choice([right, wrong]))
            headers = [login, "X-Forwarded-For: " + ", ".join([*dice.sample(claims, dice.randint(0, 2)), client])]
            headers += dice.sample(["X-Real-IP: 203.0.113.7", "Forwarded: for=203.0.113.7", "Upgrade: websocket"], 2)
            headers += ["Connection: upgrade", f"Sec-WebSocket-Key: {'A' * 22}=="] * ("Upgrade: websocket" in headers)
            response = self.ask(host, dice.choice(["/", "//", "/../a", "/robots.txt"]), *headers)
            route = ROUTES["private"][name]
            is_inside = any(ipaddress.ip_address(client) in ipaddress.ip_network(each) for each in BLOCKS)
            expected = 401 if "password" in route and login not in right else 200
            expected = 403 if name.startswith("damaged") or ("allow" in route and not is_inside) else expected
            self.assertEqual(response.status, expected, (host, headers))
            outcomes.add(expected)
            if "password" in route and expected != 403:
                self.assertIn("x-robots-tag: noindex", response.head)
                self.assertEqual(expected == 401, "www-authenticate: basic" in response.head)
                self.assertNotIn(b"authorization", response.body)
        self.assertEqual(outcomes, {200, 401, 403})
        for host in "open.example.com, both.example.com", "open.example.com@both.example.com", "both.example.com.":
            self.assertIn(self.ask(host).status, (400, 403, 404), host)
        for headers in [], ["X-Forwarded-For: 192.0.2.1", "X-Forwarded-For: 203.0.113.7"]:
            self.assertEqual(self.ask("office.example.com", "/", *headers).status, 403)


if __name__ == "__main__":
    unittest.main()
