"""All that docs/internals/node-design.md says a cluster survives, in the lab, with real etcd and a client that never pauses. Each case
prints how long the recovery took.

A time is from the fault to the first write that is acknowledged again (for cases that lose the quorum or the leader), and to the
moment when every node is well again and etcd counts just the instances of the group."""

import datetime
import functools
import json
import pathlib
import re
import subprocess
import time

import lab
from lab import note
from polling import until


class Forming(lab.LabCase):
    def form(self, size):
        began = time.monotonic()
        one = lab.Lab(f"-size={size}", "-workers=1")
        self.addCleanup(one.close)
        one.until_well(size)
        events = one.status()["events"]
        note(f"form {size}, all at once (with making the stacks)", None, time.monotonic() - began)
        self.assertTrue(any("is the etcd leader" in each["text"] for each in events))
        one.start_client()
        one.until_writes()
        self.nothing_is_lost(one)

    def test_form_1(self):
        self.form(1)

    def test_form_3(self):
        self.form(3)

    def test_form_5(self):
        self.form(5)

    def late(self, case, stays, others):
        """`stays` of three do not come up until the others have waited: nobody forms a cluster without them."""
        one = lab.Lab("-size=1", "-workers=1")
        self.addCleanup(one.close)
        one.until_well(1)
        # From here on as if the group had been made anew: what etcd was is gone, on disks and in the bucket.
        one.run("scale", "3")
        one.until_well(3)
        one.run("kill", "-stay", "etcd")
        self.forget(one)
        names = sorted(one.nodes())
        for name in names:
            one.run("wipe", name)
        for name in names[:stays]:
            one.run("kill", "-stay", name)
        waiting = names[stays:]
        began = time.monotonic()

        def all_wait(status):
            """The node with the lowest id waits for the late ones. The others wait for that node."""
            etcds = [each["health"]["etcd"] for each in status["nodes"] if each["name"] in waiting and each["health"]]
            return [each["action"] for each in etcds] == ["wait"] * len(waiting) and any(
                "has not reported" in each["why"] for each in etcds
            )

        one.until(f"{waiting} wait for the whole group", all_wait, 60)
        until("they go on waiting", lambda: time.monotonic() - began > others, others + 5)
        self.assertNotIn(
            "etcd/cluster.json",
            one.run("exec", "aws", "s3", "ls", "--recursive", "s3://123456789012-lab-cloudinit/etcd/"),
        )
        began = time.monotonic()
        for name in names[:stays]:
            one.run("boot", name)
        one.until_well(3)
        note(case, None, time.monotonic() - began)
        one.start_client()
        one.until_writes()
        self.nothing_is_lost(one)

    def forget(self, one):
        one.run(
            "exec",
            "aws",
            "s3",
            "rm",
            "--recursive",
            "s3://123456789012-lab-cloudinit/etcd/",
            "--exclude",
            "*ignition.json",
            "--exclude",
            "*terraced*",
        )

    def test_form_3_with_one_that_is_late_by_minutes(self):
        self.late("form 3, one late by two minutes (since it is there)", 1, 120)

    def test_form_3_staggered(self):
        self.late("form 3, two late by twenty seconds (since they are there)", 2, 20)


class Losing(lab.LabCase):
    """One cluster of three for many faults, each healed before the next."""

    @classmethod
    def setUpClass(cls):
        cls.lab = lab.Lab("-size=3", "-workers=1")
        cls.addClassCleanup(cls.lab.close)

    def setUp(self):
        self.lab.until_well(3)
        self.cluster = self.lab.cluster_id()
        self.lab.start_client()
        self.lab.until_writes()

    def survives(self, case, *words, same_cluster=True, replaces=0):
        before = {each["id"] for each in self.lab.nodes().values()}
        began = time.monotonic()
        self.lab.run(*words)
        writes = self.lab.until_writes(120)
        until(
            "the group has replaced them",
            lambda: len(before - {each["id"] for each in self.lab.nodes().values()}) == replaces,
            120,
        )
        self.lab.until_well(3, seconds=180)
        note(case, writes, time.monotonic() - began)
        if same_cluster:
            self.assertEqual(self.lab.cluster_id(), self.cluster)
        self.nothing_is_lost(self.lab)

    def test_kill_the_leader(self):
        self.survives("kill the leader", "kill", "leader")

    def test_kill_a_follower(self):
        self.survives("kill a follower", "kill", "follower")

    def test_kill_a_majority(self):
        self.survives("kill a majority", "kill", "majority")

    def test_kill_all(self):
        self.survives("kill all", "kill", "all")

    def test_wipe_one(self):
        self.survives("wipe one", "wipe", "follower")

    def test_wipe_the_leader(self):
        self.survives("wipe the leader", "wipe", "leader")

    def test_roll_every_node(self):
        self.survives("roll every node", "roll", "etcd", replaces=3)

    def test_replace_an_instance(self):
        self.survives("replace an instance", "replace", "leader", replaces=1)

    def test_replace_an_instance_at_its_address(self):
        addresses = {each["address"] for each in self.lab.nodes().values()}
        self.survives("replace an instance at its address", "replace", "-same-address", "follower", replaces=1)
        self.assertEqual({each["address"] for each in self.lab.nodes().values()}, addresses)

    def test_clocks_that_differ(self):
        """By more than AWS takes (5 minutes) and less than certificates are dated back."""
        names = sorted(self.lab.nodes())
        self.survives("a clock ten minutes ahead", "clock", "-ahead=10m", names[0])
        log = pathlib.Path(self.lab.nodes()[names[0]]["log"]).read_text(errors="replace")
        last = re.findall(r"^time=(\S+) ", log, re.MULTILINE)[-1]
        ahead = datetime.datetime.fromisoformat(last) - datetime.datetime.now(datetime.timezone.utc)
        self.assertGreater(ahead, datetime.timedelta(minutes=5), "its journal goes by that clock")
        self.lab.start_client()
        self.survives("another ten minutes behind", "clock", "-behind=10m", names[1])
        self.lab.start_client()
        self.survives("wipe the one that is ahead", "wipe", names[0])
        self.lab.start_client()
        self.survives("the right time again", "clock", *names)

    def test_all_were_down_for_longer_than_certificates_last(self):
        """Ten days pass while every node is off, and the ten days that their clocks are put back."""
        written, _ = self.lab.end_client()
        for case, *words in (("all of them off for ten days", "-ahead=240h"), ("all clocks ten days back",)):
            began = time.monotonic()
            self.lab.run("clock", *words, "all")
            self.lab.until_well(3)
            note(case, None, time.monotonic() - began)
            self.assertEqual(self.lab.cluster_id(), self.cluster)
            self.assertFalse(set(written) - self.lab.stored())

    def test_cut_one(self):
        self.cut("cut one follower", "follower")

    def test_cut_the_leader(self):
        self.cut("cut the leader", "leader")

    def cut(self, case, who):
        name = self.lab.run("cut", who).split()[1]
        writes = self.lab.until_writes()
        self.lab.until(
            "it is alone", lambda status: all(each["state"] == "well" for each in status["nodes"] if not each["cut"])
        )
        began = time.monotonic()
        self.lab.run("heal", name)
        self.lab.until_well(3)
        note(case + " (whole since it is healed)", writes, time.monotonic() - began)
        self.assertEqual(self.lab.cluster_id(), self.cluster)
        self.nothing_is_lost(self.lab)

    def test_a_node_that_was_down_for_long_comes_back_as_the_same_member(self):
        before = {each["name"]: each["ID"] for each in self.lab.members()}
        name = self.lab.run("kill", "-stay", "follower").split()[1]
        writes = self.lab.until_writes()
        began = time.monotonic()
        until("longer than the grace period", lambda: time.monotonic() - began > 90, 100)
        began = time.monotonic()
        self.lab.run("boot", name)
        self.lab.until_well(3)
        note("a node down for 90 s (whole since it boots)", writes, time.monotonic() - began)
        self.assertEqual({each["name"]: each["ID"] for each in self.lab.members()}, before)
        self.nothing_is_lost(self.lab)

    def test_reboots_go_one_after_the_other(self):
        """All want to reboot at once; the client goes on writing, and never more than one is away."""
        boots = {name: each["boots"] for name, each in self.lab.nodes().items()}
        began = time.monotonic()
        self.lab.run("reboot", "etcd")
        fewest = [3]

        def all_have(status):
            members = [each for each in status["nodes"] if each["role"] == "etcd"]
            fewest.append(sum(each["state"] == "well" for each in members))
            return all(each["boots"] > boots[each["name"]] for each in members)

        self.lab.until("each has rebooted", all_have, 180)
        self.lab.until_well(3)
        note("reboots of all three, in turn", None, time.monotonic() - began)
        self.assertGreaterEqual(min(fewest), 2, "one at a time")
        self.nothing_is_lost(self.lab)

    def test_a_slow_disk(self):
        """Each sync of the leader's disk takes a fifth of a second: writes go on, slower or under another leader."""
        leader = next(each for each in self.lab.nodes().values() if each["health"]["etcd"]["leader"])
        etcd = [path.name for path in pathlib.Path("/proc").glob("[0-9]*") if self.runs_etcd_of(path, leader["disk"])]
        self.assertEqual(len(etcd), 1)
        slow = subprocess.Popen(
            ["strace", "-f", "-qq", "-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_enter=200ms", "-p", etcd[0]],
            stderr=subprocess.DEVNULL,
        )
        self.addCleanup(slow.wait)
        self.addCleanup(slow.terminate)
        began, before = time.monotonic(), self.lab.acknowledged()
        until("twenty seconds", lambda: time.monotonic() - began > 20, 30)
        rate = (self.lab.acknowledged() - before) / 20
        slow.terminate()
        slow.wait()
        began = time.monotonic()
        self.lab.until_well(3)
        note(
            f"the leader's disk syncs in 200 ms for 20 s ({rate:.0f} writes a second meanwhile)",
            self.lab.until_writes(),
            time.monotonic() - began,
        )
        self.assertGreater(rate, 1)
        self.assertEqual(self.lab.cluster_id(), self.cluster)
        self.nothing_is_lost(self.lab)

    def runs_etcd_of(self, path, disk):
        try:
            return (path / "cmdline").read_bytes().startswith(b"etcd\0") and disk.encode() in (
                path / "cmdline"
            ).read_bytes()
        except OSError:
            return False

    def test_the_api_is_away_while_all_start(self):
        self.lab.run("cut", "api")
        began = time.monotonic()
        self.lab.run("kill", "etcd")
        writes = self.lab.until_writes(120)
        note("kill all of etcd while AWS is away", writes, None)
        self.assertEqual(self.lab.cluster_id(), self.cluster)
        self.lab.run("heal")
        self.lab.until_well(3, seconds=180)
        note("the same, since the kill, with AWS back", None, time.monotonic() - began)
        self.nothing_is_lost(self.lab)


class Deceiving(lab.LabCase):
    """What others put in the place of the cluster's own, while it serves."""

    BUCKET = "123456789012-lab-cloudinit"

    def setUp(self):
        self.lab = lab.Lab("-size=3", "-workers=1")
        self.addCleanup(self.lab.close)
        self.lab.until_well(3)
        self.cluster = self.lab.cluster_id()

    def test_the_marker_of_another_cluster(self):
        self.lab.start_client()
        self.lab.until_writes()
        marker = {
            "version": 1,
            "generation": 7,
            "state": "formed",
            "token": "elsewhere",
            "cluster_id": "99",
            "seed": "i-0",
        }
        file = pathlib.Path(self.lab.folder.name, "marker")
        file.write_text(json.dumps(marker))
        key = f"s3://{self.BUCKET}/etcd/cluster.json"
        self.lab.run("exec", "aws", "s3", "cp", str(file), key)
        sees = lambda status: all(
            "delete that object" in each["health"]["etcd"]["why"]  # noqa: E731
            for each in status["nodes"]
            if each["role"] == "etcd"
        )
        self.lab.until("each member sees it", sees)
        began = time.monotonic()
        self.lab.run("kill", "leader")
        writes = self.lab.until_writes()
        self.lab.until_well(3)
        note("kill the leader while the marker is another cluster's", writes, time.monotonic() - began)
        self.lab.run("exec", "aws", "s3", "rm", key)
        self.lab.until("the members have written their own again", lambda status: not sees(status))
        self.assertIn(key.rsplit("/", 1)[1], self.lab.run("exec", "aws", "s3", "ls", f"s3://{self.BUCKET}/etcd/"))
        self.assertEqual(self.lab.cluster_id(), self.cluster)
        self.nothing_is_lost(self.lab)


class Splitting(lab.LabCase):
    def test_split_two_of_five(self):
        one = lab.Lab("-size=5", "-workers=1")
        self.addCleanup(one.close)
        one.until_well(5)
        cluster = one.cluster_id()
        one.start_client()
        one.until_writes()
        names = sorted(one.nodes())
        leader = next(name for name, each in one.nodes().items() if each["health"]["etcd"]["leader"])
        minority = [leader, next(name for name in names if name != leader)]
        one.run("cut", *minority)
        writes = one.until_writes()
        began = time.monotonic()
        one.run("heal")
        one.until_well(5)
        note("split 2/3 with the leader in the minority (whole since it is healed)", writes, time.monotonic() - began)
        self.assertEqual(one.cluster_id(), cluster)
        began = time.monotonic()
        one.run("scale", "3")
        one.until_well(3)
        note("5 -> 3", one.until_writes(), time.monotonic() - began)
        began = time.monotonic()
        one.run("scale", "5")
        one.until_well(5)
        note("3 -> 5", one.until_writes(), time.monotonic() - began)
        began = time.monotonic()
        one.run("scale", "1")
        one.until_well(1)
        note("5 -> 1", one.until_writes(), time.monotonic() - began)
        began = time.monotonic()
        one.run("scale", "5")
        one.until_well(5, seconds=180)
        note("1 -> 5", one.until_writes(), time.monotonic() - began)
        self.assertEqual(one.cluster_id(), cluster)
        self.nothing_is_lost(one)


class Restoring(lab.LabCase):
    """Where data are lost: nobody forms a second cluster, and an operator goes back to a snapshot."""

    def lose(self, case, who):
        one = lab.Lab("-size=3", "-workers=1")
        self.addCleanup(one.close)
        one.until_well(3)
        cluster = one.cluster_id()
        one.etcdctl("put", "kept", "yes")
        one.run("exec", "terrace", "etcd", "backup")
        one.etcdctl("put", "kept", "no")
        one.run("wipe", who)
        one.until(
            "each node without data waits for the operator",
            lambda status: (
                sum(
                    "restore a snapshot" in each["health"]["etcd"]["why"]
                    for each in status["nodes"]
                    if each["role"] == "etcd" and each["health"]
                )
                >= (3 if who == "etcd" else 2)
            ),
            90,
        )
        self.assertFalse(one.acknowledges("second", "cluster"), "no second cluster")
        began = time.monotonic()
        one.run("exec", "terrace", "etcd", "restore", "-auto-approve")
        one.until_well(3, seconds=180)
        note(case, None, time.monotonic() - began)
        self.assertEqual(one.etcdctl("get", "--print-value-only", "kept"), "yes\n")
        self.assertNotEqual(one.cluster_id(), cluster, "under a new token")

    def test_wipe_a_majority(self):
        self.lose("wipe a majority, then terrace etcd restore (whole since the restore)", "majority")

    def test_wipe_all(self):
        self.lose("wipe all of etcd, then terrace etcd restore (whole since the restore)", "etcd")


class HandingOver(lab.LabCase):
    def test_status_reports_no_lost_quorum_while_the_only_member_is_replaced(self) -> None:
        one = lab.Lab("-size=1", "-workers=1")
        self.addCleanup(one.close)
        codes: set[str] = set()

        def is_gone(name: str) -> bool:
            has_ended = name not in {node["name"] for node in one.status()["nodes"]}
            health = json.loads(one.run("exec", "terrace", "status", "-json", "etcd", expect=None))["health"]
            codes.update(each["code"] for each in health["problems"])
            return has_ended

        for _ in range(3):
            one.until_well(1)
            (name,) = one.nodes()
            one.run("replace", name)
            until("the member's instance is gone", functools.partial(is_gone, name), 120)
        self.assertNotIn("etcd_no_quorum", codes)

    def test_the_only_member_outlasts_its_hook_for_a_slow_successor(self) -> None:
        one = lab.Lab("-size=1", "-workers=1")
        self.addCleanup(one.close)
        one.until_well(1)
        cluster, (first,) = one.cluster_id(), one.nodes()
        one.etcdctl("put", "kept", "yes")
        # The successor cannot join while this lock is held, which is longer than the hook's five minutes.
        lease = one.etcdctl("lease", "grant", "320").split()[1]
        one.etcdctl("put", f"--lease={lease}", "terrace/etcd/membership", "a test")
        began = time.monotonic()
        one.run("replace", first)
        one.until("the first member is gone", lambda status: first not in {n["name"] for n in status["nodes"]}, 420)
        self.assertGreater(time.monotonic() - began, 300)
        one.until_well(1)
        note("replace the only member, whose successor joins after 320 s", None, time.monotonic() - began)
        self.assertEqual(one.cluster_id(), cluster)
        self.assertEqual(one.etcdctl("get", "--print-value-only", "kept"), "yes\n")


if __name__ == "__main__":
    lab.main()
