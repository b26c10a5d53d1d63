"""Applications keep their data and their versions, on real Docker Engines. ./terrace-dev lab-test runs these cases."""

import json
import pathlib
import tempfile
import time
from typing import Any

import lab
import swarm
from polling import until
from swarm_apps import AppsCase

# ada's passwords.
HASHES = {
    "lovelace": "$2a$04$JAcZ/PyuK5rEBI/PJoCEweWBcxWMV4iEw54HLNTvtm0SIZJM5tnkm",
    "babbage": "$2a$04$JAcZ/PyuK5rEBI/PJoCEweI8I573U3V4QcEX2rTm.4V5izpLHJfXm",
}
PLAIN = {"stop_signal": "SIGKILL", "deploy": {"endpoint_mode": "dnsrr"}}
# Notes each start in its volume.
DATABASE = PLAIN | {"image": "box:1", "command": ["sh", "-c", "echo start >>/data/starts; sleep 9999"]}


def with_deploy(service: dict[str, Any], **deploy: Any) -> dict[str, Any]:
    return service | {"deploy": service["deploy"] | deploy}


class DataCase(AppsCase):
    def begin_with_image(self, *options: str) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        image = swarm.save_image(self.folder / "box.tar", "box:1", ["sh", "sleep", "cat", "mkdir"], {})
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


class KeepingData(DataCase):
    def test_a_database_stays_with_its_volume_until_its_node_is_terminated(self) -> None:
        self.begin_with_image("-workers=2")
        database = DATABASE | {"volumes": ["data:/data"]}
        self.assertIn("is lost with its node", self.deploy("shop", {"db": database}, volumes={"data": {}}))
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

        self.assertIn(f"{instance} has shop_data", self.terrace("roll", "-auto-approve", "-all", "worker", expect=1))
        self.swarm.run("replace", home)
        until("it runs elsewhere", lambda: set(self.containers("shop_postgres")) - {home}, 240)
        self.assertEqual(self.read("shop_postgres", "/data/starts"), "start\n")
        until("status says so", lambda: "app_volume_empty" in self.terrace("status", "-json", expect=None), 60)
        self.assertIn("without the data that it had", self.terrace("apps", "scale", "shop", "postgres=1"))
        self.assertNotIn("app_volume_empty", self.terrace("status", "-json", expect=None))

    def test_a_new_swarm_gets_its_volumes_and_its_shared_network_again(self) -> None:
        self.begin_with_image("-workers=2")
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

    def test_neither_rebalancing_nor_the_automatic_size_takes_a_volume(self) -> None:
        self.begin_with_image("-workers=1")
        small = {"resources": {"reservations": {"memory": "64M"}}, "replicas": 2}
        stop_first = {"update_config": {"order": "stop-first"}}
        database = with_deploy(DATABASE | {"volumes": ["data:/data"]}, **small, **stop_first)
        web = with_deploy(DATABASE | {"tmpfs": ["/data"]}, **small, **stop_first)
        self.deploy("shop", {"db": database, "web": web}, volumes={"data": {}})
        before = self.containers("shop_db")
        self.set_value("worker_size", "{ min = 1, desired = 3, max = 3 }")
        self.terrace("up", "-auto-approve", "-only", "worker")
        until("web is rebalanced", lambda: len(self.containers("shop_web")) == 2, 300)
        self.assertEqual(self.spec("shop_web", ".Spec.UpdateConfig.Order"), "stop-first")
        self.assertEqual(self.containers("shop_db"), before)

        # The database's node has the fewest tasks, and the others have room for them.
        self.deploy("shop", {"db": database, "web": with_deploy(web, replicas=12)}, volumes={"data": {}})
        self.terrace("apps", "scale", "shop", "db=1")
        before = self.containers("shop_db")
        self.set_value("worker_size", "{ min = 1, desired = 1, max = 3, automatic = true }")
        self.terrace("up", "-auto-approve", "-only", "worker")
        began = time.monotonic()
        until("the group shrinks", lambda: len(self.swarm.nodes("worker")) == 2, 1000)
        lab.note("the automatic size terminates a worker without volumes", None, time.monotonic() - began)
        self.assertEqual(self.containers("shop_db"), before)


class KeepingVersions(DataCase):
    def start_registries(self) -> None:
        """Each node gets a registry at 127.0.0.1:5000, where Docker needs no TLS. They share their storage."""
        self.set_password("lovelace")
        settings = {
            "version": "0.1",
            "storage": {"filesystem": {"rootdirectory": str(self.folder / "registry")}},
            "http": {"addr": "127.0.0.1:5000"},
            "auth": {"htpasswd": {"realm": "lab", "path": str(self.folder / "htpasswd")}},
        }
        (self.folder / "registry.yml").write_text(json.dumps(settings))
        for node in self.swarm.all_nodes():
            self.swarm.start_asking(
                f"registry-{node}",
                f"-node={node}",
                "sh",
                "-c",
                f"exec docker-registry serve {self.folder}/registry.yml >/dev/null 2>&1",
            )
        for node in self.swarm.all_nodes():
            self.swarm.run(
                "exec", f"-node={node}", "curl", "-s", "--retry", "10", "--retry-all-errors", "127.0.0.1:5000/v2/"
            )

    def set_password(self, password: str) -> None:
        (self.folder / "htpasswd").write_text(f"ada:{HASHES[password]}\n")
        self.password = password

    def with_input(self, text: str, *command: str) -> None:
        self.swarm.run("exec", "-node=etcd-1", "sh", "-c", 'printf %s "$0" | "$@"', text, *command)

    def push(self, start: str) -> None:
        """Pushes an image with this script as shop:stable."""
        name, config = "127.0.0.1:5000/shop:stable", f"--config={self.folder}/docker"
        image = swarm.save_image(self.folder / "shop.tar", name, ["sh", "sleep", "cat"], {"start": start.encode()})
        self.swarm.docker("etcd-1", "load", f"--input={image}")
        self.with_input(self.password, "docker", config, "login", "-u", "ada", "--password-stdin", "127.0.0.1:5000")
        self.swarm.docker("etcd-1", config, "push", name)

    def test_a_version_keeps_its_image_its_secret_and_a_working_login(self) -> None:
        self.begin_with_image("-workers=2")
        self.start_registries()
        self.with_input(self.password, lab.TERRACE, "apps", "login", "127.0.0.1:5000", "ada")
        good = 'test "$(cat /run/secrets/word)" != wrong && sleep 9999 # '
        self.push(good + "first")
        web = PLAIN | {"image": "127.0.0.1:5000/shop:stable", "command": ["sh", "/start"], "secrets": ["word"]}
        secrets = {"word": {"file": "word.txt"}}
        word = self.cluster / self.write_app("shop", {}) / "word.txt"
        word.write_text("right")
        self.deploy("shop", {"web": web}, secrets=secrets)
        first, tasks = self.app("shop")["version"], self.containers("shop_web")

        # The tag moves, and the registry's password changes. The second task has to pull.
        self.push("exit 1")
        self.set_password("babbage")
        login = self.spec("shop_web", ".Spec.Labels")
        self.with_input(self.password, lab.TERRACE, "apps", "login", "127.0.0.1:5000", "ada")
        until("the service has the login", lambda: self.spec("shop_web", ".Spec.Labels") != login, 60)
        self.assertEqual(self.containers("shop_web"), tasks)
        (home,) = tasks
        self.swarm.run("kill", "-stay", home)
        self.assertEqual(self.read("shop_web", "/start"), good + "first")
        self.terrace("apps", "scale", "shop", "web=2")
        self.assertEqual(self.read("shop_web", "/start"), good + "first")
        self.terrace("apps", "scale", "shop", "web=file")

        # The same files with the broken image, and the good image with a wrong secret.
        self.assertIn(f"back at version {first}", self.deploy("shop", {"web": web}, expect=1, secrets=secrets))
        self.push(good + "second")
        word.write_text("wrong")
        self.assertIn(f"back at version {first}", self.deploy("shop", {"web": web}, expect=1, secrets=secrets))
        self.assertEqual(self.read("shop_web", "/run/secrets/word"), "right")
        word.write_text("new")
        self.deploy("shop", {"web": web}, secrets=secrets)
        self.assertEqual(self.read("shop_web", "/start"), good + "second")
        self.terrace("apps", "rollback", "shop", first)
        self.assertEqual(self.read("shop_web", "/start"), good + "first")
        self.assertEqual(self.read("shop_web", "/run/secrets/word"), "right")

    def test_old_services_go_last_and_running_is_true(self) -> None:
        self.begin_with_image("-workers=1")
        web = DATABASE | {"tmpfs": ["/data"]}
        self.deploy("shop", {"web": web})
        before = self.containers("shop_web")
        job = with_deploy(web, mode="replicated-job", restart_policy={"condition": "none"})
        said = self.deploy("shop", {"site": web, "job": job | {"command": ["sh", "-c", "exit 3"]}}, expect=1)
        self.assertIn("non-zero exit (3)", said)
        self.assertEqual(self.containers("shop_web"), before)
        said = self.deploy("shop", {"site": web, "job": job | {"command": ["sleep", "8"]}})
        self.assertIn("job is done", said)
        until("web is removed", lambda: not self.containers("shop_web"), 60)

        # A renamed service takes over the port of its predecessor.
        for mode, names in ("host", "ab"), ("ingress", "cd"):
            published = {"ports": [{"target": 80, "published": 8080, "mode": mode}], "deploy": {}}
            for name in names:
                self.deploy("blog", {name: web | published})
        self.assertIn(
            "can't be changed", self.deploy("shop", {"site": web}, 1, networks={"default": {"internal": True}})
        )

        nowhere = with_deploy(web, mode="global", placement={"constraints": ["node.labels.role == admiral"]})
        folder = self.write_app("agents", {"services": {"agent": nowhere}})
        self.assertIn("no node meets", self.terrace("apps", "deploy", "-timeout=20s", folder, expect=2))

        self.deploy("once", {"web": web | {"restart": "no"}})
        self.swarm.run("reboot", "worker-1")
        until("it says why", lambda: "starts no other" in self.terrace("apps", "status", "once"), 240)
        self.swarm.until_joined(1)
        self.deploy("once", {"web": web | {"restart": "no"}})


if __name__ == "__main__":
    lab.main()
