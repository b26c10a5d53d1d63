"""What `terrace apps deploy` says about a project's files, the first time and later, and about its request."""

import json
import subprocess
import unittest
from typing import Any

import cluster
import reports
import world

WEB = {"image": "web:1", "ports": ["80:80"], "volumes": ["data:/data"], "environment": {"MODE": "first"}}


class DeployOutput(cluster.AppliedCase, reports.Reports):
    stacks = ("s3",)

    def setUp(self) -> None:
        super().setUp()
        self.s3 = world.session(self.moto.endpoint)("s3")
        (self.cluster.directory / "shop").mkdir()
        self.write(web=WEB)

    def write(self, **services: Any) -> None:
        compose = {"services": services, "volumes": {"data": {}}}
        (self.cluster.directory / "shop/compose.yaml").write_text(json.dumps(compose))
        checked = json.loads(self.terrace("apps", "check", "-json", "shop"))
        self.remarks, self.harmless = set(checked["warnings"]), set(checked["harmless"])

    def printed(self, *words: str) -> set[str]:
        self.said = self.terrace("apps", *words, "shop")
        return {each for each in self.remarks if each in " ".join(self.said.split())}

    def test_a_remark_is_printed_once(self) -> None:
        first = self.remarks
        self.assertTrue(first > self.harmless > set())
        self.assertEqual(self.printed("deploy", "-detach"), first)
        self.assertEqual(self.printed("deploy", "-detach"), set())
        self.assertIn("1 warning and 1 note", self.said)
        self.write(web=WEB, admin={"image": "admin:1", "ports": ["127.0.0.1:9090:80"]})
        self.assertTrue(self.remarks > first)
        self.assertEqual(self.printed("deploy", "-dry-run"), self.remarks)
        self.assertEqual(self.printed("deploy", "-detach"), self.remarks - first)
        for words in ("deploy", "-detach", "-json"), ("check",):
            self.assertEqual(self.printed(*words), self.remarks)

        wanted = json.load(self.s3.get_object(Bucket=reports.BUCKET, Key="etcd/apps/wanted/shop.json")["Body"])
        shop = {"name": "shop", "version": wanted["version"], "state": "failed", "ended": True}
        self.put("apps/status", {"time": reports.ago(0), "applications": [shop | {"failed": {"version": "v2"}}]})
        self.assertEqual(self.printed("deploy", "-detach"), self.remarks)

    def test_a_remark_that_has_moved_to_another_line_is_not_new(self) -> None:
        (self.cluster.directory / "shop/conf").write_text("shipped")
        text = "services:\n  web:\n    image: web:1\n    volumes: [./conf:/conf]\n"
        for comment in "", "# more\n":
            (self.cluster.directory / "shop/compose.yaml").write_text(comment + text)
            self.assertEqual("(compose.yaml:" in self.terrace("apps", "deploy", "-detach", "shop"), not comment)

    def test_only_a_deploy_starts_what_a_failed_restore_has_left_stopped(self) -> None:
        def run(words: str) -> subprocess.CompletedProcess[str]:
            command = [self.terrace.program, "apps", *words.split(), "-detach"]
            folder, variables = self.terrace.directory, self.terrace.environment
            return subprocess.run(command, cwd=folder, env=variables, input=words, text=True, capture_output=True)

        def wanted() -> Any:
            return json.load(self.s3.get_object(Bucket=reports.BUCKET, Key="etcd/apps/wanted/shop.json")["Body"])

        compose = {"services": {"web": {"image": "web:1", "secrets": ["key"]}}, "secrets": {"key": {"external": True}}}
        (self.cluster.directory / "shop/compose.yaml").write_text(json.dumps(compose))
        self.assertEqual([run(each).returncode for each in ("secret set shop key", "deploy shop")], [0, 0])
        before, undo = wanted(), "terrace apps restore shop 1"
        web = {"name": "web", "state": "running", "warnings": {"stopped": "It is."}, "commands": {"stopped": undo}}
        shop = {"name": "shop", "version": before["version"], "state": "running", "ended": True, "services": [web]}
        report = {"applications": [shop], "data": {"backups": True, "volumes": [], "jobs": []}}
        self.put("apps/status", report | {"time": reports.ago(0)})
        self.assertIn("shop is stopped", self.terrace("apps", "status", "shop"))
        rollback = f"rollback shop {before['version']}"
        for words in "scale shop web=2", "restart shop", rollback, "secret set shop key", "backup shop":
            done = run(words)
            self.assertEqual((done.returncode, undo in " ".join(done.stderr.split())), (1, True), done.stderr)
            self.assertEqual(wanted(), before)
        self.terrace("apps", "deploy", "-detach", "shop")
        self.assertNotEqual(wanted(), before)

    def test_remarks_are_wrapped(self) -> None:
        self.write(web=WEB, admin={"image": "admin:1", "ports": ["127.0.0.1:9090:80"]})
        self.assertGreater(min(len(max(each, key=len)) for each in (self.harmless, self.remarks - self.harmless)), 78)
        self.assertEqual(self.printed("deploy", "-detach"), self.remarks)
        lines = self.said.partition("Deploying")[0].splitlines()
        self.assertEqual([line for line in lines if len(line) > 78], [])

    def test_changes_are_named_without_their_values(self) -> None:
        def changes() -> list[str]:
            self.printed("deploy", "-detach")
            return [line.strip() for line in self.said.splitlines() if line.startswith("  service ")]

        self.write(web=WEB, old={"image": "old:1"})
        self.assertEqual(changes(), [])
        self.assertEqual(changes(), [])
        self.write(web=WEB | {"image": "web:2", "environment": {"MODE": "hidden"}}, new={"image": "new:1"})
        expected = ["service new: added", "service old: removed", "service web: environment.MODE, image"]
        self.assertEqual(changes(), expected)
        self.assertNotIn("hidden", self.said)

    def test_a_deploy_that_has_begun_outlasts_a_cancelled_scale(self) -> None:
        """The report lags: the swarm leader has begun the deploy, and has withdrawn the scale that joined it."""

        def withdraw(_: int, request: world.Request) -> None:
            if request.method == "PUT" and "/apps/wanted/" in request.path:
                wanted = json.load(self.s3.get_object(Bucket=reports.BUCKET, Key="etcd/apps/wanted/shop.json")["Body"])
                wanted["joined"] = {"request": "scale", "earlier": [wanted["request"]]}
                wanted["withdrawn"] = {"request": "scale", "back_to": wanted["request"], "who": "bob"}
                self.put("apps/wanted/shop", wanted)

        self.proxy.after = withdraw
        self.terrace("apps", "deploy", "-timeout=1ms", "shop", expect=2)


if __name__ == "__main__":
    unittest.main()
