#!/usr/bin/env python3
"""Measures the swarm leader's steady pass with many workers: the real agent, with real etcd and the emulated AWS.

The workers are instances of the emulator, entries in etcd's registry, and nodes of a mock Docker Engine, which also has
a service for every ten workers and two tasks for each worker. TERRACED names the agent, TERRACE the program,
and etcd must be on PATH. `simulate-swarm -scale` counts the requests while workers join and leave."""

import argparse
import collections
import contextlib
import importlib
import json
import os
import pathlib
import sys
import tempfile
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests" / "harness"), str(ROOT)]
apps_engine = importlib.import_module("apps_engine")
nodes = importlib.import_module("nodes")
world = importlib.import_module("world")
until = importlib.import_module("polling").until

PASSES = 10


def processor_seconds(pid: int) -> float:
    return int(pathlib.Path(f"/proc/{pid}/schedstat").read_text().split()[0]) / 1e9


def add_workers(account: Any, member: Any, engine: Any, count: int) -> None:
    account.autoscaling.update_auto_scaling_group(
        AutoScalingGroupName=f"{nodes.CLUSTER}-worker", MaxSize=count, DesiredCapacity=count
    )
    etcd = nodes.Etcd(member)
    entry = json.loads(etcd.get("terrace/nodes/" + member.instance))
    entry["metadata"]["role"] = "worker"
    known = {each["Status"]["Addr"] for each in engine.nodes}
    pages = account.client("ec2").get_paginator("describe_instances").paginate()
    added = []
    for instance, address in pages.search("Reservations[].Instances[].[InstanceId, PrivateIpAddress]"):
        if address not in known:
            node = engine.node("worker", "drain")
            node["Status"]["Addr"] = address
            added.append(node)
            own = dict(entry, id=instance, address=address, swarm_node=node["ID"], manager=False)
            etcd.put("terrace/nodes/" + instance, json.dumps(own))
    with engine.lock:
        engine.nodes += added
        service = {"image": "web:1", "deploy": {"replicas": 20, "labels": {"terrace.deploy": "1"}}}
        for number in range(len(engine.services), count // 10):
            engine.change_service(f"app{number}_web", f"app{number}", service, {}, None)
        for number, task in enumerate(engine.tasks):
            task["NodeID"] = engine.nodes[1 + number % count]["ID"]


def requests_of_commands(moto: Any) -> list[int]:
    """Returns the numbers of requests of `apps top` and `apps history`, with the applications' report as it is."""
    counts = []
    with contextlib.closing(world.Proxy(moto.endpoint)) as proxy:
        terrace = world.Terrace(ROOT, world.environment(proxy.endpoint))
        for words in ["top"], ["history", "app0"]:
            proxy.requests.clear()
            terrace("apps", *words, f"-cluster={nodes.CLUSTER}")
            counts.append(len(proxy.requests))
    return counts


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sizes", nargs="*", type=int, default=[10, 100, 1000], help="numbers of workers, ascending")
    sizes = parser.parse_args().sizes
    moto = world.Moto()
    with tempfile.TemporaryDirectory(prefix="bench-") as folder:
        account = nodes.Account(moto, "127.254.0.0/20")
        account.make_group("etcd", 1)
        account.make_group("worker", 0)
        ((instance, address),) = account.instances("etcd").items()
        member = nodes.Node(account, "etcd", instance, address, folder, containers="10.240.0.0/13")
        engine = apps_engine.Engine(member.root, address)
        requests: collections.Counter[str] = collections.Counter()
        answer = engine.answer

        def counted(method: str, path: str, *rest: Any) -> Any:
            requests[path] += 1
            return answer(method, path, *rest)

        def measure_passes(count: int) -> None:
            end = requests["/tasks"] + count
            until(f"{count} passes", lambda: requests["/tasks"] >= end, 600)

        engine.answer = counted
        try:
            member.start(path=f"{engine.path}:{os.environ['PATH']}")
            until("the swarm leader publishes", lambda: account.object("etcd/apps/status.json"), 90)
            del engine.nodes[1]
            print(
                "workers  processor ms a pass  Docker requests a pass  peak MiB  machines.json KiB  status.json KiB"
                "  requests of top and history"
            )
            for size in sizes:
                add_workers(account, member, engine, size)
                until("all have labels", lambda: all(each["Spec"]["Labels"] for each in engine.nodes), 600)
                measure_passes(2)
                seconds, sent = processor_seconds(member.process.pid), requests.total()
                measure_passes(PASSES)
                seconds, sent = processor_seconds(member.process.pid) - seconds, requests.total() - sent
                machines, status = (len(account.object(f"etcd/{key}.json")) for key in ("machines", "apps/status"))
                print(
                    f"{size:7}  {1000 * seconds / PASSES:19.0f}  {sent / PASSES:22.0f}  {member.peak_memory():8.0f}"
                    f"  {machines / 1024:17.0f}  {status / 1024:15.0f}  {requests_of_commands(moto)}",
                    flush=True,
                )
        finally:
            member.end()
            member.close()
            engine.close()
            moto.close()


if __name__ == "__main__":
    main()
