"""Upgrades of running clusters, with real etcd. ./terrace-dev lab-test runs these cases."""

import json
import os
import pathlib
import re
import time

import lab
import releases
from polling import until

IMAGE_FILE = "nodes/etcd/files/etc/terrace/etcd.env"
OLD_ETCD = "3.5.36"
(NEW_ETCD,) = re.findall(r":v(\S+)", (releases.ROOT / "platform" / IMAGE_FILE).read_text())


def versions(one: lab.Lab) -> list[str | None]:
    return [(each["health"] or {}).get("etcd", {}).get("version") for each in one.nodes().values()]


class OneMember(lab.LabCase):
    def test_it_is_upgraded_and_restores_the_snapshot_of_the_earlier_version(self) -> None:
        one = lab.Lab()
        self.addCleanup(one.close)
        # These nodes run the etcd on PATH. This one chooses the version by the node's image.
        tools = pathlib.Path(one.folder.name, "bin")
        tools.mkdir()
        (tools / "etcd").write_text(f"""#!/bin/sh
root=${{1#--config-file=}}
grep -qs {OLD_ETCD} "${{root%/var/lib/terrace/*}}/etc/terrace/etcd.env" && exec {releases.etcd(OLD_ETCD)}/etcd "$@"
exec {releases.etcd(NEW_ETCD)}/etcd "$@"
""")
        (tools / "etcd").chmod(0o755)
        one.run("up", "-empty", PATH=f"{tools}:{lab.environment()['PATH']}")
        one.run("exec", "terrace", "new", "harbor", "-allow-ssh-cidr=192.0.2.1/32")
        one.cwd /= "harbor"
        for path, old, new in ((IMAGE_FILE, NEW_ETCD, OLD_ETCD), ("cluster.tfvars", '"10.240.0.0/13"', "null")):
            (one.cwd / path).write_text((one.cwd / path).read_text().replace(old, new))
        one.run("exec", "terrace", "up", "-auto-approve", "-wait", "worker")
        one.until_well(1)
        self.assertEqual(versions(one), [OLD_ETCD])
        one.etcdctl("put", "kept", "before")
        one.start_client()

        began = time.monotonic()
        said = one.run("exec", "terrace", "etcd", "upgrade", "-auto-approve", "-json")
        lab.note("upgrade the only member of etcd", None, time.monotonic() - began)
        until("the node reports the new version", lambda: versions(one) == [NEW_ETCD])
        self.nothing_is_lost(one)

        one.etcdctl("put", "kept", "after")
        before = one.cluster_id()
        (snapshot,) = [event["snapshot"] for event in map(json.loads, said.splitlines()) if event["type"] == "snapshot"]
        one.run("exec", "terrace", "etcd", "restore", "-auto-approve", os.path.basename(snapshot))
        until("another cluster answers", lambda: one.members() and one.cluster_id() != before, 180)
        self.assertEqual(one.etcdctl("get", "--print-value-only", "kept"), "before\n")


if __name__ == "__main__":
    lab.main()
