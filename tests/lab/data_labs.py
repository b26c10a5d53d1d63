"""Applications keep their data, on real Docker Engines. ./terrace-dev lab-test runs these cases."""

import functools
import pathlib
import tempfile
import time
from typing import Any

import lab
import lab_disks
import swarm
from polling import until
from swarm_apps import AppsCase

# Without a monitor, a deploy would watch it for 20 seconds.
PLAIN = {"stop_signal": "SIGKILL", "deploy": {"endpoint_mode": "dnsrr", "update_config": {"monitor": "5s"}}}
# Notes each start in its volume.
DATABASE = PLAIN | {"image": "box:1", "command": ["sh", "-c", "echo start >>/data/starts; sleep 9999"]}


def with_deploy(service: dict[str, Any], **deploy: Any) -> dict[str, Any]:
    return service | {"deploy": service["deploy"] | deploy}


class DataCase(AppsCase):
    def begin_with_image(self, *options: str) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        programs = ["sh", "sleep", "cat", "mkdir", "httpd", "timeout", "wget"]
        image = swarm.save_image(self.folder / "box.tar", "box:1", programs, {})
        self.begin("-size=1", f"-preload={image}", *options)

    def deploy(self, name: str, services: dict[str, Any], expect: int = 0, **parts: Any) -> str:
        return self.terrace("apps", "deploy", self.write_app(name, {"services": services, **parts}), expect=expect)

    def containers(self, service: str) -> dict[str, list[str]]:
        """Returns the running containers of a service on each healthy worker that has any."""
        workers = [name for name, each in self.swarm.nodes("worker").items() if each["state"] == "well"]
        found = {name: self.swarm.docker(name, "ps", "-qf", f"name={service}").split() for name in workers}
        return {name: ids for name, ids in found.items() if ids}

    def read(self, service: str, path: str) -> str:
        ((worker, ids),) = until(f"{service} runs", lambda: self.containers(service), 180).items()
        return self.swarm.docker(worker, "exec", ids[0], "cat", path)

    def spec(self, service: str, template: str) -> str:
        return self.swarm.docker("etcd-1", "service", "inspect", f"--format={{{{{template}}}}}", service).strip()

    def until_held(self, service: str) -> None:
        until("it is held", lambda: "instance" in self.spec(service, ".Spec.TaskTemplate.Placement"), 60)


class ForgottenTask(DataCase):
    def test_a_task_starts_although_its_service_has_changed_while_it_waited(self) -> None:
        self.begin_with_image("-workers=1")
        manager = functools.partial(self.swarm.docker, "etcd-1")
        node = manager("node", "ls", "--quiet", "--filter=role=worker").strip()
        manager("node", "update", "--label-add=fits=yes", node)
        web = with_deploy(DATABASE | {"tmpfs": ["/data"]}, placement={"constraints": ["node.labels.fits == yes"]})
        self.deploy("shop", {"web": web})
        manager("node", "update", "--label-add=fits=no", node)
        states = "service", "ps", "--format={{.DesiredState}} {{.CurrentState}}", "shop_web"
        until("the task waits", lambda: "Running Pending" in manager(*states))
        manager("service", "update", "--detach", "--label-add=changed=yes", "shop_web")
        # The scheduler fails to place both tasks in one pass.
        manager("service", "create", "--detach", "--name=other", "--constraint=node.labels.fits==yes", "box:1", "sh")
        until("it has tried again", lambda: "no suitable node" in manager("service", "ps", "--no-trunc", "other"))
        manager("node", "update", "--label-add=fits=yes", node)
        until("the service runs", lambda: self.containers("shop_web"), 90, lambda: manager("service", "ps", "shop_web"))


class KeepingData(DataCase):
    def test_volumes_outlast_changes_of_the_workers_and_of_the_swarm(self) -> None:
        self.begin_with_image("-workers=1")
        self.neither_rebalancing_nor_the_automatic_size_takes_a_volume()
        self.keep_two_idle_workers()
        self.a_database_stays_with_its_volume_until_its_disk_is_lost()
        self.swarm.until_joined(1)
        self.a_new_swarm_gets_its_volumes_and_its_shared_network_again()

    def neither_rebalancing_nor_the_automatic_size_takes_a_volume(self) -> None:
        small = {"resources": {"reservations": {"memory": "64M"}}, "replicas": 2}
        stop_first = {"update_config": {"order": "stop-first", "monitor": "5s"}}
        database = with_deploy(DATABASE | {"volumes": ["data:/data"]}, **small, **stop_first)
        database = with_deploy(database, labels={"terrace.colocate": "false"})
        web = with_deploy(DATABASE | {"tmpfs": ["/data"]}, **small, **stop_first)
        self.deploy("wiki", {"db": database, "web": web}, volumes={"data": {}})
        before = self.containers("wiki_db")
        self.set_value("worker_size", "{ min = 1, desired = 3, max = 3 }")
        self.terrace("up", "-auto-approve", "-only", "worker")
        until("web is rebalanced", lambda: len(self.containers("wiki_web")) == 2, 300)
        self.assertEqual(self.spec("wiki_web", ".Spec.UpdateConfig.Order"), "stop-first")
        self.assertEqual(self.containers("wiki_db"), before)

        # The database's node has the fewest tasks, and the others have room for them.
        self.deploy("wiki", {"db": database, "web": with_deploy(web, replicas=12)}, volumes={"data": {}})
        self.terrace("apps", "scale", "wiki", "db=1")
        before = self.containers("wiki_db")
        self.set_value("worker_size", "{ min = 1, desired = 1, max = 3, automatic = true }")
        self.terrace("up", "-auto-approve", "-only", "worker")
        began = time.monotonic()
        until("the group shrinks", lambda: len(self.swarm.nodes("worker")) == 2, 1000)
        lab.note("the automatic size terminates a worker without volumes", None, time.monotonic() - began)
        self.assertEqual(self.containers("wiki_db"), before)

    def keep_two_idle_workers(self) -> None:
        self.set_value("worker_size", "{ min = 1, desired = 2, max = 3 }")
        self.terrace("up", "-auto-approve", "-only", "worker")
        self.terrace("apps", "remove", "-auto-approve", "wiki")
        self.swarm.until_joined(1)

    def a_database_stays_with_its_volume_until_its_disk_is_lost(self) -> None:
        database = DATABASE | {"volumes": ["data:/data"]}
        said = self.deploy("shop", {"db": database}, volumes={"data": {}})
        self.assertIn("waits while no node has that disk", " ".join(said.split()))
        first = self.containers("shop_db")
        (home,) = first
        instance = self.swarm.nodes("worker")[home]["id"]
        self.until_held("shop_db")
        self.terrace("apps", "scale", "shop", "db=1")
        self.assertEqual(self.containers("shop_db"), first, "neither the hold nor a scale restarts it")

        self.deploy("shop", {"postgres": database}, volumes={"data": {}})
        self.assertEqual(self.read("shop_postgres", "/data/starts"), "start\n" * 2)
        self.assertEqual(self.containers("shop_db"), {})

        self.swarm.run("kill", "-stay", home)
        until("it waits", lambda: f"waiting for the node {instance}" in self.terrace("apps", "status", "shop"), 180)
        self.assertEqual(self.containers("shop_postgres"), {})
        self.swarm.run("boot", home)
        self.assertEqual(self.read("shop_postgres", "/data/starts"), "start\n" * 3)

        self.assertIn(f"{instance} has shop_data", self.terrace("roll", "-dry-run", "-all", "worker"))
        lab_disks.lose(self.swarm, home)
        until("status says so", lambda: "app_volume_lost" in self.terrace("status", "-json", expect=None), 120)
        self.swarm.until_joined(1)
        self.assertEqual(self.containers("shop_postgres"), {}, "it never starts empty by itself")
        self.terrace("apps", "volumes", "create", "shop", "shop_data")
        self.assertEqual(self.read("shop_postgres", "/data/starts"), "start\n")
        self.assertNotIn("app_volume_lost", self.terrace("status", "-json", expect=None))

    def a_new_swarm_gets_its_volumes_and_its_shared_network_again(self) -> None:
        self.deploy(
            "proxy",
            {"proxy": DATABASE | {"networks": ["edge"], "tmpfs": ["/data"]}},
            networks={"edge": {"name": "edge"}},
        )
        database = DATABASE | {"volumes": ["data:/data"], "networks": ["edge"]}
        self.deploy("blog", {"db": database}, volumes={"data": {}}, networks={"edge": {"external": True}})
        self.until_held("blog_db")
        before, identity = self.containers("blog_db"), self.swarm.identity()
        self.swarm.run("exec", "-node=etcd-1", "docker", "swarm", "leave", "--force")
        until("it runs in a new swarm", lambda: self.containers("blog_db") not in ({}, before), 400)
        self.assertNotEqual(self.swarm.identity(), identity)
        self.assertEqual(self.read("blog_db", "/data/starts"), "start\n" * 2)


if __name__ == "__main__":
    lab.main()
