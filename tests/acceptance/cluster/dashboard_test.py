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
from pages_test import EVIL
from polling import until
from reports import BUCKET, ago

MIB, HOUR, DAY = 1 << 20, 3600, 86400
CARDS = "[...document.querySelectorAll('#applications article')]"
# The elements with text that reach beyond the window. The graph of the stacks scrolls in its own box.
TOO_WIDE = """[...document.querySelectorAll('main :is(td, dd, p, code, h2, h3, summary, figure)')]
  .filter((each) => each.getBoundingClientRect().right > innerWidth).map((each) => each.textContent)"""
GRAPH = "document.querySelector('.graph')"
LOG_LINE = "KeyError: <b>REDIS_URL</b>"
MORE_APPLICATIONS = 48


def deploy_of(name: str) -> dict[str, Any]:
    deploy = {"app": name, "number": 7, "id": "r", "action": "deploy", "outcome": "succeeded", "time": ago(2 * HOUR)}
    return deploy | {"who": "ada@laptop", "commit": "9173c602a1b2", "version": "0123abcd"}


def application(name: str, why: str = "") -> dict[str, Any]:
    web = {"name": "web", "image": f"{world.ACCOUNT}.dkr.ecr.us-west-2.amazonaws.com/harbor/{name}:2026.52", "tasks": 2}
    web |= {"running": 0 if why else 2, "state": "starting" if why else "running", "why": why}
    web["hosts"] = [f"{name}.example.com"]
    report = {"name": name, "state": "degraded" if why else "running", "version": "0123abcd", "from": "ada@laptop"}
    return report | {"since": ago(2 * HOUR), "services": [web], "last_deploy": deploy_of(name)}


class Dashboard(unittest.TestCase):
    def put(self, key: str, document: object) -> None:
        self.s3.put_object(Bucket=BUCKET, Key=f"etcd/{key}.json", Body=json.dumps(document))

    def report(self, failing: str = "blog") -> None:
        """The second worker is down. With it, an application has lost its tasks."""
        (member,), (worker, lost) = (
            [each["id"] for each in json.loads(self.made.terrace("nodes", "-json", role))]
            for role in ("etcd", "worker")
        )
        members = [{"id": "1", "name": member, "address": "10.10.1.1", "learner": False, "healthy": True}]
        self.put("status", {"time": ago(0), "cluster_id": "1", "leader": "1", "members": members})
        entry = {"address": "10.10.5.9", "metadata": {"containers": "active"}}
        self.put("machines", {"machines": [entry | {"id": each} for each in (member, worker)]})
        task = {"app": "api", "node": worker, "state": "running", "memory_limit": 256 * MIB, "since": ago(2 * HOUR)}
        tasks = [task | {"task": f"web.{n}", "load": {"memory": n * 90 * MIB, "millicores": 60}} for n in (1, 2)]
        names = "api", "blog", *(f"site{number}" for number in range(MORE_APPLICATIONS))
        why = f"waiting for the node {lost}, which has {EVIL}"
        apps = {name: application(name, why if name == failing else "") for name in names}
        apps[failing]["services"][0] |= {"warnings": {"stopped": "web is stopped."}, "failed_task": "web.1.abc"}
        apps[failing]["services"][0]["faults"] = ["web.1: unhealthy: its health check printed: <a>\nREDIS_URL=x"]
        apps["api"]["services"].append({"name": "report", "image": "a", "state": "idle", "schedule": "0 3 * * *"})
        report = {"time": ago(0), "applications": list(apps.values()), "domain": "example.com"}
        report |= {
            "problems": [f"The node {lost} is down."],
            "usage": {"tasks": tasks},
            "features": ["cancel", "watch"],
        }
        run = {"app": "api", "id": "1a2b3c4d", "type": "run", "kind": "run", "subject": "web"}
        report["requests"] = [run | {"from": "ada@laptop", "since": ago(30)}]
        volume = {
            "name": "api_uploads",
            "app": "api",
            "instance": worker,
            "bytes": 30 * MIB,
            "backed_up": ago(5 * HOUR),
        }
        report["data"] = {"backups": True, "volumes": [volume], "last_backups": {"api": int(time.time()) - 5 * HOUR}}
        self.put("apps/status", report)

    def store_past(self) -> None:
        """A week of load, which lacks the third hour before now."""
        now = int(time.time()) // 300 * 300
        days: dict[int, list[list[int]]] = {}
        for start in range(now - 7 * DAY, now, 300):
            if not 2 * HOUR < now - start <= 3 * HOUR:
                busy = abs(start % DAY - DAY // 2) // 60
                row = [start, 50 + busy, 270 * MIB, 30 * MIB, 300, 600 + busy, busy // 100, 20, 150]
                days.setdefault(start // DAY, []).append(row)
        for day, rows in days.items():
            self.put(f"apps/load/{day % 8}", {"day": day, "samples": {"api": rows}})
        self.put("apps/history", {"entries": [deploy_of("api")]})

    def answer_log_requests(self) -> None:
        for each in self.s3.list_objects_v2(Bucket=BUCKET, Prefix="etcd/apps/requests/").get("Contents", []):
            line = ago(0), "web.1", LOG_LINE
            self.put(f"apps/answers/{pathlib.Path(each['Key']).stem}", {"lines": [line]})

    def picture(self, name: str) -> None:
        if folder := os.environ.get("TERRACE_PICTURES"):
            self.chromium.save_picture(pathlib.Path(folder, f"{name}.png"))

    def press(self, key: str, text: str = "") -> None:
        code = {"Enter": 13, "ArrowLeft": 37, "ArrowRight": 39}[key]
        for kind in "keyDown", "keyUp":
            self.chromium.call("Input.dispatchKeyEvent", type=kind, key=key, windowsVirtualKeyCode=code, text=text)

    def test_fifty_applications_of_which_one_fails(self) -> None:
        moto = self.enterContext(contextlib.closing(world.Moto()))
        self.made = self.enterContext(
            contextlib.closing(cluster.Cluster(moto.endpoint, "worker_size = { min = 2, desired = 2, max = 2 }\n"))
        )
        self.made.terrace("up", "-auto-approve", "worker")
        self.s3 = world.session(moto.endpoint)("s3")
        self.chromium = self.enterContext(contextlib.closing(browser.Browser()))
        self.value = self.chromium.value
        self.store_past()
        self.report()
        process = self.made.terrace.start("dashboard")
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        self.address = next(line.strip() for line in process.stdout if "http://" in line)
        for width in 1280, 360:
            with self.subTest(width=width):
                self.report()
                self.the_first_screen_is_about_applications(width)
                self.an_application_has_a_page(width)
        self.a_crash_has_its_last_lines()
        self.a_refresh_keeps_what_the_reader_has_done()
        self.the_file_has_the_pages_without_log_lines()
        self.top_prints_the_history()

    def the_first_screen_is_about_applications(self, width: int) -> None:
        self.chromium.open(self.address, width)
        until("it has the applications", lambda: self.value(f"{CARDS}.length") == 2 + MORE_APPLICATIONS)
        self.picture(f"dashboard-{width}")
        parts = self.value("[...document.querySelectorAll('main > [id]')].map((each) => [each.id, each.open])")
        self.assertEqual(parts[:3], [["verdict", None], ["applications", None], ["nodes", True]])
        self.assertIn(["stacks-part", False], parts)
        self.assertEqual(self.value(f"{CARDS}.map((each) => each.classList[1])")[:2], ["critical", "healthy"])
        colours = self.value(f"{CARDS}.map((each) => getComputedStyle(each).borderLeftColor)")[:2]
        (red, green), (other_red, other_green) = ([int(part) for part in each[4:].split(",")[:2]] for each in colours)
        self.assertTrue(red > green and other_green > other_red, colours)
        tops = self.value(f"{CARDS}.map((each) => each.offsetTop)")
        self.assertEqual((tops[0] == tops[1], tops[0] < 900 or width < 800), (width > 800, True))
        failing, healthy, *_ = self.value(f"{CARDS}.map((each) => each.innerText)")
        for text in "api.example.com", "2 of 2, 12% CPU, 270 MiB", "a minute", "2 hours ago, succeeded", "5 hours":
            self.assertIn(text, healthy)
        self.assertIn("<script>alert(1)</script>", failing)
        self.assertEqual(self.value("document.querySelectorAll('main :is(script, img)').length"), 0)
        self.assertEqual(self.value(TOO_WIDE), [])
        problems = self.value("[...document.querySelectorAll('#verdict li.critical')].map((each) => each.textContent)")
        self.assertEqual(len(problems), 1)
        self.assertRegex(problems[0], "(?s)worker node.*blog runs 0 of 2.*blog is stopped")

    def an_application_has_a_page(self, width: int) -> None:
        self.value(f"{CARDS}[1].querySelector('a').focus()")
        self.press("Enter", "\r")
        until("its graphs are drawn", lambda: self.value("document.querySelectorAll('.graph:has(canvas)').length") == 6)
        self.assertEqual(self.value("document.querySelector('.addresses a').href"), "https://api.example.com/")
        page = self.value("document.querySelector('main').innerText")
        for text in (
            "api:2026.52",
            "180 MiB of 256 MiB",
            "9173c602",
            "0 3 * * *",
            "run 1a2b3c4d",
            "api_uploads",
            "5 hours",
        ):
            self.assertIn(text, page)
        self.assertEqual(self.value(TOO_WIDE), [])
        self.picture(f"application-{width}")
        shown = f"drawn.get({GRAPH}).rows"
        self.assertEqual(self.value(f"{shown}.filter((row) => row[1] === null).length"), 1, "the gap breaks the line")
        self.assertAlmostEqual(self.value(f"{shown}.length"), 23 * 12, delta=3)
        self.value(f"{GRAPH}.focus()")
        self.press("ArrowLeft")
        self.assertRegex(self.value(f"{GRAPH}.nextElementSibling.textContent"), r": \d+")
        self.value("document.querySelector('.load :checked').focus()")
        self.press("ArrowRight")
        self.assertGreater(self.value(f"{shown}.length"), 6 * 24 * 12)
        light = self.value(f"drawn.get({GRAPH}).graph.getColors()")
        self.value("theme.click()")
        self.assertNotEqual(self.value(f"drawn.get({GRAPH}).graph.getColors()"), light)
        self.picture(f"application-week-{width}")
        chosen = self.value("root.dataset.theme")
        self.chromium.open(self.address, width)
        self.assertEqual(self.value("root.dataset.theme"), chosen)
        self.assertEqual(
            self.value("performance.getEntriesByType('resource').filter((each) => !each.name.startsWith(origin))"), []
        )

    def a_crash_has_its_last_lines(self) -> None:
        self.report()
        self.chromium.open(self.address + "apps/blog", 1280)

        def has_lines() -> bool:
            self.answer_log_requests()
            return LOG_LINE in self.value("document.querySelector('main').innerText")

        until("the page has the last lines", has_lines, 120)
        self.picture("crash")

    def a_refresh_keeps_what_the_reader_has_done(self) -> None:
        self.chromium.open(self.address, 1280)
        self.value(f"""document.getElementById('nodes').open = false; document.getElementById('costs').open = true;
          window.card = {CARDS}[30]; card.querySelector('a').focus(); card.scrollIntoView();
          getSelection().selectAllChildren(card.querySelector('p'))""")
        state = """[getSelection().toString(), document.activeElement.textContent, card.isConnected,
          Math.abs(card.getBoundingClientRect().top) < 200,
          ...['nodes', 'costs'].map((id) => document.getElementById(id).open)]"""
        before = self.value(state)
        self.assertEqual(before[2:], [True, True, False, True])
        self.report(failing="site9")
        until("the order has changed", lambda: self.value(f"{CARDS}[0].dataset.key") == "site9", 120)
        self.assertEqual(self.value(state), before)

    def the_file_has_the_pages_without_log_lines(self) -> None:
        self.made.terrace("status", "-html=status.html")
        path = self.made.directory / "status.html"
        self.assertNotIn("REDIS_URL", path.read_text())
        self.chromium.open(path.as_uri(), 1280)
        self.value("document.querySelector('[href=\"#app-api\"]').click()")
        until("its graphs are drawn", lambda: self.value("document.querySelectorAll('.graph:has(canvas)').length") == 6)

    def top_prints_the_history(self) -> None:
        self.assertEqual(self.made.terrace("apps", "top", "-since=4h", "api").count(" gap"), 1)
        week = json.loads(self.made.terrace("apps", "top", "-since=1000h", "-json"))["applications"]["api"]
        self.assertAlmostEqual(len(week), 7 * 24 * 12 - 12, delta=2)
        self.assertEqual((week[-1]["memory"], week[-1]["p95_ms"]), (270 * MIB, 150))
        self.assertIn("No samples", self.made.terrace("apps", "top", "-since=4h", "blog"))
        self.made.terrace("apps", "top", "-since=4h", "typo", expect=1)


if __name__ == "__main__":
    if not browser.PROGRAM:
        missing.skip_all("chromium is not on PATH")
    unittest.main()
