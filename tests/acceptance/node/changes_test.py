"""Changes that wait, and what a new swarm must not start. The node has a real agent and a mock Docker Engine."""

import base64
import json
import os
import time
import unittest
import unittest.mock
from typing import Any

import cancel_test
import releases
import reports
from polling import until

WITH_TOKEN = "services: {web: {image: 'web:%d', secrets: [token]}}\nsecrets: {token: {file: ./token.txt}}"


class Changes(cancel_test.RequestsCase):
    has_worker_group = True

    def setUp(self) -> None:
        self.until_published()

    def spec(self, service: str) -> dict[str, Any]:
        specs = [each["Spec"] for each in list(self.engine.services.values())]
        return next((each for each in specs if each["Name"] == service), {})

    def replicas(self, service: str) -> int | None:
        return self.spec(service).get("Mode", {}).get("Replicated", {}).get("Replicas")

    def container(self, service: str) -> dict[str, Any]:
        return dict(self.spec(service)["TaskTemplate"]["ContainerSpec"])

    def settle(self, name: str) -> None:
        def has_ended() -> bool:
            wanted = json.loads(self.account.object(f"etcd/apps/wanted/{name}.json"))
            state = self.state(name)
            return not wanted["changes"].get("waiting") and state["request"] == wanted["request"] and state["ended"]

        until("all changes have ended", has_ended, 60)

    def outcomes(self, name: str) -> list[tuple[str, str]]:
        entries = json.loads(self.account.object("etcd/apps/history.json"))["entries"]
        return [(each["action"], each["outcome"]) for each in entries if each["app"] == name]

    def test_a_cancelled_deploy_has_no_claim_on_the_name(self) -> None:
        own = self.app("company/named", "services: {web: {image: 'web:1'}}")
        other = self.app("trial/named", "services: {web: {image: 'other:1'}}")
        self.apps("deploy", own)
        with self.without_leader():
            self.apps("cancel", "-detach", "named", self.send("deploy", "-name=named", other))
        self.settle("named")
        self.assertIn("can't tell", self.fails(1, "deploy", other))
        self.apps("deploy", "-dry-run", self.app("company/named", "services: {web: {image: 'web:2'}}"))

    def test_a_secret_outlasts_the_cancels_around_it_and_takes_no_deploy_along(self) -> None:
        self.apps("deploy", self.app("vault", WITH_TOKEN % 1, token__txt="leaked"))
        with self.without_leader():
            deploy = self.send("deploy", self.app("vault", WITH_TOKEN % 2))
            self.apps("secret", "set", "-detach", "vault", "token", input="fresh")
            for each in deploy, self.send("scale", "vault", "web=3"):
                self.apps("cancel", "-detach", "vault", each)
        self.settle("vault")
        (secret,) = self.container("vault_web")["Secrets"]
        specs = {each["Spec"]["Name"]: each["Spec"] for each in list(self.engine.objects["secrets"].values())}
        self.assertEqual(base64.b64decode(specs[secret["SecretName"]]["Data"]), b"fresh")
        self.assertEqual((self.container("vault_web")["Image"], self.replicas("vault_web")), ("web:1", 1))
        outcomes = [("deploy", "cancelled"), ("secret", "succeeded"), ("scale", "cancelled")]
        self.assertEqual(self.outcomes("vault")[1:], outcomes)

    def test_replicas_share_their_volume_unless_they_may_be_databases(self) -> None:
        def project(db: dict[str, Any]) -> str:
            services = {"web": {"image": "team/web:1", "volumes": ["files:/files"]}}
            services["db"] = {"image": "postgres:17", "volumes": ["rows:/rows"]} | db
            return self.app("site", json.dumps({"services": services, "volumes": {"files": {}, "rows": {}}}))

        self.name_worker()
        self.assertIn("terrace.colocate", self.fails(1, "check", project({"deploy": {"replicas": 2}})))
        self.assertIn("terrace.colocate", self.fails(1, "deploy", project({"deploy": {"replicas": 2}})))
        self.apps("deploy", project({}))
        self.assertNotIn("separate copy", self.apps("scale", "site", "web=2"))
        self.assertEqual((self.replicas("site_web"), self.spec("site_web")["Labels"]["terrace.colocate"]), (2, "true"))
        self.assertIn("terrace.colocate", self.fails(1, "scale", "site", "db=2"))
        terrace = self.cluster.terrace
        with unittest.mock.patch.object(terrace, "program", str(releases.terrace(releases.LAST) / "terrace")):
            self.assertIn("terrace.colocate", self.fails(1, "scale", "site", "db=2"))
        self.assertEqual(self.replicas("site_db"), 1)
        self.apps("deploy", project({"deploy": {"labels": {"terrace.colocate": "true"}}}))
        self.apps("scale", "site", "db=2")
        self.apps("remove", "-auto-approve", "site")

    def test_the_last_release_sends_and_cancels_changes(self) -> None:
        terrace = self.cluster.terrace
        program = terrace.program
        self.addCleanup(setattr, terrace, "program", program)
        self.apps("deploy", self.app("mixed", "services: {web: {image: 'web:1'}}"))
        terrace.program = str(releases.terrace(releases.LAST) / "terrace")
        self.apps("scale", "mixed", "web=2")
        with self.without_leader():
            deploy = self.send("deploy", self.app("mixed", "services: {web: {image: 'web:2'}}"))
            self.apps("cancel", "-detach", "mixed", deploy)
        until("it is cancelled", lambda: ("deploy", "cancelled") in self.outcomes("mixed"), 60)
        self.assertIn("cancelled_by", self.as_json("cancel", "mixed", deploy))
        self.assertEqual(self.container("mixed_web")["Image"], "web:1")
        with self.without_leader():
            self.send("deploy", self.app("mixed", "services: {web: {image: 'web:3'}}"))
            terrace.program = program
            self.apps("cancel", "-detach", "mixed", self.send("scale", "mixed", "web=5"))
        self.settle("mixed")
        self.assertEqual((self.container("mixed_web")["Image"], self.replicas("mixed_web")), ("web:3", 2))

    def test_a_new_swarm_repeats_no_seed_and_starts_no_half_restored_data(self) -> None:
        folder = self.app("half", "services: {web: {image: 'web:1'}}")
        self.apps("deploy", folder)
        self.apps("deploy", self.app("seeded", "services: {seed: {image: 'seed:1', restart: 'no'}}"))
        self.spec("seeded_seed")["Labels"]["terrace.done"] = "1"
        self.apps("scale", "half", "web=2")
        until("it is stored", lambda: '"done"' in self.account.object("etcd/apps/records.json"), 60)

        self.node.end()
        self.send("deploy", folder)
        self.send("scale", "half", "web=3")
        run = self.as_json("run", "-detach", "half", "web")["id"]
        failed = int(time.time()) + 1
        # As 0.4.0 has stored it.
        source = {"id": "20261201-030000-aaaa", "app": "half", "key": "key", "time": reports.ago(90), "parts": []}
        request = {"kind": "restore", "app": "half", "time": reports.ago(60), "source": source}
        job = {"id": "0000aaaa", "request": request, "steps": []}
        job |= {"state": "failed", "error": "It broke.", "stopped": ["web"], "replaced": True}
        job["since"] = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(failed))
        book = json.dumps({"jobs": [job], "applications": {}})
        self.account.s3.put_object(Bucket=self.account.bucket, Key="etcd/apps/data.json", Body=book[:-1])
        with self.engine.lock:
            self.engine.drop(list(self.engine.services.values()))
        self.node.start(path=f"{self.engine.path}:{os.environ['PATH']}")
        until("the book is damaged", lambda: "data.json is damaged" in self.account.object("etcd/apps/status.json"), 90)
        self.assertEqual((self.state("half")["ended"], self.state("seeded")["ended"]), (True, True), "nothing begins")
        self.account.s3.put_object(Bucket=self.account.bucket, Key="etcd/apps/data.json", Body=book)

        until("both have their services", lambda: self.spec("half_web") and self.spec("seeded_seed"), 120)
        self.settle("half")
        self.assertEqual((self.replicas("half_web"), self.replicas("seeded_seed")), (0, 0))
        self.assertEqual(self.outcomes("half")[2:4], [("deploy", "failed"), ("scale", "failed")])

        def refusal() -> list[str]:
            return [each["why"] for each in self.state("half")["runs"] if each["id"] == run and "why" in each]

        self.assertIn("half replaced", until("the run has ended", refusal, 60)[0])
        self.assertIn("A restore has failed", self.apps("run", "half", "web"))
        self.assertEqual(self.state("half")["stopped"]["cause"], "half restored")
        self.assertIn("after a failed restore", self.fails(1, "restart", "half"))
        self.assertIn("A restore has failed", self.apps("deploy", folder))
        self.assertEqual((self.replicas("half_web"), self.state("half").get("stopped")), (2, None))
        self.assertEqual(self.state("seeded")["done"], 1)
        self.apps("restart", "seeded", "seed")
        self.assertEqual(self.replicas("seeded_seed"), 1)


if __name__ == "__main__":
    unittest.main()
