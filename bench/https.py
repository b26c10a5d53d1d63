#!/usr/bin/env python3
"""Measures what the proxy adds to a request, in a lab of one member and one worker. It needs root. TERRACE names the
program."""

import importlib
import json
import pathlib
import sys
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT), str(ROOT / "tests" / "harness")]
polling, public_shop = map(importlib.import_module, ("polling", "public_shop"))

# Runs in the proxy's network, and alternates between the task and the proxy. Prints both medians in milliseconds.
TIMER = """
import http.client, statistics, sys, time
times = {(sys.argv[1], 8080): [], ("127.0.0.1", 9980): []}
for _ in range(2000):
    for address, took in times.items():
        began = time.perf_counter()
        connection = http.client.HTTPConnection(*address)
        connection.request("GET", "/", headers={"Host": sys.argv[2]})
        assert connection.getresponse().read() == b"up"
        took.append(time.perf_counter() - began)
        connection.close()
print(*(1000 * statistics.median(took) for took in times.values()))
"""


def request_times(cluster: Any) -> list[float]:
    task = cluster.docker("worker-1", "ps", "-qf", "name=shop_web").split()[0]
    address = cluster.docker("worker-1", "inspect", "-f", "{{.NetworkSettings.Networks.shop_https.IPAddress}}", task)
    network = cluster.docker("worker-1", "inspect", "-f", "{{.NetworkSettings.SandboxKey}}", "terrace-proxy").strip()
    # The node's mounts, which have that network, are those of its engine.
    script = (
        'for p in $(pgrep -x dockerd); do [ -e "/proc/$p/root$0" ] && exec nsenter "--net=/proc/$p/root$0" "$@"; done'
    )
    timer = [sys.executable, "-c", TIMER, address.strip(), public_shop.HOST]
    return [float(each) for each in cluster.run("exec", "sh", "-c", script, network, *timer).split()]


def main() -> None:
    with public_shop.small_lab() as (cluster, folder):
        (folder / "compose.yaml").write_text(json.dumps(public_shop.compose(1, replicas=1)))
        cluster.run("exec", "terrace", "apps", "deploy", str(folder))
        request = "exec", "curl", "-sm5", f"https://{public_shop.HOST}/"
        polling.until("it answers", lambda: cluster.run(*request, expect=None) == "up")
        direct, proxied = request_times(cluster)
    print(f"median request: {direct:.2f} ms to the task, {proxied:.2f} ms through the proxy")


if __name__ == "__main__":
    main()
