"""The dashboard in Chromium, wide and narrow. The test writes the nodes' reports. TERRACE_PICTURES names a folder for
pictures of the pages."""

import contextlib
import json
import os
import pathlib
import time
import unittest
from typing import Any

import browser
import cluster
import missing
import world
from reports import BUCKET, ago
from pages_test import EVIL
from polling import until

MIB = 1 << 20
CARDS = "[...document.querySelectorAll('#applications article')]"
# The elements with text that reach beyond the window. The graph of the stacks scrolls in its own box.
TOO_WIDE = """[...document.querySelectorAll('main :is(td, dd, p, code, h2, h3, summary)')]
  .filter((each) => each.getBoundingClientRect().right > innerWidth).map((each) => each.textContent)"""


def application(name: str, why: str = "") -> dict[str, Any]:
    web = {"name": "web", "image": f"{world.ACCOUNT}.dkr.ecr.us-west-2.amazonaws.com/harbor/{name}:2026.52", "tasks": 2}
    web |= {"running": 0 if why else 2, "state": "starting" if why else "running", "why": why}
    web["hosts"] = [f"{name}.example.com"]
    deploy = {"app": name, "number": 7, "id": "r", "action": "deploy", "outcome": "succeeded", "time": ago(7200)}
    deploy |= {"who": "ada@laptop", "commit": "9173c602a1b2"}
    return {"name": name, "state": "degraded" if why else "running", "services": [web], "last_deploy": deploy}


class Dashboard(unittest.TestCase):
    def put(self, key: str, document: object) -> None:
        self.s3.put_object(Bucket=BUCKET, Key=f"etcd/{key}.json", Body=json.dumps(document))

    def report(self) -> None:
        """The second worker is down. With it, blog has lost its tasks."""
        (member,), (worker, lost) = (
            [each["id"] for each in json.loads(self.made.terrace("nodes", "-json", role))]
            for role in ("etcd", "worker")
        )
        members = [{"id": "1", "name": member, "address": "10.10.1.1", "learner": False, "healthy": True}]
        self.put("status", {"time": ago(0), "cluster_id": "1", "leader": "1", "members": members})
        entry = {"address": "10.10.5.9", "metadata": {"containers": "active"}}
        self.put("machines", {"machines": [entry | {"id": each} for each in (member, worker)]})
        task = {"app": "api", "node": worker, "state": "running", "memory_limit": 256 * MIB}
        tasks = [task | {"task": f"web.{slot}", "load": {"memory": slot * 90 * MIB}} for slot in (1, 2)]
        blog = application("blog", f"waiting for the node {lost}, which has {EVIL}")
        blog["services"][0]["warnings"] = {"stopped": "web is stopped."}
        report = {"time": ago(0), "applications": [application("api"), blog], "domain": "example.com"}
        report |= {"problems": [f"The node {lost} is down."], "usage": {"tasks": tasks}, "features": ["cancel"]}
        report["data"] = {"backups": True, "volumes": [], "last_backups": {"api": int(time.time()) - 5 * 3600}}
        self.put("apps/status", report)

    def test_a_healthy_and_a_failing_application(self) -> None:
        moto = self.enterContext(contextlib.closing(world.Moto()))
        self.made = self.enterContext(
            contextlib.closing(cluster.Cluster(moto.endpoint, "worker_size = { min = 2, desired = 2, max = 2 }\n"))
        )
        self.made.terrace("up", "-auto-approve", "worker")
        self.s3 = world.session(moto.endpoint)("s3")
        chromium = self.enterContext(contextlib.closing(browser.Browser()))
        self.report()
        process = self.made.terrace.start("dashboard")
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        address = next(line.strip() for line in process.stdout if "http://" in line)
        for width in 1280, 360:
            with self.subTest(width=width):
                chromium.open(address, width)
                until("it has the applications", lambda: chromium.value(f"{CARDS}.length"))
                if folder := os.environ.get("TERRACE_PICTURES"):
                    chromium.save_picture(pathlib.Path(folder, f"dashboard-{width}.png"))
                self.check(chromium, width)

    def check(self, chromium: browser.Browser, width: int) -> None:
        sections = chromium.value("[...document.querySelectorAll('section')].map((each) => each.id)")
        self.assertEqual(sections[:2], ["verdict", "applications"])
        self.assertEqual(chromium.value(f"{CARDS}.map((each) => each.classList[1])"), ["critical", "healthy"])
        colours = chromium.value(f"{CARDS}.map((each) => getComputedStyle(each).borderLeftColor)")
        (red, green), (other_red, other_green) = ([int(part) for part in each[4:].split(",")[:2]] for each in colours)
        self.assertTrue(red > green and other_green > other_red, colours)
        tops = chromium.value(f"{CARDS}.map((each) => each.offsetTop)")
        self.assertEqual(tops[0] == tops[1], width > 800)
        failing, healthy = chromium.value(f"{CARDS}.map((each) => each.innerText)")
        for text in "https://api.example.com/", "api:2026.52", "web.1, web.2", "270 MiB", "70%", "9173c602", "5 hours":
            self.assertIn(text, healthy)
        self.assertIn("<script>alert(1)</script>", failing)
        self.assertEqual(chromium.value("document.querySelectorAll('main :is(script, img)').length"), 0)
        self.assertEqual(chromium.value(TOO_WIDE), [])
        problems = chromium.value(
            "[...document.querySelectorAll('#verdict li.critical')].map((each) => each.innerText)"
        )
        self.assertEqual(len(problems), 1)
        self.assertRegex(problems[0], "(?s)worker node.*blog runs 0 of 2.*blog is stopped")


if __name__ == "__main__":
    if not browser.PROGRAM:
        missing.skip_all("chromium is not on PATH")
    unittest.main()
