"""`terrace apps check` reads Compose projects as docker compose does, and `apps deploy` checks before it writes."""

import collections
import contextlib
import json
import os
import pathlib
import pwd
import random
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

import cluster
import missing
import world

sys.path.append(str(world.ROOT / "tools" / "agree"))
from compose import command, generator, readers, schema  # noqa: E402

TERRACE = pathlib.Path(os.environ["TERRACE"]).resolve()
SEEDS = range(1, 25)
SHOP = """
services:
  web: {image: "web:${TAG}", secrets: [password], volumes: ["data:/data"]}
volumes: {data: }
secrets:
  password: {file: password.txt}
"""


class InFolder(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="compose-")), "shop")
        self.folder.mkdir()
        self.write({"compose.yaml": SHOP, ".env": "TAG=1\n", "password.txt": "first-value"})

    def write(self, files):
        for name, text in files.items():
            (self.folder / name).write_text(text)


class Referees(InFolder):
    def programs(self):
        compose = readers.find_compose() if shutil.which("docker") else "docker is not on PATH"
        if isinstance(compose, str):
            missing.report(self._testMethodName, compose)
            return None
        return command.Programs(TERRACE, compose)

    def test_generated_projects_mean_what_they_mean_in_compose(self):
        if not (programs := self.programs()):
            return
        verdicts = {seed: command.compare_seed(programs, seed) for seed in SEEDS}
        self.assertEqual({seed: each.lines for seed, each in verdicts.items() if each.lines}, {})
        self.assertGreater(sum(each.outcome == "agree" for each in verdicts.values()), len(SEEDS) * 2 / 3)

    def test_no_key_of_the_schema_is_dropped_in_silence(self):
        if not (programs := self.programs()):
            return
        sweep = schema.Sweep(*programs, self.folder)
        treatments = dict(sweep.treatments())
        self.assertGreater(len(treatments), 200)
        wrong = [f"{key}: {how}" for key, how in treatments.items() if how not in ("used", "warned of", "refused")]
        self.assertEqual(wrong, [], "\n".join(wrong))
        self.assertEqual(readers.docker_complaint(schema.as_one_stack(sweep.stacks), self.folder), "")


def leaves_confinement(stack):
    """Says from the manual's list alone whether a confined application may not have this stack."""
    definitions = [each for part in ("networks", "volumes", "configs") for each in stack.get(part, {}).values()]
    if any({"name", "external", "driver_opts"} & set(each) for each in definitions):
        return True
    if any(each.get("driver", "local") not in ("local", "overlay") for each in definitions):
        return True
    return any(
        each.get("cap_add")
        or any(not option.startswith("no-new-privileges") for option in each.get("security_opt", []))
        or any(mount["type"] not in ("volume", "tmpfs") for mount in each.get("volumes", []))
        or each.get("logging", {}).get("driver", "local") not in ("json-file", "local", "journald", "none")
        or "driver_opts" in json.dumps(each.get("networks", []))
        for each in stack["services"].values()
    )


class MostlyConfined(generator.Generator):
    """Nearly all of the generator's projects leave confinement in several ways. This keeps few of those."""

    def service(self, directory, port=None):
        risky = {"build", "cap_add", "logging", "security_opt", "volumes"}
        return {
            key: each for key, each in super().service(directory, port).items() if key not in risky or self.chance(0.3)
        }

    def resources(self, directory):
        found = super().resources(directory)
        if self.chance(0.8):
            found["networks"]["back"].pop("name", None)
            found["volumes"]["logs"].pop("external", None)
        return found


class Confined(InFolder):
    def test_generated_projects_are_refused_if_and_only_if_they_leave_confinement(self):
        moto = self.enterContext(contextlib.closing(world.Moto()))
        values = "applications = { shop = {} }\n"
        made = self.enterContext(
            contextlib.closing(cluster.Cluster(moto.endpoint, values, ("s3", "iam", "applications")))
        )
        made.terrace("up", "-auto-approve", "applications")
        terrace = world.Terrace(self.folder.parent, made.terrace.environment)
        verdicts = collections.Counter()
        for seed in range(1, 61):
            shutil.rmtree(self.folder)
            for path, text in MostlyConfined(seed).project().items():
                (self.folder / path).parent.mkdir(parents=True, exist_ok=True)
                (self.folder / path).write_bytes(text.encode())
            reading = readers.read_with_terrace(TERRACE, self.folder)
            if reading.document is None:
                continue
            output = terrace("apps", "deploy", "-cluster=harbor", "-dry-run", "-name=shop", "shop", expect=None)
            is_refused = "is confined" in " ".join(output.replace("│", " ").split())
            self.assertEqual(is_refused, leaves_confinement(reading.document), f"seed {seed}: {output}")
            verdicts[is_refused] += 1
        self.assertGreaterEqual(min(verdicts[True], verdicts[False]), 5, verdicts)


class Check(InFolder):
    def check(self, *words):
        return subprocess.run([TERRACE, "apps", "check", *words], env={}, text=True, capture_output=True, timeout=60)

    def test_prints_the_stack_and_its_warnings_without_credentials(self):
        done = self.check(self.folder)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("    image: web:1\n", done.stdout)
        self.assertIn("has a local volume, so it waits", done.stderr)
        self.assertNotIn("first-value", done.stdout + done.stderr + self.check("-json", self.folder).stdout)

    def test_exits_with_1_where_a_deploy_is_refused(self):
        (self.folder / "password.txt").unlink()
        done = self.check(self.folder)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("The secret password names password.txt", done.stderr)

    def test_accepts_the_applications_of_the_platform(self):
        for file in sorted(world.ROOT.glob("platform/apps/*/compose.yaml")):
            done = self.check(file.parent)
            self.assertEqual(done.returncode, 0, done.stderr)


class Deploy(InFolder):
    def setUp(self):
        super().setUp()
        moto = world.Moto()
        self.addCleanup(moto.close)
        self.cluster = cluster.Cluster(moto.endpoint)
        self.addCleanup(self.cluster.close)
        client = world.session(moto.endpoint)
        self.s3, self.ssm, self.bucket = client("s3"), client("ssm"), f"{world.ACCOUNT}-harbor-cloudinit"
        self.s3.create_bucket(Bucket=self.bucket, CreateBucketConfiguration={"LocationConstraint": world.REGION})

    def deploy(self, *words, code=0):
        terrace = self.cluster.terrace
        done = subprocess.run(
            [terrace.program, "apps", "deploy", *words, self.folder],
            cwd=terrace.directory,
            env=terrace.environment,
            text=True,
            capture_output=True,
            timeout=60,
        )
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout if code == 0 else done.stderr

    def stored(self):
        objects = self.s3.list_objects_v2(Bucket=self.bucket).get("Contents", [])
        parameters = self.ssm.get_parameters_by_path(Path="/harbor", Recursive=True, WithDecryption=True)["Parameters"]
        return [(each["Key"], each["ETag"]) for each in objects], [each["Value"] for each in parameters]

    def test_a_dry_run_and_a_refused_deploy_change_nothing(self):
        self.assertIn("+    image: web:1\n", self.deploy("-dry-run"))
        self.assertEqual(self.stored(), ([], []))
        self.deploy("-detach")
        before = self.stored()
        self.assertEqual(before[1], ["first-value"])
        self.assertIn("No changes", self.deploy("-dry-run"))

        self.write({".env": "TAG=2\n", "password.txt": "second-value"})
        shown = self.deploy("-dry-run")
        self.assertIn("-    image: web:1\n+    image: web:2\n", shown)
        self.assertIn("The secret password would get a new value", shown)
        as_json = self.deploy("-dry-run", "-json")
        self.assertEqual(json.loads(as_json)["changed_secrets"], ["password"])
        self.assertNotIn("-value", shown + as_json)

        for secret, message in ("{external: true}", "shop has no secret token"), ("{file: none}", "token names none"):
            self.write({"compose.yaml": f"{SHOP}  token: {secret}\n"})
            self.assertIn(message, self.deploy("-detach", code=1))
        self.assertEqual(self.stored(), before)

    def version(self):
        """Returns the name of the desired version, and the number of its secret's version."""

        def read(key):
            return json.load(self.s3.get_object(Bucket=self.bucket, Key=f"etcd/apps/{key}.json")["Body"])

        name = read("wanted/shop")["version"]
        return name, read(f"versions/shop/{name}")["secrets"]["password"].split()[0]

    def test_a_version_holds_its_secrets(self):
        self.deploy("-detach")
        first = self.version()
        self.deploy("-detach")
        self.assertEqual(self.version(), first)
        self.write({"password.txt": "second-value"})
        self.deploy("-detach")
        second = self.version()
        terrace = self.cluster.terrace
        words = [terrace.program, "apps", "secret", "set", "-detach", "shop", "password"]
        subprocess.run(words, cwd=terrace.directory, env=terrace.environment, input=b"third", check=True, timeout=60)
        self.assertEqual([first[1], second[1], self.version()[1]], ["1", "2", "3"])
        terrace("apps", "rollback", "-detach", "shop", first[0])
        self.assertEqual(self.version(), first)

        self.write({"compose.override.yaml": "networks: {default: {internal: true}}", "password.txt": "fourth"})
        before = self.stored()
        self.assertIn("The network shop_default can't be changed", self.deploy("-detach", code=1))
        self.assertEqual(self.stored(), before)

    def change_user(self, before, after):
        """Rewrites the stored versions, so that the user who runs the test is `after`, and no longer `before`."""
        me = f"{pwd.getpwuid(os.getuid()).pw_name}@{socket.gethostname()}"
        listed = self.s3.list_objects_v2(Bucket=self.bucket, Prefix="etcd/apps/versions/").get("Contents", [])
        for each in listed if before != after else []:
            version = json.load(self.s3.get_object(Bucket=self.bucket, Key=each["Key"])["Body"])
            version["who"] = {me: before, after: me}[version["who"]]
            self.s3.put_object(Bucket=self.bucket, Key=each["Key"], Body=json.dumps(version))

    def test_a_project_overwrites_only_the_secrets_that_deploys_have_sent(self):
        """The model has the stored value, whether a deploy has sent it, and who has had it."""
        terrace, generator = self.cluster.terrace, random.Random(989)
        name = "/harbor/apps/secrets/shop/password"
        files, who = {"ada": "value-0", "bob": "value-0"}, "ada"
        stored, holders, earlier, outcomes = None, set(), set(), collections.Counter()
        for step in range(40):
            before, who = who, generator.choice(sorted(files))
            self.change_user(before, who)
            actions = ["deploy", "deploy", "deploy", "edit", "edit", "take", "take", "set", "aws"]
            action = generator.choice(actions) if step else "deploy"
            if action in ("set", "aws"):
                earlier |= {stored} if holders else set()
                stored, holders = f"value-{step}", set()
                if action == "aws":
                    self.ssm.put_parameter(Name=name, Type="SecureString", Value=stored, Overwrite=True)
                    continue
                words = [terrace.program, "apps", "secret", "set", "-detach", "shop", "password"]
                subprocess.run(words, cwd=terrace.directory, env=terrace.environment, input=stored.encode(), check=True)
                continue
            files[who] = value = {"deploy": files[who], "edit": f"value-{step}", "take": stored}[action]
            if generator.random() < 0.5:
                self.write({"compose.yaml": SHOP, ".env": f"TAG={step}\n", "password.txt": value})
            else:
                variable = SHOP.replace("file: password.txt", "environment: PASSWORD")
                self.write({"compose.yaml": variable, ".env": f"TAG={step}\nPASSWORD={value}\n"})
            is_stale = value in earlier and who not in holders
            stops = stored not in (None, value) and (not holders or is_stale)
            outcomes[stops, bool(holders)] += 1
            said = " ".join(self.deploy("-detach", code=int(stops)).split())
            self.assertNotIn("value-", said)
            if stops:
                self.assertIn('"external: true"', said)
                self.assertIn("terrace apps secret set shop password", said)
            elif value == stored:
                holders.add(who)
            else:
                earlier.add(stored)
                stored, holders = value, {who}
            self.assertEqual(self.stored()[1], [stored], step)
        self.assertEqual(len(outcomes), 4, outcomes)

    def test_the_files_own_value_is_a_way_on_after_secret_set(self):
        terrace = self.cluster.terrace
        words = [terrace.program, "apps", "secret", "set", "-detach", "shop", "password"]
        self.deploy("-detach")
        for value in "second-value", "third-value\n":
            subprocess.run(words, cwd=terrace.directory, env=terrace.environment, input=value.encode(), check=True)
            self.write({"password.txt": value})
            self.deploy("-detach")
            self.write({"password.txt": "edited-value"})
            self.deploy("-detach")
            self.assertEqual(self.stored()[1], ["edited-value"])

    def test_rabbitmq_keeps_its_host_name(self):
        broker = 'services: {mq: {image: "%s", volumes: ["data:/var/lib/rabbitmq"]}}\nvolumes: {data: }'
        self.write({"compose.yaml": broker % "rabbitmq:4"})
        self.assertIn("+    hostname: mq\n", self.deploy("-dry-run"))
        self.write({"compose.yaml": broker % "example.com/broker:4"})
        self.deploy("-detach")
        self.write({"compose.yaml": broker % "rabbitmq:4"})
        self.assertIn("mq keeps its data under its host name", self.deploy("-detach", code=1))

    def test_refuses_the_port_of_another_application(self):
        service = {"name": "web", "state": "running", "ports": ["8080 -> 80/tcp"]}
        report = {"time": "", "applications": [{"name": "blog", "state": "running", "services": [service]}]}
        self.s3.put_object(Bucket=self.bucket, Key="etcd/apps/status.json", Body=json.dumps(report))
        self.write({"compose.override.yaml": "services: {web: {ports: ['8080:81']}}"})
        self.assertIn("The application blog has it", self.deploy("-detach", code=1))
        self.write({"compose.override.yaml": "services: {web: {ports: ['8080:81/udp']}}"})
        self.deploy("-detach")


if __name__ == "__main__":
    unittest.main()
