"""What an operator does after an alarm, on real Docker Engines and HAProxy."""

import concurrent.futures
import json
import os
import signal
import time
from typing import Any

import advice
import lab
import swarm
from polling import until
from public_shop import HOST
from result_labs import ResultCase

PAGE = "<h1>Zurück um 4: 100% \"sure\" # $HOME %[src] \\x41 'a'</h1>\n  http-request deny\n".ljust(16 * 1024 - 1, "<")


class Operating(ResultCase):
    def document(self, *words: str) -> Any:
        return json.loads(self.terrace(*words[:2], "-json", *words[2:]))

    def requests(self, *options: str) -> list[dict[str, Any]]:
        said = self.terrace("apps", "logs", "shop", "-requests", "-json", *options)
        return [json.loads(line) for line in said.splitlines() if line.startswith("{")]

    def deploy_while_an_agent_hangs(self) -> None:
        """A deploy that has ended has reached every proxy."""
        self.until_proxies_serve()
        agent = max(swarm.processes_with("cmdline", f"\0run\0-root={self.swarm.folder_of('worker-2')}/"))
        os.kill(agent, signal.SIGSTOP)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            try:
                deploy = pool.submit(self.deploy, 1)

                def services() -> list[str]:
                    apps = json.loads(self.terrace("apps", "-json"))["applications"]
                    return [service["state"] for app in apps for service in app["services"]]

                until("its tasks run", lambda: services() == ["running"])
                self.assertEqual(self.app("shop")["state"], "deploying")
            finally:
                os.kill(agent, signal.SIGCONT)
            deploy.result()
        self.assertEqual({self.get(f"https://{HOST}/") for _ in range(10)}, {"up 200"})

    def restart(self) -> None:
        before, version = self.containers("shop_web"), self.app("shop")["version"]
        self.counted("a restart", lambda: self.terrace("apps", "restart", "shop"))
        until(
            "all tasks are new",
            lambda: not set(sum(before.values(), [])) & set(sum(self.containers("shop_web").values(), [])),
        )
        self.assertEqual(self.app("shop")["version"], version)

    def maintenance(self) -> None:
        before = self.app("shop")["request"]
        self.terrace("apps", "maintenance", "shop", "on")
        self.assertRegex(self.get(f"https://{HOST}/"), "(?s)maintenance.* 503$")
        (self.cluster / "page.html").write_text(PAGE)
        self.terrace("apps", "maintenance", "-page=page.html", "shop", "on")
        self.assertEqual({self.get(f"https://{HOST}/any") for _ in range(6)}, {PAGE + " 503"})
        advice.in_lab(self.swarm).fixes("app_maintenance", "terrace apps maintenance shop off")
        self.assertEqual({self.get(f"https://{HOST}/") for _ in range(6)}, {"up 200"})
        self.assertEqual(self.app("shop")["request"], before, "nothing is deployed")

    def request_logs(self) -> None:
        self.get(f"https://{HOST}/missing?token=hunter2", "-b", "session=hunter2", "-A", "hunter2")
        (missing,) = self.requests("-grep=^404 ")
        self.assertRegex(missing["task"], r"^web\.\d$")
        self.assertEqual([missing["request"][key] for key in ("method", "host", "path")], ["GET", HOST, "/missing"])
        self.assertEqual(self.requests("-grep=^404 ", f"-until={missing['time']}"), [])
        self.assertEqual(
            [each["request"]["reason"] for each in self.requests("-grep=/any", "-tail=4")], ["maintenance"] * 4
        )
        for worker in self.swarm.nodes("worker"):
            self.assertNotIn("hunter2", self.swarm.docker(worker, "logs", "terrace-proxy"))
        address = self.swarm.nodes("worker")["worker-1"]["address"]
        asked = "curl", "-sm5", "-o/dev/null", "-w%{http_code}", f"http://{address}:9978/requests?ticket=guessed"
        self.assertEqual(self.swarm.run("exec", "-node=worker-2", *asked), "403")

    def top(self) -> None:
        def measured() -> Any:
            top = self.document("apps", "top", "shop")
            return ["millicores" in each.get("load", {}) for each in top["tasks"]] == [True, True] and top

        top = until("the tasks are measured", measured)
        workers = {each["id"] for each in self.swarm.nodes("worker").values()}
        self.assertEqual({each["task"][:4] for each in top["tasks"]}, {"web."})
        self.assertLessEqual({each["node"] for each in top["tasks"]}, workers)
        self.assertTrue(all(0 < each["load"]["memory"] < 64 << 20 for each in top["tasks"]), top)
        self.assertEqual([each["role"] for each in top["nodes"] if each["load"]["disks"]], ["etcd", "worker", "worker"])

    def history(self) -> None:
        self.terrace("apps", "scale", "shop", "web=0")
        until("it is down", lambda: self.get(f"https://{HOST}/none").endswith(" 503"))
        self.assertIn("no healthy task", self.requests("-tail=1")[0]["request"]["reason"])
        entries = self.document("apps", "history", "shop")["entries"]
        self.assertEqual(
            [(each["action"], each["outcome"]) for each in entries if each["action"] != "move"],
            [(each, "succeeded") for each in ("deploy", "restart", *["maintenance"] * 3, "scale")],
        )
        self.assertEqual(entries[0]["images"], ["shop:1"])
        self.assertTrue(entries[0]["identity"].startswith("arn:aws:"))

    def events(self) -> None:
        self.swarm.run("kill", "worker-2")
        self.set_value("https_idle_timeout", "61")
        self.terrace("apply", "-auto-approve", "-only", "https")

        def kinds() -> set[str]:
            return {each["kind"] for each in json.loads(self.terrace("events", "-json"))["events"]}

        until("the reboot is an event", lambda: "reboot" in kinds(), 120)
        self.assertLessEqual({"apply", "node", "deploy", "restart"}, kinds())

    def test_restart_maintenance_requests_top_and_history(self) -> None:
        self.begin_with_shop(2)
        for part in self.deploy_while_an_agent_hangs, self.restart, self.maintenance, self.request_logs, self.top:
            began = time.monotonic()
            part()
            lab.note(part.__name__.replace("_", " "), None, time.monotonic() - began)
        print(self.terrace("apps", "top"), self.terrace("apps", "logs", "shop", "-requests", "-tail=9"), flush=True)
        self.history()
        self.events()
        print(self.terrace("apps", "history", "shop"), self.terrace("events"), flush=True)


if __name__ == "__main__":
    lab.main()
