"""Every command that changes a cluster takes the lock in its bucket."""

import json
import re
import subprocess
import unittest

import cluster
import documents
import questions
import world
from polling import until

PLACE = {"Bucket": f"{world.ACCOUNT}-harbor-cloudinit", "Key": "lock.json"}
SNAPSHOT = "etcd/snapshots/2020-01-01T00-00-00Z.db"
READS = re.compile("GET|HEAD|Get|List|Describe")
# Each has something to change after edit_workers(). The manual's other commands with -auto-approve are listed below.
CHANGES = [
    "up -auto-approve worker",
    "apply -auto-approve worker",
    "down -auto-approve worker",
    "destroy -auto-approve worker",
    "-chdir=stacks/worker apply -auto-approve -var-file=../../cluster.tfvars",
    "backend s3 -auto-approve",
    "config push -auto-approve -now etcd",
    "roll -auto-approve -all worker",
    "etcd restore -auto-approve",
    "autorepair replace -auto-approve i-1",
    "database restore -auto-approve",
    "database adopt -auto-approve",
    "certs create",
    "certs renew",
    "certs delete -auto-approve",
    "keys create",
    "keys delete -auto-approve",
]
OTHERS = {
    "apps remove": "the swarm leader puts requests in order",
    "apps restore": "the same as apps remove",
    "apps volumes delete": "the same as apps remove",
    "apps volumes recover": "the same as apps remove",
    "apps import": "the same as apps remove",
    "apps copy": "the same as apps remove",
    "apps scale": "the same as apps remove",
    "apps deploy": "it lists an application with up",
    "refresh": "data_loss_test.py has it, with shared states",
    "upgrade": "it changes only files",
    "selftest": "it has a cluster of its own",
    "etcd upgrade": "its simulation has two operators",
    "backend local": "it is the operation of backend s3",
    "cloudtrail create": "it is up",
    "cloudtrail delete": "it is down",
    "state replace-provider": "the same as refresh",
}


class Lock(cluster.AppliedCase):
    def setUp(self) -> None:
        super().setUp()
        self.s3 = world.session(self.moto.endpoint)("s3")
        self.terrace.environment["TERRACE_CA_PASSPHRASE"] = "a-passphrase-for-tests"

    def hold(self) -> None:
        lease = {"id": "run-1", "who": "ada@laptop", "command": "roll etcd", "process": "of another machine"}
        self.s3.put_object(**PLACE, Body=json.dumps(lease))

    def versions(self) -> list[object]:
        listed = self.s3.list_object_versions(Bucket=PLACE["Bucket"], Prefix=PLACE["Key"])
        return [*listed.get("Versions", []), *listed.get("DeleteMarkers", [])]

    def edit_workers(self) -> None:
        self.cluster.set("worker_size", "{ min = 1, desired = 2, max = 3 }")

    def test_each_change_is_refused_while_another_run_has_it(self) -> None:
        self.edit_workers()
        self.s3.put_object(Bucket=PLACE["Bucket"], Key=SNAPSHOT, Body=world.ETCD_SNAPSHOT)
        self.hold()
        for command in CHANGES:
            with self.subTest(command):
                self.proxy.clear()
                self.assertIn("run-1", self.terrace(*command.split(), expect=1))
                self.assertEqual([each for each in self.proxy.requests if not READS.match(each.operation)], [])

    def test_the_list_has_each_command_that_asks(self) -> None:
        pages = documents.help_texts().items()
        asking = {name for name, text in pages if re.search(r"^  -auto-approve\s", text, re.M)}
        listed = {name for name in asking if any(command.startswith(name + " ") for command in CHANGES)}
        self.assertEqual(asking - listed, set(OTHERS))

    def test_deploys_pauses_and_plans_go_on(self) -> None:
        self.hold()
        for command in ("apps deploy -detach apps/example", "autorepair pause", "plan worker", "up worker"):
            self.terrace(*command.split())
        self.edit_workers()
        self.terrace("up", "-auto-approve", "-lock=false", "worker")
        self.assertEqual(len(self.versions()), 1)

    def test_force_unlock_removes_it(self) -> None:
        self.edit_workers()
        self.hold()
        self.terrace("force-unlock", "-force", "run-2", expect=1)
        self.terrace("force-unlock", "-force", "run-1")
        self.terrace("up", "-auto-approve", "worker")
        self.assertEqual(self.versions(), [])

    def test_a_run_waits_for_it_with_a_timeout(self) -> None:
        self.edit_workers()
        self.hold()
        reads: list[int] = []

        def release_after_two_reads(index: int, request: world.Request) -> None:
            if request.path.endswith("/lock.json") and len(reads) < 3:
                reads.append(index)
                if len(reads) == 3:
                    self.s3.delete_object(**PLACE)

        self.proxy.before = release_after_two_reads
        self.terrace("up", "-auto-approve", "-lock-timeout=1m", "worker")
        self.assertEqual(len(reads), 3)

    def test_a_question_holds_it_and_a_killed_run_loses_it(self) -> None:
        self.edit_workers()
        clone = self.cluster.copy(self.proxy.endpoint)
        self.addCleanup(clone.close)
        words = [self.terrace.program, "up", "worker"]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.DEVNULL}
        with subprocess.Popen(words, cwd=self.terrace.directory, env=self.terrace.environment, **pipes) as asking:
            try:
                until("up has the lock", self.versions)
                self.assertIn("terrace up", clone.terrace("keys", "create", expect=1))
            finally:
                asking.kill()
        clone.terrace("keys", "create")
        self.assertEqual(self.versions(), [])

    def test_a_run_that_waits_for_it_holds_no_state(self) -> None:
        self.edit_workers()
        self.hold()
        with self.terrace.start("up", "-auto-approve", "-lock-timeout=1m", "worker") as waiting:
            until("up waits", lambda: any(each.path.endswith("/lock.json") for each in self.proxy.requests))
            self.terrace("plan", "worker")
            self.s3.delete_object(**PLACE)
            waiting.communicate(timeout=120)
        self.assertEqual(waiting.returncode, 0)

    def test_nothing_is_changed_if_it_goes_to_another_run_during_a_question(self) -> None:
        self.terrace("keys", "create")
        self.terrace("certs", "create")
        self.edit_workers()
        self.s3.put_object(Bucket=PLACE["Bucket"], Key=SNAPSHOT, Body=world.ETCD_SNAPSHOT)
        asked = 0
        for command in CHANGES:
            self.s3.delete_object(**PLACE)

            def take_lock() -> None:
                self.hold()
                self.proxy.clear()

            with self.subTest(command):
                code, was_asked = questions.answer(self.terrace, command.replace("-auto-approve", ""), take_lock)
                asked += was_asked
                changes = [each for each in self.proxy.requests if not READS.match(each.operation)]
                changes = [each for each in changes if not each.path.endswith("/lock.json")]
                self.assertTrue(not was_asked or (code, changes) == (1, []), (code, changes))
        self.assertGreater(asked, 8)

    def test_a_run_says_that_it_was_lost_in_the_last_stack_and_leaves_the_new_one(self) -> None:
        self.edit_workers()
        self.proxy.before = lambda _, request: self.hold() if request.operation == "UpdateAutoScalingGroup" else None
        self.assertIn("lost its lock", self.terrace("up", "-auto-approve", "worker"))
        self.assertEqual(json.load(self.s3.get_object(**PLACE)["Body"])["id"], "run-1")

    def test_it_does_not_keep_its_bucket(self) -> None:
        self.terrace("down", "-auto-approve", "all")
        self.assertEqual(self.s3.list_buckets()["Buckets"], [])


if __name__ == "__main__":
    unittest.main()
