"""RDS defers some changes to its maintenance window. More storage arrives at once, and the rest shows as pending."""

import contextlib
import json
import shlex
import subprocess
import sys
import unittest
from typing import Any

import cluster
import questions
import world
from emulator.request import Request

UP = "up", "-auto-approve", "rds"


class Pending(unittest.TestCase):
    def setUp(self) -> None:
        self.moto = self.enterContext(contextlib.closing(world.Moto()))
        self.proxy = self.enterContext(contextlib.closing(world.Proxy(self.moto.endpoint)))
        made = cluster.Cluster(self.proxy.endpoint, stacks=(*cluster.FIVE, "route53", "rds"))
        self.cluster = self.enterContext(contextlib.closing(made))
        self.cluster.set("rds_engines", '["postgres"]')
        self.terrace = self.cluster.terrace
        self.terrace(*UP)

    def server(self) -> tuple[int, str]:
        (found,) = world.session(self.moto.endpoint)("rds").describe_db_instances()["DBInstances"]
        return found["AllocatedStorage"], found["DBInstanceClass"]

    def status(self) -> tuple[str, dict[str, Any]]:
        """Returns the stack's condition, and the problems."""
        status = json.loads(self.terrace("status", "-json"))
        (stack,) = (each for each in status["stacks"] if each["name"] == "rds")
        return stack["status"], {each["code"]: each for each in status["health"]["problems"]}

    def run_aws(self, command: str) -> None:
        words = [sys.executable, "-m", "awscli", *shlex.split(command)[1:]]
        subprocess.run(words, env=self.terrace.environment, check=True, stdout=subprocess.DEVNULL)

    def test_a_deferred_change_is_pending_until_the_window_or_the_printed_command(self) -> None:
        for name in "db.t3.small", "db.t3.medium":
            before = self.server()
            self.cluster.set("rds_instance_class", f'"{name}"')
            self.assertIn("--apply-immediately", self.terrace(*UP))
            self.assertEqual(self.server(), before)
            condition, problems = self.status()
            self.assertEqual((condition, {"stack_changed", "stack_drifted"} & set(problems)), ("pending", set()))
            if name == "db.t3.small":
                self.moto.pass_maintenance_window()
            else:
                self.run_aws(problems["database_pending"]["command"])
            self.assertEqual(self.server(), (20, name))
            self.assertNotIn("database_pending", self.status()[1])
            self.terrace("plan", "-detailed-exitcode", "rds")

    def test_a_change_that_is_withdrawn_is_never_advised_or_applied(self) -> None:
        self.cluster.set("rds_instance_class", '"db.t3.small"')
        self.terrace(*UP)
        self.cluster.set("rds_instance_class", '"db.t3.micro"')
        self.assertIn("--db-instance-class db.t3.micro", self.status()[1]["database_pending"]["command"])
        self.cluster.set("rds_storage_gib", "30")
        self.terrace(*UP)
        self.moto.pass_maintenance_window()
        self.assertEqual(self.server(), (30, "db.t3.micro"))

    def test_a_full_server_grows_at_once_and_takes_no_downtime_unasked(self) -> None:
        def as_full(request: Request, content: bytes) -> bytes:
            is_full = b"DescribeDBInstances" in request.body and b"<AllocatedStorage>20<" in content
            return content.replace(b"Status>available", b"Status>storage-full") if is_full else content

        self.proxy.rewrite = as_full
        self.cluster.set("rds_storage_gib", "30")
        self.cluster.set("rds_instance_class", '"db.t3.small"')
        self.terrace(*UP)
        self.assertEqual(self.server(), (30, "db.t3.micro"))

        self.moto.optimize_storage()
        self.cluster.set("rds_storage_gib", "40")
        self.assertEqual(questions.answer(self.terrace, "up rds", lambda: None), (1, True))  # nobody answers the second
        self.assertEqual(self.server(), (30, "db.t3.micro"))
        self.assertIn("db.t3.small (the server is down", " ".join(self.terrace(*UP).split()))
        self.assertEqual(self.server(), (40, "db.t3.small"))
        self.terrace("plan", "-detailed-exitcode", "rds")

    def test_large_steps_have_iops_and_an_early_one_stops_no_other_stack(self) -> None:
        self.cluster.set("rds_storage_gib", "400")
        self.terrace(*UP)
        self.cluster.set("rds_storage_gib", "500")
        said = " ".join(self.terrace(*UP, "s3", expect=1).split())
        self.assertRegex(said, "being optimized.* six hours .* Set rds_storage_gib back to 400")
        self.terrace("plan", "-detailed-exitcode", "s3")

        self.moto.optimize_storage()
        self.terrace(*UP)
        self.assertEqual(self.server()[0], 500)

        self.moto.optimize_storage()
        self.cluster.set("rds_storage_gib", "600")
        rds = world.session(self.moto.endpoint)("rds")
        (found,) = rds.describe_db_instances()["DBInstances"]
        rds.modify_db_instance(DBInstanceIdentifier=found["DBInstanceIdentifier"], AllocatedStorage=600, Iops=15000)
        self.run_aws(self.status()[1]["database_pending"]["command"])
        (found,) = rds.describe_db_instances()["DBInstances"]
        self.assertEqual((found["AllocatedStorage"], found["Iops"]), (600, 15000))


if __name__ == "__main__":
    unittest.main()
