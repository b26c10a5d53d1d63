"""Faults of disks, images and Docker, on nodes that boot. ./terrace-dev lab-test runs these cases.

The cases of a class share one lab, and each leaves it healthy."""

import json
import os
import pathlib
import re
import shutil
from typing import Any

import lab
import lab_booted
import releases
import swarm
from polling import until

MEMBER, WORKER = "etcd-1", "worker-1"
ETCD_ENV = "nodes/etcd/files/etc/terrace/etcd.env"
DAEMON_JSON = "nodes/common/files/etc/docker/daemon.json"
SLEEPER = {"image": "sleeper:1", "command": ["sleep", "9999"], "stop_signal": "SIGKILL"}
# The lab's control groups lack what "ctr run" needs, so a script replaces the container.
FLANNELD = """[Service]
ExecStart=
ExecStart=/usr/bin/bash -c '(echo FLANNEL_NETWORK=10.2.0.0/16; echo FLANNEL_SUBNET=10.2.7.1/24; \\
  echo FLANNEL_MTU=1450) > /run/flannel/subnet.env; exec sleep 9999'
"""


class BootCase(lab.LabCase):
    one: lab_booted.BootedLab
    cluster: pathlib.Path

    def terrace(self, *words: str, expect: int | None = 0) -> str:
        return self.one.run("exec", "terrace", *words, expect=expect)

    def health(self, node: str) -> dict[str, Any]:
        return self.one.all_nodes()[node]["health"] or {}

    def problems(self, node: str) -> dict[str, str]:
        return {each["code"]: each["message"] for each in self.health(node).get("problems", [])}

    def until_problem(self, node: str, code: str) -> str:
        return until(f"{node} reports {code}", lambda: self.problems(node).get(code, ""), 180, self.one.logs)

    def until_no_problem(self) -> None:
        def is_sound(status: dict[str, Any]) -> bool:
            return all(each["state"] == "well" and each["health"].get("problems") == [] for each in status["nodes"])

        self.one.until("all nodes are healthy, without a problem", is_sound, 240)

    def until_operator_sees(self, text: str) -> None:
        for command in (["status"], ["machines"]):
            words = ("exec", "terrace", *command, "-json")
            until(f"{command[0]} shows {text}", lambda words=words: text in self.one.run(*words, expect=None), 90)

    def edit(self, path: str, old: str, new: str) -> None:
        text = (self.cluster / path).read_text()
        self.assertIn(old, text)
        (self.cluster / path).write_text(text.replace(old, new))

    def push(self, role: str, *options: str) -> None:
        self.terrace("config", "push", "-auto-approve", *options, role)

    def started(self, node: str, unit: str) -> str:
        return self.one.sh(node, f"systemctl show --value --property=InvocationID {unit}").strip()

    def etcd_image(self) -> str:
        return self.one.sh(MEMBER, "docker inspect --format '{{.Config.Image}}' etcd").strip()

    def push_image(self, tag: str, files: dict[str, bytes]) -> None:
        archive = pathlib.Path(self.one.folder.name, "image.tar")
        self.one.push(swarm.save_image(archive, tag, ["sh", "sleep", "cat"], files))

    def deploy(self, **service: Any) -> None:
        self.push_image("sleeper:1", {})
        folder = pathlib.Path(self.one.folder.name, "shop")
        folder.mkdir(exist_ok=True)
        deploy = {"endpoint_mode": "dnsrr", "update_config": {"monitor": "5s"}}
        compose = {"services": {"db": SLEEPER | {"deploy": deploy} | service}}
        (folder / "compose.yaml").write_text(json.dumps(compose))
        self.terrace("apps", "deploy", str(folder))

    def task(self) -> str:
        return until("the task runs", lambda: self.one.sh(WORKER, "docker ps -q --filter name=shop_db").strip(), 120)


class Faults(BootCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.one = lab_booted.BootedLab("-size=1", "-workers=1", "-containers")
        cls.addClassCleanup(cls.one.close)
        cls.cluster = cls.one.directory / "lab"

    def setUp(self) -> None:
        self.until_no_problem()

    def test_a_first_boot_formats_the_disks_and_protects_etcd(self) -> None:
        for node in MEMBER, WORKER:
            self.assertEqual(self.one.failed_units(node), [])
            self.assertIn("part=node", self.one.journal(node, "--identifier=terraced"))
            self.assertEqual(self.one.sh(node, "pgrep --count --exact terraced").strip(), "1")
            labels = self.one.sh(node, "blkid --probe --output value --match-tag LABEL /dev/xvdb /dev/xvdc")
            self.assertEqual(labels.split(), ["docker", "data"])
        # The lab's kernel may refuse the unit's values, so the container is compared with the unit's process.
        limits = "cat /proc/$pid/oom_score_adj; grep 'open files' /proc/$pid/limits"
        of_unit = self.one.sh(MEMBER, f"pid=$(systemctl show --value -p MainPID terrace-etcd); {limits}")
        of_etcd = self.one.sh(MEMBER, f"pid=$(docker inspect --format '{{{{.State.Pid}}}}' etcd); {limits}")
        self.assertEqual(of_etcd.split()[::5], of_unit.split()[::5])
        self.assertIn('"max-size":"10m"', self.one.sh(MEMBER, "docker inspect --format '{{json .HostConfig}}' etcd"))

    def test_a_killed_dockerd_comes_back_with_etcd(self) -> None:
        self.one.etcdctl("put", "kept", "yes")
        before = self.started(MEMBER, "terrace-etcd")
        for node in MEMBER, WORKER:
            self.one.sh(node, "systemctl kill --signal=KILL --kill-who=main docker")
        until("etcd has restarted", lambda: self.started(MEMBER, "terrace-etcd") not in ("", before), 120)
        until("etcd takes writes", lambda: self.one.acknowledges("after", "yes"), 120)
        self.until_no_problem()
        self.assertEqual(self.one.etcdctl("get", "--print-value-only", "kept"), "yes\n")

    def test_changed_docker_settings_are_listed_and_take_one_reboot(self) -> None:
        self.edit(DAEMON_JSON, '{"features"', '{"labels": ["step=one"], "features"')
        units = self.cluster / "nodes/worker/units"
        (units / "docker.service.d").mkdir()
        (units / "docker.service.d/50-mine.conf").write_text("[Unit]\nRequires=mine.service\nAfter=mine.service\n")
        (units / "mine.service").write_text("[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/usr/bin/true\n")
        before = self.started(WORKER, "docker")
        self.push("worker", "-now")
        self.assertIn("/etc/docker/daemon.json", self.until_problem(WORKER, "reboot_pending"))
        for name in "50-mine.conf", "mine.service":
            self.assertIn(name, str(self.health(WORKER)["configuration"]["reboot_pending"]))
        self.assertEqual(self.started(WORKER, "docker"), before)
        self.until_operator_sees("reboot_pending")
        self.assertIn("older configuration", self.terrace("roll", "-dry-run", "worker"))
        self.edit(DAEMON_JSON, "step=one", "step=two")
        for role, node in ("worker", WORKER), ("etcd", MEMBER):
            self.push(role)
            self.one.reboot(node)
            self.until_no_problem()
            self.assertIn("step=two", self.one.sh(node, "docker info --format '{{.Labels}}'"))
            self.assertEqual(self.one.journal(node, "--boot", "--unit=docker").count("API listen on"), 1)

    def test_configuration_applied_now_needs_no_roll(self) -> None:
        (self.cluster / "nodes/common/files/etc/motd").write_text("hello\n")
        self.push("worker")
        self.assertIn("older configuration", self.terrace("roll", "-dry-run", "worker"))
        self.push("worker", "-now")
        until("roll agrees", lambda: "older configuration" not in self.terrace("roll", "-dry-run", "worker"), 150)
        self.assertNotRegex(self.terrace("status", "-no-color"), r"worker.*out of date")

    def test_docker_that_does_not_start_says_why_and_recovers(self) -> None:
        for node in MEMBER, WORKER:
            self.one.sh(node, "cp /etc/docker/daemon.json /run/good && echo '{\"typo\": 1}' > /etc/docker/daemon.json")
            self.one.sh(node, "systemctl restart docker", expect=None)
        for node in MEMBER, WORKER:
            self.assertIn("typo", self.until_problem(node, "docker_start"))
        self.until_operator_sees("docker_start")
        for node in MEMBER, WORKER:
            self.one.sh(node, "cp /run/good /etc/docker/daemon.json")
        self.until_no_problem()

    def test_etcd_keeps_its_last_good_image(self) -> None:
        good = self.etcd_image()
        self.edit(ETCD_ENV, good, f"{good}-typo")
        self.push("etcd")
        self.one.run("kill", MEMBER)
        self.assertIn(f"{good}-typo cannot be pulled", self.until_problem(MEMBER, "etcd_image"))
        self.one.until_well(1)
        self.assertEqual(self.etcd_image(), good)
        self.assertIn("-typo", self.health(MEMBER)["configuration"]["problem"])
        self.until_operator_sees("etcd_image")
        # The registry gets the tag: the node pulls it by itself, and the next start uses it.
        before = self.started(MEMBER, "terrace-etcd")
        self.one.push_etcd(releases.etcd(good.partition(":v")[2]), f"{good}-typo")
        self.until_problem(MEMBER, "reboot_pending")
        self.assertEqual(self.started(MEMBER, "terrace-etcd"), before)
        self.edit(ETCD_ENV, f"{good}-typo", good)
        self.push("etcd")
        self.one.reboot(MEMBER)
        self.until_no_problem()
        self.assertEqual(self.etcd_image(), good)

    def test_etcd_that_does_not_start_says_why(self) -> None:
        # Another program has the port of the peers.
        squat = "systemd-run --unit=squatter -p Restart=always busybox httpd -f -p 2380"
        self.one.sh(MEMBER, f"systemctl stop terraced terrace-etcd && {squat} && systemctl start terraced")
        self.assertRegex(self.until_problem(MEMBER, "etcd_start"), "exit status 1: .*address already in use")
        self.assertIn("address already in use", self.health(MEMBER)["etcd"]["error"])
        self.until_operator_sees("address already in use")
        self.one.sh(MEMBER, "systemctl stop squatter")
        self.until_no_problem()

    def test_flannel_restarts_without_docker_or_its_registry(self) -> None:
        self.push_image("flannel-io/flannel:v0.26.4", {})  # only the second registry has it
        drop_in = self.cluster / "nodes/worker/files/etc/systemd/system/flannel.service.d/lab.conf"
        drop_in.parent.mkdir(parents=True)
        drop_in.write_text(FLANNELD)
        with open(self.cluster / "cluster.tfvars", "a") as values:
            values.write('flannel_network = "10.2.0.0/16"\n')
        self.push("worker")
        self.one.reboot(WORKER)
        until("Docker has the subnet", lambda: "10.2.7.1/24" in self.one.sh(WORKER, "ip -4 address"), 120)
        docker, flannel = self.started(WORKER, "docker"), self.started(WORKER, "flannel")
        self.one.sh(WORKER, "systemctl restart flannel")
        self.assertNotEqual(self.started(WORKER, "flannel"), flannel)
        self.assertEqual(self.started(WORKER, "docker"), docker)
        for chain in "-t raw -S PREROUTING", "-S DOCKER-USER":
            rules = self.one.sh(WORKER, f"iptables {chain} | grep -e -A").splitlines()
            self.assertEqual([i for i, rule in enumerate(rules) if "10.2.0.0/16 -j ACCEPT" in rule], [0])
        self.one.reboot(WORKER)
        self.one.sh(WORKER, "systemctl start flannel docker")
        self.assertEqual(self.one.journal(WORKER, "--boot", "--unit=docker").count("API listen on"), 1)
        self.assertNotIn("unpacking", self.one.journal(WORKER, "--boot", "--unit=flannel"))
        drop_in.unlink()
        self.edit("cluster.tfvars", 'flannel_network = "10.2.0.0/16"\n', "")
        self.push("worker")
        self.one.reboot(WORKER)

    def test_full_docker_disk_is_reported_and_loses_only_unused_images(self) -> None:
        self.deploy(volumes=["/opt/data:/data"])
        task = self.task()
        self.push_image("old:1", {"old": b"old"})
        self.one.sh(WORKER, "docker pull old:1 && docker volume create kept")
        self.one.sh(WORKER, "tar -C /etc -c passwd | docker import - built-here:1")
        filler = self.one.fill(WORKER, "/var/lib/docker", leave_mib=50)
        self.assertIn("/var/lib/docker", self.until_problem(WORKER, "disk_full"))
        self.assertFalse(self.health(WORKER)["healthy"])
        self.assertIn('terraced_problem{code="disk_full"} 1', self.one.sh(WORKER, "curl -s 127.0.0.1:9977/metrics"))
        self.until_operator_sees("disk_full")
        until("the unused image is removed", lambda: not self.one.sh(WORKER, "docker images -q old:1"), 120)
        self.one.sh(WORKER, "docker image inspect built-here:1 && docker volume inspect kept")
        self.assertEqual(self.task(), task)
        self.one.sh(WORKER, f"rm {filler}")

    def test_a_task_that_fills_the_docker_disk_is_found_and_freed(self) -> None:
        fill = "[ -e /data/filled ] || { echo kept >/data/filled; cat /dev/zero >/filler; }; sleep 9999"
        self.deploy(volumes=["/opt/data:/data"], command=["sh", "-c", fill])
        self.addCleanup(self.deploy, volumes=["/opt/data:/data"])  # the later cases share the lab, and its disks
        self.until_operator_sees("disk_full")
        self.assertIn("terrace apps top", self.terrace("status", expect=None))

        def top() -> str:
            return self.terrace("apps", "top")

        until("top shows it", lambda: re.search(r"shop +db\.1 .* [\d.]+ GiB", top()), 180, top)
        self.terrace("apps", "scale", "shop", "db=0")
        self.until_no_problem()
        self.terrace("apps", "scale", "shop", "db=1")
        self.assertEqual(self.one.sh(WORKER, "cat /opt/data/filled"), "kept\n")

    def test_a_crash_that_fills_the_docker_disk_keeps_its_last_lines(self) -> None:
        self.deploy()
        crashed = self.task()
        self.one.sh(WORKER, f"docker exec {crashed} sh -c 'echo last words >/proc/1/fd/1; cat /dev/zero >/filler; :'")
        self.until_problem(WORKER, "disk_full")
        self.one.sh(WORKER, f"docker kill {crashed}")
        self.until_no_problem()
        self.assertNotEqual(self.task(), crashed)
        self.assertIn("last words", self.terrace("apps", "logs", "shop"))

    def test_member_without_its_data_disk_waits_for_it(self) -> None:
        self.one.etcdctl("put", "kept", "on the disk")
        self.one.run("disks", "-without=data", MEMBER)
        self.assertIn("/dev/xvdc is not attached", self.until_problem(MEMBER, "disk_missing"))
        self.until_operator_sees("disk_missing")
        self.assertEqual(self.one.sh(MEMBER, "ls -A /var/lib/etcd 2>/dev/null; docker ps -q"), "")
        self.one.run("disks", MEMBER)
        self.until_no_problem()
        self.assertEqual(self.one.etcdctl("get", "--print-value-only", "kept"), "on the disk\n")

    def test_selinux_option_reaches_the_swarm(self) -> None:
        self.deploy(security_opt=["label=disable"])
        privileges = "{{.Spec.TaskTemplate.ContainerSpec.Privileges.SELinuxContext.Disable}}"
        self.assertEqual(self.one.sh(MEMBER, f"docker service inspect --format '{privileges}' shop_db"), "true\n")

    def test_worker_runs_nothing_without_its_data_disk(self) -> None:
        self.deploy(volumes=["/opt/data:/data"])
        self.one.sh(WORKER, "echo orders > /opt/data/db && sync")
        self.one.run("disks", "-without=data", WORKER)
        self.assertIn("Docker does not run", self.until_problem(WORKER, "disk_missing"))
        self.until_operator_sees("disk_missing")
        self.one.sh(WORKER, "! timeout 5 docker ps && ! pgrep dockerd")
        self.one.run("disks", WORKER)
        self.until_no_problem()
        self.assertEqual(
            self.one.sh(WORKER, f"docker exec {self.task()} sh -c 'read x </data/db; echo $x'"), "orders\n"
        )

    def test_worker_leaves_a_foreign_volume_alone_and_recovers_without_a_reboot(self) -> None:
        self.one.sh(WORKER, "echo orders > /opt/data/db && systemctl stop terraced opt-data.mount")
        self.one.sh(WORKER, "! systemctl is-active docker && btrfs filesystem label /dev/xvdc backup && udevadm settle")
        self.one.sh(WORKER, "systemctl start terraced")
        until("it says why", lambda: "without the label data" in self.problems(WORKER).get("disk_unusable", ""), 120)
        self.one.sh(WORKER, "btrfs filesystem label /dev/xvdc data && udevadm settle")
        self.until_no_problem()
        self.assertEqual(self.one.sh(WORKER, "cat /opt/data/db"), "orders\n")

    def test_worker_with_a_blank_data_disk_formats_it(self) -> None:
        self.one.sh(WORKER, "touch /opt/data/old && sync")
        self.one.run("wipe", WORKER)
        new = "docker-volumes\n"
        until("the disk is new", lambda: self.one.sh(WORKER, "ls /opt/data", None) == new, 180)
        self.until_no_problem()


class BlankMember(BootCase):
    def test_a_member_with_a_blank_data_disk_joins_again(self) -> None:
        self.one = lab_booted.BootedLab("-size=3", "-workers=1")
        self.addCleanup(self.one.close)
        self.one.until_well(3)
        self.one.start_client()
        before = {each["ID"] for each in self.one.members()}
        self.one.run("wipe", "etcd-2")
        until("it is a new member", lambda: len({each["ID"] for each in self.one.members()} - before) == 1, 240)
        self.one.until_well(3)
        self.assertIn("formatting the blank volume /dev/xvdc", self.one.journal("etcd-2", "--boot"))
        self.nothing_is_lost(self.one)


class ReleasedNodes(BootCase):
    """Nodes that booted with the units and the agent of the last release get today's, and the release's again."""

    def use(self, files: pathlib.Path, agent: pathlib.Path) -> None:
        etcd_env = (self.cluster / ETCD_ENV).read_text()
        for folder in "nodes", "modules/node-config":
            shutil.rmtree(self.cluster / folder)
            shutil.copytree(files / folder, self.cluster / folder)
        shutil.copy(agent / "nodes/terraced.tar.gz", self.cluster / "nodes")
        (self.cluster / ETCD_ENV).write_text(etcd_env)
        self.terrace("up", "-auto-approve", "-no-wait", "etcd", "worker")

    def apply_now(self) -> None:
        agents = {node: self.started(node, "terraced") for node in (MEMBER, WORKER)}
        for role in "etcd", "worker":
            self.push(role, "-now")
        for node, before in agents.items():
            until(f"{node} has another agent", lambda n=node, b=before: self.started(n, "terraced") not in ("", b), 180)
        self.one.until_well(1)

    def test_every_order_of_files_and_agents(self) -> None:
        self.one = one = lab_booted.BootedLab("-empty")
        self.addCleanup(one.close)
        released = os.fspath(releases.terrace(releases.LAST) / "terrace")
        old, new = one.cwd / "old", one.cwd / "new"
        for program, folder in (released, old), ("terrace", new):
            folder.mkdir()
            one.cwd = folder
            one.run("exec", program, "new", "harbor", "-allow-ssh-cidr=192.0.2.1/32")
        old, new = old / "harbor", new / "harbor"
        with open(new / "nodes/common/units/terraced.service", "a") as unit:
            unit.write("# A difference from the release, so that each change of the files restarts the agent.\n")
        self.cluster = one.cwd = shutil.copytree(old, old.with_name("running"), symlinks=True)
        one.run("exec", released, "up", "-auto-approve", "worker")
        one.until_well(1, seconds=300)
        self.deploy(volumes=["/opt/data:/data"])
        one.start_client()

        def running() -> list[str]:
            return [self.started(MEMBER, "terrace-etcd"), self.started(WORKER, "docker"), self.task()]

        before = running()
        for files, agent in (new, old), (new, new), (old, new), (old, old):
            self.use(files, agent)
            self.apply_now()
            self.assertEqual(running(), before)

        # The client does not survive a reboot of its node.
        self.nothing_is_lost(one)
        stored = one.stored()

        # At a boot, and together with a mistyped image.
        good = self.etcd_image()
        one.sh(MEMBER, "rm /var/lib/terrace/etcd-image.env")
        self.edit(ETCD_ENV, good, f"{good}-typo")
        self.use(new, new)
        for node in MEMBER, WORKER:
            self.one.reboot(node)
        self.until_problem(MEMBER, "etcd_image")
        one.until_well(1)
        self.assertEqual(self.etcd_image(), good)
        self.task()
        self.assertGreaterEqual(one.stored(), stored)


if __name__ == "__main__":
    lab.main()
