"""A version's settings reach its tasks, and it keeps its image, secret and login, on real Docker Engines."""

import json

import lab
import swarm
from data_labs import DATABASE, PLAIN, DataCase, with_deploy
from polling import until

# ada's passwords.
HASHES = {
    "lovelace": "$2a$04$JAcZ/PyuK5rEBI/PJoCEweWBcxWMV4iEw54HLNTvtm0SIZJM5tnkm",
    "babbage": "$2a$04$JAcZ/PyuK5rEBI/PJoCEweI8I573U3V4QcEX2rTm.4V5izpLHJfXm",
}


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

    def each_setting_reaches_the_task(self) -> None:
        """These are the Compose settings that Docker 20.10 or `docker stack deploy` lacks."""
        prepare = DATABASE | {"command": ["sh", "-c", "mkdir -p /data/part; echo inner >/data/part/a; sleep 9999"]}
        services = {"prepare": prepare | {"volumes": ["data:/data"]}}
        self.deploy("settings", services, volumes={"data": {}})
        services["web"] = PLAIN | {
            "image": "box:1",
            "command": ["sleep", "9999"],
            "security_opt": ["no-new-privileges:true", "seccomp=unconfined"],
            "group_add": [4711],
            "dns_opt": ["attempts:4"],
            "tmpfs": ["/scratch:mode=1750,exec"],
            "volumes": [
                {"type": "volume", "source": "data", "target": "/part", "volume": {"subpath": "part"}},
                {"type": "bind", "source": "/dev", "target": "/devices", "bind": {"recursive": "disabled"}},
            ],
        }
        said = self.deploy("settings", services, volumes={"data": {}})
        self.assertNotIn("does not support", " ".join(said.split()))
        status = self.read("settings_web", "/proc/1/status")
        for line in r"NoNewPrivs:\s+1", r"Seccomp:\s+0", r"Groups:.*\b4711\b":
            self.assertRegex(status, line)
        self.assertIn("attempts:4", self.read("settings_web", "/etc/resolv.conf"))
        mounts = self.read("settings_web", "/proc/mounts")
        self.assertRegex(mounts, r" /scratch tmpfs (?!.*noexec).*mode=1750")
        self.assertIn(" /devices ", mounts)
        self.assertNotIn(" /devices/", mounts)
        self.assertEqual(self.read("settings_web", "/part/a"), "inner\n")
        self.assertIn("does not accept ssh", self.terrace("apps", "exec", "settings", "web", "--", "true", expect=1))

    def old_services_go_last_and_running_is_true(self) -> None:
        web = DATABASE | {"tmpfs": ["/data"]}
        self.deploy("wiki", {"web": web})
        before = self.containers("wiki_web")
        job = with_deploy(web, mode="replicated-job", restart_policy={"condition": "none"})
        del job["deploy"]["update_config"]
        said = self.deploy("wiki", {"site": web, "job": job | {"command": ["sh", "-c", "exit 3"]}}, expect=1)
        self.assertIn("non-zero exit (3)", said)
        self.assertEqual(self.containers("wiki_web"), before)
        said = self.deploy("wiki", {"site": web, "job": job | {"command": ["sleep", "8"]}})
        self.assertIn("job is done", said)
        until("web is removed", lambda: not self.containers("wiki_web"), 60)

        # A renamed service takes over the port of its predecessor.
        for mode, names in ("host", "ab"), ("ingress", "cd"):
            published = {"ports": [{"target": 80, "published": 8080, "mode": mode}], "deploy": {}}
            for name in names:
                self.deploy("blog", {name: web | published})
        self.assertIn(
            "can't be changed", self.deploy("wiki", {"site": web}, 1, networks={"default": {"internal": True}})
        )

        nowhere = with_deploy(web, mode="global", placement={"constraints": ["node.labels.role == admiral"]})
        folder = self.write_app("agents", {"services": {"agent": nowhere}})
        self.assertIn("no node meets", self.terrace("apps", "deploy", "-timeout=20s", folder, expect=2))

        self.deploy("once", {"web": web | {"restart": "no"}})
        before = self.running_tasks("once_web")
        self.swarm.run("reboot", "worker-1")
        until("a new task runs, without a deploy", lambda: self.running_tasks("once_web") - before, 240)
        self.swarm.until_joined(1)

    def running_tasks(self, service: str) -> set[str]:
        tasks = self.swarm.docker("etcd-1", "service", "ps", "--format={{.ID}} {{.CurrentState}}", service)
        return {each.split()[0] for each in tasks.splitlines() if " Running" in each}

    def a_version_keeps_its_image_its_secret_and_a_working_login(self) -> None:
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

    def test_settings_services_and_versions(self) -> None:
        self.begin_with_image("-workers=1")
        for part in self.each_setting_reaches_the_task, self.old_services_go_last_and_running_is_true:
            with self.subTest(part.__name__):
                part()
        self.set_value("worker_size", "{ min = 1, desired = 2, max = 2 }")
        self.terrace("up", "-auto-approve", "-only", "worker")
        self.swarm.until("the second worker is there", lambda status: len(status["nodes"]) == 3)
        self.swarm.until_joined(1)
        self.a_version_keeps_its_image_its_secret_and_a_working_login()


if __name__ == "__main__":
    lab.main()
