"""A backup has the volumes of two workers from one moment. ./terrace-dev lab-test runs these cases."""

import pathlib
import tempfile

import lab_booted
import uploads_site
from backup_labs import OVERWRITE, BackupCase
from data_labs import with_deploy
from polling import until

# It writes a file, and then its row, all the time.
WRITER = """n=1; while sleep 0.1; do
case $$(echo $$n | /www/cgi-bin/add) in *Failed*) ;; *) n=$$((n + 1)) ;; esac; done"""


class MomentCase(BackupCase):
    def in_service(self, service: str, script: str) -> str:
        ((worker, ids),) = until(f"{service} runs", lambda: self.containers(service)).items()
        return self.swarm.docker(worker, "exec", ids[0], "sh", "-c", script)

    def rows(self, app: str) -> set[str]:
        return set(self.in_service(f"{app}_db", "wget -qO- http://127.0.0.1:8080/cgi-bin/sql").split())

    def last_pause(self, worker: str) -> float:
        kinds = "--filter=event=pause", "--filter=event=unpause"
        times = self.swarm.docker(worker, "events", "--since=10m", "--until=0s", "--format={{.TimeNano}}", *kinds)
        paused, resumed = map(int, times.split()[-2:])
        return round((resumed - paused) / 1e9, 1)

    def deploy_site(self, app: str, workers: list[str], writes: bool) -> None:
        compose = uploads_site.compose(is_public=False)
        services = compose["services"]
        del services["files"]
        if writes:
            services["upload"] |= {"command": ["sh", "-c", WRITER], "stop_signal": "SIGKILL"}
        for name, worker in zip(("upload", "db"), workers, strict=True):
            node = self.swarm.docker(worker, "info", "--format={{.Swarm.NodeID}}").strip()
            services[name] = with_deploy(services[name], placement={"constraints": [f"node.id == {node}"]})
        self.terrace("apps", "deploy", self.write_app(app, compose))

    def each_row_has_its_file(self, has_snapshots: bool) -> None:
        """Whichever worker comes first."""
        workers = sorted(self.swarm.nodes("worker"))
        for app, places in ("one", workers), ("two", workers[::-1]):
            self.deploy_site(app, places, writes=True)
            until("it writes", lambda app=app: self.rows(app))
            early = self.rows(app)
            self.terrace("apps", "backup", app)
            print(f"The pauses took {[self.last_pause(each) for each in workers]} s", flush=True)
            (backup,) = self.as_json("apps", "backups", app)
            self.assertEqual(backup.get("warnings", []), [])
            self.assertEqual([each.get("disk_snapshots", False) for each in backup["parts"]], [has_snapshots] * 2)
            self.deploy_site(app, places, writes=False)
            self.terrace(*OVERWRITE, app)
            files, rows = set(self.in_service(f"{app}_upload", "ls /www/uploads").split()), self.rows(app)
            self.assertLessEqual(early, rows)
            self.assertLessEqual(rows, files)
            self.assertLessEqual(len(files - rows), 1)


class OneMoment(MomentCase):
    def test_each_row_has_its_file(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        self.begin("-size=1", "-workers=2", "-backups", f"-preload={uploads_site.save_image(folder)}")
        self.each_row_has_its_file(has_snapshots=False)


class OneSnapshot(MomentCase):
    def test_each_row_has_its_file(self) -> None:
        self.swarm = lab_booted.BootedSwarm("-size=1", "-workers=2", "-backups")
        self.addCleanup(self.swarm.close)
        self.cluster = self.swarm.directory / "lab"
        self.swarm.push(uploads_site.save_image(pathlib.Path(self.swarm.folder.name)))
        self.each_row_has_its_file(has_snapshots=True)


if __name__ == "__main__":
    lab_booted.main()
