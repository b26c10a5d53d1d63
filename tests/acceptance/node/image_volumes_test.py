"""What a deploy does with an image's own VOLUME, and with a tag that has moved. The node has a real agent and a mock
Docker Engine."""

import json
import unittest
from typing import Any

import apps_test

DISPOSABLE = "terrace.disposable.paths"


class Images(apps_test.AppsCase):
    has_worker_group = True

    def setUp(self) -> None:
        self.name_worker()

    def deploy(self, name: str, *options: str, code: int = 0, **services: dict[str, Any]) -> str:
        said = self.apps("deploy", *options, self.app(name, json.dumps({"services": services})), code=code)
        return " ".join(said.split())

    def service(self, app: str, name: str = "db") -> dict[str, Any]:
        return self.engine.stacks[app]["services"][name]

    def mounts(self, app: str, name: str = "db") -> list[str]:
        return [each["target"] for each in self.service(app, name).get("volumes", [])]

    def test_a_volume_is_mounted_and_no_rollback_drops_it(self) -> None:
        self.engine.volumes["store:2"] = {"/data": False, "/tmp": True}
        self.engine.volumes["broken:3"] = {"/data": False, "/more": False}
        self.deploy("shop", db={"image": "store:1"})
        many = {"image": "store:2", "deploy": {"replicas": 2}}
        self.deploy("shop", db={"image": "store:2"}, many=many)
        self.assertEqual((self.mounts("shop"), self.mounts("shop", "many")), (["/data"], []))
        self.assertIn("No changes", self.deploy("shop", "-dry-run", db={"image": "store:2"}, many=many))
        self.apps("scale", "shop", "many=1")
        self.assertEqual(self.mounts("shop", "many"), ["/data"])
        self.apps("rollback", "shop")
        self.assertEqual((self.service("shop")["image"], self.mounts("shop")), ("store:1", ["/data"]))
        self.deploy("shop", code=1, db={"image": "broken:3"})
        self.assertEqual((self.service("shop")["image"], self.mounts("shop")), ("store:1", ["/data", "/more"]))

    def test_a_service_without_replicas_has_its_volume_for_a_scale(self) -> None:
        self.engine.volumes["queue:1"] = {"/data": False}
        self.deploy("later", db={"image": "queue:1", "deploy": {"replicas": 0}})
        self.apps("scale", "later", "db=1")
        self.assertEqual(self.mounts("later"), ["/data"])

    def test_only_a_service_that_may_fill_its_volume_gets_time_for_a_first_start(self) -> None:
        self.engine.volumes.update({"acme/site:2": {"/data": False}, "postgres:2": {"/data": False}})
        check = {"healthcheck": {"test": ["CMD", "true"]}}
        self.deploy("site", web=check | {"image": "acme/site:1"}, db=check | {"image": "postgres:1"})
        site = check | {"image": "acme/site:2"}
        self.deploy("site", web=site, db=check | {"image": "postgres:2"}, new=site)
        periods = {name: self.service("site", name)["healthcheck"].get("start_period") for name in ("web", "db", "new")}
        self.assertEqual(periods["db"], periods["new"])
        self.assertNotEqual(periods["web"], periods["new"])
        self.assertEqual(self.mounts("site", "web"), ["/data"])

    def test_a_deploy_stops_for_the_files_of_an_image_and_of_a_task(self) -> None:
        self.engine.volumes.update({"code:1": {"/app": True}, "notes:1": {"/data": False}})
        said = self.deploy("blog", code=1, db={"image": "code:1"})
        self.assertIn("volumes: [/app]", said)
        self.assertIn(f'{DISPOSABLE}: "/app"', said)
        self.assertNotIn("blog", self.engine.stacks)
        self.deploy("blog", db={"image": "code:1", "deploy": {"labels": {DISPOSABLE: "/app"}}})
        self.assertEqual(self.mounts("blog"), [])

        self.deploy("blog", db={"image": "notes:1", "deploy": {"replicas": 2}})
        self.engine.write("blog_db", "/data")
        self.apps("scale", "blog", "db=1")
        tasks = json.dumps(self.engine.tasks_of("blog_db"))
        said = self.deploy("blog", code=1, db={"image": "notes:1", "deploy": {"replicas": 2}})
        self.assertEqual((self.mounts("blog"), json.dumps(self.engine.tasks_of("blog_db"))), ([], tasks))
        self.apps(*said.partition('Then run "terrace apps ')[2].partition('"')[0].split())
        self.assertEqual(self.mounts("blog"), ["/data"])

    def test_a_database_keeps_its_digest_and_each_new_one_is_listed(self) -> None:
        services = {"db": {"image": "postgres"}, "web": {"image": "acme/web"}}
        self.engine.volumes["postgres:latest"] = {"/data": False}
        self.engine.digests.update({"postgres": "17", "acme/web": "1"})
        self.deploy("wiki", **services)
        self.engine.digests.update({"postgres": "18", "acme/web": "2"})
        said = self.deploy("wiki", "-dry-run", "-json", **services)
        planned = json.JSONDecoder().raw_decode(said[said.index("{") :])[0]
        self.assertEqual(
            (planned["changes"], planned["new_digests"], planned["held_digests"]),
            (True, {"web": "acme/web:latest@2"}, {"db": "postgres:latest@18"}),
        )
        said = self.deploy("wiki", **services)
        self.assertIn("service web: acme/web:latest has the new digest 2", said)
        self.assertIn("db keeps its digest 17", said)
        self.assertEqual(self.service("wiki", "web")["image"], "acme/web:latest@2")
        self.apps("remove", "-auto-approve", "wiki")
        self.deploy("wiki", **services)
        self.assertEqual(self.service("wiki")["image"], "postgres:latest@17")
        self.assertIn("Invalid -pull", self.deploy("wiki", "-pull=now", code=1, **services))
        said = self.deploy("wiki", "-pull=always", **services)
        self.assertIn("service db: postgres:latest has the new digest 18", said)
        self.assertEqual(self.service("wiki")["image"], "postgres:latest@18")


if __name__ == "__main__":
    unittest.main()
