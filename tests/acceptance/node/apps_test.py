"""`terrace apps` and the applications controller, on a node with real etcd and a mock Docker Engine."""

import base64
import json
import os
import re
import signal
import subprocess
import tempfile
import unittest

import apps_engine
import cluster
import nodes
import world
from polling import until

PASSWORD = "the-very-secret-password"

SHOP = """
services:
  web:
    image: ${IMAGE}
    ports: ["8080:80"]
    environment: {REGION: "${TERRACE_REGION}", COST: "5$$"}
    configs: [{source: page, target: /page}]
    secrets: [password, token]
    deploy: {replicas: 2, update_config: {order: start-first}}
  job:
    image: job:1
configs:
  page: {file: ./page.html}
secrets:
  password: {file: ./password.txt}
  token: {external: true}
"""


class AppsCase(unittest.TestCase):
    has_worker_group = False

    @classmethod
    def setUpClass(cls):
        cls.moto = world.Moto()
        cls.addClassCleanup(cls.moto.close)
        cls.folder = tempfile.TemporaryDirectory(prefix="apps-")
        cls.addClassCleanup(cls.folder.cleanup)
        cls.account = nodes.Account(cls.moto)
        cls.account.make_group("etcd", 1)
        if cls.has_worker_group:
            cls.account.make_group("worker", 1)
        ((instance, address),) = cls.account.instances("etcd").items()
        cls.node = nodes.Node(cls.account, "etcd", instance, address, cls.folder.name, containers="10.240.0.0/13")
        cls.addClassCleanup(cls.node.close)
        cls.engine = apps_engine.Engine(cls.node.root, address)
        cls.addClassCleanup(cls.engine.close)
        cls.cluster = cluster.Cluster(cls.moto.endpoint)
        cls.addClassCleanup(cls.cluster.close)
        cls.node.start(path=f"{cls.engine.path}:{os.environ['PATH']}")

    def until_published(self):
        """Waits for the controller's first status. Only rejected commands work without it."""
        until("the swarm leader publishes", lambda: self.account.object("etcd/apps/status.json"), 90)

    def name_worker(self) -> None:
        """Gives the mock's worker the instance of the worker group, so that volumes can be placed on it."""
        self.until_published()
        (instance,) = self.account.instances("worker")
        with self.engine.lock:
            self.engine.nodes[-1]["Spec"]["Labels"].update(instance=instance, role="worker")

    def app(self, name, compose, **files):
        """Writes a folder with a Compose file and other files, and returns its path."""
        folder = self.cluster.directory / "mine" / name
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "compose.yaml").write_text(compose)
        for path, text in files.items():
            (folder / path.replace("__", ".")).write_text(text)
        return folder.relative_to(self.cluster.directory)

    def apps(self, *words, code=0, **more):
        """Runs `terrace apps WORDS...`, checks its exit code, and returns its output."""
        terrace = self.cluster.terrace
        try:
            run = subprocess.run(
                [terrace.program, "apps", *map(str, words)],
                cwd=terrace.directory,
                env=terrace.environment,
                text=True,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                timeout=60,
                check=False,
                **{"input": "", **more},
            )
        except subprocess.TimeoutExpired as late:
            self.fail(f"{words} did not end\n{late.output}\n{self.node.said()[-3000:]}")
        self.assertEqual(run.returncode, code, f"{words}\n{run.stdout}\n{self.node.said()[-3000:]}")
        return run.stdout

    def fails(self, code, *words, **more):
        return self.apps(*words, code=code, **more)

    def interrupt(self, command):
        """Presses Ctrl-C. Returns the exit code and the remaining output."""
        command.send_signal(signal.SIGINT)
        out, _ = command.communicate(timeout=60)
        return command.returncode, out

    def state(self, name):
        applications = json.loads(self.apps("-json"))["applications"]
        return next((each for each in applications if each["name"] == name), None)

    def secret_in_use(self, app, key):
        name = self.engine.stacks[app]["secrets"][key]["name"]
        specs = [each["Spec"] for each in list(self.engine.objects["secrets"].values())]
        return next(base64.b64decode(each["Data"]).decode() for each in specs if each["Name"] == name)


class Order(AppsCase):
    def tasks(self, service):
        with self.engine.lock:
            (own,) = [each["ID"] for each in self.engine.services.values() if each["Spec"]["Name"] == service]
            return [each["ID"] for each in self.engine.tasks if each["ServiceID"] == own]

    def test_only_changed_services_are_touched_each_after_its_dependency(self):
        self.until_published()
        compose = """services:
          db: {image: "db:1"}
          web: {image: "web:%d", depends_on: [db]}
          proxy: {image: "proxy:%d", depends_on: [web], deploy: {update_config: {order: start-first}}}
        """
        self.engine.digests.update({"db:1": "good", "web:1": "good", "web:2": "good", "proxy:1": "good"})
        self.engine.digests["proxy:2"] = "broken"
        self.apps("deploy", self.app("shop", compose % (1, 1)))
        database, submit, steps = self.tasks("shop_db"), self.engine.deploy, []

        def record(name, document):
            steps.append(sorted(each["image"] for each in document["services"].values()))
            return submit(name, document)

        self.engine.deploy = record
        del self.engine.digests["db:1"]
        self.fails(1, "deploy", self.app("shop", compose % (2, 2)))
        forward = [["db:1@good", "web:2@good"], ["proxy:2@broken"]]
        back = [["db:1@good", "web:1@good"], ["proxy:1@good"]]
        self.assertEqual(steps, forward + back)
        self.assertEqual(self.tasks("shop_db"), database)


class History(AppsCase):
    def entries(self):
        return json.loads(self.apps("history", "-json", "blog"))["entries"]

    def tasks(self):
        return {each["ID"] for each in self.engine.tasks if each["DesiredState"] == "running"}

    def test_each_change_has_its_sender_and_outcome(self):
        self.until_published()
        compose = """services:
          web: {image: '%s', deploy: {update_config: {order: start-first}}}
          tick: {image: t, deploy: {labels: {terrace.schedule: '@yearly'}}}
        """
        folder = self.app("blog", compose % "a:1")
        git = ["git", "-C", self.cluster.directory / folder, "-c", "user.name=a", "-c", "user.email=a@example.com"]
        for words in ["init", "-q"], ["add", "."], ["commit", "-qm", "first"]:
            subprocess.run([*git, *words], check=True)
        commit = subprocess.check_output([*git, "rev-parse", "HEAD"], text=True)[:12]
        self.apps("deploy", folder)
        self.cluster.terrace.environment["CI_JOB_URL"] = "https://ci.example.com/\x1b[2J7"
        self.fails(1, "deploy", self.app("blog", compose % "broken:2"))
        self.apps("deploy", self.app("blog", compose % "a:3"))
        before = self.tasks()
        self.apps("restart", "blog")
        restarted = self.tasks()
        self.assertTrue(restarted and not restarted & before)
        self.apps("scale", "blog", "web=2")
        self.assertLess(restarted, self.tasks(), "a later change does not restart it again")
        self.apps("rollback", "blog", "v1")
        entries = self.entries()
        self.assertEqual(
            [(each["entry"], each["action"], each["outcome"]) for each in entries],
            [
                (f"v{number}", action, "rolled back" if number == 2 else "succeeded")
                for number, action in enumerate(("deploy", "deploy", "deploy", "restart", "scale", "rollback"), 1)
            ],
        )
        self.assertEqual([each["commit"] for each in entries[:2]], [commit, f"{commit}-dirty"])
        self.assertEqual([entries[index]["images"][0] for index in (0, 1, 5)], ["a:1", "broken:2", "a:1"])
        self.assertIn(f"::{world.ACCOUNT}:", entries[0]["identity"])
        self.assertIn("ci.example.com", entries[1]["ci_run"])
        self.assertNotIn("\x1b", self.apps("history", "blog") + self.cluster.terrace("events"))

        self.assertEqual(self.apps("logs", "blog", "web", "-grep=absent"), "")
        self.assertRegex(self.apps("logs", "blog", "web", "-grep=(?i)HELLO", "-timestamps"), r"^[\dT:.-]+Z web")
        self.assertEqual(self.apps("logs", "blog", "web", "-until=2020-01-01T00:00:00Z"), "")
        page = self.cluster.directory / "page.html"
        for content in b"", b"x" * 20000, "<p>".encode("utf-16"):
            page.write_bytes(content)
            self.assertIn("maintenance page is", self.fails(1, "maintenance", "-page=page.html", "blog", "on"))
        for line in (
            *("restart blog tick", "restart blog none", "restart none", "rollback blog v99"),
            *("history none", "top none", "logs blog -follow -until=1m"),
            *("maintenance blog on", "maintenance blog maybe", "logs blog -grep=(", "logs blog -since=soon"),
        ):
            self.fails(1, *line.split())
        self.assertEqual(self.entries(), entries, "a refused command changes nothing")

        self.account.s3.put_object(Bucket=self.account.bucket, Key="etcd/apps/history.json", Body=b"{")
        self.assertIn("history.json", self.fails(1, "history", "blog"))
        self.cluster.terrace("events", expect=1)
        self.apps("scale", "blog", "web=1")
        self.account.s3.delete_object(Bucket=self.account.bucket, Key="etcd/apps/history.json")
        self.apps("remove", "-auto-approve", "blog")
        self.assertEqual([self.entries()[-1][key] for key in ("action", "outcome")], ["remove", "succeeded"])


class Failures(AppsCase):
    def test_a_secret_that_fails_is_taken_back(self):
        self.until_published()
        self.engine.digests["pinned:1"] = "good"
        for name, source in ("outside", "external: true"), ("inside", "file: ./key.txt"):
            with self.subTest(source):
                compose = f"services: {{web: {{image: pinned:1, secrets: [key]}}}}\nsecrets: {{key: {{{source}}}}}\n"
                self.apps("secret", "set", name, "key", input="good")
                self.apps("deploy", self.app(name, compose, key__txt="good"))
                request = self.state(name)["request"]
                self.apps("secret", "set", name, "unused", input="bad")
                self.assertEqual(self.state(name)["request"], request)
                self.assertIn("the new value of key", self.fails(1, "secret", "set", name, "key", input="bad"))
                self.assertEqual((self.secret_in_use(name, "key"), self.state(name)["state"]), ("good", "rolled back"))
                self.apps("scale", name, "web=2")
                self.assertEqual(self.secret_in_use(name, "key"), "good")
                done = json.loads(self.apps("secret", "set", "-json", name, "key", input="better"))
                self.assertEqual((self.secret_in_use(name, "key"), done.get("rejected_secrets")), ("better", None))

    def test_a_rollback_skips_versions_that_never_ran_and_a_removal_forgets_scales(self):
        self.until_published()
        compose = """services:
          web: {image: "%s", depends_on: {migrate: {condition: service_completed_successfully}}}
          migrate: {image: migrate, command: [exit, "%d"]}
        """

        def web():
            service = self.engine.stacks["blog"]["services"]["web"]
            return service["image"], service["deploy"].get("replicas")

        for image, migration, code in ("a", 0, 0), ("b", 1, 1), ("bad", 0, 1), ("c", 0, 0):
            self.apps("deploy", self.app("blog", compose % (image, migration)), code=code)
        versions = json.loads(self.apps("status", "-json", "blog"))["versions"]
        self.assertEqual([each["has_run"] for each in versions], [True, False, False, True])
        self.assertIn("web=file", self.apps("scale", "blog", "web=0"))
        self.apps("rollback", "blog")
        self.assertEqual(web(), ("a", 0))
        self.fails(1, "rollback", "blog")
        self.assertIn("the migration migrate failed", self.fails(1, "rollback", "blog", versions[2]["version"]))
        self.apps("deploy", self.app("blog", compose % ("d", 1)), code=1)
        self.apps("remove", "-auto-approve", "blog")
        self.apps("rollback", "blog")
        self.assertEqual(web(), ("c", None))


class Life(AppsCase):
    def test_the_life_of_an_application(self):
        self.until_published()
        folder = self.app("shop", SHOP, page__html="<h1>1</h1>", password__txt=PASSWORD, __env="IMAGE=nginx:1\n")
        self.assertIn("terrace apps secret set shop token", self.fails(1, "deploy", folder))
        self.apps("secret", "set", "shop", "token", input="first\n")
        self.apps("login", "docker.io", "ada", input=PASSWORD + "\n")
        self.engine.digests["nginx:1"] = "good"
        out = self.apps("deploy", folder)
        self.assertIn("web is running, 2 of 2 tasks", out)
        stack = self.engine.stacks["shop"]
        web = stack["services"]["web"]
        self.assertEqual((web["image"], web["environment"]), ("nginx:1@good", {"REGION": world.REGION, "COST": "5$"}))
        self.assertEqual([each["text"] for each in stack["configs"].values()], ["<h1>1</h1>"])
        self.assertIn("https://index.docker.io/v1/", stack["logins"]["auths"])
        self.assertIn("not pinned to a digest of job:1", out)
        secrets = {
            each["Spec"]["Name"].split("_")[1]: each["Spec"]["Data"] for each in self.engine.objects["secrets"].values()
        }
        self.assertEqual(secrets, {"password": "dGhlLXZlcnktc2VjcmV0LXBhc3N3b3Jk", "token": "Zmlyc3Q="})

        # Secrets are only in SSM: not in the bucket, on the node's disk or in its log.
        for key in self.account.keys(""):
            content = self.account.s3.get_object(Bucket=self.account.bucket, Key=key)["Body"].read()
            self.assertNotIn(PASSWORD.encode(), content, key)
            self.assertNotIn(b"dGhlLXZlcnktc2VjcmV0", content, key)
        self.assertNotIn(PASSWORD, self.node.said())
        self.assertEqual(list((self.node.root / "run/terrace/apps").iterdir()), [])
        self.assertNotIn("first", self.apps("secret", "list", "shop"))

        # A changed secret is deployed at once. A bad version is rolled back as a whole.
        first = self.state("shop")["version"]
        self.apps("secret", "set", "shop", "token", input="second\n")
        self.assertEqual((self.secret_in_use("shop", "token"), self.state("shop")["state"]), ("second", "running"))
        self.engine.digests["nginx:1"] = "bad"
        self.app("shop", SHOP, page__html="<h1>2</h1>", password__txt="wrong")
        output = self.fails(1, "deploy", folder)
        self.assertIn("No such image: nginx:1@bad", output)
        self.assertEqual(self.engine.stacks["shop"]["services"]["web"]["image"], "nginx:1@good")
        self.assertEqual(self.engine.stacks["shop"]["secrets"]["password"], stack["secrets"]["password"])
        self.assertIn(f"shop is back at version {first}", output)
        self.assertEqual(self.engine.stacks["shop"]["configs"]["page"]["text"], "<h1>1</h1>")
        self.assertEqual((self.state("shop")["state"], self.state("shop")["version"]), ("rolled back", first))

        # Running services get a new login, also one that needs a parameter of its own.
        self.apps("login", "ghcr.io", "ada", input="a" * 1800)
        self.apps("login", "docker.io", "ada", input="b" * 1800)
        until("web has it", lambda: self.engine.logins.get("shop_web", {}).get("password") == "b" * 1800)

        # Scales survive deploys, and a rollback restores the previous version.
        self.apps("scale", "-detach", "shop", "web=3")
        self.app("shop", SHOP, page__html="<h1>3</h1>", __env="IMAGE=nginx:3\n")
        self.apps("deploy", folder)
        self.assertEqual(self.engine.stacks["shop"]["services"]["web"]["deploy"]["replicas"], 3)
        self.apps("rollback", "-detach", "shop", first)
        self.assertEqual(json.loads(self.account.object("etcd/apps/wanted/shop.json"))["version"], first)
        self.assertIn("in use", self.apps("status", "shop"))
        self.assertIn("says hello", self.apps("logs", "shop", "web"))
        follower = self.cluster.terrace.start("apps", "logs", "-follow", "shop", "web")
        lines = [follower.stdout.readline() for _ in range(2)]
        self.assertTrue(all("says hello" in line for line in lines), lines)
        self.assertEqual(self.interrupt(follower)[0], 0)
        self.assertEqual(json.loads(self.fails(7, "run", "-json", "shop", "web", "--", "exit", "7"))["exit_code"], 7)
        self.assertRegex(self.apps("status", "shop"), r"web +manual +failed .* exit code 7")
        self.assertIn("shop has no service db", self.fails(1, "run", "shop", "db"))
        self.assertIn("shop has no service db", self.fails(1, "logs", "shop", "db"))

        self.assertIn("Nothing was changed", self.fails(1, "remove", "shop", input="no\n"))
        self.apps("remove", "-auto-approve", "shop")
        self.assertNotIn("shop", self.engine.stacks)
        self.assertIsNone(self.state("shop"))


class Interruptions(AppsCase):
    def test_the_cluster_goes_on_with_a_deploy(self):
        self.until_published()
        folder = self.app("alone", "services: {web: {image: a}}\n")
        command = self.cluster.terrace.start("apps", "deploy", str(folder))
        with command:
            until("it was asked for", lambda: self.account.object("etcd/apps/wanted/alone.json"))
            command.kill()
        # The command was killed before it notified the controller, which finds the request by its poll once a minute.
        until("it runs", lambda: (self.state("alone") or {}).get("state") == "running", 180)

        # After all managers are lost, everything is deployed to the new swarm.
        self.engine.lose_swarm()
        until("it is deployed again", lambda: "alone" in self.engine.stacks)
        with self.engine.lock:  # Docker does not respond
            out = self.fails(2, "deploy", "-timeout=1s", self.app("alone", "services: {web: {image: b}}\n"))
            self.assertIn("The change continues in the cluster", out)
            command = self.cluster.terrace.start("apps", "deploy", str(folder))
            next(line for line in command.stdout if line.startswith("Deploying"))
            code, out = self.interrupt(command)
        self.assertEqual(code, 2, out)
        self.assertIn("Interrupted. The change continues in the cluster", out)
        until("the new version runs", lambda: self.engine.stacks["alone"]["services"]["web"]["image"] == "b")

    def test_says_what_is_wrong_before_anything_is_sent(self):
        cases = {
            "services: {web: {build: .}}": "web is built with Dockerfile, which does not exist",
            "services: {web: {image: a, volumes: ['~/data:/data']}}": "web mounts ~/data from this machine",
            "services: {web: {image: '${TAG}'}}": "wrong needs ${TAG}",
            "services: {web: {image: a}": "compose.yaml can't be read",
        }
        for compose, message in cases.items():
            self.assertIn(message, self.fails(1, "deploy", self.app("wrong", compose)))
        self.assertIn("No Compose file found", self.fails(1, "deploy", "stacks"))
        self.assertIn("Invalid name", self.fails(1, "deploy", self.app("long" * 9, "services: {web: {image: a}}")))
        self.assertIn("There is no application none", self.fails(1, "status", "none"))
        self.assertIsNone(self.account.object("etcd/apps/wanted/wrong.json"))
        values = self.cluster.directory / "cluster.tfvars"
        self.addCleanup(values.write_text, values.read_text())
        values.write_text(re.sub("(?m)^container_network.*", "", values.read_text()))
        self.assertIn("Containers are not enabled", self.fails(1))


if __name__ == "__main__":
    unittest.main()
