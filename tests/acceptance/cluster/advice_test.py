"""Each command that `status` prints fixes its problem, or shows the cause. advice_labs.py has those that need nodes."""

import hashlib
import json
import re
import time
import unittest
from contextlib import closing
from typing import Any
from xml.etree import ElementTree

import advice
import cluster
import world
from reports import BUCKET, Reports, ago

# Both leave the site's certificate ten days.
SHORTEN = """openssl x509 -in site.pem -signkey site-key.pem -x509toreq -copy_extensions copy -out ../site.csr &&
  openssl x509 -req -in ../site.csr -copy_extensions copy -out site.pem -days 10 -CA rootCA.pem -CAkey rootCA-key.pem \
    -passin env:TERRACE_CA_PASSPHRASE"""
BUY = "openssl req -x509 -key site-key.pem -out site.pem -days 10 -subj /CN=example.org"


class Coverage(unittest.TestCase):
    def test_a_test_runs_each_command(self) -> None:
        tests = "".join(path.read_text() for path in world.ROOT.glob("tests/**/*.py"))
        named = re.findall(r'\.(?:fixes|run)\(\s*"\w+",\s*f?"(terrace [^"]+)"', tests)
        commands = {each for each in advice.commands_in_sources() if not each.startswith("terrace ssh")}
        self.assertGreater(len(commands), 30)
        for command in commands:
            pattern = re.compile(re.escape(command).replace(r"\ \{\}", r"( \S+)?") + r"( |$)")
            with self.subTest(command):
                self.assertTrue(any(map(pattern.match, named)))


class Following(Reports, cluster.AppliedCase):
    def setUp(self) -> None:
        super().setUp()
        self.client = world.session(self.moto.endpoint)
        self.s3 = self.client("s3")
        self.terrace.environment["TERRACE_CA_PASSPHRASE"] = "correct horse"
        self.advice = advice.in_directory(self.terrace)
        self.etcd, self.workers = (self.nodes(role) for role in ("etcd", "worker"))
        self.report()

    def repairs(self, **members: Any) -> None:
        self.put("repairs", {"version": 1, "leader": self.etcd[0], "pauses": {}, "replacements": [], "volumes": {}})
        self.edit("repairs", lambda record: record.update(members))

    def hold(self, why: str) -> None:
        self.report(silent=tuple(self.workers))
        self.repairs(failed=[{"instance": self.workers[0], "role": "worker", "hold": why}])

    def test_groups(self) -> None:
        self.report(silent=tuple(self.workers))
        self.moto.set_console(self.workers[0], b"ignition-fetch failed")
        self.assertIn("ignition-fetch", self.advice.run("node_unregistered", "terrace nodes -console"))
        self.moto.fail_launches("You have requested more vCPU capacity than your current vCPU limit of 5 allows.")
        groups = self.client("autoscaling")
        groups.terminate_instance_in_auto_scaling_group(InstanceId=self.etcd[0], ShouldDecrementDesiredCapacity=False)
        self.assertIn("vCPUs", self.advice.run("group_capacity", "terrace doctor etcd"))
        self.assertIn("No instances", self.advice.run("etcd_no_quorum", "terrace nodes etcd"))
        self.moto.fail_launches(None)
        self.terrace("down", "-auto-approve", "-force", "etcd")
        self.advice.fixes("etcd_missing", "terrace up worker")

    def test_etcd(self) -> None:
        learner = {"id": "2", "name": "i-gone", "address": "10.10.1.2", "learner": True, "healthy": False}
        self.edit("status", lambda report: report.update(members=[*report["members"], learner], alarms=["NOSPACE"]))
        self.assertIn("i-gone", self.advice.run("etcd_member_unhealthy", "terrace etcd members"))
        self.assertIn("NOSPACE", self.advice.run("etcd_alarm", "terrace etcd status"))

    def test_etcd_without_its_members(self) -> None:
        snapshot = "etcd/snapshots/2020-01-02T03-04-05Z.db"
        self.s3.put_object(Bucket=BUCKET, Key=snapshot, Body=b"keys" + hashlib.sha256(b"keys").digest())
        self.etcd = ["i-gone"]
        self.report(age=600)
        marker = {"version": 1, "state": "formed", "token": "t", "cluster_id": "1", "generation": 2, "seed": "i-gone"}
        self.put("cluster", marker)
        restore = {"generation": 2, "time": int(time.time()), "instance": "i-gone", "snapshot": snapshot}
        record = {"version": 1, "terminated": self.etcd, "removed": [], "restores": [restore]}
        self.put("recovery", record | {"wait": {"generation": 2, "hold": "no_snapshot", "names": [snapshot]}})
        self.assertIn("gone back", self.advice.run("etcd_restored", "terrace events"))
        self.assertIn("2020-01-02", self.advice.run("etcd_data_lost", "terrace etcd snapshots"))
        self.put("recovery", record | {"wait": {"generation": 2, "hold": "too_soon"}})
        self.advice.fixes("etcd_data_lost", "terrace etcd restore")

    def test_workers_without_a_swarm(self) -> None:
        self.edit("machines", lambda registry: registry["machines"][-1].update(metadata={}))
        self.assertIsNotNone(self.advice.problem("swarm_off", "terrace config push -now worker"))

    def test_certificates(self) -> None:
        self.advice.fixes("ca_missing", "terrace certs create")
        self.client("ssm").delete_parameter(Name="/harbor/etcd/ca")
        self.report()
        self.advice.fixes("ca_missing", "terrace certs create")
        self.cluster.set("domain", '"example.org"')
        self.assertIsNone(self.advice.problem("certificate", ""), "no stack uses site.pem")
        user = self.cluster.directory / "stacks/elb-ci/main.tf"
        user.parent.mkdir()
        user.write_text('resource "terraform_data" "stand_in" {}\n')
        self.terrace("up", "-auto-approve", "elb-ci")
        self.advice.fixes("certificate", "terrace certs create")
        self.advice.shell(f"cd certs && {SHORTEN} && terrace up -auto-approve s3")
        self.advice.fixes("certificate", "terrace certs renew site")
        self.advice.shell(f"cd certs && {BUY} && terrace up -auto-approve s3")
        self.assertIn("with its issuer", self.advice.run("certificate", "terrace certs show"))

    def test_auto_repair(self) -> None:
        self.hold("waiting")
        self.advice.run("node_not_replaced", "terrace autorepair pause")
        self.advice.fixes("autorepair_paused", "terrace autorepair resume")
        failed = {"instance": "i-gone", "role": "worker", "time": int(time.time()), "state": "failed"}
        self.repairs(replacements=[failed])
        self.advice.fixes("autorepair_stopped", "terrace autorepair resume")
        self.hold("queued")
        self.assertIn(self.workers[0], self.advice.run("node_not_replaced", "terrace autorepair status"))
        self.hold("of a later version")
        self.assertIn("commit", self.advice.run("node_not_replaced", "terrace version"))
        self.hold("denied")
        self.advice.run("node_not_replaced", "terrace upgrade")
        self.hold("data_unknown")
        self.advice.fixes("node_not_replaced", "terrace autorepair replace")

    def test_images(self) -> None:
        self.proxy.rewrite = lambda _, content: re.sub(rb"<creationDate>\d+", b"<creationDate>2020", content)
        self.assertIn("2020-", self.advice.run("image_old", "terrace image"))
        self.moto.publish_image("Flatcar-stable-4593.2.5-hvm")

        def withdraw(request: Any, content: bytes) -> bytes:
            if request.operation != "DescribeImages":
                return content
            response = ElementTree.fromstring(content)
            for images in response.findall("{*}imagesSet"):
                images[:] = [each for each in images if each.findtext("{*}imageId") != "ami-0f1a7ca4000000001"]
            ElementTree.register_namespace("", response.tag[1:].partition("}")[0])
            return ElementTree.tostring(response)

        self.proxy.rewrite = withdraw
        self.advice.run("image_withdrawn", "terrace up etcd")
        self.advice.fixes("image_withdrawn", "terrace up worker")

    def test_updates(self) -> None:
        versions = {"os": "flatcar", "release": "4593.2.5", "docker": "28.2.2", "update": "4757.2.1"}
        self.edit("machines", lambda registry: registry["machines"][-1].update(versions=versions))
        self.edit("status", lambda report: report.update(updates={"hold": {"who": "ada", "time": ago(5)}}))
        self.assertIn("28.2.2", self.advice.run("version_bad", "terrace updates status"))
        self.assertIn("4757.2.1", self.advice.run("update_bad", "terrace updates status"))
        self.assertIsNone(self.advice.problem("updates_held", "terrace updates resume"), "that would install it")

        # Only an older agent needs the hold.
        self.edit("status", lambda report: report.update(updates={"request": "1"}))

        def confirm(_: object, _request: object) -> None:
            """Plays the leader, once the request is stored."""
            if stored := self.s3.list_objects_v2(Bucket=BUCKET, Prefix="etcd/updates.json").get("Contents"):
                asked = json.load(self.s3.get_object(Bucket=BUCKET, Key=stored[0]["Key"])["Body"])
                self.edit("status", lambda report: report.update(updates=asked))

        self.proxy.before = confirm
        self.assertIn("Updates are held", self.advice.run("update_bad", "terrace updates hold"))
        self.proxy.before = None
        refusal = [{"code": "update_refused", "message": "It skips the release 4757.2.1."}]
        self.edit("machines", lambda registry: registry["machines"][-1].update(problems=refusal))
        self.assertIsNotNone(self.advice.problem("updates_held", "terrace updates resume"))
        self.assertIn("skips", self.advice.run("update_bad", "terrace updates status"))
        self.edit("machines", lambda registry: registry["machines"][-1].update(versions=versions | {"update": "5.0"}))
        self.assertIn("skips", self.advice.run("update_refused", "terrace updates status"))
        self.assertIsNone(self.advice.problem("node_problem", ""))

    def test_applications(self) -> None:
        shop = {"name": "shop", "state": "failed", "failed": {"version": "1", "why": "no image"}}
        data = {"volumes": [{"name": "shop_data", "instance": self.workers[0]}], "unsealed": ["shop"]}

        def freshly_reported() -> advice.Advice:
            """On a busy machine, one report would be too old for the last step."""
            self.report(applications=(shop,))
            self.edit("apps/status", lambda report: report.update(problems=["No database."], data=data))
            return self.advice

        self.assertIn("no image", freshly_reported().run("app_failed", "terrace apps status shop"))
        self.assertIn("No database", freshly_reported().run("swarm_problem", "terrace apps"))
        self.assertIn("shop_data", freshly_reported().run("backup_none", "terrace apps volumes"))
        freshly_reported().run("backup_unsealed", "terrace certs create")
        self.assertIsNotNone(freshly_reported().problem("backup_unsealed", "terrace apps backup shop"))

    def test_risks_of_backups(self) -> None:
        bucket = f"{world.ACCOUNT}-harbor-backups"
        self.s3.create_bucket(Bucket=bucket, CreateBucketConfiguration={"LocationConstraint": world.REGION})
        samples = world.ROOT / "tests/fixtures/records"
        backup = json.loads((samples / "etcd-apps-jobs-ID.json").read_text())["source"]
        self.s3.put_object(Bucket=bucket, Key=f"backups/shop/{backup['id']}.json", Body=json.dumps(backup))
        usage = {"nodes": [{"node": self.workers[0], "role": "worker", "up": True}]}
        risks = [{"app": "shop", "code": code, "cause": "Why."} for code in ("backup_other_key", "backup_pause_long")]
        self.edit("apps/status", lambda report: report.update(data={"volumes": [], "risks": risks}, usage=usage))
        self.assertIn(backup["id"], self.advice.run("backup_other_key", "terrace apps backups shop"))
        self.assertIn("DISK", self.advice.run("backup_pause_long", "terrace apps top"))

    def test_stacks(self) -> None:
        vpc = self.terrace("vpc-id").strip()
        self.client("ec2").create_tags(Resources=[vpc], Tags=[{"Key": "Name", "Value": "by hand"}])
        self.assertIn("by hand", self.advice.run("stack_drifted", "terrace plan vpc"))
        self.cluster.set("vpc_cidr", '"10.99.0.0/16"')
        self.assertIn("vpc_cidr", self.advice.run("edit_refused", "terrace plan all", expect=1))

    def test_an_interrupted_run(self) -> None:
        self.client("autoscaling").delete_auto_scaling_group(AutoScalingGroupName="harbor-worker", ForceDelete=True)
        with self.terrace.start("up", "-auto-approve", "worker") as up:
            self.proxy.before = lambda _, each: up.kill() if each.operation == "CreateAutoScalingGroup" else None
            up.communicate()
        self.proxy.before = None
        self.advice.fixes("stack_interrupted", "terrace up worker")

    def test_a_lost_state(self) -> None:
        for path in self.cluster.directory.glob("stacks/worker/terraform.tfstate*"):
            path.unlink()
        self.advice.fixes("state_missing", "terrace import all")

    def test_what_cannot_be_read(self) -> None:
        self.proxy.before = lambda _, request: world.DENIED if request.path.endswith("/etcd/status.json") else None
        self.assertIn("s3:GetObject", self.advice.run("unreadable", "terrace permissions -read-only"))
        self.proxy.before = None
        self.put("status", [])
        self.assertIn("damaged", self.advice.run("unreadable", "terrace status"))

    def test_ssh_passes_each_command_on(self) -> None:
        """acceptance/lab_systemd runs them on a node."""
        (folder := self.cluster.directory / "bin").mkdir()
        (folder / "ssh").write_text('#!/bin/sh\necho "$@"\n')
        (folder / "ssh").chmod(0o755)
        self.terrace.environment["PATH"] = f"{folder}:{self.terrace.environment['PATH']}"
        (node,) = json.loads(self.terrace("nodes", "-json", "worker"))
        self.assertGreater(len(commands := advice.commands_on_nodes()), 10)
        for command in commands:
            self.assertIn(f"{node['public_address']} {command}\n", self.terrace("ssh", node["id"], *command.split()))


class OtherStacks(Reports, unittest.TestCase):
    def test_https_and_backups(self) -> None:
        moto = self.enterContext(closing(world.Moto()))
        proxy = self.enterContext(closing(world.Proxy(moto.endpoint)))
        values, stacks = 'domain = "example.com"\n' + cluster.HTTPS, (*cluster.FIVE, "route53", "https", "backups")
        self.terrace = self.enterContext(closing(cluster.Cluster(proxy.endpoint, values, stacks))).terrace
        self.terrace("up", "-auto-approve", "worker", "route53")
        self.s3, follow = world.session(moto.endpoint)("s3"), advice.in_directory(self.terrace)
        self.etcd, self.workers = (self.nodes(role) for role in ("etcd", "worker"))
        follow.fixes("https_missing", "terrace up https")
        self.terrace("-chdir=stacks/https", "state", "rm", "aws_route53_record.public")
        follow.fixes("https_no_records", "terrace up https")
        wait = "up", "-auto-approve", "-wait", "-timeout=1s", "worker"
        self.report()
        self.assertIn("The cluster works.", self.terrace(*wait))
        proxy.rewrite = lambda _, content: content.replace(b"<State>healthy<", b"<State>initial<")
        self.assertIn(self.workers[0], follow.run("https_down", "terrace nodes worker"))
        self.report()
        self.assertIn("The load balancer has no healthy worker", self.terrace(*wait, expect=1))

        self.s3.delete_bucket(Bucket=f"{world.ACCOUNT}-harbor-backups")
        self.report()
        data = {"volumes": [], "problems": [{"code": "backup_failed", "cause": "The backup bucket can't be read."}]}
        self.edit("apps/status", lambda report: report.update(data=data))
        self.assertIn("Data is gone", follow.run("backup_failed", "terrace plan backups"))


if __name__ == "__main__":
    unittest.main()
