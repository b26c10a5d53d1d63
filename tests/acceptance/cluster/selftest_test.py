"""Failures of `terrace selftest`, on an emulator whose instances do not boot, next to a cluster that it must not touch.
tests/lab/selftest_labs.py runs it with real nodes."""

import json
import signal
import subprocess
import unittest

import cluster
import world


class Selftest(cluster.AppliedCase):
    stacks = ("vpc", "iam")

    def setUp(self) -> None:
        super().setUp()
        # Options that are meant for the other cluster must not reach the self-test's commands.
        self.terrace.environment |= {"TF_CLI_ARGS_up": "-var=cluster_name=harbor", "TF_VAR_etcd_size": "2"}
        self.folder = self.cluster.directory / "terrace-selftest"
        self.before = world.inventory(self.moto.endpoint)

    def assert_nothing_is_left(self) -> None:
        self.assertEqual(world.inventory(self.moto.endpoint), self.before)
        self.assertEqual(world.session(self.moto.endpoint)("ssm").describe_parameters()["Parameters"], [])
        self.assertEqual(world.session(self.moto.endpoint)("ec2").describe_key_pairs()["KeyPairs"], [])
        self.assertFalse(self.folder.exists())

    def test_a_failed_check_is_named_and_everything_is_removed(self) -> None:
        output = self.terrace("selftest", "-auto-approve", "-timeout=1s", expect=1)
        self.assertRegex(output, r"(?s)passed +create.*failed +health.*left out +restore.*passed +remove")
        self.assertIn("The self-test failed: health", output)
        self.assert_nothing_is_left()
        report = (self.cluster.directory / "terrace-selftest.txt").read_text()
        self.assertTrue(report.startswith(self.terrace("version").splitlines()[2]), "the version and the commit")
        self.assertIn("etcd has not reported yet", report)
        self.assertIn("Trails of the account: 0", report)
        for private in (world.ACCOUNT, "AKIA", "test-secret-key"):
            self.assertNotIn(private, report)

    def test_clean_removes_what_an_interrupt_or_a_kill_left(self) -> None:
        for how in (signal.SIGINT, signal.SIGKILL):
            with self.subTest(how=how), self.terrace.start("selftest", "-auto-approve") as selftest:

                def stop(_: int, request: world.Request, how: int = how, process: subprocess.Popen = selftest) -> None:
                    if request.operation == "CreateLaunchTemplate":
                        self.proxy.after = None
                        process.send_signal(how)

                self.proxy.after = stop
                output = selftest.stdout.read()
                self.assertEqual(selftest.wait(), 1 if how == signal.SIGINT else -how, output)
                self.assertEqual("selftest -clean" in output, how == signal.SIGINT)
                self.assertNotEqual(world.inventory(self.moto.endpoint), self.before)
                self.assertIn("was not cleaned up", self.terrace("selftest", "-auto-approve", expect=1))
                self.assertIn("AWS has nothing left", self.terrace("selftest", "-clean"))
                self.assert_nothing_is_left()

    def test_nothing_is_created_without_approval_or_in_an_account_that_cannot_launch(self) -> None:
        output = self.terrace("selftest", expect=1)
        self.assertRegex(
            output, r"(?s)creates the cluster harbor-st0\w+ .*about \$0\.\d\d an hour.*Nothing was created"
        )
        self.assertRegex(" ".join(output.split()), r"this directory lacks: [^.]*elb-ci")
        self.assert_nothing_is_left()
        self.moto.new_account(pending_verification=True)
        lines = self.terrace("selftest", "-auto-approve", "-json", expect=1).splitlines()
        self.assertEqual(json.loads(lines[1])["failed"], ["account"])
        self.assert_nothing_is_left()
        for wrong in ("-json", "-timeout=0s", "-region=mars", "-dir=stacks", "-report=none/report.txt", "extra"):
            self.assertIn("Error", self.terrace("selftest", wrong, expect=1))
        self.assert_nothing_is_left()

    def test_the_states_of_a_self_test_that_started_meanwhile_are_kept(self) -> None:
        record = {"cluster": "harbor-st0abc", "region": world.REGION, "account": world.ACCOUNT, "changed_aws": True}
        files = {self.folder / "selftest.json": json.dumps(record), self.folder / "cluster/terraform.tfstate": "{}"}

        # Another self-test writes the folder and is killed while this one connects to AWS, before it takes the lock.
        def write_folder(_: int, request: world.Request) -> None:
            if request.operation == "GetCallerIdentity":
                self.proxy.after = None
                (self.folder / "cluster").mkdir(parents=True)
                for path, text in files.items():
                    path.write_text(text)

        self.proxy.after = write_folder
        self.assertIn("was not cleaned up", self.terrace("selftest", "-auto-approve", expect=1))
        self.assertEqual({path: path.read_text() for path in files if path.exists()}, files)

    def test_clean_takes_no_other_cluster_down(self) -> None:
        self.assertIn("Nothing to remove", self.terrace("selftest", "-clean", "-dir=."))
        self.folder.mkdir()
        (self.folder / "cluster").symlink_to(self.cluster.directory)
        for name in ("harbor", "harbor-st0abc"):
            record = {"cluster": name, "region": world.REGION, "account": world.ACCOUNT, "changed_aws": True}
            (self.folder / "selftest.json").write_text(json.dumps(record))
            self.assertIn("Nothing was removed", " ".join(self.terrace("selftest", "-clean", expect=1).split()))
        self.assertEqual(world.inventory(self.moto.endpoint), self.before)


if __name__ == "__main__":
    unittest.main()
