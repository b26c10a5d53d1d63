"""The faults that the swarm survives according to docs/internals/swarm-design.md, in the lab.
The nodes run real Docker Engines, and a client on each worker sends requests to an application all the time.

A reported time lasts from the fault until all nodes are in one swarm again, each in its role, and the application
responds on each worker."""

import time

import lab
import swarm
from polling import until


class SwarmCase(lab.LabCase):
    """A swarm of three managers and two workers with an application, for all cases of a class."""

    @classmethod
    def setUpClass(cls):
        began = time.monotonic()
        cls.swarm = swarm.Swarm("-size=3", "-workers=2")
        cls.addClassCleanup(cls.swarm.close)
        cls.swarm.until_joined(3)
        lab.note("form 3 managers and 2 workers (with making the stacks)", None, time.monotonic() - began)
        cls.swarm.deploy("web", 1)

    def setUp(self):
        self.swarm.until_joined(3)
        self.before = self.swarm.identity()
        self.restored = None  # when the operator ran `terrace etcd restore`
        self.swarm.ask()

    def manager(self, number=0):
        """Returns a manager that is not the leader."""
        return sorted(name for name, each in self.swarm.containers().items() if each["manager"] and not each["leader"])[
            number
        ]

    def survives(self, case, *words, hurt=(), same=True, then=lambda: None):
        """Runs `lab WORDS` and `then`, and checks that no request failed on the workers that are not in `hurt`.

        With `same`, the swarm must also keep its identity."""
        instances = {each["id"] for each in self.swarm.all_nodes().values()}
        began = time.monotonic()
        self.swarm.run(*words)
        then()
        if words[0] == "replace":
            replaced = sum(not word.startswith("-") for word in words[1:])
            until(
                "the group has replaced them",
                lambda: len(instances - {each["id"] for each in self.swarm.all_nodes().values()}) >= replaced,
                400,
            )
        self.whole(case, began, hurt, same)

    def whole(self, case, began, hurt=(), same=True):
        self.swarm.until_joined(3, 400)
        self.swarm.load_image(1)
        self.swarm.until_answers(1)
        lab.note(case, None, time.monotonic() - began)
        if self.restored:
            lab.note("the same, since the restore", None, time.monotonic() - self.restored)
        answered, failed = self.swarm.answers(hurt)
        self.assertGreater(answered, 10 if set(self.swarm.nodes("worker")) - set(hurt) else 0)
        self.assertEqual(failed, [])
        if same:
            self.assertEqual(self.swarm.identity(), self.before)

    def restore(self):
        self.swarm.until(
            "the new nodes of etcd wait for the operator",
            lambda status: (
                sum(
                    "restore a snapshot" in each["health"]["etcd"]["why"]
                    for each in status["nodes"]
                    if each["role"] == "etcd" and each["health"]
                )
                >= 2
            ),
            200,
        )
        self.restored = time.monotonic()
        self.swarm.run("exec", "terrace", "etcd", "restore", "-auto-approve")


class Carrying(SwarmCase):
    """Many faults. The swarm recovers from each before the next."""

    def test_a_manager_loses_power(self):
        self.survives("a manager loses power", "kill", self.manager())

    def test_the_leader_loses_power(self):
        self.survives("the leader loses power", "kill", self.swarm.leader())

    def test_two_managers_lose_power(self):
        self.survives("two managers lose power", "kill", self.swarm.leader(), self.manager())

    def test_all_lose_power(self):
        self.survives("all lose power", "kill", "all", hurt=list(self.swarm.nodes("worker")))

    def test_a_manager_loses_its_disk(self):
        self.survives("a manager loses its disk", "wipe", self.manager())

    def test_a_manager_is_replaced(self):
        self.survives("a manager is replaced", "replace", self.manager())

    def test_a_manager_is_replaced_at_its_address(self):
        self.survives("a manager is replaced at its address", "replace", "-same-address", self.manager())

    def test_the_leader_is_replaced(self):
        self.survives("the leader is replaced", "replace", self.swarm.leader())

    def test_a_worker_is_replaced(self):
        worker = sorted(self.swarm.nodes("worker"))[0]
        self.survives("a worker is replaced", "replace", worker, hurt=[worker])

    def test_a_worker_sleeps_while_all_managers_are_replaced(self):
        worker = sorted(self.swarm.nodes("worker"))[0]
        self.swarm.run("kill", "-stay", worker)
        self.swarm.run("roll", "etcd")
        self.swarm.until(
            "the new managers lead",
            lambda status: any(each["health"] and each["health"]["containers"]["leader"] for each in status["nodes"]),
        )
        began = time.monotonic()
        self.swarm.run("boot", worker)
        self.whole("a worker sleeps while all managers are replaced in turn (since it wakes)", began, hurt=[worker])

    def cut(self, case, *sides):
        """Cuts each side off, a name or a list. No task may restart. The reported time starts with the heal."""
        tasks = {worker: self.swarm.docker(worker, "ps", "--quiet") for worker in self.swarm.nodes("worker")}
        for side in sides:
            self.swarm.run("cut", *([side] if isinstance(side, str) else side))
        began = time.monotonic()
        until("forty seconds", lambda: time.monotonic() - began > 40, 50)
        began = time.monotonic()
        self.swarm.run("heal")
        self.whole(f"{case} for 40 s (since the cable is back)", began)
        self.assertEqual({worker: self.swarm.docker(worker, "ps", "--quiet") for worker in tasks}, tasks)

    def test_the_leader_is_cut_off(self):
        self.cut("the leader is cut off", self.swarm.leader())

    def test_two_managers_are_cut_off(self):
        """No side has a quorum."""
        self.cut("two managers are cut off", self.manager(0), self.manager(1))

    def test_two_managers_are_cut_off_together(self):
        """They elect a leader, which reaches no worker."""
        self.cut("two managers are cut off together", [self.manager(0), self.manager(1)])

    def test_a_worker_is_cut_off(self):
        self.cut("a worker is cut off", min(self.swarm.nodes("worker")))

    def test_aws_is_unreachable(self):
        self.cut("AWS is away", "api")


class LosingMost(SwarmCase):
    def test_two_managers_are_lost(self):
        """etcd has lost its quorum, too, and waits for the operator. The third manager then continues alone."""
        self.survives(
            "two of three managers are lost, then terrace etcd restore",
            "replace",
            "-same-address",
            self.swarm.leader(),
            self.manager(),
            same=False,
            then=self.restore,
        )
        self.assertEqual(self.swarm.identity()[0], self.before[0], "the same swarm, of a newer generation")


class LosingAll(SwarmCase):
    def test_all_managers_lose_their_disks(self):
        """Applications are deployed again, from the bucket."""
        self.survives(
            "all managers lose their disks, then terrace etcd restore",
            "wipe",
            "etcd",
            same=False,
            hurt=list(self.swarm.nodes("worker")),
            then=self.restore,
        )
        self.assertNotEqual(self.swarm.identity()[0], self.before[0], "another swarm")


if __name__ == "__main__":
    lab.main()
