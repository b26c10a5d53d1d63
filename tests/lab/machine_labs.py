"""The lab's own machines: a member and a worker under QEMU, the commands with -systemd, and the hub's part of AWS."""

import json
import pathlib
import tempfile
import time

import lab
import lab_booted
import lab_disks
import swarm
from lab_booted import BootedLab
from polling import until

SECONDS = 1500  # for a boot in software emulation on a busy host
COMPOSE = {"services": {"web": {"image": "web:1", "command": ["/bin/httpd", "-f", "-p", "80"], "ports": ["8080:80"]}}}


class Machines(lab.LabCase):
    """With a kernel, an initrd, udev and NVMe disks."""

    def test_a_member_and_a_worker(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        image = swarm.save_image(folder / "web.tar", "web:1", ["httpd"], {"answer": b"hello\n"})
        began = time.monotonic()
        self.lab = one = BootedLab("-machines", "-size=1", "-workers=1", "-containers", f"-preload={image}")
        self.addCleanup(one.close)
        lab.note("QEMU: the first boot of a member and a worker", None, time.monotonic() - began)
        self.assertIn("Ignition", one.console("worker-1"))
        self.disks_are_right("etcd-1", "/var/lib/etcd")
        first_order = self.disks_are_right("worker-1", "/opt/data")

        (folder / "web").mkdir()
        (folder / "web/compose.yaml").write_text(json.dumps(COMPOSE))
        one.run("exec", "terrace", "apps", "deploy", "-timeout=15m", str(folder / "web"))
        self.assertEqual(one.sh("etcd-1", "docker ps --quiet --filter=name=web"), "", "the member runs no task")
        self.until_answers("worker-1")
        self.until_answers("etcd-1")  # through the routing mesh

        # A power cut, after which the disks have another order and the clock is wrong.
        one.sh("worker-1", "echo kept >/opt/data/flushed && sync")
        began = time.monotonic()
        one.run("clock", "-ahead=10m", "worker-1")
        one.until(
            "both nodes are healthy again",
            lambda status: [(node["boots"], node["state"]) for node in status["nodes"]] == [(1, "well"), (2, "well")],
            SECONDS,
        )
        self.until_answers("etcd-1")
        lab.note("QEMU: a power cut of the worker", None, time.monotonic() - began)
        self.assertNotEqual(self.disks_are_right("worker-1", "/opt/data"), first_order)
        self.assertEqual(one.sh("worker-1", "cat /opt/data/flushed"), "kept\n")
        self.assertAlmostEqual(int(one.sh("worker-1", "date +%s")) - time.time(), 600, delta=60)

    def disks_are_right(self, node: str, data: str) -> str:
        """Returns the PCI addresses of the node's disks. The kernel's names depend on a race, as on EC2."""
        self.assertEqual(self.lab.failed_units(node), [], node)
        each_disk = f"for each in / /var/lib/docker {data}; do disk=$(findmnt -no SOURCE $each); "
        serials = self.lab.sh(node, each_disk + "cat /sys/block/${disk#/dev/}/device/serial; done")
        self.assertEqual(serials.split(), ["xvda", "xvdb", lab_disks.data_disk(self.lab, node).replace("-", "")])
        return self.lab.sh(node, each_disk + "cat /sys/block/${disk#/dev/}/device/address; done")

    def until_answers(self, node: str) -> None:
        url = f"http://{self.lab.all_nodes()[node]['address']}:8080/answer"
        until(
            f"the application answers at {node}",
            lambda: self.lab.run("exec", "curl", "--silent", "--max-time", "10", url, expect=None) == "hello\n",
            SECONDS,
        )


class SharedVolumes(lab.LabCase):
    """A machine's kernel has an NFS client."""

    def test_a_task_writes_to_efs_and_has_its_role(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        image = swarm.save_image(folder / "web.tar", "web:1", ["sh", "sleep", "wget"], {})
        one = BootedLab("-machines", "-size=1", "-workers=1", "-containers", f"-preload={image}")
        self.addCleanup(one.close)
        with (one.directory / "lab/cluster.tfvars").open("a") as values:
            values.write("applications = { web = {} }\n")
        one.run("exec", "terrace", "up", "-auto-approve", "-no-wait", "efs", "applications")
        script = "until wget -qO /data/role $$AWS_CONTAINER_CREDENTIALS_FULL_URI; do sleep 5; done; sleep 9999"
        compose = {
            "services": {"web": {"image": "web:1", "command": ["/bin/sh", "-c", script], "volumes": ["data:/data"]}},
            "volumes": {"data": {"labels": {"terrace.shared": "true"}}},
        }
        (folder / "web").mkdir()
        (folder / "web/compose.yaml").write_text(json.dumps(compose))
        one.run("exec", "terrace", "apps", "deploy", "-timeout=15m", str(folder / "web"))
        written = one.directory / "efs/apps/web/data/role"
        until("the server has the file", lambda: written.exists() and "role/lab-app-web" in written.read_text(), 300)
        self.assertRegex(one.sh("worker-1", "findmnt -rn -t nfs4"), r":/apps/web/data nfs4 .*vers=4.1.*hard,noresvport")
        self.assertEqual(one.sh("etcd-1", "findmnt -t nfs4", expect=None), "", "the leader's mount has ended")


class CommandsWithSystemd(lab.LabCase):
    def test_every_command_works(self) -> None:
        one = BootedLab("-size=1", "-workers=1")
        self.addCleanup(one.close)
        one.start_client()
        one.run("scale", "3")
        one.until_well(3, seconds=300)

        one.run("cut", "etcd-2")
        one.until("etcd-2 has no quorum", lambda _: not (one.nodes()["etcd-2"]["health"] or {}).get("healthy"))
        one.until_writes()
        one.run("heal")
        one.until_well(3)

        one.run("kill", "-stay", "etcd-2")
        self.assertIn("etcd-2 is down", one.run("exec", "-node=etcd-2", "true", expect=1))
        one.run("boot", "etcd-2")
        one.sh("etcd-3", "touch /var/lib/etcd/old /var/lib/docker/old && sync")
        one.until_well(3)
        one.run("wipe", "etcd-3")
        one.until_well(3, seconds=300)
        self.assertEqual(one.sh("etcd-3", "find /var/lib/{etcd,docker} -maxdepth 1 -name old"), "/var/lib/docker/old\n")

        address = one.nodes()["etcd-3"]["address"]
        one.run("replace", "-same-address", "etcd-3")
        one.until("its successor is launched", lambda _: "etcd-4" in one.nodes())
        one.until_well(3, seconds=300)
        self.assertEqual(one.nodes()["etcd-4"]["address"], address)
        self.nothing_is_lost(one)

        one.run("roll", "worker")
        one.until("the worker is replaced", lambda _: list(one.nodes("worker")) == ["worker-2"])


class TheHubPlaysAws(lab.LabCase):
    def aws(self, line: str, *words: str) -> str:
        return self.lab.run("exec", "aws", "--output=text", *line.split(), *words).strip()

    def test_metadata_follows_the_tags_and_an_unhealthy_instance_is_replaced(self) -> None:
        self.lab = one = lab.Lab("-empty")
        self.addCleanup(one.close)
        data = {"ImageId": "ami-0123456789abcdef0", "InstanceType": "t3.micro"}
        data["MetadataOptions"] = {"InstanceMetadataTags": "enabled"}
        self.aws("ec2 create-launch-template --launch-template-name=web --launch-template-data", json.dumps(data))
        self.aws(
            "autoscaling create-auto-scaling-group --auto-scaling-group-name=web --min-size=1 --max-size=1 "
            "--launch-template=LaunchTemplateName=web,Version=1 --availability-zones=us-west-2a"
        )
        one.until("a node is launched", lambda status: status["nodes"])
        instance = one.all_nodes()["web-1"]["id"]
        script = (
            "url=http://169.254.169.254/latest; "  # on the node's own loopback interface
            "token=$(curl -s -X PUT -H 'X-aws-ec2-metadata-token-ttl-seconds: 60' $url/api/token); "
            'curl -s -H "X-aws-ec2-metadata-token: $token" $url/meta-data/tags/instance/Color'
        )
        for verb, value in (("create", "red"), ("delete", "")):
            self.aws(f"ec2 {verb}-tags --resources={instance} --tags=Key=Color,Value=red")
            until(f"the tag is {value!r}", lambda v=value: one.run("exec", "-node=web-1", "sh", "-c", script) == v, 30)

        self.aws(
            f"autoscaling set-instance-health --instance-id={instance} --health-status=Unhealthy",
            "--no-should-respect-grace-period",
        )
        one.until("it is replaced", lambda status: [node["name"] for node in status["nodes"]] == ["web-2"])

    def test_heartbeats_extend_the_hook(self) -> None:
        self.lab = one = lab.Lab("-size=1", "-workers=0")
        self.addCleanup(one.close)
        hook = "--auto-scaling-group-name=lab-etcd --lifecycle-hook-name=leave"
        self.aws(
            f"autoscaling put-lifecycle-hook {hook} --heartbeat-timeout=30",
            "--lifecycle-transition=autoscaling:EC2_INSTANCE_TERMINATING",
        )
        instance = one.nodes()["etcd-1"]["id"]
        one.run("cut", "api")  # no successor can join, so the only member stays
        one.run("replace", "etcd-1")
        one.until("it is leaving", lambda _: one.nodes()["etcd-1"]["state"] == "leaving")
        end = time.monotonic() + 40

        def has_outlived_the_timeout() -> bool:
            self.aws(f"autoscaling record-lifecycle-action-heartbeat {hook} --instance-id={instance}")
            return time.monotonic() > end

        until("the hook's own time is over", has_outlived_the_timeout, 60)
        self.assertIn("etcd-1", one.nodes())
        one.until("it ends without heartbeats", lambda _: "etcd-1" not in one.nodes(), 60)


if __name__ == "__main__":
    lab_booted.main()
