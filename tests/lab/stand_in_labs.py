"""Nodes with Fedora CoreOS's layout, and with the memory of a t3.micro. ./terrace-dev lab-test runs these cases."""

import os
import pathlib
import threading

import lab_booted
import notes_app
from backup_labs import BackupCase
from boot_labs import MEMBER, WORKER, BootCase
from polling import until

# A t3.micro's kernel leaves about 930 MiB. Plain nodes lack the system's own services, which get 130 of them.
NODE_MIB = 800


class FedoraShape(BootCase):
    def test_a_first_boot_an_update_and_a_power_cut(self) -> None:
        self.one = one = lab_booted.BootedLab("-size=1", "-workers=1", "-containers", "-os=fedora-coreos")
        self.addCleanup(one.close)
        for name, node in one.all_nodes().items():
            self.assertEqual(one.sh(name, "hostname"), f"lab-{node['role']}-{node['address'].replace('.', '-')}\n")
            self.assertEqual(one.sh(name, ". /etc/os-release; echo $ID $VARIANT_ID"), "fedora coreos\n")
            self.assertIn("Read-only file system", one.sh(name, "mkdir /data", expect=1))
            one.sh(name, "test -L /opt && test ! -e /dev/xvdb && test ! -e /etc/ssl/certs")
            self.assertIn("nameserver 127.0.0.53", one.sh(name, "cat /etc/resolv.conf"))
            self.assertEqual(one.sh(name, "systemd-analyze verify --man=no /etc/systemd/system/*.{service,mount}"), "")
            self.assertLessEqual({lab_booted.IGNITION, "terrace"}, one.clients_of_aws(name))
        self.until_booted(1)
        one.etcdctl("put", "kept", "yes")
        self.deploy(volumes=["/opt/data:/data"])
        one.sh(WORKER, f"docker exec {self.task()} sh -c 'echo orders >/data/db'")

        one.run("reboot", MEMBER)
        one.until("the member reboots", lambda status: status["nodes"][0]["boots"] == 2, 600)
        one.run("kill", WORKER)
        self.until_booted(2)
        self.assertIn("got the lock", one.journal(MEMBER, "--boot=-1", "--unit=zincati"))

        one.run("kill", "all")
        self.until_booted(3)
        self.assertEqual(one.etcdctl("get", "--print-value-only", "kept"), "yes\n")
        self.assertEqual(one.sh(WORKER, f"docker exec {self.task()} sh -c 'read x </data/db; echo $x'"), "orders\n")

    def until_booted(self, boots: int) -> None:
        self.one.until_booted(boots)
        for name, data in (MEMBER, "/var/lib/etcd"), (WORKER, "/var/opt/data"):
            self.assertEqual(self.one.failed_units(name), [], name)
            for folder, volume in ("/var/lib/docker", "xvdb"), (data, "xvdc"):
                script = f"nvme id-ctrl --raw-binary $(findmnt -no SOURCE {folder}) | tail -c 1024"
                self.assertEqual(self.one.sh(name, script).strip(), volume)
            until(
                f"Zincati has reached the agent of {name}",
                lambda name=name: "reached a steady state" in self.one.journal(name, "--boot", "--unit=zincati"),
                120,
            )


class Memory:
    """The control group of a plain node with -memory."""

    def __init__(self, instance: str) -> None:
        self.is_v2 = os.path.exists("/sys/fs/cgroup/cgroup.controllers")
        self.group = pathlib.Path("/sys/fs/cgroup", "" if self.is_v2 else "memory", "terrace-lab", instance)
        self.exhausted = 0
        if not self.is_v2:
            # v1 counts a kill only in the victim's own group, which goes with its container.
            self.events = os.eventfd(0, os.EFD_NONBLOCK)
            with open(self.group / "memory.oom_control") as control:
                (self.group / "cgroup.event_control").write_text(f"{self.events} {control.fileno()}")

    def value(self, file: str, key: str) -> int:
        return int(dict(line.split() for line in (self.group / file).read_text().splitlines())[key])

    def kills(self) -> int:
        if self.is_v2:
            return self.value("memory.events", "oom_kill")
        try:
            self.exhausted += os.eventfd_read(self.events)
        except BlockingIOError:
            pass  # nothing new
        return self.exhausted + self.value("system/memory.oom_control", "oom_kill")

    def unreclaimable_mib(self) -> int:
        keys = ("anon", "shmem") if self.is_v2 else ("total_rss", "total_shmem")
        return sum(self.value("memory.stat", key) for key in keys) >> 20

    def programs(self) -> set[str]:
        names = set()
        for members in self.group.rglob("cgroup.procs"):
            try:
                names |= {pathlib.Path("/proc", pid, "comm").read_text().strip() for pid in members.read_text().split()}
            except OSError:
                pass  # it has gone meanwhile
        return names


class SmallNodes(BackupCase):
    def watch(self, nodes: dict[str, Memory]) -> dict[str, int]:
        """Returns each node's peak without the page cache, which a thread keeps up to date until the case ends."""
        peaks, done = dict.fromkeys(nodes, 0), threading.Event()

        def sample() -> None:
            while not done.wait(0.1):
                for name, memory in nodes.items():
                    peaks[name] = max(peaks[name], memory.unreclaimable_mib())

        thread = threading.Thread(target=sample)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(done.set)
        return peaks

    def test_a_deploy_and_a_backup_fit_into_a_t3_micro(self) -> None:
        self.begin("-size=1", "-workers=1", "-https", "-applications", "-backups", f"-memory={NODE_MIB}")
        nodes = {name: Memory(node["id"]) for name, node in self.swarm.all_nodes().items()}
        peaks = self.watch(nodes)
        for name, value in notes_app.VALUES.items():
            self.set_value(name, value)
        self.terrace("up", "-auto-approve", *notes_app.STACKS)
        for tag in "1", "2":
            notes_app.push(self.swarm, tag)
            self.terrace("apps", "deploy", "-set", f"TAG={tag}", str(notes_app.FOLDER))
        backup = self.as_json("apps", "backup", "notes")["backup"]
        self.assertEqual([each["id"] for each in self.as_json("apps", "backups", "notes")], [backup])
        about = ("exec", "curl", "-sS", f"https://{notes_app.HOST}/about")
        until("version 2 answers", lambda: '"version": "2"' in self.swarm.run(*about, expect=None), 60)

        print(f"peaks without the page cache, of {NODE_MIB} MiB: {peaks}", flush=True)
        self.assertEqual({name: memory.kills() for name, memory in nodes.items()}, {MEMBER: 0, WORKER: 0})
        for name, programs in (MEMBER, {"etcd"}), (WORKER, {"gunicorn", "haproxy"}):
            self.assertLessEqual(programs | {"terraced", "dockerd", "containerd"}, nodes[name].programs())

        # The limit holds, and the counter sees a container's death.
        container = self.containers("notes_web")[WORKER][0]
        hog = ("docker", "exec", container, "python3", "-c", f"b'x' * ({NODE_MIB} << 20)")
        self.swarm.run("exec", f"-node={WORKER}", *hog, expect=137)
        self.assertGreater(nodes[WORKER].kills(), 0)


if __name__ == "__main__":
    lab_booted.main()
