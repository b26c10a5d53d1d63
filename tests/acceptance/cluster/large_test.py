"""Every command that reads or changes all nodes works with 1,000 workers. The emulator enforces EC2's limits."""

import json
import unittest

import cluster
import large_cluster

WORKERS = 1000


class Large(unittest.TestCase):
    def test_a_thousand_workers(self) -> None:
        large = large_cluster.LargeCluster(WORKERS, 'zone_count = 4\ntopology = "private"\n')
        self.addCleanup(large.close)
        terrace = large.terrace
        large.up()
        workers = {node["id"] for node in large.nodes if node["role"] == "worker"}
        self.assertEqual(len({node["private_address"] for node in large.nodes}), WORKERS + 1)

        large.report()
        self.assertIn(f"{WORKERS + 1} of {WORKERS + 1} nodes ready", terrace("status"))
        self.assertEqual(len(json.loads(terrace("machines", "-json"))["machines"]), WORKERS + 1)
        self.assertEqual(set(json.loads(terrace("roll", "-dry-run", "-all", "-json", "worker"))["outdated"]), workers)
        self.assertIn(f"{2 * (WORKERS + 1)} are in use", terrace("doctor", "worker"))

        cluster.node_file(large.cluster.directory, "worker", "etc/motd", "edited")
        large.cluster.set("topology", '"public"')
        plan = terrace("plan", "all")
        self.assertIn("the NAT gateway stays", " ".join(plan.split()))
        self.assertLess(len(plan.splitlines()), WORKERS, "the plan does not list each node")
        large.cluster.set("zone_count", "3")
        self.assertIn("Cannot change", terrace("plan", "all", expect=1))
        terrace("down", "-auto-approve", "worker")
        self.assertEqual(len(json.loads(terrace("nodes", "-json"))), 1)


if __name__ == "__main__":
    unittest.main()
