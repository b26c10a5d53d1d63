"""A database's first start gets its time, and no rollback puts its old image on converted files."""

import re
from typing import Any

import lab
from data_labs import PLAIN, DataCase, with_deploy

# Like a real database, it loads its dump only into an empty volume, and converts the files of an older version.
DATABASE = """if mkdir /data/begun; then sleep $$LOAD; echo orders >/data/tables; fi
[ "$$(cat /data/format || echo 0)" -le $$FORMAT ] || { echo unknown format; exit 1; }
echo $$FORMAT >/data/format; mkdir /ready; sleep 9999"""


def database(image: str, form: int, load: int = 0, check: str = "test -e /ready") -> dict[str, Any]:
    return PLAIN | {
        "image": image,
        "command": ["sh", "-c", DATABASE],
        "environment": {"FORMAT": str(form), "LOAD": str(load)},
        "healthcheck": {"test": check, "interval": "1s", "retries": 2},
        "volumes": ["data:/data"],
    }


def web(script: str) -> dict[str, Any]:
    return PLAIN | {"image": "box:1", "command": ["sh", "-c", script], "depends_on": ["db"]}


class DatabaseStarts(DataCase):
    def deploy_app(self, name: str, expect: int = 0, **services: Any) -> str:
        compose = {"services": services, "volumes": {"data": {}}}
        said = self.terrace("apps", "deploy", "-timeout=4m", self.write_app(name, compose), expect=expect)
        print(said, flush=True)
        return " ".join(said.split())

    def test_a_rollback_keeps_an_upgraded_database(self) -> None:
        self.begin_with_image("-workers=1")
        for image in "box:2", "team/box:3":
            self.swarm.docker("worker-1", "tag", "box:1", image)
        self.deploy_app("shop", db=database("box:1", 1, load=15), web=web("sleep 9999"))
        self.assertEqual(self.read("shop_db", "/data/tables"), "orders\n", "its check allows only two seconds")
        task = self.containers("shop_db")
        self.deploy_app("shop", db=database("box:1", 1, load=15), web=web("sleep 9998"))
        self.assertEqual(self.containers("shop_db"), task)

        said = self.deploy_app("shop", 1, db=database("box:2", 2), web=web("exit 1"))
        mix, task = self.app("shop"), self.containers("shop_db")
        self.assertIn("kept the new definition of db", said)
        self.assertIn(f"This mix is version {mix['version']}", said)
        self.assertEqual((mix["state"], mix["running"]), ("rolled back", 2))
        self.assertEqual([each["image"] for each in mix["services"]], ["box:2", "box:1"])
        said = self.deploy_app("shop", 1, db=database("box:2", 2), web=web("exit 2"))
        self.assertIn(f"back at version {mix['version']}", said)
        self.assertEqual(self.containers("shop_db"), task)

        said = self.deploy_app("shop", 1, db=database("team/box:3", 3), web=web("exit 1"))
        self.assertIn("db does not start on its old image", said)
        self.deploy_app("shop", db=database("team/box:3", 3), web=web("sleep 9999"))

    def test_a_first_start_that_was_cut_off_fails_each_deploy(self) -> None:
        self.begin_with_image("-workers=1", "-backups")  # for the image that deletes a volume
        # Its check passes once while it loads, as on PostgreSQL's temporary server.
        db = database("box:1", 1, load=60, check="test -e /ready || mkdir /once")
        db = with_deploy(db, update_config={"monitor": "15s"})
        for name in "shop", "blog":
            self.assertIn(f"{name}_data may be half filled", self.deploy_app(name, 1, db=db))
        said = self.deploy_app("shop", 1, db=db)
        remove, delete, keep = re.findall(r'"terrace (apps (?:remove|volumes) [^"]+)"', said)[-3:]
        for command in remove, delete:
            *words, last = command.split()
            self.terrace(*words, "-auto-approve", last)
        self.deploy_app("shop", db=database("box:1", 1))
        self.assertEqual(self.read("shop_db", "/data/tables"), "orders\n")
        self.assertIn("blog runs version", self.terrace(*keep.replace("shop", "blog").split()))
        self.terrace("status", "-check")


if __name__ == "__main__":
    lab.main()
