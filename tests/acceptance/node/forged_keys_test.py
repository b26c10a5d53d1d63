"""A worker forges, damages and deletes etcd's keys, with real etcd and a mock Docker Engine. The swarm must not notice.
The simulation tries many more combinations."""

import base64
import json
import os
import tempfile
import unittest

import apps_engine
import nodes
import world
from polling import until


def encoded(text: bytes) -> str:
    return base64.b64encode(text).decode()


class ForgedKeys(unittest.TestCase):
    def setUp(self) -> None:
        moto = world.Moto()
        self.addCleanup(moto.close)
        folder = tempfile.TemporaryDirectory(prefix="forged-")
        self.addCleanup(folder.cleanup)
        self.account = nodes.Account(moto)
        for role in ("etcd", "worker"):
            self.account.make_group(role, 1)
        ((instance, address),) = self.account.instances("etcd").items()
        ((self.worker, self.worker_address),) = self.account.instances("worker").items()
        self.member = nodes.Node(self.account, "etcd", instance, address, folder.name, containers="10.240.0.0/13")
        self.addCleanup(self.member.close)
        self.engine = apps_engine.Engine(self.member.root, address)
        self.addCleanup(self.engine.close)
        self.member.start(path=f"{self.engine.path}:{os.environ['PATH']}")
        until("the swarm leader publishes", lambda: self.account.object("etcd/apps/status.json"), 90)
        self.etcd = nodes.Etcd(self.member)

    def until_repaired(self, state: str) -> None:
        """Waits for a pass of the leader that began after the last write."""
        for _ in range(2):
            until("the key is repaired", lambda: self.etcd.get("terrace/swarm") == state)
            self.etcd.put("terrace/swarm", "damaged")
        until("the key is repaired", lambda: self.etcd.get("terrace/swarm") == state)

    def test_the_swarm_stays_as_it_is(self) -> None:
        manager, docker = self.engine.nodes
        with self.engine.lock:
            docker["Status"]["Addr"] = self.worker_address
        until("the worker has its role from AWS", lambda: docker["Spec"]["Labels"].get("role") == "worker")
        state = self.account.object("etcd/certificates/swarm.json")
        before = json.dumps([self.engine.swarm, self.engine.nodes])
        key = "terrace/nodes/" + self.member.instance
        entry = json.loads(self.etcd.get(key))

        claim = dict(entry, address=self.worker_address, swarm_node=docker["ID"], manager=False)
        self.etcd.put("terrace/nodes/i-0a", json.dumps(dict(claim, id="i-0a")))
        self.etcd.put("terrace/nodes/" + self.worker, json.dumps(dict(claim, id=self.worker, leaving="spot")))
        self.etcd.put(key, json.dumps(dict(entry, metadata={"role": "worker"}, leaving="scale-in")))
        self.etcd.put("terrace/swarm", json.dumps(dict(json.loads(state), id="another", generation=9)))
        self.until_repaired(state)

        for huge in ("terrace/swarm", "terrace/nodes/" + self.worker):
            self.etcd.put(huge, "[" * 100_000)
        self.until_repaired(state)

        self.etcd.call("kv/deleterange", key=encoded(b"\0"), range_end=encoded(b"\0"))
        until("the key is written again", lambda: self.etcd.get("terrace/swarm") == state)
        until("the node registers again", lambda: self.etcd.get(key))

        self.assertEqual(json.dumps([self.engine.swarm, self.engine.nodes]), before)
        self.assertEqual(manager["Spec"]["Availability"], "drain")
        self.assertEqual(self.account.object("etcd/certificates/swarm.json"), state)


if __name__ == "__main__":
    unittest.main()
