"""Stops and starts, many secrets at once, and a removal with its data. ./terrace-dev lab-test runs these cases."""

import json
from typing import Any

import lab
import notes_app
import writers_app
from backup_labs import BackupCase
from data_labs import PLAIN, with_deploy
from polling import until

Service = dict[str, Any]
PAIR = {"KEY_ID": "secret://key_id", "KEY": "secret://key"}
MIGRATED = {"migrate": {"condition": "service_completed_successfully"}}
ONCE = {"volumes": ["data:/data"], "restart": "no"}
IDLE = "exec sleep 9999"


def service(script: str) -> Service:
    return PLAIN | {"image": "writers:1", "command": ["sh", "-c", script], "restart": "always", "user": "0"}


def noting(line: str, rest: str = IDLE) -> Service:
    """Each of its tasks first adds a line to the application's journal."""
    return service(f'echo "{line}" >>/data/journal; {rest}') | {"volumes": ["data:/data"]}


def queue(version: int) -> dict[str, Service]:
    finishes = "trap 'sleep 4; echo job done, with $$(nslookup web >/dev/null && echo web) >>/data/journal; exit' TERM"
    worker = noting(f"worker {version}", f"{finishes}; sleep 9999 & wait")
    worker |= {"stop_grace_period": "20m", "stop_signal": "SIGTERM"}
    web = noting(f"web {version} $$KEY_ID $$KEY", f"[ $$KEY_ID != id13 ] && {IDLE}")
    return {
        "web": web | {"environment": PAIR, "depends_on": MIGRATED},
        "worker": worker,
        "front": with_deploy(service(IDLE), replicas=1),
        "agent": with_deploy(service(IDLE), mode="global"),
        "seed": noting("seed", "true") | {"restart": "no"},
        "migrate": service(f"sleep 3; echo migration {version} >>/data/journal") | ONCE,
        "report": with_deploy(service("true") | {"restart": "no"}, labels={"terrace.schedule": "* * * * *"}),
    }


class Weekly(BackupCase):
    def test_the_commands_of_a_week(self) -> None:
        self.begin_with_writers("-workers=1", "-applications")
        self.set_value("rds_engines", notes_app.VALUES["rds_engines"])
        self.set_value("applications", "{ shop = { database = true }, staging = { database = true } }")
        self.terrace("up", "-auto-approve", *notes_app.STACKS)
        self.two_secrets_change_together()
        self.a_stop_outlasts_a_deploy_and_a_new_swarm()
        self.a_start_with_bad_secrets_is_rolled_back()
        self.a_copy_is_deleted_and_comes_back_from_its_last_backup()

    def journal(self) -> list[str]:
        run = "run", "--rm", "--network=none", "--user=0", "--volume=queue_data:/data", "writers:1"
        return self.swarm.docker("worker-1", *run, "cat", "/data/journal").splitlines()

    def running(self) -> list[str]:
        names = self.swarm.docker("worker-1", "ps", "--format={{.Names}}", "--filter=name=queue_").split()
        return sorted(name.split(".")[0].removeprefix("queue_") for name in names if "_run_" not in name)

    def scheduled_runs(self) -> list[str]:
        return [each["id"] for each in self.as_json("apps", "status", "queue")["runs"] if each["kind"] == "schedule"]

    def import_pair(self, app: str, number: int) -> str:
        path = self.folder / "secrets.env"
        path.write_text(f"key_id=id{number}\nkey='key${number}'\n")
        return self.terrace("apps", "secret", "import", app, str(path))

    def two_secrets_change_together(self) -> None:
        self.assertIn("no secrets key, key_id", self.deploy("queue", queue(1), expect=1, volumes={"data": {}}))
        self.import_pair("queue", 1)
        self.deploy("queue", queue(1), volumes={"data": {}})
        self.import_pair("queue", 2)
        starts = [line for line in self.journal() if line.startswith("web")]
        self.assertEqual(starts, ["web 1 id1 key$1", "web 1 id2 key$2"])

    def a_stop_outlasts_a_deploy_and_a_new_swarm(self) -> None:
        self.terrace("apps", "scale", "queue", "front=2")
        self.assertIn("worker is stopped", self.terrace("apps", "stop", "queue", "worker"))
        self.assertEqual(self.running(), ["agent", "front", "front", "web"])
        self.terrace("apps", "start", "queue", "worker")
        self.terrace("apps", "stop", "queue")
        self.assertEqual(self.running(), [])
        self.assertEqual(self.journal().count("job done, with web"), 2, "the worker had the others until its end")
        self.assertEqual(self.as_json("apps", "status", "queue")["state"], "stopped")
        before, scheduled = self.journal(), self.scheduled_runs()

        self.assertIn("queue is stopped", self.deploy("queue", queue(2), volumes={"data": {}}))
        self.assertTrue(self.as_json("apps", "backup", "queue")["backup"])
        self.assertGreater(self.volumes()["queue_data"]["bytes"], 0)
        identity = self.swarm.identity()
        self.swarm.run("exec", "-node=etcd-1", "docker", "swarm", "leave", "--force")

        def is_back() -> bool:
            services = self.swarm.run("exec", "-node=etcd-1", "docker", "service", "ls", expect=None)
            return "queue_web" in services and self.as_json("apps", "status", "queue")["state"] == "stopped"

        until("the new swarm has it", is_back, 300)
        self.swarm.until_joined(1)
        self.assertNotEqual(self.swarm.identity(), identity)
        self.assertEqual((self.running(), self.journal()), ([], before))
        self.assertEqual([code for code in self.problems() if code.startswith("app_")], [])
        self.assertEqual(self.scheduled_runs(), scheduled)

        self.terrace("apps", "start", "queue")
        self.assertEqual(self.running(), ["agent", "front", "front", "web", "worker"])
        first, *rest = self.journal()[len(before) :]
        self.assertEqual((first, sorted(rest)), ("migration 2", ["web 2 id2 key$2", "worker 2"]))

    def a_start_with_bad_secrets_is_rolled_back(self) -> None:
        self.terrace("apps", "stop", "queue")
        self.import_pair("queue", 13)
        self.terrace("apps", "start", "queue", expect=1)
        starts = [line for line in self.journal() if line.startswith("web")]
        self.assertEqual(starts[-2:], ["web 2 id13 key$13", "web 2 id2 key$2"])

    def in_shop(self, app: str, script: str) -> str:
        ((worker, ids),) = self.containers(f"{app}_web").items()
        psql = f'sql() {{ {writers_app.POSTGRES}/bin/psql -qAt "$(cat /run/secrets/database_url)" -c "$1"; }}'
        return self.swarm.docker(worker, "exec", ids[0], "sh", "-c", f"{psql}; {script}")

    def deploy_shop(self, app: str) -> None:
        web = service(IDLE) | {"volumes": ["data:/data"], "environment": PAIR, "secrets": ["database_url"]}
        self.import_pair(app, 1)
        self.deploy(app, {"web": web}, volumes={"data": {}}, secrets={"database_url": {"external": True}})

    def a_copy_is_deleted_and_comes_back_from_its_last_backup(self) -> None:
        for app in "shop", "staging":
            self.deploy_shop(app)
            self.in_shop(app, f"""echo {app} >/data/a; sql "CREATE TABLE notes AS SELECT '{app}' AS name" """)
        remove = "apps", "remove", "-delete-data", "-auto-approve"
        self.assertIn("the volume staging_data", self.terrace(*remove, "staging", expect=1))
        password = self.in_shop("staging", "cat /run/secrets/database_url").split(":")[2].partition("@")[0]
        (self.folder / "password.env").write_text(f"borrowed={password}")
        self.terrace("apps", "secret", "import", "shop", str(self.folder / "password.env"))
        self.assertIn("the database staging: shop uses it", self.terrace(*remove, "staging", expect=1))
        self.terrace("apps", "secret", "remove", "shop", "borrowed")
        result = self.as_json(*remove, "-allow-data-loss", "staging")
        deleted = {"volumes": ["staging_data"], "database": True, "secrets": ["key", "key_id"]}
        self.assertEqual(result["deleted"], deleted, json.dumps(result))
        self.assertEqual(self.as_json("apps", "secret", "list", "staging"), [])
        self.assertEqual(sorted(self.volumes()), ["queue_data", "shop_data"])
        names = "SELECT datname AS name FROM pg_database UNION ALL SELECT rolname FROM pg_roles"
        self.assertEqual(self.in_shop("shop", f"""sql "SELECT name FROM ({names}) AS a WHERE name ~ 'staging'" """), "")
        both = "cat /data/a; sql 'SELECT name FROM notes'; echo $KEY"
        self.assertEqual(self.in_shop("shop", both), "shop\nshop\nkey$1\n")

        self.assertIn("terrace apps restore staging", self.terrace("apps", "rollback", "staging", expect=1))
        self.terrace("apps", "restore", "-auto-approve", "staging")
        self.assertEqual(self.in_shop("staging", both), "staging\nstaging\nkey$1\n")


if __name__ == "__main__":
    lab.main()
