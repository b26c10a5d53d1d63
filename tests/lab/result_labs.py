"""Deploys and health are judged by their results, on real Docker Engines and HAProxy."""

import concurrent.futures
import json
import time
from typing import Any

import lab
import public_shop
from data_labs import DATABASE, DataCase
from https_labs import HttpsCase
from polling import until
from public_shop import HOST

# Exits unless its secret is "good...".
PICKY = ["sh", "-c", "case $$(cat /run/secrets/key) in good*) sleep 9999;; esac; echo wrong' 'key; exit 3"]


class ResultCase(HttpsCase):
    containers = DataCase.containers
    spec = DataCase.spec
    until_held = DataCase.until_held

    def deploy_services(self, name: str, services: dict[str, Any], expect: int = 0, **parts: Any) -> str:
        folder = self.write_app(name, {"services": services, **parts})
        return self.terrace("apps", "deploy", "-timeout=4m", folder, expect=expect)

    def with_input(self, text: str, *words: str, expect: int = 0) -> str:
        return self.swarm.run("exec", "sh", "-c", 'printf %s "$0" | terrace "$@"', text, *words, expect=expect)

    def problems(self) -> dict[str, str]:
        health = json.loads(self.terrace("status", "-check", "-json", expect=None))["health"]
        return {each["code"]: each["cause"] for each in health["problems"]}


class Redeploys(ResultCase):
    def test_each_deploy_has_its_result(self) -> None:
        self.begin_with_shop(2)
        self.replicas_are_spread_after_each_deploy_and_slow_requests_finish()
        self.terrace("apps", "remove", "-auto-approve", "shop")
        self.a_first_version_a_secret_and_a_hotfix()

    def replicas_are_spread_after_each_deploy_and_slow_requests_finish(self) -> None:
        compose = public_shop.compose(1)
        web = compose["services"]["web"]

        def crowd_and_release() -> None:
            for worker in self.swarm.nodes("worker").values():
                web["deploy"]["placement"] = {"constraints": [f"node.labels.instance == {worker['id']}"]}
                self.deploy_services("shop", {"web": web})
                until("the old tasks have stopped", lambda: [2] == [*map(len, self.containers("shop_web").values())])
                (before,) = self.containers("shop_web").values()
                del web["deploy"]["placement"]
                self.deploy_services("shop", {"web": web})
                until("each has one", lambda: [1, 1] == [*map(len, self.containers("shop_web").values())], 150)
                after = sum(self.containers("shop_web").values(), [])
                self.assertEqual(len(set(before) & set(after)), 1, "only one task moves")

        self.deploy(1)
        self.until_version(1)
        self.counted("two moves", crowd_and_release)

        # This one waits for its open requests, however long they take.
        script = (
            "printf '#!/bin/sh\\n>/open; sleep 40; echo; echo late' >/www/cgi-bin/slow; httpd -f -p 8080 -h /www & "
        )
        web["command"] = ["sh", "-c", script + "trap 'kill $$!; cat /open && sleep 41' TERM; wait"]
        self.deploy_services("shop", {"web": web})
        with concurrent.futures.ThreadPoolExecutor() as pool:
            slow = pool.submit(self.get, f"https://{HOST}/cgi-bin/slow", "-m60")
            self.deploy(2)
            self.assertEqual(slow.result(), "late\n 200")

    def a_first_version_a_secret_and_a_hotfix(self) -> None:
        picky = DATABASE | {"image": "shop:1", "command": PICKY, "secrets": ["key"]}
        database = DATABASE | {"image": "shop:1", "volumes": ["data:/data"]}
        parts: dict[str, Any] = {"secrets": {"key": {"external": True}}, "volumes": {"data": {}}}
        self.with_input("bad", "apps", "secret", "set", "blog", "key")
        began = time.monotonic()
        self.assertIn("  wrong key\n", self.deploy_services("blog", {"web": picky}, 1, **parts))
        lab.note("a first version that crashes fails", None, time.monotonic() - began)
        self.with_input("good", "apps", "secret", "set", "blog", "key")

        self.assertIn("  wrong key\n", self.with_input("bad", "apps", "secret", "set", "blog", "key", expect=1))
        self.assertEqual(set(self.problems()), {"app_rolled_back", "app_secret_rejected"})
        self.assertIn("good", self.terrace("apps", "run", "blog", "web", "--", "cat", "/run/secrets/key"))

        self.deploy_services("blog", {"web": picky, "db": database}, **parts)
        self.until_held("blog_db")
        before = self.containers("blog_db")
        self.with_input("password", "apps", "login", "docker.io", "ada")
        self.with_input("good again", "apps", "secret", "set", "blog", "key")
        self.assertEqual(self.containers("blog_db"), before, "neither a login nor a deploy restarts it")

        self.swarm.run("kill", "-stay", *before)
        until("it waits", lambda: "waiting for the node" in self.terrace("apps", "status", "blog"), 180)
        self.assertRegex(self.diagnosis("app_degraded"), r"waiting for the node i-\w+, which has blog_data")
        self.assertIn("is stopped", self.diagnosis("group_capacity"))
        said = self.deploy_services("blog", {"web": picky | {"environment": {"FIX": "1"}}, "db": database}, **parts)
        self.assertIn("db runs only 0 of 1 tasks", said)
        self.swarm.run("replace", *before)
        until("it runs elsewhere", lambda: self.app("blog")["state"] == "running", 240)


class Unwell(ResultCase):
    def test_power_cuts_are_no_crash_loop(self) -> None:
        self.begin_with_shop(1)
        self.deploy(1, 1)
        for cuts in 1, 2, 3:
            self.swarm.run("kill", "-stay", "worker-1")
            self.swarm.run("boot", "worker-1")
            until("the end is reported", lambda cuts=cuts: len(self.app("shop")["services"][0]["faults"]) == cuts, 120)
            self.until_version(1)
        self.assertNotIn("app_crash_loop", self.problems())

    def test_a_program_that_does_not_listen_on_the_port_of_its_label(self) -> None:
        self.begin_with_shop(1)
        self.deploy(1, 1)
        web = public_shop.compose(2, 1)["services"]["web"]
        web["deploy"]["labels"]["terrace.https"] = f"{HOST}:9999"
        self.assertIn("0.0.0.0:8080", self.deploy_services("shop", {"web": web}, expect=1))
        self.until_version(1)

        web = public_shop.compose(3, 1)["services"]["web"]
        web["command"][2] = web["command"][2].replace("-p 8080", "-p 127.0.0.1:8080")
        web["healthcheck"] = {"disable": True}
        self.assertIn("127.0.0.1:8080", self.deploy_services("shop", {"web": web}))
        self.assertIn("app_closed_port", self.problems())
        self.assertEqual(json.loads(self.terrace("status", "-json", expect=None))["health"]["status"], "critical")
        self.deploy(4, 1)
        self.until_version(4)
        self.assertNotIn("app_closed_port", self.problems())

        web = public_shop.compose(5, 1)["services"]["web"]
        web["command"][2] = "httpd -f -p 8080 -h /www & echo $$! >/pid; sleep 9999"
        web["stop_signal"] = "SIGKILL"
        del web["healthcheck"]
        self.deploy_services("shop", {"web": web})
        self.until_version(5)
        until("the old task has stopped", lambda: len(self.containers("shop_web")["worker-1"]) == 1)
        (container,) = self.containers("shop_web")["worker-1"]
        self.swarm.docker("worker-1", "exec", container, "sh", "-c", "kill $(cat /pid)")
        until("a server that has ended is reported", lambda: "app_closed_port" in self.problems(), 120)

    def test_a_crash_loop_and_a_proxy_without_servers(self) -> None:
        self.begin_with_shop(2)
        leak = ["sh", "-c", "sleep 15; a=x; while :; do a=$$a$$a; done"]
        self.deploy_services("blog", {"job": DATABASE | {"image": "shop:1", "command": leak, "mem_limit": "16m"}})
        self.assertIn("out of memory", until("it is reported", lambda: self.problems().get("app_crash_loop"), 150))
        for _ in range(20):
            self.assertIn("app_crash_loop", self.problems())
        self.assertIn("out of memory: its limit is 16 MiB", self.terrace("apps", "run", "blog", "job", expect=137))
        self.terrace("apps", "remove", "-auto-approve", "blog")

        self.deploy(1, 1)
        self.until_version(1)
        before = self.containers("shop_web")

        def gossip(change: str) -> None:
            for protocol in "tcp", "udp":
                for chain in "INPUT", "OUTPUT":
                    rule = [change, chain, "-p", protocol, "--dport", "7946", "-j", "DROP"]
                    self.swarm.run("exec", f"-node={min(before)}", "iptables", *rule)

        gossip("-I")
        began = time.monotonic()
        (other,) = (each["id"] for name, each in self.swarm.nodes("worker").items() if name not in before)
        self.assertIn(other, until("it is reported", lambda: self.problems().get("app_no_servers"), 120))
        lab.note("a proxy without servers is reported", None, time.monotonic() - began)
        until("the lost gossip is reported", lambda: "app_isolated" in self.problems())
        until("the task is replaced", lambda: self.containers("shop_web") != before, 120)
        gossip("-D")
        until("all is well", lambda: not self.problems(), 120)


if __name__ == "__main__":
    lab.main()
