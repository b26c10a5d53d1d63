"""A whole cluster with AWS's delays (strict_times.py): roles that EC2 does not know yet, stale lists, and instances,
databases, load balancers and gateways that become ready late. The emulated seconds are short."""

import unittest

import cluster
import world


class DelaysTest(unittest.TestCase):
    def test_a_whole_life(self):
        moto = world.Moto()
        self.addCleanup(moto.close)
        before = world.inventory(moto.endpoint)
        moto.set_second(0.03)
        made = cluster.Cluster(moto.endpoint, cluster.EVERYTHING, cluster.ALL)
        self.addCleanup(made.close)
        made.terrace("up", "-auto-approve", "all")
        made.terrace("plan", "-detailed-exitcode", "all")
        made.terrace("down", "-auto-approve", "all")
        self.assertEqual(world.added(world.inventory(moto.endpoint), before), {})
        self.assertEqual({kind: found for kind, found in made.states().items() if found}, {})
        early = moto.rules()["early"]
        print("answers about what was not ready yet:", early)
        self.assertGreater(early, 0)


if __name__ == "__main__":
    unittest.main()
