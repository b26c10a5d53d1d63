"""Backups from snapshots of btrfs, on nodes that boot. ./terrace-dev lab-test runs these cases."""

import json
import pathlib

import lab
import lab_booted
import writers_app
from polling import until

WORKER = "worker-1"
VOLUMES = "/var/lib/docker/volumes"
SNAPSHOT = f"{VOLUMES}/terrace-dump-shop.snapshot/_data/disk"
LARGE = f"{VOLUMES}/shop_sqlite/_data/large"
RESERVE_MIB = 2 * 1024


class Snapshots(lab.LabCase):
    def terrace(self, *words: str, expect: int = 0) -> str:
        return self.one.run("exec", "terrace", *words, expect=expect)

    def has_snapshot(self) -> bool:
        return "yes" in self.one.sh(WORKER, f"[ ! -e {SNAPSHOT} ] || echo yes")

    def last_job(self) -> dict[str, str]:
        return json.loads(self.terrace("apps", "volumes", "-json"))["jobs"][-1]

    def test_a_snapshot_restores_and_never_stays(self) -> None:
        self.one = lab_booted.BootedSwarm("-size=1", "-workers=1", "-backups")
        self.addCleanup(self.one.close)
        folder = pathlib.Path(self.one.folder.name)
        self.one.push(writers_app.save_image(folder / "writers.tar"))
        self.writers = writers_app.Writers(self.one)
        (folder / "compose.yaml").write_text(json.dumps(self.writers.compose()))
        self.terrace("apps", "deploy", "-name=shop", str(folder))
        for part in (
            self.both_databases_come_back_after_a_reboot,
            self.a_disk_that_fills_loses_its_snapshot,
            self.a_killed_backup_and_agent_leave_no_snapshot,
            self.a_folder_of_the_data_disk_comes_back,
        ):
            with self.subTest(part.__name__):
                part()
                print(f"{part.__name__}: passed", flush=True)

    def both_databases_come_back_after_a_reboot(self) -> None:
        written = self.writers.until_written()
        self.terrace("apps", "backup", "shop")
        (backup,) = json.loads(self.terrace("apps", "backups", "-json", "shop"))
        self.assertEqual([each["disk_snapshots"] for each in backup["parts"]], [True])
        until("the snapshot is deleted", lambda: not self.has_snapshot())
        self.one.reboot(WORKER)
        self.writers.until_written()
        self.terrace("apps", "restore", "-auto-approve", "shop")
        self.writers.until_written()
        for database, writes in written.items():
            container = self.one.docker(WORKER, "ps", "-qf", f"name=shop_{database}").strip()
            self.assertLessEqual(writes, self.writers.stored(database, WORKER, container))
        self.assertEqual(self.one.failed_units(WORKER), [])

    def a_folder_of_the_data_disk_comes_back(self) -> None:
        folder = pathlib.Path(self.one.folder.name) / "ledger"
        folder.mkdir()
        script = "while :; do date >>/ledger/log; sleep 0.1; done"
        service = self.writers.compose()["services"]["sqlite"] | {"command": ["sh", "-c", script], "user": "0"}
        service["volumes"] = ["/opt/data/ledger:/ledger", "/opt/data/ledger.conf:/conf"]
        (folder / "compose.yaml").write_text(json.dumps({"services": {"clerk": service}}))
        self.one.sh(WORKER, "mkdir /opt/data/ledger && cd /opt/data && echo saved | tee ledger/page ledger.conf")
        self.terrace("apps", "deploy", str(folder))
        self.terrace("apps", "backup", "ledger")
        self.assertIn(
            "/opt/data/ledger (gap: without /opt/data/ledger.conf)", self.terrace("apps", "backups", "ledger")
        )
        self.one.sh(WORKER, "cd /opt/data && echo later | tee ledger/page ledger/more ledger.conf")
        self.terrace("apps", "restore", "-auto-approve", "ledger")
        found = self.one.sh(WORKER, "cd /opt/data && ls -A ledger && cat ledger/page ledger.conf")
        self.assertEqual(found.split(), ["log", "page", "saved", "later"])

    def begin_slow_backup(self) -> None:
        """Stops restic while it reads the snapshot."""
        self.one.sh(WORKER, f"head -c 300M /dev/urandom >{LARGE}")
        self.terrace("apps", "backup", "-detach", "shop")
        self.one.sh(WORKER, f"until [ -e {SNAPSHOT} ] && pkill -STOP -x restic; do sleep 0.05; done")
        self.writers.until_written()

    def leave_room(self, mib: int) -> None:
        length = f"$(($(stat -f -c '%a * %S' /opt/data) - ({mib} << 20)))"
        self.one.sh(WORKER, f"sync && fallocate --length={length} /opt/data/filler-{mib}")

    def a_disk_that_fills_loses_its_snapshot(self) -> None:
        self.begin_slow_backup()
        self.leave_room(RESERVE_MIB + 150)
        self.assertTrue(self.has_snapshot())
        self.one.sh(WORKER, f"dd if=/dev/urandom of={LARGE} bs=1M count=300 conv=notrunc,fsync")
        until("the snapshot is deleted", lambda: not self.has_snapshot())
        until("the backup has ended", lambda: self.last_job()["state"] != "active")
        self.assertIn("nearly full", self.last_job()["error"])
        self.leave_room(RESERVE_MIB // 2)
        self.terrace("apps", "backup", "shop")  # without a snapshot
        self.assertIn("too little room", self.one.journal(WORKER, "--unit=terraced"))
        self.writers.until_written()
        self.one.sh(WORKER, "rm /opt/data/filler* && sync")

    def a_killed_backup_and_agent_leave_no_snapshot(self) -> None:
        self.begin_slow_backup()
        self.one.sh(WORKER, "systemctl stop terraced && docker kill $(docker ps -qf label=terrace.pause)")
        self.assertTrue(self.has_snapshot())
        self.one.sh(WORKER, "systemctl start terraced")
        until("the backup is repeated", lambda: self.last_job()["state"] == "succeeded", 300)
        until("the snapshot is deleted", lambda: not self.has_snapshot())
        self.terrace("apps", "backup", "-check", "shop")


if __name__ == "__main__":
    lab_booted.main()
