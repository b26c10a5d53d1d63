"""A CI job deploys with its role and without the cluster directory, as docs/guides/deploying-from-ci.md says.
The swarm's leader is a real agent with a mock Docker Engine."""

import contextlib
import fnmatch
import json
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import time
import unittest

import apps_engine
import cluster
import input_engine
import mock_buildx
import nodes
import world
from polling import until

CLAIM = "repo:acme@123/shop@456:ref:refs/heads/main"
VALUES = """
deployment_user = true
applications = {
  shop    = { bucket = true, github = "%s" }
  shop-eu = { database = true, github = "%s" }
  news    = { github = "%s" }
}
""" % ((CLAIM,) * 3)
PAGE = (world.ROOT / "docs/guides/deploying-from-ci.md").read_text()
_, COMPOSE, WORKFLOW = re.findall(r"(?ms)^```yaml\n(.*?)^```", PAGE)
SECRET = "services: {web: {image: web, secrets: [%s]}}\nsecrets: {%s: {%s}}\n"


def with_secret(key, source="external: true"):
    return SECRET % (key, key, source)


def allows(statement, action, resource):
    return all(
        any(fnmatch.fnmatchcase(wanted, each) for each in statement[part])
        for part, wanted in (("Action", action), ("Resource", resource))
    )


class LoggingEngine(input_engine.InputEngine):
    """Sends a line of each run to the log group that its service names."""

    write_logs = None
    worker = None

    def node(self, role, availability):
        node = super().node(role, availability)
        if role == "worker":
            node["Spec"]["Labels"] |= {"instance": self.worker, "role": "worker"}
        return node

    def change_service(self, full_name, stack, service, compose, known):
        super().change_service(full_name, stack, service, compose, known)
        (spec,) = (each["Spec"] for each in self.services.values() if each["Spec"]["Name"] == full_name)
        if "command" in service:
            spec["TaskTemplate"]["ContainerSpec"]["Args"] = service["command"]
        spec["TaskTemplate"]["LogDriver"] = {"Options": service.get("logging", {}).get("options", {})}

    def start_run(self, spec):
        if group := spec["TaskTemplate"]["LogDriver"]["Options"].get("awslogs-group"):
            self.write_logs(group, spec["Name"] + ".1.task", "from the log group")
        return super().start_run(spec)


class Jobs(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.moto = cls.enterClassContext(contextlib.closing(world.Moto()))
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="ci-")))
        cls.account = nodes.Account(cls.moto)
        cls.account.s3.delete_bucket(Bucket=cls.account.bucket)  # the stack s3 creates it
        cls.logs = cls.account.client("logs")
        made = cluster.Cluster(cls.moto.endpoint, VALUES, (*cluster.FIVE, "applications"))
        cls.operator = cls.enterClassContext(contextlib.closing(made)).terrace
        cls.operator("up", "-auto-approve", "applications")
        cls.account.make_group("etcd", 1)
        ((instance, address),) = cls.account.instances("etcd").items()
        cls.node = nodes.Node(cls.account, "etcd", instance, address, cls.root, containers="10.240.0.0/13")
        cls.addClassCleanup(cls.node.close)
        cls.engine = cls.enterClassContext(contextlib.closing(LoggingEngine(cls.node.root, address)))
        cls.engine.write_logs = cls.write_logs
        cls.account.make_group("worker", 1)  # a volume waits for a node that its group lists
        (cls.engine.worker,) = cls.account.instances("worker")
        cls.node.start(path=f"{cls.engine.path}:{os.environ['PATH']}")
        until("the swarm leader publishes", lambda: cls.account.object("etcd/apps/status.json"), 90)

    @classmethod
    def write_logs(cls, group, stream, *lines, age=0):
        with contextlib.suppress(cls.logs.exceptions.ResourceAlreadyExistsException):
            cls.logs.create_log_stream(logGroupName=group, logStreamName=stream)
        events = [{"timestamp": int((time.time() - age) * 1000), "message": each} for each in lines]
        cls.logs.put_log_events(logGroupName=group, logStreamName=stream, logEvents=events)

    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=self.root))

    def wake_tags(self):
        return self.account.client("ec2").describe_tags(Filters=[{"Name": "key", "Values": ["TerraceWake"]}])["Tags"]

    def job(self, app, claim=CLAIM):
        tokens = tempfile.mkdtemp(dir=self.root)
        environment = world.ci_environment(self.moto.endpoint, f"harbor-deploy-{app}", claim, tokens)
        return world.Terrace(self.folder, environment)

    def apps(self, who, command, *words, expect=0):
        return who("apps", *command.split(), "-cluster=harbor", *words, expect=expect, timeout=90)

    def deploy(self, who, name, compose, *words, expect=0):
        (self.folder / "compose.yaml").write_text(compose)
        return self.apps(who, "deploy", f"-name={name}", *words, expect=expect)

    def test_the_role_runs_its_application(self):
        job = self.job("shop")
        (self.folder / "compose.yaml").write_text(COMPOSE)
        (self.folder / "Dockerfile").write_text("FROM scratch")
        step = WORKFLOW.rpartition("run: ")[2]
        given = mock_buildx.install(pathlib.Path(tempfile.mkdtemp(dir=self.root)))
        given["PATH"] = f"{os.path.dirname(job.program)}:{given['PATH']}"
        woken = self.wake_tags()
        done = subprocess.run(["bash", "-c", step], cwd=self.folder, env=job.environment | given, capture_output=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotEqual(self.wake_tags(), woken)
        image = f"{world.ACCOUNT}.dkr.ecr.{world.REGION}.amazonaws.com/harbor/shop"
        digest = mock_buildx.digest_of({"context": self.folder})
        self.assertEqual(self.engine.stacks["shop"]["services"]["web"]["image"], f"{image}@{digest}")

        text = "a 'b' \"c\" $HOME ${X} $$ # d\\n\ne=f "
        second = """
services:
  web: {image: web, environment: {TEXT: "${TEXT}", BUCKET: "${TERRACE_BUCKET}"}, volumes: ["data:/data"]}
  own: {image: own, logging: {driver: local}}
volumes: {data: %s}
"""
        self.deploy(job, "shop", second % "{}", "-set", "TEXT=first", "-set", f"TEXT={text}")
        environment = self.engine.stacks["shop"]["services"]["web"]["environment"]
        self.assertEqual((environment["TEXT"], environment["BUCKET"]), (text, f"{world.ACCOUNT}-harbor-app-shop"))
        shared = second % '{labels: {terrace.shared: "true"}}'
        refused = self.deploy(job, "shop", shared, "-set=TEXT=", "-dry-run", expect=1)
        self.assertIn("The volume shop_data can't be changed", refused)

        self.engine.run_log = apps_engine.log_entries("stdout", b"from the node\n")
        output = self.apps(job, "run", "shop", "web", "--", "exit", "7", expect=7)
        self.assertEqual(output.count("from the node\n"), 1, output)
        self.assertEqual(self.apps(job, "run", "shop", "own"), "from the node\n")
        piped = [job.program, "apps", "run", "-cluster=harbor", "-stdin", "shop", "own"]
        self.assertEqual(subprocess.check_output(piped, input=b"a\0", env=job.environment, timeout=90), b"a\0")
        run = json.loads(self.apps(job, "run", "-json", "shop", "web"))["id"]
        self.assertIn("from the log group\n", self.apps(job, "logs", "shop", run))
        self.assertIn("own has its own logging", self.apps(job, "logs", "shop"))
        self.assertIn("shop_own says hello", self.operator("apps", "logs", "shop", "own"))
        self.assertIn("shop_web says hello", self.operator("apps", "logs", "-from-nodes", "shop"))

        self.assertIn("2 of 2 tasks", self.apps(job, "rollback", "shop") + self.apps(job, "scale", "shop", "web=2"))
        self.assertIn(image, self.apps(job, "status", "shop"))
        self.assertIn("shop has no secret token", self.deploy(job, "shop", with_secret("token"), expect=1))
        migrating = """
services:
  web: {image: web, depends_on: {migrate: {condition: service_completed_successfully}}}
  migrate: {image: web, command: [exit, "3"]}
"""
        self.assertIn("of migrate:\n  from the log group\n", self.deploy(job, "shop", migrating, expect=1))

    def test_an_object_that_is_written_just_after_its_denial_is_read(self):
        """S3 denies the role a missing object."""
        proxy, job = self.enterContext(contextlib.closing(world.Proxy(self.moto.endpoint))), self.job("shop")
        job.environment["AWS_ENDPOINT_URL"] = proxy.endpoint
        denials = [world.DENIED]
        proxy.before = lambda _, asked: denials.pop() if denials and asked.path.endswith("apps/status.json") else None
        self.apps(job, "list")
        self.assertEqual(denials, [])

    def test_the_role_is_refused_everything_else(self):
        job, plain = self.job("shop"), "services: {web: {image: web}}"
        limits = "The role harbor-deploy-shop is only for the application shop"
        stored = self.account.keys("etcd/apps/versions/")
        self.assertIn(limits, self.deploy(job, "shop-eu", plain, expect=1))
        for command, *words in ("rollback", "news"), ("logs", "news"), ("secret list", "shop"), ("logout", "a.b"):
            self.assertIn(limits, self.apps(job, command, *words, expect=1))
        (self.folder / "key.txt").write_text("hidden")
        for compose, error in [
            (with_secret("key", "file: key.txt"), "may not store the secret key"),
            ("services: {web: {image: web, volumes: ['/:/host']}}", "web can't use the bind mount /"),
        ]:
            for options in [], ["-dry-run"]:
                self.assertIn(error, self.deploy(job, "shop", compose, *options, expect=1))
        self.assertIn("AssumeRoleWithWebIdentity", self.apps(self.job("shop", CLAIM + "2"), "list", expect=1))
        lock = {"Bucket": f"{world.ACCOUNT}-harbor-config", "Key": "session-lock.json"}
        self.addCleanup(self.account.s3.delete_object, **lock)
        self.account.s3.put_object(**lock, Body=json.dumps({"who": "ada@tower"}))
        self.assertIn("ada@tower holds the session lock", self.deploy(job, "shop", plain, expect=1))
        self.apps(job, "list")
        self.assertEqual(self.account.keys("etcd/apps/versions/"), stored)

    def test_no_run_starts_from_a_service_that_leaves_confinement(self):
        job = self.job("news")
        self.deploy(job, "news", "services: {web: {image: web}}")
        with self.engine.lock:  # as if it were from before the listing
            (spec,) = (each["Spec"] for each in self.engine.services.values() if each["Spec"]["Name"] == "news_web")
            spec["TaskTemplate"]["ContainerSpec"]["Mounts"] = [{"Type": "bind", "Source": "/", "Target": "/host"}]
        self.assertIn("can't use the bind mount /", self.apps(job, "run", "news", "web", expect=1))
        self.assertEqual([each for each in self.engine.services.values() if "news_run" in each["Spec"]["Name"]], [])

    def test_wrong_clusters_are_explained(self):
        owner = world.Terrace(self.folder, self.operator.environment)
        for words, error in [
            ([], "-cluster=NAME"),
            (["-cluster=a_b"], "Invalid cluster name"),
            (["-cluster=other"], "has no cluster other"),
            (["exec", "-cluster=harbor", "shop", "web"], "needs the cluster directory"),
        ]:
            self.assertIn(error, owner("apps", *words, expect=1))
        elsewhere = world.Terrace(self.folder, {**owner.environment, "AWS_REGION": "eu-west-1"})
        self.assertIn(f"Set AWS_REGION to {world.REGION}", self.apps(elsewhere, "list", expect=1))

    def test_a_deploy_waits_for_its_database(self):
        owner = world.Terrace(self.folder, self.operator.environment)
        for who in self.job("shop-eu"), owner:
            self.assertNotIn("has no secret", self.deploy(who, "shop-eu", with_secret("database_url"), "-dry-run"))
        self.assertIn("has no secret", self.deploy(owner, "news", with_secret("database_url"), expect=1))
        self.assertIn("waits until", self.deploy(owner, "shop-eu", with_secret("database_url"), "-detach"))

    def test_the_deployment_user_deploys_with_a_secret(self):
        key = self.account.client("iam").create_access_key(UserName="harbor-deployment")["AccessKey"]
        credentials = {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]}
        user = world.Terrace(self.folder, {**self.operator.environment, **credentials})
        (self.folder / "key.txt").write_text("hidden")
        self.assertIn("blog runs version", self.deploy(user, "blog", with_secret("key", "file: key.txt")))
        self.assertIn("blog_web says hello", self.apps(user, "logs", "blog"))
        self.assertIn("/harbor/apps/shop-eu has no matching lines", self.apps(user, "logs", "shop-eu"))
        shared = 'services: {web: {image: web, volumes: ["a:/a"]}}\nvolumes: {a: {labels: {terrace.shared: "true"}}}'
        self.assertIn("not a listed application", self.deploy(user, "blog", shared, expect=1))

    def test_the_deployment_user_builds_the_pages_project(self):
        iam = self.account.client("iam")
        key = iam.create_access_key(UserName="harbor-deployment")["AccessKey"]
        credentials = {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]}
        given = mock_buildx.install(pathlib.Path(tempfile.mkdtemp(dir=self.root)))
        user = world.Terrace(self.folder, self.operator.environment | credentials | given)
        (self.folder / "Dockerfile").write_text("FROM scratch")
        self.deploy(user, "shop-eu", COMPOSE, "-detach")

        # The mock pushes nothing, so the policy is compared with the role's, whose push lab/FromSource tries.
        policy = iam.get_user_policy(UserName="harbor-deployment", PolicyName="deployment")["PolicyDocument"]
        role = iam.get_role_policy(RoleName="harbor-deploy-shop", PolicyName="deploy")["PolicyDocument"]
        (push,) = (each for each in role["Statement"] if each["Sid"] == "PushImages")
        for action in push["Action"]:
            self.assertTrue(any(allows(each, action, push["Resource"][0]) for each in policy["Statement"]), action)
        longest = json.dumps(policy, separators=(",", ":")).replace("harbor", "a" * 16)
        longest = longest.replace(world.REGION, "ap-southeast-2")
        self.assertLessEqual(len(longest), 2048, "the page promises it for such a name")

    def test_logs_need_no_node(self):
        """No node has ever run the application news."""
        job, group = self.job("news"), "/harbor/apps/news"
        self.write_logs(group, "news_web.1.a", "one", "two", "three", age=3 * 86400)
        self.write_logs(group, "news_run_12ab.1.b", "ran", age=3600)
        self.assertEqual(self.apps(job, "logs", "news", "-tail=3"), "web.1 | two\nweb.1 | three\nrun_12ab.1 | ran\n")
        self.write_logs(group, "news_many.1.d", *map(str, range(101)), age=4 * 86400)
        self.assertIn("-tail=10000", self.apps(job, "logs", "news", "many"))
        self.assertNotIn("-tail=10000", self.apps(job, "logs", "news", "many", "-tail=102"))
        self.assertEqual(self.apps(job, "logs", "news", "12ab"), "run_12ab.1 | ran\n")
        around = self.apps(job, "logs", "news", "many", "-grep=^[15]$", "-C=1").replace("many.1 | ", "")
        self.assertEqual(around.split(), "0 1 2 -- 4 5 6".split())
        line = json.loads(self.apps(job, "logs", "news", "-since=2h", "-json"))
        self.assertRegex(line.pop("time"), r"^\d{4}-\d\d-\d\dT[\d:]{8}\.\d{9}Z$")
        self.assertEqual(line, {"task": "run_12ab.1", "text": "ran"})
        self.assertIn("news has no service we", self.apps(job, "logs", "news", "we", expect=1))

        with job.start("apps", "logs", "-cluster=harbor", "-follow", "-tail=1", "news", "web") as following:
            self.addCleanup(following.kill)
            first = following.stdout.readline()
            self.write_logs(group, "news_web.2.c", "new")
            second = following.stdout.readline()
            self.write_logs(group, "news_web.1.a", "late", age=5)
            third = following.stdout.readline()
            following.send_signal(signal.SIGINT)
            self.assertEqual(following.wait(timeout=60), 0)
        self.assertEqual([first, second, third], ["web.1 | three\n", "web.2 | new\n", "web.1 | late\n"])


if __name__ == "__main__":
    unittest.main()
