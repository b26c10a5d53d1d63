"""Nodes with Fedora CoreOS's layout, and with the memory of a t3.micro. ./terrace-dev lab-test runs these cases."""

import lab_booted
import notes_app
from backup_labs import BackupCase
from boot_labs import MEMBER, WORKER, BootCase
from node_memory import NODE_MIB, Memory, watch_peaks
from polling import until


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


class SmallNodes(BackupCase):
    def test_a_deploy_and_a_backup_fit_into_a_t3_micro(self) -> None:
        self.begin("-size=1", "-workers=1", "-https", "-applications", "-backups", f"-memory={NODE_MIB}")
        nodes = {name: Memory(node["id"]) for name, node in self.swarm.all_nodes().items()}
        peaks = self.enterContext(watch_peaks(self.swarm.directory))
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
