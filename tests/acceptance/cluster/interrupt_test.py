"""Signals and crashes. A run with nothing to save exits at the first signal and releases its lock. A crash prints no
data that the run has read."""

import json
import pathlib
import resource
import signal
import subprocess
import tempfile
import threading
import unittest

import cluster
import missing
import world

BACKEND = """terraform {
  backend "s3" {
    bucket       = "states"
    key          = "k"
    region       = "us-west-2"
    use_lockfile = true
  }
}
data "aws_vpcs" "all" {}
resource "terraform_data" "a" {}
"""


class InterruptTest(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(self.proxy.close)
        self.held, self.go = threading.Event(), threading.Event()
        self.addCleanup(self.go.set)

    def hold(self, operation):
        def before(_, request):
            if request.operation == operation:
                self.held.set()
                self.go.wait(60)

        self.proxy.before = before

    def ended(self, process, signal_number):
        """Sends one signal while AWS does not respond, and returns the output of the ended process."""
        self.assertTrue(self.held.wait(60))
        process.send_signal(signal_number)
        output, _ = process.communicate(timeout=20)
        self.assertEqual(process.returncode, 1, output)
        self.assertIn("Interrupted. Nothing was changed.", output)
        self.assertNotIn("data loss", output)

    def test_a_pipe_shows_what_is_read_while_aws_does_not_answer(self):
        with tempfile.TemporaryDirectory(prefix="terrace-") as folder:
            pathlib.Path(folder, "main.tf").write_text('resource "aws_vpc" "a" { cidr_block = "10.0.0.0/16" }')
            terrace = world.Terrace(folder, world.environment(self.proxy.endpoint))
            terrace("apply", "-auto-approve")
            self.hold("DescribeVpcs")
            process = terrace.start("plan")
            self.assertIn("aws_vpc.a: Refreshing state...", process.stdout.readline())
            self.ended(process, signal.SIGINT)

    def test_the_first_signal_ends_a_plan_and_its_lock(self):
        s3 = world.session(self.moto.endpoint)("s3")
        s3.create_bucket(Bucket="states", CreateBucketConfiguration={"LocationConstraint": world.REGION})
        with tempfile.TemporaryDirectory(prefix="terrace-") as folder:
            pathlib.Path(folder, "main.tf").write_text(BACKEND)
            terrace = world.Terrace(folder, world.environment(self.proxy.endpoint))
            for number, words in ((signal.SIGINT, ["plan"]), (signal.SIGTERM, ["apply", "-auto-approve"])):
                self.held.clear()
                self.hold("DescribeVpcs")
                self.ended(terrace.start(*words), number)
                self.assertNotIn("Contents", s3.list_objects_v2(Bucket="states"))
            self.proxy.before = None
            terrace("apply", "-auto-approve")

    def test_the_first_signal_ends_a_plan_of_a_cluster(self):
        made = cluster.Cluster(self.proxy.endpoint, stacks=("vpc", "s3"))
        self.addCleanup(made.close)
        self.hold("DescribeAvailabilityZones")
        self.ended(made.terrace.start("plan", "all"), signal.SIGINT)
        self.held.clear()
        self.ended(made.terrace.start("up", "-auto-approve", "all"), signal.SIGTERM)
        self.assertEqual(made.states(), {})

    def test_an_unexpected_end_shows_nothing_that_was_read(self):
        if missing.SANITIZERS:
            return missing.report("running out of memory", "sanitizers need unlimited address space")
        with tempfile.TemporaryDirectory(prefix="terrace-") as folder:
            secret = "hunter2" * 10_000_000
            state = {
                "version": 4,
                "serial": 1,
                "lineage": "l",
                "outputs": {"o": {"value": secret, "type": "string", "sensitive": True}},
                "resources": [],
            }
            pathlib.Path(folder, "terraform.tfstate").write_text(json.dumps(state))

            def limit():
                resource.setrlimit(resource.RLIMIT_CORE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
                resource.setrlimit(resource.RLIMIT_AS, (300_000_000, 300_000_000))

            done = subprocess.run(
                [world.Terrace(folder, {}).program, "output", "-json"],
                cwd=folder,
                env=world.environment(self.moto.endpoint),
                text=True,
                capture_output=True,
                preexec_fn=limit,
                timeout=60,
            )
            self.assertEqual(done.returncode, 1, done.stderr[:500])
            self.assertIn('"terrace output" ended unexpectedly', done.stderr)
            self.assertIn("Out of memory", done.stderr)
            self.assertNotIn("hunter2", done.stdout + done.stderr)
            self.assertEqual([path.name for path in pathlib.Path(folder).iterdir()], ["terraform.tfstate"])

    def test_bytes_that_are_no_text_are_written_as_json(self):
        with tempfile.TemporaryDirectory(prefix="terrace-") as folder:
            state = (
                b'{"version":4,"serial":1,"lineage":"l",'
                b'"outputs":{"o":{"value":"Zo\xeb","type":"string"}},"resources":[]}'
            )
            pathlib.Path(folder, "terraform.tfstate").write_bytes(state)
            terrace = world.Terrace(folder, world.environment(self.moto.endpoint))
            self.assertEqual(json.loads(terrace("output", "-json"))["o"]["value"], "Zo\ufffd")
            self.assertEqual(json.loads(terrace("show", "-json"))["values"]["outputs"]["o"]["value"], "Zo\ufffd")

    def test_what_others_wrote_does_not_steer_the_terminal(self):
        made = cluster.Cluster(self.moto.endpoint, stacks=("s3", "vpc"))
        self.addCleanup(made.close)
        made.terrace("up", "-auto-approve", "-only", "s3")
        lock = {"id": "1", "who": "ada@\x1b]0;owned\x07tower", "created": "2026-01-01T00:00:00Z", "why": "\x1b[2J"}
        world.session(self.moto.endpoint)("s3").put_object(
            Bucket=f"{world.ACCOUNT}-harbor-config", Key="session-lock.json", Body=json.dumps(lock)
        )
        for words, code in ((["status"], 0), (["session", "show"], 0), (["up", "-auto-approve", "-only", "vpc"], 1)):
            printed = made.terrace(*words, expect=code)
            self.assertNotIn("\x1b", printed)
            self.assertIn("\\u001b[2J", "".join(printed.split()))


if __name__ == "__main__":
    unittest.main()
