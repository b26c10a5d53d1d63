"""Each command of `status` that needs real nodes fixes its problem. ./terrace-dev lab-test runs these cases."""

import advice
import lab_booted
import lab_disks
import world
from backup_labs import BUCKET, BackupCase
from data_labs import DATABASE, PLAIN, with_deploy
from polling import until

CLOUDINIT = f"s3://{world.ACCOUNT}-lab-cloudinit"
BACKUPS = f"s3://{BUCKET}"


class Advised(BackupCase):
    def test_data(self) -> None:
        self.begin_with_image("-workers=1", "-backups")
        follow = advice.in_lab(self.swarm)
        tick = PLAIN | {"image": "box:1", "command": ["sh", "-c", "echo no luck; exit 3"]}
        self.deploy("cron", {"tick": with_deploy(tick, labels={"terrace.schedule": "* * * * *"})})
        self.deploy("shop", {"db": DATABASE | {"volumes": ["data:/data"]}}, volumes={"data": {}})
        follow.fixes("backup_none", "terrace apps backup shop")
        self.assertIn("no luck", follow.run("app_run_failed", "terrace apps logs cron"))

        self.aws("s3", "mv", "--recursive", f"{BACKUPS}/restic/", f"{BACKUPS}/aside/")
        self.terrace("apps", "backup", "-check", "shop", expect=1)
        self.aws("s3", "mv", "--recursive", f"{BACKUPS}/aside/", f"{BACKUPS}/restic/")
        follow.fixes("backup_damaged", "terrace apps backup -check shop")

        lab_disks.lose(self.swarm, "worker-1")
        follow.fixes("app_volume_lost", "terrace apps restore shop")
        self.assertEqual(self.read("shop_db", "/data/starts"), "start\nstart\n")
        follow.run("backup_unsealed", "terrace certs create")
        follow.fixes("backup_unsealed", "terrace apps backup shop")

    def test_nodes(self) -> None:
        self.begin_with_image("-workers=1")
        follow = advice.in_lab(self.swarm)
        self.terrace("etcd", "backup")
        snapshots = f"{CLOUDINIT}/etcd/snapshots/"
        for name in self.aws("s3", "ls", snapshots).split()[3::4]:
            self.aws("s3", "mv", snapshots + name, f"{snapshots}2020{name[4:]}")
        follow.fixes("snapshot_old", "terrace etcd backup")

        disk = self.swarm.folder_of("worker-1") / "disk"
        (disk / "etc/os-release").write_text("ID=flatcar\nVERSION_ID=4593.2.3\n")
        self.set_value("os_version", '"4593.2.4"')
        self.terrace("up", "-auto-approve", "worker")
        self.terrace("config", "push", "-auto-approve", "-now", "worker")
        until("it is pinned", lambda: follow.problem("version_not_pinned", ""), 180)  # so the update only waits
        (disk / "update/etc").mkdir(parents=True)
        (disk / "update/etc/os-release").write_text("ID=flatcar\nVERSION_ID=4757.2.1\n")
        self.swarm.run("reboot", "worker-1")
        self.terrace("updates", "hold")
        self.assertIn("held", follow.run("update_bad", "terrace updates status"))
        follow.fixes("version_not_pinned", "terrace roll -all worker")
        follow.fixes("updates_held", "terrace updates resume")

        self.terrace("autorepair", "pause")
        self.swarm.run("kill", "-stay", "etcd-1")
        self.swarm.run("replace", "etcd-1")
        follow.fixes("etcd_data_lost", "terrace autorepair resume")
        self.swarm.until_joined(1)

    def test_a_cluster_that_gets_containers(self) -> None:
        self.swarm = lab_booted.BootedLab("-empty", "-containers")  # only systemd restarts an agent
        self.addCleanup(self.swarm.close)
        self.terrace("new", "harbor", "-allow-ssh-cidr=192.0.2.1/32")
        self.cluster = self.swarm.cwd = self.swarm.cwd / "harbor"
        follow = advice.in_lab(self.swarm)
        self.set_value("container_network", "null")
        self.terrace("up", "-auto-approve", "-wait", "worker")
        self.set_value("container_network", '"10.240.0.0/13"')
        self.terrace("up", "-auto-approve", "worker")
        follow.run("swarm_off", "terrace config push -now etcd")
        follow.fixes("swarm_off", "terrace config push -now worker")
        self.terrace("up", "-auto-approve", "-wait", "worker")

    def test_roles(self) -> None:
        self.begin_with_image("-workers=1", "-applications")
        self.set_value("applications", "{ shop = {} }")
        self.terrace("up", "-auto-approve", "applications")
        self.aws("iam", "delete-role", "--role-name=lab-app-shop")
        asking = "while sleep 2; do wget -qO /dev/null $$AWS_CONTAINER_CREDENTIALS_FULL_URI; done"
        self.deploy("shop", {"web": PLAIN | {"image": "box:1", "command": ["sh", "-c", asking]}})
        advice.in_lab(self.swarm).fixes("node_roles", "terrace up applications")


if __name__ == "__main__":
    lab_booted.main()
