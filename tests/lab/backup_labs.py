"""Backups, restores and moves, with real restic, SQLite and PostgreSQL. ./terrace-dev lab-test runs these cases."""

import itertools
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
from typing import Any

import lab
import lab_disks
import notes_app
import world
import writers_app
from data_labs import PLAIN, DataCase
from polling import until
from writers_app import DATABASES

BUCKET = f"{world.ACCOUNT}-lab-backups"
PASSPHRASE = "TERRACE_CA_PASSPHRASE=correct horse"
OVERWRITE = "apps", "restore", "-auto-approve", "-skip-backup", "-allow-data-loss"
Writes = dict[str, set[str]]


class BackupCase(DataCase):
    def begin_with_writers(self, *options: str) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        self.begin("-size=1", "-backups", f"-preload={writers_app.save_image(self.folder / 'writers.tar')}", *options)
        self.writers = writers_app.Writers(self.swarm)

    def keep_backups(self, count: int) -> None:
        """The lab's schedule stays: the default one would add a backup at midnight."""
        (schedule,) = re.findall(r"(?m)^backups *= \{ (.*) \}", (self.cluster / "cluster.tfvars").read_text())
        self.set_value("backups", f"{{ {schedule}, keep = {count} }}")

    def deploy_writers(self) -> None:
        self.terrace("apps", "deploy", self.write_app("shop", self.writers.compose()))

    def as_json(self, *words: str, expect: int | None = 0) -> Any:
        script = 'terrace "$@" 2>/dev/null'
        return json.loads(self.swarm.run("exec", "sh", "-c", script, "sh", *words, "-json", expect=expect))

    def aws(self, *words: str) -> str:
        return self.swarm.run("exec", sys.executable, "-m", "awscli", *words)

    def problems(self) -> dict[str, dict[str, Any]]:
        return {each["code"]: each for each in self.as_json("status", expect=None)["health"]["problems"]}

    def volumes(self) -> dict[str, dict[str, Any]]:
        return {each["name"]: each for each in self.as_json("apps", "volumes")["volumes"]}

    def back_up(self) -> tuple[str, Writes]:
        """Returns the backup's ID, and the writes that it must have."""
        written = self.writers.until_written()
        return self.as_json("apps", "backup", "shop")["backup"], written

    def stored(self, app: str = "shop") -> Writes:
        self.writers.until_written(app)
        places = {each: self.containers(f"{app}_{each}").popitem() for each in DATABASES}
        return {each: self.writers.stored(each, worker, ids[0]) for each, (worker, ids) in places.items()}

    def with_later_writes(self, stored: Writes, moment: float) -> Writes:
        return {each: stored[each] | set(self.writers.acknowledged(each, since=moment)) for each in DATABASES}

    def assert_has(self, written: Writes, app: str = "shop") -> Writes:
        stored = self.stored(app)
        self.assertEqual({each: written[each] - stored[each] for each in DATABASES}, dict.fromkeys(DATABASES, set()))
        return stored


class ComingBack(BackupCase):
    def deploy_postgres_without_a_mount(self, version: str) -> None:
        compose = self.writers.compose()
        postgres = compose["services"]["postgres"]
        del postgres["volumes"], compose["volumes"]["postgres"]
        postgres |= {"image": "postgres:15", "environment": {"VERSION": version}}
        self.terrace("apps", "deploy", self.write_app("shop", compose))

    def a_deploy_and_a_reboot_lose_no_write(self) -> None:
        written, before = self.writers.until_written(), self.containers("shop_postgres")
        self.deploy_postgres_without_a_mount("2")
        self.assertNotEqual(self.containers("shop_postgres"), before)
        written = self.assert_has(written)
        self.swarm.run("reboot", "worker-1")
        until("the worker has rebooted", lambda: self.swarm.nodes("worker")["worker-1"]["boots"] == 2, 240)
        self.swarm.until_joined(1)
        self.assert_has(written)

    def test_a_backup_is_restored_and_a_roll_loses_no_write(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        self.begin_with_writers("-workers=1", f"-preload={writers_app.save_postgres_image(folder / 'postgres.tar')}")
        self.deploy_postgres_without_a_mount("1")
        self.a_deploy_and_a_reboot_lose_no_write()
        until("status misses a backup", lambda: "backup_none" in self.problems(), 60)
        # The lab has no ghcr.io, so this node's backup, restore and move need the name on Docker Hub.
        (worker,) = self.containers(f"shop_{next(iter(DATABASES))}")
        (image,) = self.swarm.docker(worker, "images", "--format={{.Repository}}:{{.Tag}}", "ghcr.io/restic/*").split()
        self.swarm.docker(worker, "tag", image, image.removeprefix("ghcr.io/"))
        self.swarm.docker(worker, "rmi", image)
        backup, early = self.back_up()
        after = self.writers.until_written()
        late = self.writers.until_written()
        self.terrace("apps", "restore", "shop", expect=1)  # nobody answers its question
        job = self.as_json("apps", "restore", "-auto-approve", "shop")
        self.assertEqual(job["source"], backup)
        stored = self.assert_has(early)
        self.assertFalse(any(stored[each] & (late[each] - after[each]) for each in DATABASES))
        kinds = {each["id"]: each["kind"] for each in self.as_json("apps", "backups", "shop")}
        self.assertEqual(kinds, {backup: "manual", job["backup"]: "before-restore"})

        first, began = self.swarm.nodes("worker"), time.time()
        self.terrace("roll", "-auto-approve", "-all", "worker")
        self.assertTrue(first.keys().isdisjoint(self.containers("shop_sqlite")))
        self.writers.until_written()
        self.assert_has(self.with_later_writes(stored, began))
        away = max(b - a for a, b in itertools.pairwise(self.writers.acknowledged("sqlite", since=began).values()))
        lab.note("a roll moves two databases", away, time.time() - began)
        codes = [code for code in self.problems() if code.startswith(("app_", "backup_"))]
        self.assertEqual(codes, ["backup_unsealed"], "the lab has no certs/")
        self.delete_a_name_of_a_folder()

    def delete_a_name_of_a_folder(self) -> None:
        (worker,) = self.containers("shop_sqlite")

        def on_worker(script: str, *mounts: str) -> str:
            run = "run", "--rm", "--network=none", "--user=0", *(f"--volume={each}" for each in mounts)
            return self.swarm.docker(worker, *run, "writers:1", "sh", "-c", script)

        on_worker("echo kept >/files/a", "/run/files:/files")
        folder = {"driver_opts": {"type": "none", "o": "bind", "device": "/run/files"}}
        web = PLAIN | {"image": "writers:1", "command": ["sleep", "9999"]}
        first = web | {"volumes": ["old:/files", "plain:/plain"]}
        self.deploy("site", {"web": first}, volumes={"old": folder, "plain": {}})
        on_worker("echo erased >/plain/a", "site_plain:/plain")
        self.deploy("site", {"web": web | {"volumes": ["new:/data"]}}, volumes={"new": folder})
        unused = "site_old", "site_plain"
        until("they are unused", lambda: {self.volumes()[each]["state"] for each in unused} == {"unused"}, 60)
        for name in unused:
            self.terrace("apps", "volumes", "delete", "-auto-approve", "-allow-data-loss", name)
        self.assertEqual(self.read("site_web", "/data/a"), "kept\n")
        self.assertEqual(on_worker("ls -A /plain", "site_plain:/plain"), "")


class LinkedFolders(BackupCase):
    def test_a_restore_leaves_the_files_that_another_application_has_through_a_link(self) -> None:
        self.begin_with_writers("-workers=1", "-systemd")

        def on_worker(script: str) -> str:
            return self.swarm.run("exec", "-node=worker-1", "sh", "-ec", f"cd /opt/data; {script}")

        def deploy(name: str, folder: str) -> None:
            image = self.writers.compose()["services"]["postgres"]["image"]
            web = {"image": image, "entrypoint": ["sleep", "9999"], "deploy": {"endpoint_mode": "dnsrr"}}
            self.deploy(name, {"web": web | {"volumes": [f"{folder}:/files"]}})

        on_worker("mkdir real; echo first >real/shop; ln -s /opt/data/real link")
        deploy("shop", "/opt/data/real")
        self.terrace("apps", "backup", "shop")
        on_worker("echo second >real/shop")
        self.terrace(*OVERWRITE, "shop")
        self.assertEqual(on_worker("cat real/*"), "first\n")
        deploy("blog", "/opt/data/link")
        on_worker("echo post >link/blog")
        self.assertIn("symbolic link", " ".join(self.terrace(*OVERWRITE, "shop", expect=1).split()))
        self.assertEqual(on_worker("cat real/*"), "post\nfirst\n")


class UnderWrites(BackupCase):
    def test_twenty_backups_pass_the_databases_checks(self) -> None:
        self.begin_with_writers("-workers=1")
        self.keep_backups(20)
        self.terrace("up", "-auto-approve", "backups")
        self.deploy_writers()
        for backup, written in [self.back_up() for _ in range(20)]:
            self.terrace(*OVERWRITE, "shop", backup)
            self.assert_has(written)


class LateDisconnect(BackupCase):
    def on_worker(self, *words: str) -> str:
        return self.swarm.run("exec", "-node=worker-1", *words)

    def ports_to_the_manager(self) -> set[str]:
        connections = self.on_worker("ss", "-Htn", "state", "established", "dport", "=", ":2377")
        return {line.split()[2].rpartition(":")[2] for line in connections.splitlines()}

    def logs_by_docker(self) -> str:
        return self.swarm.run("exec", "-node=etcd-1", "docker", "service", "logs", "shop_postgres", expect=None)

    def test_a_backup_and_logs_come_from_a_node_that_docker_calls_unavailable(self) -> None:
        """The manager sees a worker's old connection end after its new one has begun, as behind a frozen manager."""
        self.begin_with_writers("-workers=1")
        self.deploy_writers()
        old = self.ports_to_the_manager()
        rule = "OUTPUT", "-p", "tcp", "-m", "multiport", "--sports", ",".join(old), "-j", "DROP"
        self.on_worker("iptables", "-I", *rule)
        until("the worker connects again", lambda: self.ports_to_the_manager() - old, 120, pause=1)
        self.assertIn("ready to accept", self.logs_by_docker())
        self.on_worker("iptables", "-D", *rule)
        until("Docker has lost the worker's logs", lambda: "is not available" in self.logs_by_docker(), 120, pause=1)

        backup, written = self.back_up()
        self.assertIn("ready to accept", self.terrace("apps", "logs", "shop", "postgres", expect=1))
        self.terrace(*OVERWRITE, "shop", backup)
        self.assert_has(written)


class BadDays(BackupCase):
    def test_what_fails_loses_nothing(self) -> None:
        self.begin_with_writers("-workers=2")
        self.deploy_writers()
        self.backup, self.saved = self.back_up()
        for part in (
            self.a_copy_for_staging_is_removed_with_its_volumes,
            self.a_full_disk_stops_a_restore,
            self.a_failed_move_leaves_the_service_where_it_was,
            self.a_lost_volume_waits_for_its_restore,
            self.a_smaller_group_takes_the_volumes_along,
            self.a_damaged_backup_is_found,
        ):
            with self.subTest(part.__name__):
                part()
                print(f"{part.__name__}: passed", flush=True)

    def a_copy_for_staging_is_removed_with_its_volumes(self) -> None:
        before = self.containers("shop_")
        self.terrace("apps", "restore", "-auto-approve", "-into=copy", "shop")
        self.assert_has(self.saved, "copy")
        self.assertEqual(self.containers("shop_"), before)
        delete = "apps", "volumes", "delete", "-auto-approve"
        self.terrace(*delete, "-allow-data-loss", "copy_sqlite", expect=1)
        self.terrace("apps", "remove", "-auto-approve", "copy")
        self.terrace(*delete, "copy_sqlite", expect=1)
        for name in "copy_sqlite", "copy_postgres":
            self.assertFalse(self.volumes()[name]["used"])
            self.terrace(*delete, "-allow-data-loss", name)
        self.assertEqual(sorted(self.volumes()), ["shop_postgres", "shop_sqlite"])

    def a_full_disk_stops_a_restore(self) -> None:
        (worker,) = self.containers("shop_postgres")
        volume = self.swarm.docker(worker, "volume", "inspect", "--format={{.Mountpoint}}", "shop_postgres").strip()
        as_docker = ["nsenter", "--mount", f"--target={self.swarm.process(worker)}", "sh", "-ec"]
        self.terrace("apps", "scale", "shop", "postgres=0")
        until("it has stopped", lambda: not self.containers("shop_postgres"))
        shrink = 'cp -a "$0" "$0.copy"; mount -t tmpfs -o size=60m none "$0"; cp -a "$0.copy/." "$0"'
        subprocess.run([*as_docker, shrink, volume], check=True)
        self.terrace("apps", "scale", "shop", "postgres=file")
        written = self.writers.until_written()
        job = self.as_json("apps", "restore", "-auto-approve", "shop", expect=1)
        subprocess.run([*as_docker, 'mount -o remount,size=1g "$0"', volume], check=True)
        self.assertIn("disk is full", job["error"])
        self.assert_has(written)

    def a_failed_move_leaves_the_service_where_it_was(self) -> None:
        (home,) = self.containers("shop_sqlite")
        (other,) = set(self.swarm.nodes("worker")) - {home}
        self.swarm.docker(other, "run", "--rm", "-v", "shop_sqlite:/data", "writers:1", "touch", "/data/foreign")
        said = self.terrace("autorepair", "replace", "-auto-approve", self.swarm.nodes("worker")[home]["id"], expect=1)
        self.assertIn("has another volume shop_sqlite", " ".join(said.split()))
        self.assertEqual(list(self.containers("shop_sqlite")), [home])
        self.assert_has(self.writers.until_written())
        self.swarm.docker(other, "run", "--rm", "-v", "shop_sqlite:/data", "writers:1", "rm", "/data/foreign")

    def a_lost_volume_waits_for_its_restore(self) -> None:
        (home,) = self.containers("shop_sqlite")
        lab_disks.lose(self.swarm, home)
        problem = until("status names the command", lambda: self.problems().get("app_volume_lost"), 300)
        self.assertEqual(problem["command"], "terrace apps restore shop -lost")
        self.swarm.until_joined(1)
        self.assertEqual(self.containers("shop_sqlite"), {})
        self.terrace("apps", "backup", "shop", expect=1)
        restore = "apps", "restore", "-auto-approve", "shop"
        self.swarm.run("exec", "timeout", "-s", "KILL", "5", "terrace", *restore, expect=None)
        self.terrace(*restore)
        self.assert_has(self.saved)
        self.assertNotIn("app_volume_lost", self.problems())

    def a_smaller_group_takes_the_volumes_along(self) -> None:
        stored, began = self.stored(), time.time()
        self.set_value("worker_size", "{ min = 1, desired = 1, max = 1 }")
        self.terrace("up", "-auto-approve", "-only", "worker")
        self.assertEqual(len({each["instance"] for each in self.volumes().values()}), 1)
        self.assert_has(self.with_later_writes(stored, began))

    def a_damaged_backup_is_found(self) -> None:
        self.terrace("apps", "backup", "-check", "shop")
        packs = json.loads(self.aws("s3api", "list-objects-v2", f"--bucket={BUCKET}", "--prefix=restic/shop/"))
        path = self.folder / "pack"
        for pack in (each for each in packs["Contents"] if "/data/" in each["Key"] and each["Size"] > 1 << 20):
            self.aws("s3", "cp", f"s3://{BUCKET}/{pack['Key']}", str(path))
            path.write_bytes(path.read_bytes()[:1000] + bytes(99_000) + path.read_bytes()[100_000:])
            self.aws("s3", "cp", str(path), f"s3://{BUCKET}/{pack['Key']}")
        stored = self.stored()
        self.terrace(*OVERWRITE, "shop", self.backup, expect=1)
        self.assert_has(stored)
        self.terrace("apps", "backup", "-check", "shop", expect=1)
        self.assertEqual(self.problems()["backup_damaged"]["severity"], "warning")
        for folder in "backups", "restic":  # as docs/guides/backups.md says
            self.aws("s3", "mv", "--recursive", f"s3://{BUCKET}/{folder}/shop/", f"s3://{BUCKET}/old/{folder}/shop/")
        self.back_up()
        self.terrace("apps", "backup", "-check", "shop")
        self.assertNotIn("backup_damaged", self.problems())


class Upkeep(BackupCase):
    def test_the_cluster_keeps_its_backups_without_an_operator(self) -> None:
        self.begin_with_writers("-workers=2")
        self.keep_backups(2)
        self.set_value("alarm_emails", '["ops@example.com"]')
        self.terrace("up", "-auto-approve", "-only", "iam", "alarms")
        self.compose = self.writers.compose()
        for part in (
            self.a_schedule_replaces_old_backups,
            self.a_restore_runs_the_migrations_that_its_data_lacks,
            self.a_service_that_does_not_start_on_its_new_node_returns,
            self.a_failed_backup_is_an_alarm,
        ):
            with self.subTest(part.__name__):
                part()
                print(f"{part.__name__}: passed", flush=True)

    def deploy_with_schedule(self, schedule: str) -> None:
        self.compose["services"]["client"]["deploy"] = {"labels": {"terrace.backup": schedule}}
        self.terrace("apps", "deploy", self.write_app("shop", self.compose))

    def backups(self) -> set[str]:
        return {each["id"] for each in self.as_json("apps", "backups", "shop")}

    def jobs(self, kind: str) -> list[str]:
        return [each["state"] for each in self.as_json("apps", "volumes")["jobs"] if each["kind"] == kind]

    def snapshots(self) -> int:
        return self.aws("s3", "ls", "--recursive", f"s3://{BUCKET}/restic/shop/").count("/snapshots/")

    def a_schedule_replaces_old_backups(self) -> None:
        self.deploy_with_schedule("* * * * *")
        manual, written = self.back_up()
        first = until("a backup is scheduled", lambda: self.backups() - {manual}, 120)
        seen = set(first)  # the first of each hour stays
        until("one has expired", lambda: seen.update(kept := self.backups()) or seen - kept, 480)
        self.deploy_with_schedule("off")

        def is_pruned() -> bool:
            kept = self.as_json("apps", "backups", "shop")
            return len(kept) <= 5 and self.snapshots() == sum(len(each["parts"]) for each in kept)

        until("restic has only the snapshots of the backups that are kept", is_pruned, 180)
        self.assertIn(manual, self.backups())
        self.terrace("apps", "backup", "-check", "shop")
        self.terrace(*OVERWRITE, "shop", manual)
        self.assert_has(written)

    def a_restore_runs_the_migrations_that_its_data_lacks(self) -> None:
        backup, _ = self.back_up()
        psql = [f"{writers_app.POSTGRES}/bin/psql", "-qAt", "-h", "postgres", "-U", "postgres", "-c"]
        retry = 'until "$$@"; do sleep 1; done'
        services = self.compose["services"]
        services["migrate"] = {
            "image": "writers:1",
            "command": ["sh", "-c", retry, "sh", *psql, "CREATE TABLE IF NOT EXISTS added AS SELECT now()"],
            "depends_on": ["postgres"],
        }
        services["client"]["depends_on"] = {"migrate": {"condition": "service_completed_successfully"}}
        self.deploy_with_schedule("off")

        def migrated() -> str:
            ((worker, ids),) = self.containers("shop_client").items()
            return self.swarm.docker(worker, "exec", ids[0], *psql, "SELECT * FROM added")

        before = migrated()
        self.terrace(*OVERWRITE, "shop", backup)
        self.assertGreater(migrated(), before)

    def a_service_that_does_not_start_on_its_new_node_returns(self) -> None:
        (home,) = self.containers("shop_sqlite")
        instance = self.swarm.nodes("worker")[home]["id"]
        sqlite = self.compose["services"]["sqlite"]
        node = self.swarm.docker(home, "info", "--format={{.Swarm.NodeID}}").strip()  # all nodes have one hostname
        sqlite["environment"] = sqlite["environment"] | {"NODE": "{{.Node.ID}}"}
        sqlite["command"] = ["sh", "-c", f"[ $$NODE = {node} ] && exec sh /sqlite"]
        self.deploy_with_schedule("off")
        stored, began = self.stored(), time.time()
        self.terrace("autorepair", "replace", "-auto-approve", instance, expect=1)
        self.assertEqual(self.jobs("move"), ["failed"])
        self.assertEqual(list(self.containers("shop_sqlite")), [home])
        self.assert_has(self.with_later_writes(stored, began))

    def a_failed_backup_is_an_alarm(self) -> None:
        def alarms() -> set[tuple[str, str]]:
            return {(each["alarm"], each["state"]) for each in self.swarm.control("/evaluate-alarms?0")}

        until("all is well", lambda: "backup_failed" not in self.problems() and not alarms(), 120)
        kept = self.backups()
        listed = self.aws("s3", "ls", "--recursive", f"s3://{BUCKET}/restic/shop/").split()
        (key,) = (each for each in listed if "/keys/" in each)
        self.aws("s3", "rm", f"s3://{BUCKET}/{key}")
        self.deploy_with_schedule("* * * * *")
        problem = until("status warns", lambda: self.problems().get("backup_failed"), 180)
        self.assertEqual(problem["severity"], "warning")
        until("the alarm fires", lambda: ("lab-degraded", "ALARM") in alarms(), 900)
        self.assertEqual(self.backups(), kept)


class DatabaseCase(BackupCase):
    def begin_with_database(self) -> None:
        self.begin_with_writers("-workers=1", "-applications")
        self.set_value("rds_engines", notes_app.VALUES["rds_engines"])
        self.set_value("applications", "{ shop = { database = true } }")
        self.terrace("up", "-auto-approve", *notes_app.STACKS)

    def in_client(self, script: str) -> str:
        ((worker, ids),) = self.containers("shop_client").items()
        return self.swarm.docker(worker, "exec", ids[0], "sh", "-c", script)

    def sql(self, text: str) -> str:
        return self.in_client(f'{writers_app.POSTGRES}/bin/psql -qAt "$(cat /run/secrets/database_url)" -c "{text}"')

    def deploy_with_secrets(self, *names: str) -> None:
        compose = self.writers.compose() | {"secrets": {each: {"external": True} for each in names}}
        compose["services"]["client"]["secrets"] = list(names)
        self.terrace("apps", "deploy", self.write_app("shop", compose))


class Trials(DatabaseCase):
    def check(self, expect: int = 0) -> dict[str, Any]:
        return self.as_json("apps", "backup", "-check", "shop", expect=expect)

    def scratch_objects(self) -> str:
        names = "SELECT datname AS name FROM pg_database UNION ALL SELECT rolname FROM pg_roles"
        return self.sql(f"SELECT name FROM ({names}) AS names WHERE name ~ 'trial'")

    def test_a_check_loads_the_dump_and_an_undo_waits_for_no_task(self) -> None:
        self.begin_with_database()
        self.swarm.run("exec", "env", PASSPHRASE, "terrace", "certs", "create")
        self.deploy_with_secrets("database_url")
        for part in self.a_dump_that_does_not_load_is_found, self.certs_are_tried, self.an_undo_replaces_a_restore:
            with self.subTest(part.__name__):
                part()
                print(f"{part.__name__}: passed", flush=True)

    def a_dump_that_does_not_load_is_found(self) -> None:
        self.sql("CREATE TABLE limits AS SELECT 9 AS n")
        self.sql("CREATE FUNCTION fits(m int) RETURNS bool RETURN m < (SELECT n FROM public.limits)")
        self.sql("CREATE TABLE orders (n int CHECK (fits(n))); INSERT INTO orders VALUES (5); UPDATE limits SET n = 1")
        self.back_up()
        self.assertIn("check constraint", self.check(expect=1)["error"])
        self.assertEqual(self.scratch_objects(), "")
        self.assertIn("backup_damaged", self.problems())
        for command, code in ("backups", 0), ("restore", 1):  # nobody answers its question
            self.assertIn("The last check has failed", self.terrace("apps", command, "shop", expect=code))

        self.sql("UPDATE limits SET n = 9")
        backup, _ = self.back_up()
        self.assertNotIn("untried", self.check())
        self.assertEqual(self.scratch_objects(), "")
        restored = {each["id"]: each.get("restored") for each in self.as_json("apps", "backups", "shop")}
        self.assertEqual([key for key, value in restored.items() if value and value["trial"]], [backup])
        self.assertNotIn("backup_damaged", self.problems())

    def certs_are_tried(self) -> None:
        check = "terrace", "apps", "backup", "-check", "shop"
        self.swarm.run("exec", "env", f"{PASSPHRASE}s", *check, expect=1)
        self.assertIn("certs/ opens them", self.swarm.run("exec", "env", PASSPHRASE, *check))
        other = "openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out certs/rootCA-key.pem"
        subprocess.run(other.split(), cwd=self.cluster, check=True)
        self.assertIn("does not open", self.swarm.run("exec", "env", PASSPHRASE, *check, expect=1))

    def an_undo_replaces_a_restore(self) -> None:
        old, _ = self.back_up()
        compose = self.writers.compose()
        ((worker, ids),) = self.containers("shop_sqlite").items()
        self.swarm.docker(worker, "exec", ids[0], "touch", "/data/needed")
        compose["services"]["sqlite"]["command"] = ["sh", "-c", "[ -e /data/needed ] && exec sh /sqlite"]
        self.terrace("apps", "deploy", self.write_app("shop", compose))
        written = self.writers.until_written()
        first = self.as_json("apps", "restore", "-auto-approve", "-detach", "shop", old)["id"]

        def job() -> dict[str, Any]:
            return next((each for each in self.as_json("apps", "volumes")["jobs"] if each["id"] == first), {})

        until("it says why the task does not start", lambda: "(sqlite: " in job().get("doing", ""), 180)
        self.terrace("apps", "restore", "-auto-approve", "-timeout=4m", "shop", job()["backup"])
        self.assertIn("taken its place", job()["error"])
        self.assert_has(written)


class HangingLoad(DatabaseCase):
    def await_load(self, other_than: int = 0) -> int:
        """Returns the ID of the server's process that hangs."""

        def sleeper() -> int:
            found = subprocess.run(["pgrep", "-f", "^postgres: shop_. shop .*REFRESH"], capture_output=True).stdout
            return next((each for each in map(int, found.split()) if each != other_than), 0)

        return until("the load hangs", sleeper, 300)

    def fail_halfway(self, backup: str) -> str:
        """The first load is lost, so it may have committed. The second one fails. Returns the command of status."""
        self.terrace("apps", "restore", "-auto-approve", "-detach", "shop", backup)
        first = self.await_load()
        (worker,) = self.swarm.nodes("worker")
        self.swarm.docker(worker, "kill", *self.swarm.docker(worker, "ps", "-q", "-f", "volume=/database").split())
        os.kill(first, signal.SIGTERM)
        os.kill(self.await_load(other_than=first), signal.SIGTERM)
        until("the restore ends", lambda: all("ended" in each for each in self.as_json("apps", "volumes")["jobs"]), 120)
        self.assertEqual(self.containers("shop_client"), {})
        return str(self.problems()["app_stopped"]["command"])

    def assert_runs_as_before(self) -> None:
        self.writers.until_written()
        self.assertEqual(self.sql("SELECT n FROM orders"), "2\n")
        until("status has no warning", lambda: "app_stopped" not in self.problems(), 60)

    def test_a_cancel_rolls_it_back_and_a_failure_halfway_starts_no_task(self) -> None:
        self.begin_with_database()
        self.deploy_with_secrets("database_url")
        seconds = "CASE WHEN current_setting('application_name') = 'terrace-load' THEN (TABLE nap) END"
        self.sql("CREATE TABLE orders AS SELECT 1 AS n; CREATE TABLE nap AS SELECT 9999 AS n")
        self.sql(f"CREATE MATERIALIZED VIEW slow AS SELECT pg_sleep({seconds})::text")
        backup, _ = self.back_up()
        self.sql("UPDATE orders SET n = 2; UPDATE nap SET n = 0")
        self.terrace("apps", "restore", "-auto-approve", "-detach", "shop")
        self.await_load()
        self.terrace("apps", "cancel", "shop")
        self.assert_runs_as_before()

        self.fail_halfway(backup)
        self.deploy_with_secrets("database_url")
        self.assert_runs_as_before()

        self.terrace(*self.fail_halfway(backup).split()[1:], "-auto-approve")
        self.assert_runs_as_before()


class RestoredServer(DatabaseCase):
    def test_the_application_gets_a_password_of_the_new_server(self) -> None:
        self.begin_with_database()
        self.deploy_with_secrets("database_url")
        self.sql("CREATE TABLE orders AS SELECT 1 AS n")
        self.sql("SET ROLE NONE; ALTER ROLE SESSION_USER PASSWORD 'of an earlier time'")
        with self.assertRaisesRegex(AssertionError, "password authentication failed"):
            self.sql("SELECT 1")
        self.terrace("database", "restore", "-auto-approve")
        self.assertEqual(self.sql("SELECT n FROM orders"), "1\n")
        self.back_up()
        self.terrace("plan", "-detailed-exitcode", *notes_app.STACKS)


class LostRegion(DatabaseCase):
    def test_a_second_lab_serves_the_application_with_its_data(self) -> None:
        self.begin_with_database()
        self.swarm.run("exec", "env", PASSPHRASE, "terrace", "certs", "create")
        self.swarm.run("exec", "sh", "-c", "printf swordfish | terrace apps secret set shop word")
        self.deploy_with_secrets("word", "database_url")
        self.sql("CREATE TABLE orders AS SELECT 1 AS n")
        backup, saved = self.back_up()
        self.sql("UPDATE orders SET n = 2; CREATE TABLE later ()")
        self.terrace("apps", "restore", "-auto-approve", "shop")
        self.assertEqual(self.sql("SELECT n, to_regclass('later') FROM orders"), "1|\n")

        kept, listener = self.folder, self.swarm.nodes()["etcd-1"]["address"]
        self.aws("s3", "sync", f"s3://{BUCKET}", str(kept / "bucket"))
        (self.cluster / "certs").rename(kept / "certs")
        self.swarm.close()
        self.read_by_hand(kept, backup)

        self.begin_with_database()
        # The backup's version reports its writes to that address, and the new node may be in another zone.
        self.swarm.run("exec", "-node=etcd-1", "-host", "ip", "address", "replace", f"{listener}/32", "dev", "lo")
        self.aws("s3", "mb", "s3://old-backups")
        self.aws("s3", "sync", str(kept / "bucket"), "s3://old-backups")
        restore = "terrace", "apps", "restore", "-auto-approve", "-from=old-backups", f"-certs={kept}/certs", "shop"
        self.assertIn("Wrong passphrase", self.swarm.run("exec", "env", f"{PASSPHRASE}s", *restore, expect=1))
        self.assertEqual(self.as_json("apps")["applications"], [])
        self.swarm.run("exec", "env", PASSPHRASE, *restore)
        self.assert_has(saved)
        self.assertEqual(self.sql("SELECT n FROM orders"), "1\n")
        self.assertEqual(self.in_client("cat /run/secrets/word"), "swordfish")
        self.back_up()

    def read_by_hand(self, kept: pathlib.Path, backup: str) -> None:
        """Follows docs/guides/backups.md."""
        script = f"""set -e
            export RESTIC_PASSWORD=$(openssl cms -decrypt -inform PEM -in bucket/passwords/shop/*/*.pem \\
                -inkey certs/rootCA-key.pem -passin env:TERRACE_CA_PASSPHRASE)
            export RESTIC_REPOSITORY=$(echo bucket/restic/shop/*)
            for snapshot in $(grep -oP '"snapshot": "\\K\\w+' bucket/backups/shop/{backup}.json); do
                restic --no-cache restore $snapshot --target .
            done
            $(dirname $(readlink -f $(which postgres)))/pg_restore --file=- database/database.dump
            sqlite3 volumes/shop_sqlite/db 'PRAGMA integrity_check'
            openssl enc -d -aes-256-cbc -pbkdf2 -pass env:RESTIC_PASSWORD -in bucket/applications/shop/{backup}.enc"""
        said = subprocess.check_output(["env", PASSPHRASE, "bash", "-c", script], cwd=kept, text=True)
        for part in "COPY public.orders", "\nok\n", "swordfish":
            self.assertIn(part, said)


if __name__ == "__main__":
    lab.main()
