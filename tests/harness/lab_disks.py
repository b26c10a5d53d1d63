"""What happens to a lab's worker and its data disk."""

import json
import sys
import time
from typing import Any

import lab
import swarm
import writers_app
from polling import until

REGION = "us-west-2"
SECONDS_TO_COME_BACK = 90


def listed(one: lab.Lab) -> dict[str, list[dict[str, Any]]]:
    """Returns the emulator's "Volumes" and "Snapshots"."""
    return dict(one.control(f"/disks?{REGION}"))


def data_disk(one: lab.Lab, node: str) -> str:
    """Returns the ID of the volume that is attached as the node's data disk."""
    place = one.all_nodes()[node]["id"], "/dev/xvdc"
    (volume,) = (each for each in listed(one)["Volumes"] if (each["InstanceId"], each["Device"]) == place)
    return str(volume["VolumeId"])


def is_kept(one: lab.Lab, volume: str) -> bool:
    ask = "ec2", "describe-volumes", f"--volume-ids={volume}", "--query=Volumes[0].Attachments[0].DeleteOnTermination"
    return json.loads(one.run("exec", sys.executable, "-m", "awscli", *ask, "--output=json")) is False


def lose(one: lab.Lab, worker: str) -> None:
    """The worker's data disk fails for good, and its group replaces the worker."""
    one.run("kill", "-stay", worker)
    one.control(f"/fail-volume?{data_disk(one, worker)}")
    one.run("replace", worker)


def assert_writers_survive(
    one: swarm.Swarm, writers: writers_app.Writers, *, changes_zone: bool, cuts_power: bool, slowness: int = 1
) -> None:
    """Terminates the only worker. Without help, both databases must be back in time, with every write."""
    ((old, node),) = one.nodes("worker").items()
    disk = data_disk(one, old)
    zones = {f"{REGION}{letter}" for letter in "ab"} - {node["zone"]} if changes_zone else {node["zone"]}
    one.control(f"/next-zone?{node['group']}={min(zones)}")
    writers.until_written()
    if cuts_power:
        one.run("kill", "-stay", old)
        one.run("exec", "terrace", "apps", "restart", "-detach", "shop")  # this rollout must follow the disk
    one.run("replace", old)

    def details() -> str:
        tasks = "exec", f"-node={min(one.nodes('etcd'))}", "docker", "stack", "ps", "--no-trunc", "shop"
        return one.run("exec", "terrace", "status", "iam", expect=None) + one.run(*tasks, expect=None) + one.logs()

    (new,) = until("the group launches a worker", lambda: set(one.nodes("worker")) - {old}, 60, details, eager=True)
    booted = time.time()
    until(f"{old} has ended", lambda: old not in one.all_nodes(), 120 * slowness, details)
    ended = time.time()

    def resumed() -> list[float] | None:
        times = [list(writers.acknowledged(each, since=ended).values()) for each in writers_app.DATABASES]
        return [each[0] for each in times] if all(times) else None

    took = max(until("both databases take writes", resumed, 240 * slowness, details) or []) - booted
    lab.note(f"a worker dies, and the next boots in {'another' if changes_zone else 'the same'} zone", took, None)
    for database, written in writers.until_written().items():
        (container,) = one.docker(new, "ps", "--quiet", f"--filter=name=shop_{database}").split()
        lost = written - writers.stored(database, new, container)
        assert not lost, f"{database} has lost {len(lost)} of {len(written)} acknowledged writes"
        print(f"{database} has all {len(written)} acknowledged writes", flush=True)
    assert one.all_nodes()[new]["zone"] == min(zones)
    assert (data_disk(one, new) != disk) == changes_zone, "only another zone needs a new volume"
    assert took < SECONDS_TO_COME_BACK * slowness, f"it took {took:.0f} s\n{details()}"
