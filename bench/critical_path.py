#!/usr/bin/env python3
"""Holds `terrace up all` of all stacks against its critical path: the longest chain of calls to AWS that must follow each
other, with a delay added to each answer.

usage: critical_path.py TERRACE [--delay MILLISECONDS] [--runs NUMBER] [--timeline]

The path is measured on a first run that makes one object after the other, stack after stack: the emulated AWS notes every call, from
its first byte to its answer, and the run's own events say which object it was for. What the first plan asks comes before all objects;
an object comes after those it depends on, by the states; a stack after those whose outputs it reads. Calls for one object that are
under way together count as long as the longest. What is timed then makes everything at once, each time on a new AWS: the median counts.

The emulator can be too slow for so many requests at once, so the run is also timed without its work (instant_aws.py).

It also measures `terrace plan all` with nothing to change, with and without -minimal-refresh.
--timeline lists the calls of the median run without the emulator's time, and when none was under way."""
import argparse
import contextlib
import datetime
import functools
import json
import os
import pathlib
import re
import sys
import time

import cluster
import world
from instant_aws import InstantAws


class Cloud:
    """An emulated AWS whose every answer comes `delay` seconds late, and a cluster on it."""

    def __init__(self, delay):
        self.moto = world.Moto()
        self.cluster = cluster.Cluster(self.moto.endpoint, cluster.EVERYTHING, cluster.ALL)
        self.moto.slow_down(delay)

    def run(self, *arguments):
        started, busy = time.time(), self.busy()
        output, usage = finish(self.cluster.terrace.start(*arguments))
        return Run(output, started, time.time(), usage, sorted(self.moto.calls()), self.busy() - busy)

    def busy(self):
        """Processor seconds of the emulated AWS so far. Nearly all of them are spent on one thread."""
        user, system = pathlib.Path(f"/proc/{self.moto.pid}/stat").read_text().rpartition(")")[2].split()[11:13]
        return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")

    def close(self):
        self.cluster.close()
        self.moto.close()


def up_without_emulator_time(delay):
    moto = world.Moto()
    proxy = world.Proxy(moto.endpoint)
    made, aws = cluster.Cluster(proxy.endpoint, cluster.EVERYTHING, cluster.ALL), InstantAws(proxy, delay)
    started = aws.now()
    process = made.terrace.start("up", "-auto-approve", "all")
    aws.process = process.pid
    aws.started.set()
    output, usage = finish(process)
    run = Run(output, started, aws.now(), usage, sorted(aws.calls), aws.left_out)
    for each in (made, proxy, moto):
        each.close()
    return run


def finish(process):
    """Its output and what it used."""
    output = process.stdout.read()
    _, status, usage = os.wait4(process.pid, 0)
    if os.waitstatus_to_exitcode(status) != 0:
        sys.exit(f"{' '.join(process.args)} failed:\n{output}")
    return output, usage


class Run:
    def __init__(self, output, started, ended, usage, calls, emulator):
        self.output, self.started, self.calls, self.emulator = output, started, calls, emulator
        self.seconds, self.memory, self.processor = ended - started, usage.ru_maxrss / 1024, usage.ru_utime + usage.ru_stime

    def __str__(self):
        return (f"{len(self.calls)} requests, {self.seconds:.2f} s, {self.processor:.2f} s of a processor, {self.memory:.0f} MiB; "
                f"the emulator took {self.emulator:.2f} s of a processor")

    def timeline(self):
        last = self.started
        for begun, ended, what in self.calls:
            if begun > last + 0.005:
                yield f"{last - self.started:7.3f} {begun - self.started:7.3f} nothing under way"
            last = max(last, ended)
            yield f"{begun - self.started:7.3f} {ended - self.started:7.3f} {what}"


def longest(calls):
    """Seconds, and calls, of the longest chain of those that did not overlap."""
    best = []
    for begun, ended, _ in sorted(calls, key=lambda call: call[:2]):
        before = max((done for done in best if done[0] <= begun), key=lambda done: done[1], default=(0, 0, 0))
        best.append((ended, before[1] + ended - begun, before[2] + 1))
    _, seconds, count = max(best, key=lambda done: done[1], default=(0, 0, 0))
    return seconds, count


def moment(event):
    """Seconds since 1970. The fraction has no zeros at its end."""
    second, _, fraction = event["@timestamp"].removesuffix("Z").partition(".")
    return datetime.datetime.fromisoformat(second + "+00:00").timestamp() + float(f"0.{fraction}0")


class Stack:
    """What one stack's objects asked for, each alone, and what they wait for."""

    def __init__(self, cloud, name):
        directory = cloud.cluster.directory / "stacks" / name
        text = "".join(path.read_text() for path in directory.glob("*.tf"))
        self.name, self.needs = name, sorted(set(re.findall(r"/\.\./([\w-]+)/terraform\.tfstate", text)))
        self.cloud, self.directory = cloud, directory

    def measure(self):
        run = self.cloud.run("up", "-auto-approve", "-only", "-json", "-parallelism=1", self.name)
        begun, windows = {}, {}
        for event in map(json.loads, run.output.splitlines()):
            address = event.get("hook", {}).get("resource", {}).get("addr", "")
            if re.search(r"(^|\.)data\.", address):  # read while planning
                continue
            if event["type"] == "apply_start":
                begun[address] = moment(event)
            elif event["type"] == "apply_complete":
                windows[address] = (begun[address], moment(event))
        first = min((start for start, _ in windows.values()), default=float("inf"))
        self.planning = longest([call for call in run.calls if call[1] <= first])
        self.own = {address: longest([call for call in run.calls if start <= call[0] and call[1] <= end])
                    for address, (start, end) in windows.items()}
        state = json.loads((self.directory / "terraform.tfstate").read_text()) if windows else {"resources": []}
        self.after = {}
        for resource in state["resources"]:
            place = ".".join(filter(None, (resource.get("module"), resource["type"], resource["name"])))
            for instance in resource["instances"]:
                self.after.setdefault(place, set()).update(instance.get("dependencies", []))

    def instances(self, place):
        """The objects of a resource, which the states name without keys."""
        return [address for address in self.own if re.sub(r"\[[^]]*\]", "", address) == re.sub(r"\[[^]]*\]", "", place)]

    def path(self):
        """(seconds, calls, names) of its longest chain."""
        @functools.cache
        def until(address):
            place = re.sub(r"\[[^]]*\]", "", address)
            needed = {each for name, after in self.after.items() if re.sub(r"\[[^]]*\]", "", name) == place for each in after}
            before = max((until(each) for name in needed for each in self.instances(name)), default=(0, 0, ()))
            seconds, count = self.own[address]
            return before[0] + seconds, before[1] + count, (*before[2], f"{address} ({count})")

        chain = max((until(address) for address in self.own), default=(0, 0, ()))
        return chain[0], chain[1], (f"{self.name}:", *chain[2])


def critical_path(delay):
    cloud = Cloud(delay)
    left, done = {name: Stack(cloud, name) for name in cluster.ALL}, {}
    planning = None
    while left:
        name = next(name for name, stack in left.items() if set(stack.needs) <= set(done))
        stack = left.pop(name)
        stack.measure()
        planning = planning or stack.planning  # in one run the later plans have nothing new to ask
        before = max((done[needed] for needed in stack.needs), default=(0, 0, ()))
        own = stack.path()
        done[name] = tuple(a + b for a, b in zip(before, own))
    cloud.close()
    seconds, count, names = max(done.values())
    return planning[0] + seconds, planning[1] + count, (f"the plan ({planning[1]})", *names)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("terrace")
    parser.add_argument("--delay", type=float, default=50)
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("--timeline", action="store_true")
    options = parser.parse_args()
    os.environ["TERRACE"] = os.path.abspath(options.terrace)
    with contextlib.suppress(PermissionError):  # what else the machine does shall not count
        os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(1))
    delay = options.delay / 1000
    seconds, count, names = critical_path(delay)
    print(f"critical path: {count} calls, {seconds:.2f} s with {options.delay:g} ms added to each answer")
    print("  " + "\n  ".join(names))
    runs = []
    for _ in range(options.runs):
        cloud = Cloud(delay)
        runs.append(cloud.run("up", "-auto-approve", "all"))
        print(f"up all: {runs[-1]}", flush=True)
        unchanged = cloud.run("plan", "-detailed-exitcode", "all")
        minimal = cloud.run("plan", "-detailed-exitcode", "-minimal-refresh", "all")
        cloud.close()
    median = sorted(runs, key=lambda run: run.seconds)[len(runs) // 2]
    print(f"up all takes {median.seconds / seconds:.2f} times the critical path")
    print(f"plan all, no changes: {unchanged}")
    print(f"the same with -minimal-refresh: {minimal}")
    alone = sorted((up_without_emulator_time(delay) for _ in range(options.runs)), key=lambda run: run.seconds)[options.runs // 2]
    print(f"up all without the emulator's own time: {alone}")
    print(f"that is {alone.seconds / (count * delay):.2f} times the delays of the critical path")
    if options.timeline:
        print("\n".join(alone.timeline()))


if __name__ == "__main__":
    main()
