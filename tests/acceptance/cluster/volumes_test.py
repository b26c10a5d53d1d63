"""`terrace roll`, and a plan that makes a group smaller, name the volumes that they delete and ask first."""

import base64
import json
import pathlib
import subprocess
import unittest
from typing import Any

import cluster
import world
from polling import until

BUCKET = f"{world.ACCOUNT}-harbor-cloudinit"


class Volumes(cluster.AppliedCase):
    def setUp(self) -> None:
        super().setUp()
        client = world.session(self.moto.endpoint)
        self.s3, self.autoscaling = client("s3"), client("autoscaling")
        (self.worker,) = self.workers()

    def group(self) -> dict[str, Any]:
        groups = self.autoscaling.describe_auto_scaling_groups(AutoScalingGroupNames=["harbor-worker"])
        return groups["AutoScalingGroups"][0]

    def workers(self) -> list[str]:
        return [each["InstanceId"] for each in self.group()["Instances"]]

    def put(self, key: str, **document: Any) -> None:
        self.s3.put_object(Bucket=BUCKET, Key=f"etcd/{key}", Body=json.dumps(document))

    def answer(self, text: str, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.terrace.program, *words],
            cwd=self.terrace.directory,
            env=self.terrace.environment,
            input=f"{text}\n",
            text=True,
            capture_output=True,
            timeout=120,
        )

    def test_a_roll_asks(self) -> None:
        self.put("apps/status.json", time="", volumes={self.worker: ["shop_data"], "i-elsewhere": ["other"]})
        shown = self.terrace("roll", "-dry-run", "-all", "worker")
        self.assertIn(f"{self.worker} has shop_data\n", shown)
        self.assertNotIn("i-elsewhere", shown)
        plan = json.loads(self.terrace("roll", "-dry-run", "-all", "-json", "worker"))
        self.assertEqual(plan["volumes"], {self.worker: ["shop_data"]})
        self.assertIn("needs -allow-data-loss", self.terrace("roll", "-auto-approve", "-all", "worker", expect=1))
        self.assertIn("Roll cancelled", self.answer("yes", "roll", "-all", "worker").stderr)
        self.cluster.set("worker_instance_type", '"t3.small"')
        self.assertIn("needs -allow-data-loss", self.terrace("up", "-auto-approve", "-roll", "worker", expect=1))
        self.terrace("plan", "-detailed-exitcode", "-only", "worker", expect=2)  # the refusal came before the apply
        declined = self.answer("harbor\nyes", "up", "-roll", "-only", "worker").stderr
        self.assertIn("Roll cancelled", declined)
        self.assertNotIn("Nothing was changed", declined)  # the stack was applied
        self.assertEqual(self.workers(), [self.worker])
        self.assertEqual(self.answer("harbor", "roll", "worker").returncode, 0)
        self.assertNotIn(self.worker, self.workers())

    def test_every_other_way_to_a_node_names_its_volumes(self) -> None:
        self.put("apps/status.json", time="", volumes={self.worker: ["shop_data"]})
        for line, code in [
            ("plan -destroy -out=down.plan worker", 0),
            ("apply down.plan", 1),
            ("apply -destroy -auto-approve worker", 1),
            ("apply -auto-approve -only -replace=module.nodes.aws_autoscaling_group.this worker", 1),
            ("down worker", 1),
            ("-chdir=stacks/worker destroy -var-file=../../cluster.tfvars", 1),
            (f"autorepair replace {self.worker}", 1),
            (f"autorepair replace -auto-approve {self.worker}", 1),
        ]:
            self.assertIn(f"{self.worker} has shop_data", self.terrace(*line.split(), expect=code), line)
        self.assertEqual(self.workers(), [self.worker])
        said = self.terrace("autorepair", "replace", "-auto-approve", "-allow-data-loss", self.worker)
        self.assertIn("No backup of shop_data", said)
        self.assertNotIn(self.worker, self.workers())

    def test_a_replacement_names_only_what_is_not_on_a_kept_disk(self) -> None:
        disk = {"volume": "vol-0123456789abcdef0", "instance": self.worker, "state": "kept", "protected": True}
        self.put("apps/disks.json", version=1, disks=[disk])
        self.put("apps/status.json", time="", volumes={self.worker: ["shop_data", "/srv"]})
        replace = "autorepair", "replace", "-auto-approve", self.worker
        refusal = self.terrace(*replace, expect=1)
        self.assertIn(f"{self.worker} has /srv", refusal)
        self.assertNotIn("shop_data", refusal)
        self.put("apps/status.json", time="", volumes={self.worker: ["shop_data"]})
        said = self.terrace(*replace)
        self.assertRegex(said, rf"(?s)stay on their disks.*{self.worker} has shop_data.*data disk goes to another node")
        self.assertNotIn("deletes data", said)
        self.assertNotIn(self.worker, self.workers())

    def test_a_smaller_group_asks(self) -> None:
        self.assertEqual([each["ProcessName"] for each in self.group()["SuspendedProcesses"]], ["AZRebalance"])
        self.put("repairs.json", version=1, pauses={}, replacements=[], volumes={self.worker: ["/opt/data"]})
        self.cluster.set("worker_size", "{ min = 1, desired = 2, max = 2 }")
        self.assertNotIn("deletes data", self.terrace("plan", "-only", "worker"))
        for size in "{ min = 0, desired = 0, max = 0, automatic = true }", "{ min = 0, desired = 0 }":
            self.cluster.set("worker_size", size)
            self.assertIn(f"{self.worker} has /opt/data", self.terrace("plan", "-only", "worker"))
        in_stack = ["-chdir=stacks/worker", "apply", "-auto-approve", "-var-file=../../cluster.tfvars"]
        for words in ["up", "-auto-approve", "-only", "worker"], in_stack:
            self.assertIn("needs -allow-data-loss", self.terrace(*words, expect=1))
        self.assertIn("Apply cancelled", self.answer("yes", "up", "-only", "worker").stderr)
        self.assertEqual(self.workers(), [self.worker])
        self.terrace("up", "-auto-approve", "-allow-data-loss", "-only", "worker")
        self.assertEqual(self.workers(), [])

    def test_consent_covers_only_the_listed_volumes(self) -> None:
        """A deploy places a volume while the question is open. Only the ledger has it yet."""
        self.cluster.set("worker_size", "{ min = 0, desired = 0 }")
        for line in (
            "roll -allow-data-loss -all -max-surge=0 worker",
            f"autorepair replace -allow-data-loss {self.worker}",
            "up -allow-data-loss -only worker",
            "down worker",
            "-chdir=stacks/worker apply -allow-data-loss -var-file=../../cluster.tfvars",
        ):
            home = {"app": "shop", "service": "db", "volumes": ["listed"], "instances": [self.worker]}
            self.put("apps/volumes.json", homes=[home])
            output = pathlib.Path(self.terrace.directory, "output")
            command = [self.terrace.program, *line.split()]
            place = {"cwd": self.terrace.directory, "env": self.terrace.environment, "stdin": subprocess.PIPE}
            with output.open("w") as file, subprocess.Popen(command, stdout=file, stderr=file, **place) as process:
                until("it asks", lambda path=output: "Enter a value" in path.read_text(), 120, output.read_text)
                self.put("apps/volumes.json", homes=[home | {"volumes": ["late", "listed"]}])
                process.communicate(b"yes\nharbor\n" if " apply " in line else b"harbor\n", timeout=120)
            self.assertEqual((process.returncode, self.workers()), (1, [self.worker]), line)
            self.assertIn(f"{self.worker} has late\n", output.read_text(), line)

    def test_a_damaged_record_is_not_taken_for_no_volumes(self) -> None:
        for key in "etcd/apps/status.json", "etcd/repairs.json":
            self.s3.put_object(Bucket=BUCKET, Key=key, Body=b'{"volumes": {')
            self.assertIn(f"{key} is damaged", self.terrace("roll", "-auto-approve", "-all", "worker", expect=1))
            self.s3.delete_object(Bucket=BUCKET, Key=key)
        self.assertEqual(self.workers(), [self.worker])

    def test_a_report_may_not_say_where_volumes_are(self) -> None:
        compose = base64.b64encode(b"services: {db: {image: a, volumes: ['data:/data']}}\nvolumes: {data: }\n")
        self.put("apps/versions/shop/v1.json", files={"compose.yaml": compose.decode()})
        shop = {"name": "shop", "version": "v1", "state": "running"}
        self.put("apps/status.json", time="", applications=[shop], instances=[self.worker])
        self.assertIn(f"{self.worker} has perhaps shop_data", self.terrace("roll", "-dry-run", "-all", "worker"))


if __name__ == "__main__":
    unittest.main()
