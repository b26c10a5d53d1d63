"""kill -9 in the middle of up and down over all stacks and of a roll, then the same command again: nothing may be made
twice, nothing may exist that no state knows, nothing may be left.

Each run is killed when AWS has carried a request out and before the answer is read, the worst moment: moments.py says how one run
gives all of them. Without TERRACE_KILL_EVERY a spread of moments that fits into continuous integration is gone on from; with it,
the moment after every n-th request. (Keys and certificates: keys_test.py and certs_test.py kill at every request.)"""
import os
import pathlib
import shutil
import tempfile
import time
import unittest

import cluster
import moments
import world

EVERY = int(os.environ.get("TERRACE_KILL_EVERY", "0"))
WORKERS = "worker_size = { min = 2, desired = 2, max = 3 }\n"


class KillTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        """A cluster that is whole, and the moments on the way there."""
        cls.moto = world.Moto()
        cls.addClassCleanup(cls.moto.close)
        cls.baseline = world.inventory(cls.moto.endpoint)
        cls.cluster = cluster.Cluster(cls.moto.endpoint, cluster.EVERYTHING + WORKERS, cluster.ALL)
        cls.addClassCleanup(cls.cluster.close)
        cls.on_the_way_up = moments.Recorder(cls.moto, cls.cluster.directory)
        cls.on_the_way_up.run("up", "-auto-approve", "all", every=EVERY or 60)
        cls.whole = cls.moto.objects()

    def another(self):
        """A copy of the whole cluster, with an AWS of its own, to record a run on."""
        moto = self.moto.copy()
        self.addCleanup(moto.close)
        folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.addCleanup(folder.cleanup)
        return moments.Recorder(moto, shutil.copytree(self.cluster.directory, pathlib.Path(folder.name, "harbor")))

    def assert_goes_on(self, what, recorder, go_on):
        started = time.monotonic()
        wrong = moments.from_each(recorder.moments, go_on)
        print(f"{what}: {len(recorder.proxy.requests)} requests, killed at {len(recorder.moments)} different moments: "
              f"{len(wrong)} findings, {time.monotonic() - started:.0f} s", flush=True)
        self.assertGreater(len(recorder.moments), 0)
        self.assertEqual(wrong, [])

    def test_up(self):
        def again(moment, terrace):
            terrace("up", "-auto-approve", "all")
            self.assertEqual(moment.moto.objects(), self.whole)
            held = world.added(world.inventory(moment.moto.endpoint), self.baseline)
            known = world.in_states(terrace.directory)
            held.pop("instances")  # the groups' own
            self.assertEqual(held, {kind: known.get(kind) for kind in held})
            terrace("plan", "-detailed-exitcode", "all")

        self.assert_goes_on("up all", self.on_the_way_up, again)

    def test_down(self):
        recorder = self.another()
        recorder.run("down", "-auto-approve", "all", every=EVERY or 60)
        nothing = recorder.moto.objects()

        def again(moment, terrace):
            terrace("down", "-auto-approve", "all")
            self.assertEqual(moment.moto.objects(), nothing)
            self.assertEqual(world.added(world.inventory(moment.moto.endpoint), self.baseline), {})
            self.assertEqual(world.in_states(terrace.directory), {})

        self.assert_goes_on("down all", recorder, again)

    def test_roll(self):
        recorder = self.another()
        group = world.session(recorder.moto.endpoint)("autoscaling").describe_auto_scaling_groups

        def nodes(describe):
            return {each["InstanceId"] for each in describe(AutoScalingGroupNames=["harbor-worker"])["AutoScalingGroups"][0]["Instances"]}

        before = nodes(group)
        cluster.node_file(recorder.terrace.directory, "worker", "etc/motd", "Welcome.\n")
        recorder.terrace("config", "push", "-auto-approve", "worker")
        recorder.run("roll", "-auto-approve", "worker", every=EVERY or 10)
        # moto counts each version of an object there, and a roll that is run again writes its notice again.
        versions = {"utilities TaggingService.tags": None}
        rolled = recorder.moto.objects() | versions
        self.assertFalse(nodes(group) & before)

        def again(moment, terrace):
            terrace("roll", "-auto-approve", "worker")
            after = nodes(world.session(moment.moto.endpoint)("autoscaling").describe_auto_scaling_groups)
            self.assertEqual((len(after), after & before), (2, set()))
            self.assertEqual(moment.moto.objects() | versions, rolled)

        self.assert_goes_on("roll", recorder, again)


if __name__ == "__main__":
    unittest.main(verbosity=2)
