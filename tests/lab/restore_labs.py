"""The only etcd node dies, and everything comes back without a command. ./terrace-dev lab-test runs this case."""

import json
import sys
import time

import lab
import world
from data_labs import DATABASE, DataCase
from polling import until


class OnlyMember(DataCase):
    def test_the_only_member_dies(self) -> None:
        self.begin_with_image("-workers=1")
        self.deploy("blog", {"db": DATABASE | {"volumes": ["data:/data"]}}, volumes={"data": {}})
        self.until_held("blog_db")
        self.swarm.etcdctl("put", "kept", "yes")
        self.terrace("etcd", "backup")
        self.swarm.etcdctl("put", "kept", "no")
        damaged = time.strftime("etcd/snapshots/%Y-%m-%dT%H-%M-%SZ.db", time.gmtime(time.time() + 10))
        target = f"s3://{world.ACCOUNT}-lab-cloudinit/{damaged}"
        self.swarm.run("exec", sys.executable, "-m", "awscli", "s3", "cp", "blog/compose.yaml", target)
        before = self.containers("blog_db")

        began = time.monotonic()
        self.swarm.run("kill", "-stay", "etcd-1")
        self.swarm.run("replace", "etcd-1")
        until("it runs in a new swarm", lambda: self.containers("blog_db") not in ({}, before), 600, self.swarm.logs)
        lab.note("the only etcd node is terminated, until the tasks have restarted", None, time.monotonic() - began)
        self.swarm.until_joined(1)
        self.assertEqual(self.read("blog_db", "/data/starts"), "start\n" * 2)
        self.assertEqual(self.swarm.etcdctl("get", "--print-value-only", "kept"), "yes\n")
        problems = json.loads(self.terrace("status", "-json"))["health"]["problems"]
        (notice,) = (each for each in problems if each["code"] == "etcd_restored")
        self.assertRegex(notice["cause"], f"gone back to the snapshot of .* restart once.*{damaged}")
        self.assertIn("gone back", self.terrace("events"))


if __name__ == "__main__":
    lab.main()
