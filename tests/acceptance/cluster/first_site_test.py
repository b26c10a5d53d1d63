"""From an empty account to a first deploy, on the emulator. lab/Installed types the guide with real nodes."""

import contextlib
import json
import os
import pathlib
import re
import select
import signal
import subprocess
import tempfile
import unittest

import cluster
import mock_buildx
import world

DOMAIN = "apps.example.com"
SITE = f"-domain={DOMAIN}", "-app=shop", "-database"
NEW = "new", "harbor", "-allow-ssh-cidr=198.51.100.7/32"
CTRL_C, APPROVAL = "\x03", "Enter a value: $"


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.moto = self.enterContext(contextlib.closing(world.Moto()))
        self.client = world.session(self.moto.endpoint)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="site-")))
        self.environment = world.environment(self.moto.endpoint, TERM="dumb") | mock_buildx.install(self.folder)
        for name in "SSH_AUTH_SOCK", "TERRACE_CA_PASSPHRASE":
            self.environment.pop(name, None)
        self.directory = self.folder / "harbor"
        self.terrace = world.Terrace(self.directory, self.environment)

    def new(self, *options: str, expect: int = 0) -> str:
        subprocess.run(["rm", "-rf", self.directory], check=True)
        return world.Terrace(self.folder, self.environment)(*NEW, *options, expect=expect)

    def values(self) -> dict[str, str]:
        return dict(re.findall(r"(?m)^(\w+) = (.*)", (self.directory / "cluster.tfvars").read_text()))

    def add_values(self, text: str) -> None:
        with (self.directory / "cluster.tfvars").open("a") as file:
            file.write(text)

    def created(self) -> set[str]:
        return {each["name"] for each in json.loads(self.terrace("status", "-json"))["stacks"] if each["objects"]}

    def on_terminal(self, *words: object, steps: list[tuple[str, object]]) -> tuple[int, str]:
        """After each pattern of `steps`, types its text or calls its function with the output."""
        master, slave = os.openpty()
        directory = self.folder if words[0] == "new" else self.directory
        command = ["setsid", "--wait", "--ctty", self.terrace.program, *words]
        process = subprocess.Popen(
            command, cwd=directory, env=self.environment, stdin=slave, stdout=slave, stderr=slave
        )
        self.addCleanup(process.kill)
        os.close(slave)
        said, start = "", 0
        with open(master, "r+b", buffering=0) as terminal, contextlib.suppress(OSError):  # EIO is its end
            while select.select([terminal], [], [], 300)[0]:
                said += terminal.read(65536).decode(errors="replace")
                if steps and re.search(steps[0][0], said[start:]):
                    start, answer = len(said), steps.pop(0)[1]
                    terminal.write(answer.encode()) if isinstance(answer, str) else answer(said)
        self.assertEqual(steps, [], said)
        return process.wait(timeout=10), said


class New(Case):
    def add_zone(self, name: str, *records: tuple[str, str, str]) -> list[str]:
        route53 = self.client("route53")
        made = route53.create_hosted_zone(Name=name, CallerReference=name)
        for owner, kind, value in records:
            record = {"Name": owner, "Type": kind, "TTL": 60, "ResourceRecords": [{"Value": value}]}
            batch = {"Changes": [{"Action": "CREATE", "ResourceRecordSet": record}]}
            route53.change_resource_record_sets(HostedZoneId=made["HostedZone"]["Id"], ChangeBatch=batch)
        return made["DelegationSet"]["NameServers"]

    def test_the_way_for_the_domain(self) -> None:
        records = ("www.live.example.com", "A", "203.0.113.9"), ("away.example.com", "NS", "ns.example.net")
        outside = {
            "example.com": {"NS": self.add_zone("example.com", *records)},
            "used.example.net": {"A": ["203.0.113.9"]},
        }
        self.add_zone("example.org")
        outside["example.org"] = {"NS": ["ns.example.net"]}
        self.environment["TERRACE_DNS_SERVER"] = self.moto.set_public_dns(outside)
        for domain, expected in {
            "Apps.Example.com.": {"dns_parent_zone": '"example.com"'},
            "example.com": {"dns_zone": '"example.com"'},
            "live.example.com": {"dns_zone": '"example.com"'},
            "apps.away.example.com": {"dns_zone": '"external"'},
            "example.org": {"dns_zone": '"external"'},
            "used.example.net": {"dns_zone": '"external"'},
            "apps.example.org": {},
            "apps.notexample.com": {},
        }.items():
            self.new(f"-domain={domain}")
            self.assertEqual({name: each for name, each in self.values().items() if "dns" in name}, expected, domain)
            self.terrace("validate")
            self.terrace("fmt", "-check", "cluster.tfvars")
        self.assertEqual(self.values()["allowed_account_ids"], f'["{world.ACCOUNT}"]')

    def test_wrong_options_write_nothing(self) -> None:
        for options in (
            *(
                [each]
                for each in ("-domain=https://a.com", '-domain=a".com', "-app=", "-app=a_b", "-database")
            ),
            ["-dns-zone=external"],
            ['-alarm-email=a"${b}@example.com'],
            [f"-domain={DOMAIN}", "-dns-zone=example.org"],
        ):
            self.new(*options, expect=1)
            self.assertFalse(self.directory.exists(), options)

    def test_questions(self) -> None:
        del self.environment["AWS_REGION"]
        self.assertNotEqual(self.on_terminal(*NEW, "-app=shop", steps=[("region", "\n"), ("Domain", CTRL_C)])[0], 0)
        self.assertFalse(self.directory.exists())
        steps = [("region", "mars\n"), ("AWS region", "eu-west-1\n"), ("Domain", "a b\n"), ("Domain", f" {DOMAIN}\n")]
        steps += [("database", "perhaps\n"), ("database", "Y\n"), ("Email", "ops\n"), ("Email", "ops@example.com\n")]
        steps += [(r"Zone \[", "external\n")]
        self.assertEqual(self.on_terminal(*NEW, "-app=shop", steps=steps)[0], 0)
        expected = {"region": '"eu-west-1"', "dns_zone": '"external"', "applications": "{ shop = { database = true } }"}
        self.assertEqual(self.values(), self.values() | expected | {"alarm_emails": '["ops@example.com"]'})

    def test_the_alarms_address_as_a_flag(self) -> None:
        self.new("-alarm-email=b@example.com", "-alarm-email=a@example.com")
        self.assertEqual(self.values()["alarm_emails"], '["a@example.com", "b@example.com"]')
        self.terrace("fmt", "-check", "cluster.tfvars")
        self.new("-app=shop", "-alarm-email=none")
        self.assertNotIn("alarm_emails", self.values())

    def test_a_script_without_these_options_gets_no_question_and_the_small_cluster(self) -> None:
        self.assertEqual(self.on_terminal(*NEW, steps=[])[0], 0)
        self.assertFalse({"allowed_account_ids", "rds_engines"} & self.values().keys())
        self.terrace("fmt", "-check", "cluster.tfvars")
        self.terrace("up", "-auto-approve")
        self.assertEqual(self.created(), {"vpc", "s3", "backups", "iam", "etcd", "worker"})
        nodes = json.loads(self.terrace("nodes", "-json"))
        self.assertEqual(sorted(each["instance_type"] for each in nodes), ["t3.micro", "t3.small"])
        self.assertEqual(self.values()["worker_disk_gib"], "{ root = 16, docker = 20, data = 30 }")
        self.terrace("certs", "create")
        self.assertFalse((self.directory / "certs/site.pem").exists())

    def test_a_plain_cluster_costs_what_the_manual_says_and_gets_a_server_for_a_database(self) -> None:
        self.assertIn("about $39 a month", self.new())
        self.assertNotIn("aws_db_instance", self.terrace("plan"))
        self.terrace("plan", "-var=applications={ shop = null }", expect=1)
        self.add_values("applications = { shop = { database = true } }\n")
        self.assertIn("aws_db_instance", self.terrace("plan"))

    def test_production_costs_what_the_manual_says(self) -> None:
        self.new(*SITE, "-alarm-email=ops@example.com")
        self.add_values('etcd_size = 3\netcd_instance_type = "t3.small"\n')
        self.add_values("worker_size = { min = 2, desired = 2, max = 3 }\n")
        (price,) = re.findall(r"These stacks cost (about \$\d+ a month)", self.terrace("plan"))
        for page in "README.md", "docs/start/costs.md":
            self.assertIn(price, (world.ROOT / page).read_text())

    def test_the_steps_of_0_4_still_create_everything(self) -> None:
        self.new()
        self.environment["TERRACE_CA_PASSPHRASE"] = "correct horse battery"
        self.terrace("certs", "create")
        plan = self.terrace("plan", "all")
        for words in 'aws_db_instance.this["mysql"]', '"harbor-dockerhub"', "about $158 a month":
            self.assertIn(words, plan)


class Up(Case):
    def test_it_waits_for_the_records_and_creates_only_what_the_values_need(self) -> None:
        self.environment["TERRACE_DNS_SERVER"] = self.moto.set_public_dns({})
        self.new(*SITE)
        code, said = self.on_terminal("up", steps=[(APPROVAL, "no\n")])
        self.assertEqual((code, "$83 a month" in said), (1, True), said)
        self.assertEqual(self.client("ec2").describe_key_pairs()["KeyPairs"], [])
        self.assertEqual(self.client("ssm").describe_parameters()["Parameters"], [])

        self.assertEqual(self.on_terminal("up", steps=[(APPROVAL, "yes\n"), ("Waiting up to", CTRL_C)])[0], 1)
        self.terrace("up", "-auto-approve", expect=1)
        servers = json.loads(self.terrace("output", "-json", "route53", "name_servers"))
        steps = [(APPROVAL, "yes\n"), ("Waiting up to", lambda _: self.moto.set_public_dns({DOMAIN: {"NS": servers}}))]
        code, said = self.on_terminal("up", steps=steps)
        self.assertEqual(code, 0, said)
        self.assertIn(f"https://shop.{DOMAIN}/", said.splitlines()[-2])
        self.assertEqual(self.created(), set("vpc s3 iam backups etcd worker route53 https rds applications".split()))
        self.assertEqual(
            [each["Engine"] for each in self.client("rds").describe_db_instances()["DBInstances"]], ["postgres"]
        )
        self.terrace("plan", "-detailed-exitcode")
        for command in ("keys", "exists"), ("certs", "show"), ("certs", "renew", "etcd-client"), ("doctor",):
            self.terrace(*command)
        self.assertFalse((self.directory / "certs/site.pem").exists())
        passphrase = self.directory / "keys/ca-passphrase.key"
        self.assertEqual(passphrase.stat().st_mode & 0o077, 0)
        subprocess.run(["git", "init", "-q"], cwd=self.directory, check=True)
        subprocess.run(["git", "check-ignore", "-q", passphrase], cwd=self.directory, check=True)

        self.terrace("up", "-auto-approve", "cloudtrail")
        self.client("cloudtrail").delete_trail(Name="harbor")
        self.terrace("plan", "-detailed-exitcode", expect=2)

    def test_a_second_run_after_ctrl_c_is_as_short_as_the_first(self) -> None:
        self.new(f"-domain={DOMAIN}")
        proxy = self.enterContext(contextlib.closing(world.Proxy(self.moto.endpoint)))
        self.environment["AWS_ENDPOINT_URL"] = proxy.endpoint

        def interrupt(_: int, request: world.Request) -> None:
            if request.operation == "CreateVpc" and "DryRun" not in request.parameters:
                first.send_signal(signal.SIGINT)

        proxy.before = interrupt
        with self.terrace.start("up", "-auto-approve", "vpc") as first:
            said = first.communicate(timeout=120)[0]
        self.assertEqual((first.returncode, self.created()), (1, {"vpc"}), said)
        proxy.before = None
        said = self.terrace("up", "-auto-approve", "etcd", "route53")
        self.assertRegex(said, r"(?m)^vpc +\d+ ")
        self.assertNotIn("aws_", said)
        self.assertEqual((said.count("Only you can do this"), said.count("password manager")), (1, 1), said)

        own = 'resource "aws_iam_user" "own" {\n  name = "own"\n}\n'
        (self.directory / "stacks/vpc/own.tf").write_text(own)
        self.assertIn("+ aws_iam_user.own", self.terrace("up", "-auto-approve", "vpc"))

    def test_ctrl_c_after_the_ca_is_published_does_not_deny_the_change(self) -> None:
        self.new()
        proxy = self.enterContext(contextlib.closing(world.Proxy(self.moto.endpoint)))
        self.environment["AWS_ENDPOINT_URL"] = proxy.endpoint

        def interrupt(_: int, request: world.Request) -> None:
            if request.operation == "PutParameter":
                first.send_signal(signal.SIGINT)

        proxy.before = interrupt
        with self.terrace.start("up", "-auto-approve") as first:
            said = first.communicate(timeout=120)[0]
        self.assertEqual(first.returncode, 1, said)
        self.assertIn("Published the etcd CA", said)
        self.assertNotIn("Nothing was changed", said)

    def test_a_declined_run_changes_nothing_in_a_cluster_that_has_begun(self) -> None:
        self.new("-app=shop")
        self.terrace("up", "-auto-approve", "s3")
        self.assertEqual(self.on_terminal("up", "etcd", steps=[(APPROVAL, "no\n")])[0], 1)
        self.assertEqual(self.client("ec2").describe_key_pairs()["KeyPairs"], [])
        self.assertEqual(self.client("ssm").describe_parameters()["Parameters"], [])
        self.assertEqual([*self.directory.glob("keys/*"), *self.directory.glob("certs/*")], [])
        self.terrace("up", "-auto-approve", "etcd")
        for command in ("keys", "exists"), ("certs", "show"):
            self.terrace(*command)

    def test_the_checks_come_first(self) -> None:
        self.new("-app=shop")
        self.client("ecr").create_repository(repositoryName="harbor/shop")
        self.assertIn("repository harbor/shop", self.terrace("up", "-auto-approve", expect=1))
        refusal = json.loads(self.terrace("up", "-auto-approve", "-json", expect=1).splitlines()[-1])
        self.assertEqual(refusal["@level"], "error")
        self.assertEqual((world.in_states(self.directory), (self.directory / "keys").exists()), ({}, False))

    def test_make_and_a_later_domain(self) -> None:
        self.new()
        cluster.use_defaults(self.directory)
        make = ["make", f"TERRACE={self.terrace.program}", "ARGS=-auto-approve"]
        said = subprocess.check_output(make, cwd=self.directory, env=self.environment, text=True)
        made, listed = (each.splitlines()[-1].split() for each in (said, self.terrace("nodes", "worker")))
        self.assertEqual(made[:4], listed[:4])  # the ID, the role and both addresses; the age goes on
        self.terrace("keys", "exists")
        self.environment["TERRACE_CA_PASSPHRASE"] = "correct horse battery"
        self.terrace("certs", "create")
        self.add_values(f'domain = "{DOMAIN}"\npublic_https = true\n')
        self.assertIn(f"{DOMAIN}. NS ", self.terrace("up", "-auto-approve", "https"))
        status = json.loads(self.terrace("status", "-json"))
        self.assertNotIn("certificate", [each["code"] for each in status["health"]["problems"]])
        self.assertEqual([each["outdated"] for each in status["groups"]], [[], []])

    def test_the_account_has_githubs_provider(self) -> None:
        self.new()
        self.client("iam").create_open_id_connect_provider(
            Url=world.GITHUB, ClientIDList=["a"], ThumbprintList=["a" * 40]
        )
        self.add_values('applications = { shop = { github = "repo:a/b:pull_request" } }\n')
        self.assertIn("github_provider", self.terrace("up", "-auto-approve", "applications", expect=1))
        self.add_values("github_provider = false\n")
        self.terrace("up", "-auto-approve", "applications")

    def test_what_production_lacks(self) -> None:
        def lacking() -> list[str]:
            findings = json.loads(self.terrace("doctor", "-production", "-json"))["findings"]
            return [each["name"] for each in findings if each["level"] != "ok"]

        self.new("-app=shop")
        self.assertEqual(lacking(), ["workers", "etcd", "memory", "alarms", "states", "backups"])
        self.add_values('worker_size = { desired = 2 }\netcd_size = 3\n')
        self.add_values('alarm_emails = ["ops@example.com"]\n')
        self.assertEqual(lacking(), ["memory", "alarms", "states", "backups"])
        self.add_values("zone_count = 2\n")
        self.assertEqual(lacking(), ["etcd", "memory", "alarms", "states", "backups"])


class Listing(Case):
    def project(self, name: str, **web: object) -> pathlib.Path:
        folder = self.folder / name
        folder.mkdir(exist_ok=True)
        (folder / "Dockerfile").write_text("FROM scratch\n")
        services = {"web": {"build": ".", "ports": ["3000:8000"]} | web, "cache": {"image": "redis", "ports": ["6379"]}}
        (folder / "compose.yaml").write_text(json.dumps({"services": services}))
        return folder

    def test_a_deploy_that_stops_says_what_it_has_changed(self) -> None:
        self.new()
        self.terrace("up", "-auto-approve")
        before = self.values()
        deploy = "apps", "deploy", "-detach", "-platform=linux/amd64", "-auto-approve"
        self.terrace(*deploy, self.project("old", build=None, image="acme/old:1", volumes=["/srv/files:/files"]))
        self.assertIn("/srv/files", self.terrace(*deploy, self.project("old"), expect=1))
        self.terrace(*deploy, self.project("unset", environment={"KEY": "secret://key"}), expect=1)
        self.assertEqual(self.values(), before)

        for name, bake in ("failed", "ERROR: failed to solve"), ("stopped", "terminate"):
            terrace = world.Terrace(self.directory, self.environment | {"MOCK_BAKE": bake})
            said = terrace(*deploy, self.project(name), expect=1)
            self.assertIn(name, self.values()["applications"])
            self.assertIn(f"{name} stays listed", said)
            self.assertNotIn("Nothing was changed", said)

    def test_a_deploy_offers_it(self) -> None:
        self.new(f"-domain={DOMAIN}")
        self.terrace("up", "-auto-approve")
        before = self.values()
        deploy = "apps", "deploy", "-detach", "-platform=linux/amd64"
        shop = self.project("shop", environment={"URL": "secret://database_url"})
        said = self.terrace(*deploy, shop, expect=1)
        for line in "shop = { database = true }", "terrace up rds applications", f'"shop.{DOMAIN}:8000"':
            self.assertIn(line, " ".join(said.split()))
        self.terrace(*deploy, "-auto-approve", "-dry-run", shop, expect=1)
        self.assertIn(
            "host_access", self.terrace(*deploy, "-auto-approve", self.project("root", cap_add=["ALL"]), expect=1)
        )
        self.assertEqual(self.on_terminal(*deploy, shop, steps=[(APPROVAL, "no\n")])[0], 1)
        own = self.directory / "stacks/rds/own.tf"
        own.write_text('resource "aws_iam_user" "own" {\n  name = "own"\n}\n')
        self.assertIn("rds: aws_iam_user.own", self.terrace(*deploy, "-auto-approve", shop, expect=1))
        own.unlink()
        self.assertEqual(self.values(), before)

        code, said = self.on_terminal(*deploy, shop, steps=[(APPROVAL, "yes\n")])
        self.assertEqual(code, 0, said)
        self.terrace(*deploy, "-auto-approve", self.project("blog"))
        self.assertEqual(self.values()["applications"], "{ blog = {}, shop = { database = true } }")
        self.terrace("plan", "-detailed-exitcode")
        self.assertEqual(len(self.client("rds").describe_db_instances()["DBInstances"]), 1)

        # This checkout lacks a colleague's edit, which is applied.
        wiki = self.project("wiki", environment={"URL": "secret://database_url"})
        policy = '{ actions = ["sqs:SendMessage"], resources = ["*"] }'
        listed = self.values()
        for stack, edit, undone in [
            ("rds", "rds_backup_days=30", "aws_db_instance"),
            ("applications", "applications={ blog = { host_access = true }, shop = { database = true } }", "settings"),
            (
                "applications",
                f"applications={{ blog = {{ policy = [{policy}] }}, shop = {{ database = true }} }}",
                "own",
            ),
        ]:
            self.terrace("up", "-auto-approve", "-only", f"-var={edit}", stack)
            states = [path.read_text() for path in self.directory.glob("stacks/*/terraform.tfstate")]
            error = self.terrace(*deploy, "-auto-approve", wiki, expect=1).partition("Error:")[2]
            self.assertRegex(error, rf"{stack}: \S*{undone}")
            self.assertEqual([path.read_text() for path in self.directory.glob("stacks/*/terraform.tfstate")], states)
            self.assertEqual(self.values(), listed)
        self.terrace("up", "-auto-approve")
        self.terrace(*deploy, "-auto-approve", wiki)


if __name__ == "__main__":
    unittest.main()
