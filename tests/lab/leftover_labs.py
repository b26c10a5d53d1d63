"""The cluster repairs what real Docker Engines leave behind."""

import concurrent.futures
import json
import os
import pathlib
import signal
import subprocess
import time
from typing import Any

import lab
from data_labs import DataCase
from polling import until

QUICK = {"endpoint_mode": "dnsrr", "update_config": {"monitor": "5s"}}
BOX = {"image": "box:1", "deploy": QUICK}
# As a start script without `exec`, it ignores SIGTERM. That takes 10 of the 15 seconds that Docker has for its end.
SERVER = BOX | {"command": ["sh", "-c", "httpd -p 80 -h /bin; while :; do sleep 9999; done"]}
SEED = BOX | {"command": ["sh", "-c", "echo seeded >>/data/log"], "volumes": ["data:/data"]}
APPLICATIONS = 20


def on_node(node: str) -> dict[str, Any]:
    return SERVER | {"deploy": QUICK | {"placement": {"constraints": [f"node.labels.instance == {node}"]}}}


class LeftoverCase(DataCase):
    def sh(self, node: str, script: str, expect: int | None = 0) -> str:
        return str(self.swarm.run("exec", f"-node={node}", "sh", "-c", script, expect=expect))

    def times_in_log(self, text: str) -> int:
        return int((self.swarm.folder_of("worker-1") / "log").read_text().count(text))

    def is_healthy(self) -> bool:
        return "Healthy" in self.terrace("status", expect=None)


class RestartsOfDocker(LeftoverCase):
    def servers(self) -> set[str]:
        return set(self.sh("worker-1", "docker ps --format '{{.Names}}' | grep -e _web -e _db", None).split())

    def end_docker(self, number: signal.Signals) -> None:
        before, began = self.servers(), time.monotonic()
        os.kill(self.swarm.process("worker-1"), number)

        def are_back() -> bool:
            names = {name for name in self.servers() - before if name.startswith("app")}
            return len({name.partition(".")[0] for name in names}) == 2 * APPLICATIONS

        def evidence() -> str:
            return self.sh("worker-1", "ip link show type vxlan") + self.terrace("status", expect=None)

        until("all servers are back", are_back, 400, evidence)
        lab.note(f"all servers are back after {number.name}", None, time.monotonic() - began)

    def test_all_servers_come_back_and_no_seed_runs_again(self) -> None:
        self.begin_with_image("-workers=1")
        names = [f"app{number}" for number in range(APPLICATIONS)]
        services = {"web": SERVER, "db": SERVER | {"restart": "on-failure", "volumes": ["data:/data"]}, "seed": SEED}
        with concurrent.futures.ThreadPoolExecutor(APPLICATIONS) as pool:
            list(pool.map(lambda name: self.deploy(name, services, volumes={"data": {}}), names))
        for number in (signal.SIGTERM, signal.SIGTERM, signal.SIGKILL) * 5:
            self.end_docker(number)

        def nameless() -> str:
            ask = "docker exec $(docker ps -qf name=${app}_web) timeout 5 wget -qO/dev/null http://db/sh 2>/dev/null"
            return self.sh("worker-1", f"for app in {' '.join(names)}; do {ask} || echo $app; done")

        until("each web finds its db", lambda: nameless() == "", 240, nameless)
        volumes = self.swarm.folder_of("worker-1") / "disk/var/lib/docker/volumes"
        self.assertEqual({(volumes / f"{name}_data/_data/log").read_text() for name in names}, {"seeded\n"})

        def problems() -> set[str]:
            status = json.loads(self.terrace("status", "-json", expect=None))
            return {each["code"] for each in status["health"]["problems"]}

        # Docker has killed many of the tasks three times within 30 minutes, and this lab takes no backups.
        expected = {"app_crash_loop", "backup_none"}
        until("nothing else is wrong", lambda: problems() <= expected, 180, lambda: str(problems()))
        print("interfaces removed:", self.times_in_log("which Docker has left"))


class LostPaths(LeftoverCase):
    def in_network(self, command: str) -> str:
        network = self.swarm.docker("worker-1", "network", "inspect", "--format={{.Id}}", "shop_default")
        folder = pathlib.Path(f"/proc/{self.swarm.process('worker-1')}/root/run/docker/netns")
        (namespace,) = folder.glob(f"*-{network[:9]}*")
        return subprocess.check_output(["nsenter", f"--net={namespace}", *command.split()], text=True)

    def container(self, node: str, name: str) -> str:
        return str(self.swarm.docker(node, "ps", "-qf", f"name=shop_{name}").strip())

    def reaches_db(self) -> bool:
        web = self.container("worker-1", "web")
        get = f"docker exec {web} sh -c 'timeout 3 wget -qO/dev/null http://db/sh && echo yes'"
        return self.sh("worker-1", get, None).strip() == "yes"

    def endpoint_of_db(self) -> dict[str, str]:
        (db,) = json.loads(self.swarm.docker("worker-2", "inspect", self.container("worker-2", "db")))
        return dict(db["NetworkSettings"]["Networks"]["shop_default"])

    def has_permanent_entry(self) -> bool:
        table, mac = json.loads(self.in_network("bridge -json fdb show")), self.endpoint_of_db()["MacAddress"]
        return any(each["mac"] == mac and "dst" in each and each["state"] == "permanent" for each in table)

    def test_a_path_is_restored_or_reported(self) -> None:
        self.begin_with_image("-workers=2")
        workers = self.swarm.nodes("worker")
        self.deploy("shop", {"web": on_node(workers["worker-1"]["id"]), "db": on_node(workers["worker-2"]["id"])})
        until("web reaches db", self.reaches_db, 60)
        self.a_stall_leaves_a_permanent_entry()
        self.a_deleted_entry_is_restored()
        self.a_deleted_neighbour_is_reported_until_a_restart()
        self.a_left_interface_is_removed()
        self.a_task_that_waits_during_a_crash_gets_its_name()

    def a_task_that_waits_during_a_crash_gets_its_name(self) -> None:
        """Docker creates the next container at once, and starts it after the delay."""
        workers = self.swarm.nodes("worker")
        db = on_node(workers["worker-2"]["id"])
        db["deploy"] = db["deploy"] | {"restart_policy": {"condition": "any", "delay": "40s"}}
        self.deploy("shop", {"web": on_node(workers["worker-1"]["id"]), "db": db})
        self.swarm.docker("worker-2", "kill", self.container("worker-2", "db"))
        created = "ps", "--all", "--quiet", "--filter=name=shop_db", "--filter=status=created"
        until("the next one is created", lambda: self.swarm.docker("worker-2", *created), 30)
        os.kill(self.swarm.process("worker-2"), signal.SIGKILL)
        until("web reaches db", self.reaches_db, 240, self.swarm.logs)
        print("replaced for its name:", "DNS lacks one" in self.terrace("apps", "history", "shop"))
        until("the cluster is healthy", self.is_healthy, 120, lambda: self.terrace("status", expect=None))

    def a_stall_leaves_a_permanent_entry(self) -> None:
        talk = "while :; do timeout 1 wget -qO/dev/null http://$0/sh; sleep 0.1; done"
        (web,) = json.loads(self.swarm.docker("worker-1", "inspect", self.container("worker-1", "web")))
        address, db = web["NetworkSettings"]["Networks"]["shop_default"]["IPAddress"], self.container("worker-2", "db")
        self.swarm.docker("worker-2", "exec", "--detach", db, "timeout", "60", "sh", "-c", talk, address)
        dockerd, mac = self.swarm.process("worker-2"), self.endpoint_of_db()["MacAddress"]
        os.kill(dockerd, signal.SIGSTOP)
        try:
            until("worker-1 gives it up", lambda: mac not in self.in_network("ip neighbour"), 80)
        finally:
            os.kill(dockerd, signal.SIGCONT)
        until("the entry is permanent again", self.has_permanent_entry, 180, self.swarm.logs)
        print("paths restored after the stall:", self.times_in_log("restored the path"))

    def a_deleted_entry_is_restored(self) -> None:
        self.in_network(f"bridge fdb del {self.endpoint_of_db()['MacAddress']} dev vxlan0 self")
        until("the entry is back", self.has_permanent_entry, 60, self.swarm.logs)
        until("web reaches db", self.reaches_db, 60)

    def a_deleted_neighbour_is_reported_until_a_restart(self) -> None:
        self.in_network(f"ip neighbour del {self.endpoint_of_db()['IPAddress']} dev vxlan0")
        until("status says so", lambda: "terrace apps restart shop db" in self.terrace("status", expect=None), 150)
        self.terrace("apps", "restart", "shop", "db")
        until("the cluster is healthy", self.is_healthy, 120, lambda: self.terrace("status", expect=None))
        self.assertTrue(self.reaches_db())

    def a_left_interface_is_removed(self) -> None:
        self.sh("worker-1", "ip link add vx-00ffff-abcde type vxlan id 65535 dstport 4789")
        self.sh("worker-1", "ip link add mine type vxlan id 65534 dstport 4789")
        until("it is gone", lambda: "vx-" not in self.sh("worker-1", "ip link show type vxlan"), 60)
        self.assertIn("mine", self.sh("worker-1", "ip link show type vxlan"))


if __name__ == "__main__":
    lab.main()
