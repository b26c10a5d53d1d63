"""Deploys of a project whose files say nothing about deploys. bench/waits.py measures them next to Compose."""

import contextlib
import json
import time

import lab
import ordinary_site
from ordinary_site import CHECK, Requests, Service, site, worker

HOSTS = "slow", "store", "own"


def services(version: int, start: str = "/busybox sleep 15") -> dict[str, Service]:
    return {
        "slow": site("slow", version, start),
        "store": site("store", version, "/busybox sleep 3") | {"volumes": ["store:/store"], "healthcheck": CHECK},
        "own": site("own", version, target="checked") | {"volumes": ["own:/own"]},
        "worker": worker(1, 8) | {"depends_on": ["slow"]},
    }


class OrdinaryFiles(lab.LabCase):
    def terrace(self, *words: str, expect: int = 0) -> str:
        return ordinary_site.run(self.swarm, "terrace", "apps", *words, expect=expect)

    def deploy(self, wanted: dict[str, Service], expect: int = 0) -> str:
        return self.terrace("deploy", ordinary_site.write(self.folder, wanted), expect=expect)

    def deploy_without_loss(self, wanted: dict[str, Service], expect: int = 0) -> tuple[str, dict[str, Requests]]:
        with contextlib.ExitStack() as stack:
            urls = {name: f"https://{name}.lab.localhost/" for name in HOSTS}
            counts = {name: stack.enter_context(ordinary_site.counted(self.swarm, url)) for name, url in urls.items()}
            output = self.deploy(wanted, expect)
        for name, requests in counts.items():
            print(f"{name}: {requests}", flush=True)
            self.assertEqual(requests.failed, [], f"{name}\n{self.swarm.logs()}")
            self.assertGreater(requests.count, 0)
        return output, counts

    def inspect(self, name: str) -> Service:
        (service,) = json.loads(self.swarm.docker("etcd-1", "service", "inspect", f"site_{name}"))
        return dict(service["Spec"]["TaskTemplate"]["ContainerSpec"])

    def test_no_request_fails(self) -> None:
        self.swarm, self.folder = self.enterContext(ordinary_site.small_lab())
        self.deploy(services(1, ":"))
        output, counts = self.deploy_without_loss(services(2))
        self.assertIn("slow: nothing listens on 0.0.0.0:8080", output)
        self.assertGreater(counts["store"].longest, 3, "its requests were held")
        self.assertNotIn("Test", self.inspect("own")["Healthcheck"], "its image has the check")
        self.assertEqual(self.inspect("store")["Healthcheck"]["Test"], CHECK["test"])
        self.assertEqual(self.inspect("store")["Sysctls"]["net.ipv4.tcp_syncookies"], "0")
        self.assertIn("it runs", self.terrace("run", "site", "slow", "--", "/busybox", "echo", "it runs"))
        piped = "echo it reads | terrace apps run -stdin site slow -- /busybox cat"
        self.assertIn("it reads", ordinary_site.run(self.swarm, "sh", "-c", piped))
        self.assertNotIn("input", self.terrace("volumes"), "no roll may take it for data")
        self.a_crash_is_rolled_back_at_once()
        self.a_renamed_service_keeps_its_requests()
        self.a_scale_waits_for_a_job_and_then_nothing_is_held()
        self.a_removal_leaves_nothing_in_the_way()

    def a_crash_is_rolled_back_at_once(self) -> None:
        crashing = services(2, "/busybox sleep 3; exit 3")
        crashing["worker"] = worker(2, 8) | {"depends_on": ["slow"]}
        output, _ = self.deploy_without_loss(crashing, expect=1)
        self.assertIn("slow: exit code 3", output.replace("task: non-zero exit (3)", "exit code 3"))
        tasks = self.swarm.docker("etcd-1", "service", "ps", "--format={{.Error}}", "site_slow")
        # Docker starts the next one after 5 seconds, and it runs for 3. So a third crash comes after 16.
        self.assertIn(tasks.count("non-zero exit"), (1, 2), tasks)

    def a_renamed_service_keeps_its_requests(self) -> None:
        renamed = services(2)
        renamed["successor"] = renamed.pop("own")
        _, counts = self.deploy_without_loss(renamed)
        self.assertGreater(counts["own"].longest, 1, "its requests were held")
        self.assertEqual(self.swarm.docker("worker-1", "ps", "--quiet", "--filter=name=site_own"), "")

    def a_scale_waits_for_a_job_and_then_nothing_is_held(self) -> None:
        output = self.terrace("scale", "site", "worker=0", "store=0")
        self.assertRegex(output, r"Waiting for worker\.1 on i-\w+ to stop, for up to 20m")
        self.assertEqual(self.swarm.docker("worker-1", "ps", "--quiet", "--filter=name=site_worker"), "")
        began = time.monotonic()
        status = ordinary_site.run(self.swarm, "curl", "-so/dev/null", "-w%{http_code}", "https://store.lab.localhost/")
        self.assertEqual(status, "503")
        self.assertLess(time.monotonic() - began, 20, "a held request fails after 30 seconds")

    def a_removal_leaves_nothing_in_the_way(self) -> None:
        self.terrace("remove", "-auto-approve", "site")
        self.assertEqual(self.swarm.docker("worker-1", "ps", "--quiet", "--filter=name=site_"), "")
        self.assertEqual(self.swarm.docker("worker-1", "network", "ls", "--quiet", "--filter=name=site_"), "")
        self.deploy({"slow": site("slow", 3)})
        self.assertEqual(ordinary_site.run(self.swarm, "curl", "-sm30", "https://slow.lab.localhost/"), "up")


if __name__ == "__main__":
    lab.main()
