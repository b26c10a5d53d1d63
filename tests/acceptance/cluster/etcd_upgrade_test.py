"""`terrace etcd upgrade` and the checks of etcd's version, with members that the test plays through the bucket.
tests/lab/upgrade_labs.py has real ones."""

import datetime
import hashlib
import json
import re
import signal
import subprocess
import unittest

import cluster
import world
from polling import until

BUCKET = f"{world.ACCOUNT}-harbor-cloudinit"
FILE = "nodes/etcd/files/etc/terrace/etcd.env"
OLD, NEW = "3.5.36", re.findall(r":v(\S+)", (world.ROOT / "platform" / FILE).read_text())[0]


def set_version(made: cluster.Cluster, version: str) -> None:
    path = made.directory / FILE
    path.write_text(re.sub(r"etcd:\S+", f"etcd:v{version}", path.read_text()))


class EtcdUpgrade(cluster.AppliedCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.first_moto = world.Moto()
        cls.addClassCleanup(cls.first_moto.close)
        cls.first_cluster = cluster.Cluster(cls.first_moto.endpoint, "etcd_size = 3\n", ("vpc", "s3", "iam", "etcd"))
        cls.addClassCleanup(cls.first_cluster.close)
        set_version(cls.first_cluster, OLD)
        cls.first_cluster.terrace("up", "-auto-approve", "etcd")

    def setUp(self) -> None:
        super().setUp()
        self.s3 = world.session(self.moto.endpoint)("s3")
        self.names = [node["id"] for node in json.loads(self.terrace("nodes", "-json", "etcd"))]
        self.versions = dict.fromkeys(self.names, OLD)  # None while a member is down
        self.steps: list[str] = []
        self.stuck: str | None = None  # a member that does not restart
        self.pull_error = ""
        self.put("machines.json", {"machines": [{"id": name, "address": "10.10.1.9"} for name in self.names]})
        self.publish()
        self.proxy.before = lambda _, request: self.act() if request.path.endswith("etcd/status.json") else None

    def put(self, name: str, document: object) -> None:
        self.s3.put_object(Bucket=BUCKET, Key=f"etcd/{name}", Body=json.dumps(document))

    def get(self, name: str) -> bytes | None:
        try:
            return self.s3.get_object(Bucket=BUCKET, Key=f"etcd/{name}")["Body"].read()
        except self.s3.exceptions.NoSuchKey:
            return None

    def publish(self, **more: object) -> None:
        members = [
            {"id": str(number), "name": name, "address": f"10.10.1.{number}", "learner": False}
            | ({"healthy": True, "version": version} if version else {"healthy": False})
            for number, (name, version) in enumerate(self.versions.items(), 1)
        ]
        now = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        self.put("status.json", {"time": now, "cluster_id": "1", "leader": "1", "members": members} | more)

    def act(self) -> None:
        if backup := self.get("backup.json"):
            self.steps.append("snapshot")
            self.s3.delete_object(Bucket=BUCKET, Key="etcd/backup.json")
            return self.publish(backup={"request": json.loads(backup)["request"], "snapshot": "etcd/snapshots/1.db"})
        member = json.loads(self.get("upgrade.json") or "{}").get("member")
        if member and self.pull_error:
            version = hashlib.sha256(self.get("ignition.json")).hexdigest()[:32]
            problems = [{"code": "etcd_image", "message": self.pull_error}]
            self.put(f"problems/{member}.json", {"configuration": version, "problems": problems})
        elif member and member != self.stuck and self.versions[member] != NEW:
            self.steps.append(member)
            self.versions[member] = NEW
        return self.publish()

    def refused(self, *words: str) -> str:
        return " ".join(self.terrace(*words, expect=1).split())

    def test_it_is_interrupted_and_continued_and_never_undone(self) -> None:
        leader, second, third = self.names
        self.stuck = third
        running = subprocess.Popen(
            [self.terrace.program, "etcd", "upgrade", "-auto-approve"],
            cwd=self.cluster.directory,
            env=self.terrace.environment,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
        )
        self.addCleanup(running.kill)
        until("the third member is named", lambda: third.encode() in (self.get("upgrade.json") or b""))
        self.assertIn("Another run is upgrading", self.refused("etcd", "upgrade", "-auto-approve"))
        clone = self.cluster.copy(self.proxy.endpoint)
        self.addCleanup(clone.close)
        self.assertIn("The cluster is locked", clone.terrace("etcd", "upgrade", "-auto-approve", expect=1))
        running.send_signal(signal.SIGINT)
        self.assertIn("run the same command again", running.communicate(timeout=60)[1])
        self.assertEqual((running.returncode, json.loads(self.get("upgrade.json"))["member"]), (1, ""))

        self.stuck = None
        events = [json.loads(line) for line in self.terrace("etcd", "upgrade", "-auto-approve", "-json").splitlines()]
        self.assertEqual(events[-1], {"type": "done", "version": NEW, "restarted": 2})
        self.assertEqual(self.steps, ["snapshot", second, "snapshot", third, leader])
        self.assertIsNone(self.get("upgrade.json"))
        self.assertIn("not locked", self.terrace("session", "show"))
        self.assertIn(f"All members run etcd {NEW}", self.terrace("etcd", "upgrade"))

        upgraded = self.get("ignition.json")
        first = self.s3.list_object_versions(Bucket=BUCKET, Prefix="etcd/ignition.json")["Versions"][-1]
        self.put("roll.json", {"before": {"template": "1", "configuration": first["VersionId"]}})
        rolled = self.terrace("roll", "-back", "-auto-approve", "-timeout=0s", "etcd", expect=1)
        self.assertIn("etcd cannot be downgraded", rolled)
        set_version(self.cluster, OLD)
        self.assertIn(
            f"Cannot change etcd from {NEW} to {OLD}", self.refused("config", "push", "-auto-approve", "etcd")
        )
        self.assertEqual(self.get("ignition.json"), upgraded)

    def test_what_is_refused_changes_nothing(self) -> None:
        before = self.get("ignition.json")
        plan = json.loads(self.terrace("etcd", "upgrade", "-dry-run", "-json"))
        self.assertEqual([each["name"] for each in plan["outdated"]], [*self.names[1:], self.names[0]])
        self.assertIn("cannot skip", self.refused("etcd", "upgrade", "-auto-approve", "-to=3.7.1"))
        self.assertIn("not a release of etcd", self.refused("etcd", "upgrade", "-to=3.6"))
        self.versions[self.names[1]] = None
        self.assertIn("etcd is not healthy", self.refused("etcd", "upgrade", "-auto-approve"))
        self.versions[self.names[1]] = OLD
        motd = cluster.node_file(self.cluster.directory, "etcd", "etc/motd", "not applied")
        self.assertIn("changes that are not applied", self.refused("etcd", "upgrade", "-auto-approve"))
        motd.unlink()
        set_version(self.cluster, NEW)
        self.assertIn('run "terrace etcd upgrade"', self.refused("up", "-auto-approve", "etcd"))
        in_folder = ("-chdir=stacks/etcd", "apply", "-auto-approve", "-var-file=../../cluster.tfvars")
        self.assertIn('run "terrace etcd upgrade"', self.refused(*in_folder))
        self.assertEqual((self.get("ignition.json"), self.steps), (before, []))

    def test_an_image_that_cannot_be_pulled_is_rolled_back(self) -> None:
        before = self.get("ignition.json"), (self.cluster.directory / FILE).read_text()
        self.pull_error = "manifest unknown"
        said = self.refused("etcd", "upgrade", "-auto-approve", "-to=3.6.999", "-timeout=1s")
        self.assertRegex(said, "will try again: manifest unknown .*Rolled back.*Error: \\S+ cannot use")
        self.assertNotIn("terrace roll", said)
        self.assertEqual((self.get("ignition.json"), (self.cluster.directory / FILE).read_text()), before)
        self.assertIsNone(self.get("upgrade.json"))


if __name__ == "__main__":
    unittest.main()
