"""Runs seeded operations and faults on a lab with real applications, and judges the cluster from outside."""

import argparse
import bisect
import collections
import concurrent.futures
import contextlib
import random
import subprocess
import sys
import time

import judges
import missing
from faults import Faults
from operations import Operations
from plan import DATA_OPERATIONS, Step, plan_of
from polling import until
from scene import Scene, Violation

RECOVERY = 180  # seconds from the end of a step
SAMPLE_INTERVAL = 10
WRITES = ("rds", "store", "uploads")
STEPS_BETWEEN_PLANS = 10  # of all stacks; drift stays until the next one finds it


class Drill:
    def __init__(self, scene: Scene) -> None:
        self.scene, self.operations, self.faults = scene, Operations(scene), Faults(scene)

    def suffer(self, step: Step) -> None:
        if step.operation in DATA_OPERATIONS:
            time.sleep(step.choice // 11 % 30)  # the moment of the fault
        fault = judges.Outage([], time.time())
        self.scene.history.faults.append(fault)
        with getattr(self.faults, str(step.fault))(step):
            time.sleep(step.seconds)  # the length of the fault
        fault.ended = time.time()

    def take(self, step: Step) -> None:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = [pool.submit(getattr(self.operations, step.operation), step)] if step.operation else []
            running += [pool.submit(self.suffer, step)] if step.fault else []
            while concurrent.futures.wait(running, SAMPLE_INTERVAL).not_done:
                self.scene.verdict()
            for each in running:
                each.result()

    def recover(self, plans_all: bool) -> None:
        """Waits until nothing is amiss, and each stream has had an answer since."""
        amiss: list[str] = []

        def is_well() -> bool:
            since = time.time()
            verdict = self.scene.verdict()
            if verdict.status == "healthy" and plans_all:
                verdict = self.scene.verdict("all")
            amiss[:] = [f"status is {verdict.status}: {verdict.codes}"] * (verdict.status != "healthy")
            amiss.extend(f"{service} is not on two workers" for service in self.scene.crowded())
            time.sleep(2)  # lets the clients ask, and leaves the processors to the lab
            answered = self.scene.answered(since)
            amiss.extend(f"{stream} does not answer" for stream in {"notes", "shop", *WRITES} - answered)
            return not amiss

        until("the cluster recovers", is_well, RECOVERY, lambda: "\n".join(amiss), eager=True)

    def judge(self) -> None:
        history, now = self.scene.history, time.time()
        stored = {name: until(f"{name} answers", lambda n=name: self.scene.stored(n)) for name in WRITES}
        requests = self.scene.requests()
        wanted = judges.not_removed(requests, history.outages)
        kept = [each for each in requests if not any(span.covers(each) for span in history.undone)]
        violations = [
            *(each for name in stored for each in judges.lost_writes(kept, name, stored[name], now)),
            *(each for log in self.scene.writers().values() for each in judges.second_writers(log)),
            *judges.failed_requests(requests, history.outages),
            *judges.wrong_verdicts(wanted, history.verdicts, history.faults, history.aws_lost, history.steps),
            *judges.wrong_versions(requests, history.settled),
        ]
        if len(copies := self.scene.written_since(now)) > 1:
            violations.append(f"the volume is written on {copies}")
        if violations:
            raise Violation("\n".join([*violations[:30], f"{len(violations)} violations"]))

    def run(self) -> None:
        self.scene.set_up()
        self.recover(plans_all=False)
        steps = self.scene.plan.steps
        for number, step in enumerate(steps, 1):
            began = time.time()
            print(f"{judges.clock(began)} step {number}: {step}", flush=True)
            self.scene.history.steps.append(began)
            self.take(step)
            self.recover(plans_all=number % STEPS_BETWEEN_PLANS == 0 or number == len(steps))
            self.judge()
            lost = [each for each in self.scene.requests() if each.error and each.ended > began]
            counts = dict(collections.Counter(each.stream for each in lost))
            span = f", from {judges.clock(lost[0].ended)} to {judges.clock(lost[-1].ended)}" if lost else ""
            print(f"  well after {time.time() - began:.0f} s; failed requests: {counts or 'none'}{span}", flush=True)

    def print_totals(self) -> None:
        """Counts each request for the kind of step in which it ended."""
        beginnings = self.scene.history.steps
        steps = self.scene.plan.steps[: len(beginnings)]
        failed = collections.defaultdict(list)
        for request in self.scene.requests():
            if number := bisect.bisect(beginnings, request.ended):
                failed[steps[number - 1].kind].append(bool(request.error))
        for kind, count in sorted(collections.Counter(step.kind for step in steps).items()):
            print(f"  {kind}: {count} steps, {len(failed[kind])} requests, {sum(failed[kind])} lost")


def main() -> int:
    parser = argparse.ArgumentParser("./terrace-dev drill", description=__doc__)
    parser.add_argument("steps", metavar="STEPS", type=int, nargs="?", default=20)
    parser.add_argument("-seed", metavar="N", type=int, default=random.randrange(1_000_000))
    parser.add_argument("-data", action="store_true", help="take only backups, restores, moves and lost workers")
    options = parser.parse_args()
    missing.require_root()
    plan = plan_of(options.seed, options.steps, options.data)
    print(f"Seed {options.seed}. Members: {plan.members}. Workers: {plan.workers}.", flush=True)
    with contextlib.ExitStack() as cleanups:
        scene = Scene(plan, cleanups)
        drill = Drill(scene)
        try:
            drill.run()
        except (AssertionError, subprocess.TimeoutExpired) as error:
            # Also first, for a log that shows only the beginning.
            failure = f"The drill failed: {error}"
            print(failure, scene.lab.logs(), *scene.history.commands[-4:], failure, sep="\n\n")
            flags = f"-seed {options.seed}" + " -data" * options.data
            print(f"\nTo repeat its steps: ./terrace-dev drill {options.steps} {flags}")
            return 1
        finally:
            drill.print_totals()
        failed = [bool(each.error) for each in scene.requests()]
        print(f"The drill passed: {options.steps} steps, {len(failed)} requests, {sum(failed)} lost")
    return 0


if __name__ == "__main__":
    sys.exit(main())
