"""`terrace lab`, and real etcd in it through what happens to clusters: formed, its leader killed, a disk lost, grown
and shrunk, while a client writes without pause. The rest of the cases is in labs.py, which ./terrace-dev lab-test
runs."""

import bz2
import gzip
import json
import lzma
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import unittest

import lab
import lab_secrets
import swarm
from lab import not_linearizable
from polling import until


class Cases(lab.LabCase):
    def test_a_cluster_lives_through_a_killed_leader_a_lost_disk_and_changes_of_its_size(self):
        before = set(pathlib.Path("/proc").glob("[0-9]*"))
        interfaces = sorted(os.listdir("/sys/class/net"))
        one = lab.Lab("-size=3", "-workers=1")
        self.addCleanup(one.close)
        one.until_well(3)
        lab_secrets.plant(one)
        one.until_well(3)
        cluster = one.cluster_id()
        wire = one.run("exec", "ip", "-br", "link", "show", "lab")
        one.start_client()
        self.no_secret_shows(one)

        one.run("kill", "leader")
        one.until_writes()
        one.until_well(3)

        one.run("wipe", "follower")
        one.until_writes()
        one.until_well(3)

        one.run("scale", "5")
        one.until_well(5)
        one.run("scale", "3")
        one.until_well(3)
        self.assertEqual(one.cluster_id(), cluster, "it is the same cluster")
        self.assertEqual(one.run("exec", "ip", "-br", "link", "show", "lab"), wire, "nodes find AWS at the same place")
        self.nothing_is_lost(one)

        # Nothing of it shows outside, and kill -9 of its own process leaves no process behind.
        self.assertEqual(sorted(os.listdir("/sys/class/net")), interfaces)
        os.kill(one.hub(), signal.SIGKILL)
        until(
            "the lab has ended",
            lambda: (
                "No lab is running"
                in subprocess.run(
                    [lab.TERRACE, "lab", "status", f"-dir={one.directory}"],
                    env=lab.environment(),
                    capture_output=True,
                    text=True,
                ).stderr
            ),
            30,
        )
        mine = [
            path
            for path in set(pathlib.Path("/proc").glob("[0-9]*")) - before
            if str(one.directory) in self.words_of(path)
        ]
        self.assertEqual(mine, [])
        one.run("down")
        self.assertFalse(one.directory.exists())

    def test_a_wrong_clock_is_wrong_from_the_first_instruction(self):
        words = [lab.TERRACE, "lab", "with-clock", "-seconds=86400", "/bin/date", "+%s"]
        for _ in range(20):
            told = int(subprocess.run(words, env=lab.environment(), capture_output=True, text=True, check=True).stdout)
            self.assertGreater(told - time.time(), 80000)

    def no_secret_shows(self, one):
        """In user-data, environments, arguments, journals, world-readable files, or the bucket."""
        kept = pathlib.Path(one.nodes("worker")["worker-1"]["disk"], "var/lib/terrace/apps/deploy-key")
        until("the worker has its deploy key", kept.exists)
        self.assertIn(lab_secrets.DEPLOY_KEY, kept.read_text())
        secrets, shown = lab_secrets.secrets(one), lab_secrets.shown(one)
        self.assertGreater(len(secrets), 20)
        for kind in ("environ of", "cmdline of", "the journal of", "the user-data of", "s3://", str(one.directory)):
            self.assertGreaterEqual(sum(where.startswith(kind) for where in shown), 4, f"places looked at: {kind}")
        for where, text in shown.items():
            self.assertEqual([what for what, secret in secrets.items() if secret in text], [], where)

    def words_of(self, path):
        try:
            return (path / "cmdline").read_bytes().decode(errors="replace")
        except OSError:
            return ""

    def test_two_labs_with_the_same_addresses_do_not_meet(self):
        labs = [lab.Lab("-size=1", "-workers=0"), lab.Lab("-size=1", "-workers=0")]
        for each in labs:
            self.addCleanup(each.close)
        here, there = [each.nodes()["etcd-1"] for each in labs]
        subnets = [each["address"].rsplit(".", 1)[0] for each in (here, there)]
        self.assertEqual(subnets[0], subnets[1])
        self.assertNotEqual(here["id"], there["id"])
        self.assertIn("A lab is already running", labs[0].run("up", expect=1))
        self.assertIn("part=", labs[0].run("console", "leader"))
        self.assertIn("has no registry", labs[0].run("push", __file__, expect=1))
        self.assertIn("no disks", labs[0].run("disks", "-without=data", "all", expect=1))
        labs[0].run("down")
        self.assertEqual([each["state"] for each in labs[1].nodes().values()], ["well"])

    def test_an_empty_lab_runs_the_nodes_of_any_cluster(self) -> None:
        one = lab.Lab("-empty")
        self.addCleanup(one.close)
        self.assertEqual(one.all_nodes(), {})
        self.assertIn("no cluster of its own", one.run("scale", "3", expect=1))
        for name in ("north", "south"):  # with the same addresses for their VPCs
            one.run("exec", "terrace", "new", name, "-region", "us-west-2", "-allow-ssh-cidr", "192.0.2.1/32")
            values = one.cwd / name / "cluster.tfvars"
            values.write_text(re.sub(r"(?m)^container_network .*", "buckets_force_destroy = true", values.read_text()))
            one.run("exec", "terrace", f"-chdir={name}", "up", "-auto-approve", "etcd")
        one.until("both clusters work", lambda status: [each["state"] for each in status["nodes"]] == ["well"] * 2)
        north, south = one.nodes().values()
        self.assertNotEqual(north["address"], south["address"])
        self.assertIn("matches no node", one.run("kill", "leader", expect=1))

        console = one.run("exec", "aws", "ec2", "get-console-output", "--instance-id", north["id"], "--query", "Output")
        self.assertIn(json.loads(console), pathlib.Path(north["log"]).read_text())
        self.assertIn("part=", console)
        as_node = (
            "exec",
            "-node=etcd-1",
            "env",
            "-u",
            "AWS_ACCESS_KEY_ID",
            "-u",
            "AWS_SECRET_ACCESS_KEY",
            "-u",
            "AWS_EC2_METADATA_DISABLED",
        )
        self.assertRegex(
            one.run(*as_node, "aws", "iam", "create-user", "--user-name", "u", expect=255),
            f"assumed-role/north-etcd/{north['id']} is not authorized",
        )

        one.run("exec", "terrace", "-chdir=north", "down", "-auto-approve", "etcd")
        one.until(
            "only the other cluster's node is left",
            lambda status: [(each["id"], each["state"]) for each in status["nodes"]] == [(south["id"], "well")],
        )

    def test_a_new_account_holds_users_to_their_policies(self) -> None:
        one = lab.Lab("-empty", "-free-plan", "-pending-verification")
        self.addCleanup(one.close)
        one.control("/late-answers?off")
        launch = (
            "exec",
            "aws",
            "ec2",
            "run-instances",
            "--image-id",
            "ami-0123456789abcdef0",
            "--instance-type",
            "t3.large",
        )
        self.assertIn("PendingVerification", one.run(*launch, expect=255))
        one.control("/verify-account")
        self.assertIn("not eligible for Free Tier", one.run(*launch, expect=255))
        one.run("exec", "aws", "iam", "create-user", "--user-name", "nobody")
        key = json.loads(one.run("exec", "aws", "iam", "create-access-key", "--user-name", "nobody"))["AccessKey"]
        one.run("exec", "terrace", "new", "north", "-region", "us-west-2", "-allow-ssh-cidr", "192.0.2.1/32")
        said = one.run(
            "exec", "env", f"AWS_ACCESS_KEY_ID={key['AccessKeyId']}", "terrace", "-chdir=north", "plan", "vpc", expect=1
        )
        self.assertIn("UnauthorizedOperation", said)

    def path_with_python(self, one: lab.Lab, script: str) -> str:
        """Returns a PATH on which the lab takes this shell script for the Python of moto_server."""
        for name in ("moto_server", "python3"):
            (one.cwd / name).write_text(f"#!/bin/sh\n{script}\n")
            (one.cwd / name).chmod(0o755)
        return f"{one.cwd}:{lab.environment()['PATH']}"

    def test_a_leaving_member_may_miss_polls(self) -> None:
        one = lab.Lab("-size=1", "-workers=0")
        self.addCleanup(one.close)
        agent = max(swarm.processes_with("cmdline", f"\0run\0-root={one.nodes()['etcd-1']['disk']}"))
        os.kill(agent, signal.SIGSTOP)
        one.until("the agent misses a poll", lambda status: status["nodes"][0]["health"] is None)
        one.run("replace", "etcd-1")
        one.until("its successor responds", lambda status: any(each["health"] for each in status["nodes"]))
        self.assertEqual(one.nodes()["etcd-1"]["state"], "leaving")
        os.kill(agent, signal.SIGCONT)
        one.until(
            "the successor is the only member",
            lambda status: [(each["name"], each["state"]) for each in status["nodes"]] == [("etcd-2", "well")],
            300,
        )

    def test_a_lab_waits_for_a_slow_emulator(self) -> None:
        one = lab.Lab()
        self.addCleanup(one.close)
        slow = self.path_with_python(one, f'exec {shlex.quote(sys.executable)} "$@" "--control=/delay?3"')
        one.run("up", "-empty", PATH=slow)
        self.assertEqual(one.all_nodes(), {})

    def test_a_lab_says_that_its_emulator_exited(self) -> None:
        one = lab.Lab()
        self.addCleanup(one.close)
        broken = self.path_with_python(one, "echo 'No module named moto' >&2; exit 1")
        said = " ".join(one.run("up", "-empty", expect=1, PATH=broken).split())
        self.assertIn("No module named moto", said)
        self.assertIn("the AWS emulator has exited", said)

    def test_what_is_wrong_is_said(self):
        def fails(*words, directory="/nonexistent/lab"):
            done = subprocess.run(
                [lab.TERRACE, "lab", words[0], f"-dir={directory}", *words[1:]],
                env=lab.environment(),
                capture_output=True,
                text=True,
                timeout=60,
            )
            self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
            return " ".join(done.stderr.split())

        self.assertIn("-size must be 1, 3, 5, 7 or 9", fails("up", "-size=4"))
        self.assertIn("-workers must be from 0 to 20", fails("up", "-workers=21"))
        self.assertIn("do not work with -empty", fails("up", "-empty", "-size=1"))
        self.assertIn("too large for a new account", fails("up", "-free-plan"))
        self.assertIn("-pending-verification needs -empty", fails("up", "-pending-verification"))
        self.assertIn("-preload needs -containers", fails("up", f"-preload={__file__}"))
        self.assertIn("Cannot read the image archive", fails("up", "-containers", "-preload=/nonexistent/images.tar"))
        self.assertIn("do not work together", fails("up", "-systemd", "-machines"))
        self.assertIn("-image needs -machines", fails("up", "-systemd", f"-image={__file__}"))
        self.assertIn("-memory does not work with -systemd", fails("up", "-systemd", "-memory=1024"))
        self.assertIn("-os must be flatcar or fedora-coreos", fails("up", "-systemd", "-os=debian"))
        self.assertIn("-os needs -systemd", fails("up", "-os=fedora-coreos"))
        self.assertIn("-os does not work with -empty", fails("up", "-systemd", "-empty", "-os=fedora-coreos"))
        self.assertIn("-memory is in MiB", fails("up", "-machines", "-memory=2"))
        self.assertIn("Cannot read the image", fails("up", "-machines", "-image=/nonexistent/flatcar.img"))
        for compress, program in ((bz2.compress, "bunzip2"), (lzma.compress, "unxz"), (gzip.compress, "gunzip")):
            with tempfile.NamedTemporaryFile(buffering=0) as image:
                image.write(compress(b"a disk"))
                self.assertIn(f"Unpack it with {program}", fails("up", "-machines", f"-image={image.name}"))
        self.assertIn("NODE is missing", fails("console"))
        self.assertIn("FILE... is missing", fails("push"))
        self.assertIn("-host needs -node", fails("exec", "-host", "true"))
        self.assertIn("No lab is running", fails("status"))
        self.assertIn("No lab is running", fails("kill", "leader"))
        self.assertIn("NODE... is missing", fails("kill"))
        self.assertIn("Usage: terrace lab scale", fails("scale", "many"))
        self.assertIn("was not created by a lab", fails("up", directory="/proc"))
        done = subprocess.run(
            [lab.TERRACE, "lab", "up"], env={"PATH": "/usr/bin:/bin"}, capture_output=True, text=True, timeout=60
        )
        self.assertEqual(done.returncode, 1)
        self.assertIn("moto_server is not installed", done.stderr)

    def test_ctrl_c_takes_a_half_made_lab_away(self):
        one = lab.Lab()
        self.addCleanup(one.close)
        up = subprocess.Popen(
            [lab.TERRACE, "lab", "up", f"-dir={one.directory}"],
            env=lab.environment(),
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            stdin=subprocess.DEVNULL,
            start_new_session=True,
        )
        for line in up.stdout:
            if "is launched" in line:
                break
        os.killpg(up.pid, signal.SIGINT)
        rest = up.communicate(timeout=60)[0]
        self.assertEqual(up.returncode, 130, rest)
        self.assertIn("Removing the lab", rest)
        self.assertFalse(one.directory.exists())


class Checker(unittest.TestCase):
    """The checker itself: it must see what is wrong."""

    def operation(self, kind, began, ended, value, revision):
        return {"kind": kind, "began": began, "ended": ended, "value": value, "revision": revision}

    def test_it_sees_stale_reads_and_values_from_nowhere(self):
        write, read = (lambda *a: self.operation("write", *a)), (lambda *a: self.operation("read", *a))
        good = [write(0, 1, "a", 5), read(2, 3, "a", 5), write(2, 6, "b", 7), read(4, 5, "b", 7), read(4, 5, "a", 5)]
        self.assertIsNone(not_linearizable(good))
        self.assertIsNotNone(not_linearizable(good + [read(7, 8, "a", 5)]), "older than what ended before it")
        self.assertIsNotNone(not_linearizable(good + [read(7, 8, "c", 7)]), "another value than was written there")
        self.assertIsNotNone(not_linearizable(good + [read(7, 8, None, 0)]), "nothing, after something")
        self.assertIsNotNone(
            not_linearizable([read(0, 1, "a", 5), write(2, 3, "b", 5)]), "a write in the place of another"
        )


if __name__ == "__main__":
    lab.main()
