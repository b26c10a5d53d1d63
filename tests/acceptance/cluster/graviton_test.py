"""The instance type decides a group's architecture: its image, its agent, and what a roll may do."""

import base64
import gzip
import json
import os
import pathlib
import re
import shutil
import tempfile
import unittest

import cluster
import moto
import world

BUCKET = f"{world.ACCOUNT}-harbor-cloudinit"
ARM_AGENT = "nodes/terraced-arm64.tar.gz"
FLATCAR_X86, FLATCAR_ARM = "ami-0f1a7ca4000000001", "ami-0f1a7ca4000000002"


def words(text: str) -> str:
    return " ".join(text.replace("│", " ").split())


class Rule(unittest.TestCase):
    def test_it_agrees_with_the_catalog_of_ec2(self) -> None:
        module = (world.ROOT / "platform/modules/node-group/main.tf").read_text()
        [rule] = re.findall(r'regex\("(.*)", type\)\) \? "arm64"', module)
        self.assertIn(f'"{rule}"', (world.ROOT / "src/base/architecture.cpp").read_text())
        path = pathlib.Path(moto.__file__).with_name("ec2") / "resources/instance_types.json.gz"
        catalog = json.loads(gzip.decompress(path.read_bytes()))
        graviton = {
            name for name, each in catalog.items() if "arm64" in each["ProcessorInfo"]["SupportedArchitectures"]
        }
        self.assertIn("t4g.small", graviton)
        self.assertEqual({name for name in catalog if re.search(rule, name)}, graviton)


class Installation(unittest.TestCase):
    def test_new_and_upgrade_bring_the_agents_that_it_has(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="terrace-")))
        share = folder / "share/terrace"
        share.mkdir(parents=True)
        (folder / "bin").mkdir()
        terrace = world.Terrace(folder, world.environment("http://127.0.0.1:1"))
        terrace.program = shutil.copy(os.environ["TERRACE"], folder / "bin")
        (share / "terraced.tar.gz").write_text("x86-64")
        (share / "terraced-arm64.tar.gz").write_text("first")
        terrace("new", "harbor", "-allow-ssh-cidr", "198.51.100.7/32")
        agent = folder / "harbor" / ARM_AGENT
        self.assertEqual(agent.read_text(), "first")
        (share / "terraced-arm64.tar.gz").write_text("second")
        self.assertIn(f"changed  {ARM_AGENT}", terrace("-chdir=harbor", "upgrade", "-auto-approve"))
        (share / "terraced-arm64.tar.gz").unlink()
        (share / "terraced.tar.gz").write_text("newer")
        self.assertIn(f"{ARM_AGENT} stays as it is", terrace("-chdir=harbor", "upgrade", "-auto-approve"))
        self.assertEqual((agent.read_text(), agent.with_name("terraced.tar.gz").read_text()), ("second", "newer"))


class Workers(cluster.AppliedCase):
    def setUp(self) -> None:
        super().setUp()
        client = world.session(self.moto.endpoint)
        self.s3, self.ec2 = client("s3"), client("ec2")
        self.agent = self.cluster.directory / ARM_AGENT
        self.agent.write_text("the agent for arm64")
        self.cluster.set("worker_instance_type", '"t4g.small"')

    def workers(self) -> list[tuple[str, str]]:
        filters = [{"Name": "tag:Role", "Values": ["worker"]}, {"Name": "instance-state-name", "Values": ["running"]}]
        found = self.ec2.describe_instances(Filters=filters)["Reservations"]
        return [(each["InstanceType"], each["ImageId"]) for one in found for each in one["Instances"]]

    def run_application(self, architectures: dict[str, list[str]]) -> None:
        """Stores what the swarm's leader would for an application with three services."""
        on_admirals = {"placement": {"constraints": ["node.labels.role == admiral"]}}
        services = {"web": {"image": "web:1"}, "ci": {"image": "ci:1", "deploy": on_admirals}, "own": {"image": "own"}}
        files = {"compose.yaml": base64.b64encode(json.dumps({"services": services}).encode()).decode()}
        applications = [{"name": "shop", "version": "v1", "state": "running"}]
        for key, document in (
            ("versions/shop/v1.json", {"files": files, "architectures": architectures}),
            ("status.json", {"time": "2020-01-01T00:00:00Z", "applications": applications, "volumes": {}}),
        ):
            self.s3.put_object(Bucket=BUCKET, Key=f"etcd/apps/{key}", Body=json.dumps(document))

    def test_what_could_not_boot_is_refused(self) -> None:
        def refusal(*options: str) -> str:
            output = self.terrace("plan", "-only", *options, "worker", expect=1)
            self.assertEqual(output.count("Error:"), 1, output)
            return words(output)

        spot = '-var=worker_spot={ instance_types = ["t4g.medium", "t3.medium"] }'
        self.assertIn("is t4g.small, which is arm64, and worker_spot has t3.medium.", refusal(spot))
        self.assertIn("set os_version instead", refusal(f"-var=image_id={FLATCAR_X86}"))
        self.assertIn("A push cannot change the architecture", self.terrace("config", "push", "worker", expect=1))
        self.agent.unlink()
        self.assertIn(f"t4g.small needs {ARM_AGENT}", refusal())
        self.cluster.set("image_id", f'"{FLATCAR_X86}"')
        self.assertIn("is for x86_64, and some nodes are arm64", self.terrace("doctor", expect=1))

    def test_releases_of_both_systems_are_found(self) -> None:
        self.assertIn(FLATCAR_ARM, self.terrace("plan", "-only", "-var=os_version=4593.2.4", "worker"))
        self.cluster.set("os", '"fedora-coreos"')
        self.assertIn('-> "ami-0fc05000000000004"', self.terrace("plan", "-only", "worker"))
        self.assertIn("fedora-coreos-42.20250721.3.0-aarch64", self.terrace("doctor"))

    def test_running_workers_move_to_graviton(self) -> None:
        self.terrace("up", "-auto-approve", "-only", "worker")
        configuration = json.loads(self.s3.get_object(Bucket=BUCKET, Key="worker/ignition.json")["Body"].read())
        [source] = [each["contents"]["source"] for each in configuration["storage"]["files"] if "/opt/" in each["path"]]
        archive = self.s3.get_object(Bucket=BUCKET, Key=source.removeprefix(f"s3://{BUCKET}/"))["Body"].read()
        self.assertEqual(archive, b"the agent for arm64")
        self.assertIn("ExecStart=/opt/terrace/lib/ld-linux-aarch64.so.1 ", json.dumps(configuration))
        self.assertNotIn("x86", json.dumps(configuration))
        self.assertEqual([each["target"] for each in configuration["storage"]["links"]], ["arm64"])
        groups = json.loads(self.terrace("image", "-json"))["groups"]
        self.assertEqual(
            [(each["configured"], each["newest"]) for each in groups], [(FLATCAR_X86,) * 2, (FLATCAR_ARM,) * 2]
        )
        self.agent.unlink()  # a plan downloads it
        self.terrace("plan", "-detailed-exitcode", "-only", "worker")

        self.run_application({"web": ["amd64"], "ci": ["amd64"]})
        refusal = self.terrace("roll", "-auto-approve", "worker", expect=1)
        self.assertEqual(re.findall(r"\w+ of shop.*", refusal), ["web of shop: web:1 (amd64)"])
        self.assertEqual(self.workers(), [("t3.micro", FLATCAR_X86)])
        self.run_application({"web": ["amd64", "arm64"], "ci": ["amd64"]})
        warning = self.terrace("roll", "-auto-approve", "worker")
        self.assertEqual(re.findall(r"\w+ of shop.*", warning), ["own of shop: own"])
        self.assertEqual(self.workers(), [("t4g.small", FLATCAR_ARM)])
        refusal = self.terrace("roll", "-auto-approve", "-back", "worker", expect=1)
        self.assertIn("Cannot roll back a change of CPU architecture", refusal)


if __name__ == "__main__":
    unittest.main()
