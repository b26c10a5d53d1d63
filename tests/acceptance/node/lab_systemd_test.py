"""`terrace lab up -systemd`: the platform's Ignition configuration and units on nodes that boot."""

import os
import pathlib
import re
import signal

import advice
import lab
import lab_booted
import swarm
from lab_booted import BootedLab
from polling import until

NODES = ("etcd-1", "worker-1")


def leftovers(one: BootedLab, instances: list[str]) -> list[str]:
    """Returns the lab's loop devices, mounts, control groups and processes on this machine."""
    files = [*pathlib.Path("/sys/block").glob("loop*/loop/backing_file"), pathlib.Path("/proc/self/mounts")]
    found = []
    for path in [*files, *pathlib.Path("/proc").glob("[0-9]*/cmdline")]:
        try:
            if os.fsencode(one.directory) in path.read_bytes():
                found.append(str(path))
        except OSError:
            pass  # it has gone meanwhile
    for instance in instances:
        for pattern in (f"terrace-lab-{instance}", f"*/terrace-lab-{instance}"):
            found += map(str, pathlib.Path("/sys/fs/cgroup").glob(pattern))
    return found


class Booting(lab.LabCase):
    def test_a_first_boot_a_reboot_and_a_power_cut(self) -> None:
        one = BootedLab("-size=1", "-workers=1", "-containers")
        self.addCleanup(one.close)
        for name, node in one.all_nodes().items():
            self.assertIn("Ignition finished successfully", one.console(name))
            self.assertEqual(one.sh(name, "hostname"), f"lab-{node['role']}-{node['address'].replace('.', '-')}\n")
            verify = "systemd-analyze verify --man=no /etc/systemd/system/*.{service,mount}"
            self.assertEqual(one.sh(name, verify), "")
            self.is_shaped_like_flatcar(one, name)
            self.reaches_aws_by_name(one, name)
        self.units_run_on_their_disks(one)
        self.images_come_from_the_lab(one)
        self.the_commands_of_status_work(one)
        one.etcdctl("put", "kept", "yes")
        disk_of_volumes = "df --output=source /var/lib/docker/volumes | tail -n 1"
        self.assertEqual(one.sh("worker-1", disk_of_volumes), one.sh("worker-1", "realpath /dev/xvdc"))
        # As on a node from before volumes were on the data disk.
        one.sh("worker-1", "unshare --mount sh -c 'cd /var/lib/docker && umount -l volumes && mkdir volumes/old'")

        one.run("reboot", "all")
        one.until_booted(2)
        self.assertEqual(one.sh("worker-1", disk_of_volumes), one.sh("worker-1", "realpath /dev/xvdb"))
        self.stopped_in_order(one, "etcd-1", "terrace-etcd.service", "docker.service", "var-lib-docker.mount")
        self.stopped_in_order(one, "etcd-1", "terrace-etcd.service", "var-lib-etcd.mount")
        for name in NODES:
            self.stopped_in_order(one, name, "terraced.service", "docker.service", "containerd.service")
            self.assertIn("turn to reboot", one.journal(name, "--boot=-1", "--unit=terraced"))
        self.units_run_on_their_disks(one)

        one.run("kill", "all")
        one.until_booted(3)
        self.units_run_on_their_disks(one)
        self.assertEqual(one.etcdctl("get", "--print-value-only", "kept"), "yes\n")
        self.assertEqual(one.console("etcd-1").count("Stage: files"), 1, "Ignition runs on the first boot only")
        self.assertIn("share this machine's clock", one.run("clock", "-ahead=1h", "all", expect=1))
        self.assertIn("There is no disk", one.run("disks", "-without=root", "all", expect=1))

        instances = [node["id"] for node in one.all_nodes().values()]
        self.assertGreater(len(leftovers(one, instances)), 8)
        os.kill(one.hub(), signal.SIGKILL)
        until("nothing is left of a lab that crashed", lambda: not leftovers(one, instances), 60)

    def is_shaped_like_flatcar(self, one: BootedLab, name: str) -> None:
        self.assertEqual(one.sh(name, "findmnt -no FSTYPE /etc"), "overlay\n")
        self.assertIn("Read-only file system", one.sh(name, "touch /usr/local/bin/new", expect=1))
        self.assertIn("--selinux-enabled=true", one.sh(name, "ps -o args= -C dockerd"))
        self.assertIn("mtu 9001", one.sh(name, "ip link show eth0"))
        self.assertIn("169.254.254.1", one.sh(name, "resolvectl query sts.us-west-2.amazonaws.com"))

    def reaches_aws_by_name(self, one: BootedLab, name: str) -> None:
        self.assertRegex(one.console(name), r"fetched referenced config at s3://")
        self.assertLessEqual({lab_booted.IGNITION, "terrace"}, one.clients_of_aws(name))
        self.assertNotIn("AWS_", one.sh(name, "cat /proc/$(systemctl show --value -p MainPID terraced)/environ"))

    def units_run_on_their_disks(self, one: BootedLab) -> None:
        for name, data in zip(NODES, ("/var/lib/etcd", "/opt/data"), strict=True):
            self.assertEqual(one.failed_units(name), [], name)
            mounted = one.sh(name, f"for each in /var/lib/docker {data}; do findmnt -no SOURCE $each; done")
            self.assertEqual(mounted, one.sh(name, "realpath /dev/xvdb /dev/xvdc"))

    def images_come_from_the_lab(self, one: BootedLab) -> None:
        one.push(swarm.save_image(one.cwd / "web.tar", "web:1", ["echo"], {}))
        self.assertIn("pulled\n", one.sh("worker-1", "docker run --rm web:1 /bin/echo pulled"))
        self.assertIn("manifest unknown", one.sh("worker-1", "docker pull web:2", expect=1))
        self.assertIn("no such host", one.sh("worker-1", "docker pull registry.invalid/web:1", expect=1))

    def the_commands_of_status_work(self, one: BootedLab) -> None:
        updaters = {"update-engine", "zincati", "ostree-finalize-staged"}  # only the real systems have these
        for command in advice.commands_on_nodes():
            if "reboot-required" in command:  # as `lab reboot` does
                continue
            self.assertNotEqual(one.sh("etcd-1", command), "", command)
            for unit in set(re.findall(r"-u (\S+)", command)) - updaters:
                self.assertNotEqual(one.journal("etcd-1", f"--unit={unit}"), "", unit)

    def stopped_in_order(self, one: BootedLab, name: str, *units: str) -> None:
        stops = one.sh(
            name,
            "journalctl --boot=-1 --output=cat --output-fields=UNIT JOB_TYPE=stop JOB_RESULT=done",
        ).split()
        last = {unit: place for place, unit in enumerate(stops)}
        self.assertEqual(sorted(set(units) & set(last), key=last.__getitem__), list(units), stops)


if __name__ == "__main__":
    lab_booted.main()
