"""What a project has restricted stays so, or `terrace apps check` refuses it. For the files of nginx and Caddy, the
judges are those programs."""

import contextlib
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import tempfile
import unittest
from collections.abc import Iterator
from typing import Any

import documents
import missing
import nodes
import web_servers

TERRACE = pathlib.Path(os.environ["TERRACE"]).resolve()
PUBLIC = {"terrace.https": "shop.example.com:80"}
TARGETS = {"nginx": "/etc/nginx/conf.d/default.conf", "caddyfile": "/etc/caddy/Caddyfile"}
CLIENT, BLOCKED = "203.0.113.9", "198.51.100.0/24"
Service = dict[str, Any]


def public(labels: dict[str, str] | None = None, **settings: Any) -> Service:
    return {"deploy": {"labels": PUBLIC | (labels or {})}} | settings


class CheckCase(unittest.TestCase):
    def check(self, web: Service, files: dict[str, str] | None = None, **parts: Any) -> dict[str, Any]:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "shop")
        folder.mkdir()
        services = {name: {"image": "a"} | each for name, each in ({"web": web} | parts.pop("others", {})).items()}
        for name, text in {"compose.yaml": json.dumps({"services": services} | parts), **(files or {})}.items():
            (folder / name).write_text(text)
        return json.loads(subprocess.run([TERRACE, "apps", "check", "-json", folder], capture_output=True).stdout)


class Settings(CheckCase):
    def test_a_restriction_is_refused_and_a_permission_is_not(self) -> None:
        refused: list[Service] = [{"network_mode": each} for each in ("service:vpn", "container:vpn", "backend")]
        refused += [{"security_opt": [each]} for each in ("seccomp=a.json", "apparmor:a", "no-new-privileges:yes")]
        refused += [{"runtime": "runsc"}, {"ipc": "none"}, {"cpuset": "0"}, {"cpu_quota": 50000}]
        refused += [{"cgroup_parent": "a"}, {"blkio_config": {"weight": 10}}, {"storage_opt": {"size": "1G"}}]
        refused += [{"ports": ["192.168.1.5:80:80"]}, public(network_mode="none"), public(networks=["inner"])]
        accepted: list[Service] = [{"runtime": each} for each in ("runc", "nvidia", "${RUNTIME:-}")]
        accepted += [{"cpu_quota": -1}, {"cpuset": ""}, {"ipc": "host"}, {"privileged": True}]
        accepted += [{"security_opt": ["systempaths=unconfined", "apparmor=docker-default"]}]
        accepted += [{"network_mode": "bridge"}, {"ports": ["[::]:80:80"]}, public(networks=["inner", "default"])]
        for web in refused + accepted:
            result = self.check(web, others={"vpn": {}}, networks={"inner": {"internal": True}})
            self.assertEqual(result["valid"], web in accepted, (web, result))
        for option, value in ("enable_icc", "false"), ("enable_ip_masquerade", "0"), ("host_binding_ipv4", "127.0.0.1"):
            network = {"driver_opts": {f"com.docker.network.bridge.{option}": value}}
            self.assertIn(option, self.check({}, networks={"default": network})["error"]["summary"])

    def test_a_port_that_compose_keeps_from_others_is_not_published(self) -> None:
        ports = ["127.0.0.1:2379:80", "127.1.2.3::81/udp", "[::1]:82-83:82-83", {"target": 84, "host_ip": "127.0.0.1"}]
        self.assertEqual(self.check({"ports": [*ports, "85:85"]})["stack"]["services"]["web"]["ports"], ["85:85"])
        result = self.check({"ports": ["85:85"]}, networks={"default": {"internal": True}})
        self.assertNotIn("ports", result["stack"]["services"]["web"])

    def test_a_service_without_a_network_meets_no_other(self) -> None:
        alone = {"network_mode": "none", "ports": ["80:80"]}
        stack = self.check(alone, others={"tool": alone, "db": {}})["stack"]
        (web,), (tool,) = (stack["services"][name]["networks"] for name in ("web", "tool"))
        self.assertEqual(stack["networks"], {web: {"internal": True}, tool: {"internal": True}})
        self.assertNotIn("ports", stack["services"]["web"])

    def test_another_proxys_guard_needs_ours(self) -> None:
        router, middlewares = "traefik.http.routers.a.middlewares", "traefik.http.middlewares"
        traefik = {f"{middlewares}.team.BasicAuth.users": "a", f"{middlewares}.all.chain.middlewares": "all, team"}
        others = {"traefik": {"labels": traefik | {f"{middlewares}.oauth-paths.compress": "true"}}}
        guards = [{router: each} for each in ("team", "zip,all@docker", "authelia@file", "lan-only@file")]
        guards += [{f"{middlewares}.a.ipallowlist.sourcerange": BLOCKED}, {"traefik.frontend.auth.basic": "a"}]
        guards += [{"traefik.http.routers.a.rule": "Host(`a`) && ClientIP(`192.0.2.1`)"}, {"caddy.import": "auth"}]
        guards += [{"caddy_0.basic_auth.ada": "a"}, {"caddy.@outside": "not remote_ip 10.0.0.0/8"}]
        ours = {"terrace.https.password": "secret://a", "terrace.https.allow": BLOCKED, "terrace.https.open": "true"}
        for guard, (label, value) in zip(guards, itertools.cycle(ours.items())):
            for web in public(guard), public() | {"labels": guard}, public(guard | {"terrace.https.allow": ""}):
                self.assertIn("open to everybody", self.check(web, others=others)["error"]["summary"], guard)
            self.assertTrue(self.check(public(guard | {label: value}), others=others)["valid"], guard)
            self.assertTrue(self.check({"labels": guard}, others=others)["valid"], guard)
        self.assertTrue(self.check(public({f"{middlewares}.login.forwardauth.address": "http://web"}))["valid"])
        self.assertTrue(self.check(public({router: "oauth-paths,secure-headers@file"}), others=others)["valid"])

    def test_our_own_guard_is_never_dropped(self) -> None:
        guard = {"terrace.https.allow": BLOCKED}
        api = {"terrace.https": "shop.example.com/api:80"}
        self.assertFalse(self.check(public(), others={"app": {"deploy": {"labels": guard}}})["valid"])
        self.assertFalse(self.check(public(guard), others={"api": public(api)})["valid"])
        self.assertTrue(
            self.check(public(guard), others={"api": public(api | {"terrace.https.open": "true"})})["valid"]
        )
        self.assertTrue(self.check(public(), others={"api": public(api | guard)})["valid"])
        for label, value in ("password", "swordfish"), ("allow", "10.0.0.0/33"), ("allow", ","), ("allow", "office"):
            result = self.check(public({f"terrace.https.{label}": value}))
            self.assertIn(f"terrace.https.{label}", result["error"]["summary"])
            self.assertNotIn("swordfish", json.dumps(result))


class ProxyFiles(CheckCase):
    """Here 127.0.0.1 stands for the cluster's proxy."""

    def setUp(self) -> None:
        self.echo = self.enterContext(web_servers.echo_server())
        self.examples = {each.language: each.text for each in documents.blocks("docs/guides/troubleshooting.md")}

    @contextlib.contextmanager
    def serving(self, kind: str, text: str) -> Iterator[int]:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="proxy-")))
        port = web_servers.free_port()
        text = re.sub(r"10\.240\.0\.0/13|10\.0\.0\.0/8", "127.0.0.0/8", text)
        text = re.sub(r"(?<=[ :])80\b", str(port), text).replace("web:8080", f"127.0.0.1:{self.echo}")
        if kind == "nginx":
            paths = (f"{each}_temp_path {folder};" for each in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
            text = text.replace(f"listen {port}", f"listen 127.0.0.1:{port}")
            text = f"daemon off; pid {folder}/pid; events {{}} http {{ access_log off; {' '.join(paths)} {text} }}"
            command = [str(shutil.which("nginx")), "-e", "stderr", "-c", f"{folder}/file"]
        else:
            text = "{\n admin off\n default_bind 127.0.0.1\n" + (text[2:] if text[0] == "{" else "}\n" + text)
            command = [str(nodes.PROGRAMS / "caddy"), "run", "--adapter=caddyfile", f"--config={folder}/file"]
        (folder / "file").write_text(text)
        with web_servers.running(command, port, folder):
            yield port

    def verdict(self, kind: str, text: str) -> dict[str, Any]:
        return self.check(public(volumes=[f"./site:{TARGETS[kind]}:ro"]), {"site": text})

    def ask(self, port: int, forwarded_for: str) -> web_servers.Response:
        headers = "Host: shop.example.com", f"X-Forwarded-For: {forwarded_for}", "X-Forwarded-Proto: https"
        return web_servers.ask(port, "/admin", headers)

    def test_only_the_manuals_files_keep_the_clients_address_and_scheme(self) -> None:
        plain = {
            "nginx": self.examples["nginx"].replace("$http_x_forwarded_proto", "$scheme"),
            "caddyfile": ":80 {\n reverse_proxy web:8080\n}\n",
        }
        for kind, is_manuals in itertools.product(TARGETS, (True, False)):
            text = self.examples[kind] if is_manuals else plain[kind]
            with self.subTest(text), self.serving(kind, text) as port:
                seen = json.loads(self.ask(port, f"10.0.0.1, {CLIENT}").body)["headers"]
                result = self.verdict(kind, text)
                self.assertEqual(seen["x-forwarded-proto"] == "https", is_manuals)
                self.assertEqual(set(result["warnings"]) == set(result["harmless"]), is_manuals, result["warnings"])
                if is_manuals:
                    self.assertEqual((seen["x-forwarded-for"], seen["host"]), (CLIENT, "shop.example.com"))

    def nginx_file(self, dice: random.Random, is_cured: bool) -> str:
        rules = dice.choice(
            [
                ["allow 10.0.0.0/8;", "deny all;"],
                ["allow 192.168.0.0/16;", "deny all;"],
                ["deny 10.0.0.0/8; # allow all;", "allow 10.0.0.0/8;", "deny all;"],
                ["allow 192.0.2.1;", "allow '10.240.0.0/13';", "deny all;"],
                [f"deny {BLOCKED};", "allow all;"],
            ]
        )
        text = self.examples["nginx"].replace("location / {", "location / {\n" + "\n".join(rules))
        trust = "set_real_ip_from 10.240.0.0/13; real_ip_header X-Forwarded-For;"
        bare = re.sub("(set_real_ip_from|real_ip_header) .*", "", text)
        if is_cured:
            return dice.choice([text, trust + bare, bare.replace("location / {", "location / {" + trust)])
        return dice.choice(
            [
                re.sub(dice.choice(["set_real_ip_from", "real_ip_header"]) + " .*", "", text),
                f"{bare} server {{ listen 80; server_name other; {trust} }}",
                bare.replace("location / {", f"location /other {{ {trust} }} location / {{"),
                trust + bare.replace("location / {", "set_real_ip_from 192.0.2.0/24; location / {"),
            ]
        )

    def caddyfile(self, dice: random.Random, is_cured: bool) -> str:
        rules = dice.choice(
            [
                "@outside not client_ip private_ranges\n respond @outside 403",
                "@outside {\n not client_ip 10.0.0.0/8\n path /admin\n }\n respond @outside 403",
                "@outside not client_ip {$LAN:10.0.0.0/8}\n respond @outside 403",
                "@outside not client_ip 192.0.2.1 \\\n 10.0.0.0/8\n respond @outside 403",
                "@outside `!client_ip('10.0.0.0/8')`\n respond @outside 403",
                "@outside not client_ip 192.0.2.1\n respond @outside 403",
                f"@blocked client_ip {BLOCKED}\n respond @blocked 403",
            ]
        )
        text = self.examples["caddyfile"].replace(":80 {", ":80 {\n " + rules)
        if is_cured:
            return text
        flaws = [("(?<!{)client_ip", "remote_ip"), ("trusted_proxies.*", ""), ("trusted_proxies_strict", "")]
        flaws += [("servers", "servers :443"), ("_strict", "_strict\n client_ip_headers CF-Connecting-IP")]
        return re.sub(*dice.choice(flaws), text)

    def test_a_file_is_refused_if_and_only_if_it_admits_whom_it_would_deny(self) -> None:
        outcomes = set()
        for seed in range(int(os.environ.get("TERRACE_SEEDS", "60"))):
            dice, kind = random.Random(seed), list(TARGETS)[seed % 2]
            text = (self.nginx_file if kind == "nginx" else self.caddyfile)(dice, is_cured=seed % 6 < 2)
            with self.subTest(text), self.serving(kind, text) as port:
                statuses = {
                    self.ask(port, f"{claim}198.51.100.7").status for claim in ("", "10.0.0.1, ", "127.0.0.9, ")
                }
                result = self.verdict(kind, text)
                self.assertEqual(result["valid"], statuses == {403}, (statuses, result.get("error")))
                outcomes.add((kind, result["valid"]))
        self.assertEqual(len(outcomes), 4)

    def test_an_included_file_has_the_settings_of_its_place(self) -> None:
        files = {
            "lan": "allow ${LAN}; deny all;",
            "trust": "set_real_ip_from 10.0.0.0/8; real_ip_header X-Forwarded-For;",
        }
        mounts = [f"./{name}:/etc/nginx/snippets/{name}.conf:ro" for name in files] + [f"./site:{TARGETS['nginx']}:ro"]
        lan, trust = "location / { include snippets/lan.conf; }", "include /etc/nginx/snippets/t*.conf;"
        for site, is_valid in (
            (f"server {{ {trust} {lan} }}", True),
            (f"server {{ {trust} }} server {{ {lan} }}", False),
        ):
            self.assertEqual(self.check(public(volumes=mounts), files | {"site": site})["valid"], is_valid, site)

    def test_a_rule_on_another_port_or_one_that_is_meant_passes(self) -> None:
        text = "server { listen 80; } server { listen 8080; location / { allow 10.0.0.0/8; deny all; } }"
        self.assertTrue(self.verdict("nginx", text)["valid"])
        web = public({"terrace.https.open": "true"}, volumes=[f"./site:{TARGETS['nginx']}:ro"])
        self.assertTrue(self.check(web, {"site": text.replace("8080", "80")})["valid"])
        self.assertFalse(self.verdict("nginx", text.replace("8080", "80"))["valid"])


if __name__ == "__main__":
    if shutil.which("nginx") is None or not (nodes.PROGRAMS / "caddy").exists():
        missing.report("ProxyFiles", "nginx or Caddy is missing")
        del ProxyFiles
    unittest.main()
