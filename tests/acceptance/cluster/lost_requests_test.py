"""The connection breaks for good, before or after each writing request of a command that sends a request to a leader.
Exit code 1 then means that the request is not stored, and 0 that it is. A wait that is cut off ends with 2."""

import json
import pathlib
import re
import subprocess
import unittest

import cluster
import documents
import reports
import world

READS = re.compile("GET|HEAD|Get|List|Describe")
# What makes the cluster act, unlike a version or a notification.
REQUESTS = re.compile(
    r"/etcd/(apps/(wanted|jobs|runs)/|(updates|backup|apps/disk-)[\w/-]*\.json)|(Put|Delete)Parameter"
)
WAITING = [
    "apps deploy shop",
    "apps rollback shop VERSION",
    "apps scale shop web=2",
    "apps restart shop",
    "apps stop shop",
    "apps maintenance shop on",
    "apps remove -auto-approve shop",
    "apps backup shop",
    "apps cancel shop 0123abcd",
    "apps volumes delete -auto-approve -allow-data-loss shop_old",
    "apps volumes recover -auto-approve -allow-data-loss i-0123456789abcdef0",
    "apps secret set shop key",
    "updates hold",
    "updates resume",
]
AT_ONCE = ["apps run -detach shop web", "apps secret remove shop key"]
OTHERS = {
    "apps restore": "it sends and waits as apps backup does",
    "apps volumes create": "the same",
    "apps volumes keep": "the same",
    "apps volumes move": "the same",
    "apps import": "the same",
    "apps start": "the same as apps stop",
    "apps secret import": "it has its own test",
    "apps copy": "the same",
    "apps secret rotate": "it sends as apps run does, and needs a database",
}


class LostRequests(cluster.AppliedCase, reports.Reports):
    stacks = ("etcd",)

    def setUp(self) -> None:
        super().setUp()
        self.s3, self.ssm = map(world.session(self.moto.endpoint), ("s3", "ssm"))
        self.wanted: dict = {}
        self.terrace.environment["AWS_MAX_ATTEMPTS"] = "1"
        folder = pathlib.Path(self.terrace.directory)
        (folder / "shop").mkdir()
        (folder / "shop/compose.yaml").write_text(
            "services: {web: {image: web, secrets: [key]}}\nsecrets: {key: {external: true}}"
        )

    def run_with_input(self, words: list[str]) -> int:
        place = {"cwd": self.terrace.directory, "env": self.terrace.environment}
        typed = "hidden" if "secret" in words else ""
        done = subprocess.run([self.terrace.program, *words], input=typed, capture_output=True, text=True, **place)
        self.said = done.stdout + done.stderr
        return done.returncode

    def prepare(self) -> str:
        """Stores an application, and a report in which it runs. Returns its version."""
        self.proxy.before = self.proxy.after = None
        self.ssm.put_parameter(Name="/harbor/apps/secrets/shop/key", Value="first", Type="SecureString", Overwrite=True)
        if not self.wanted:
            self.terrace("apps", "deploy", "-detach", "shop")
            self.wanted = json.load(self.s3.get_object(Bucket=reports.BUCKET, Key="etcd/apps/wanted/shop.json")["Body"])
        wanted = self.wanted
        self.put("apps/wanted/shop", wanted)
        web = {"name": "web", "tasks": 1, "running": 1, "state": "running", "hosts": ["shop.example.com"]}
        shop = {"name": "shop", "state": "running", "ended": True, "runs": [], "services": [web]}
        shop |= {"version": wanted["version"], "request": wanted["request"]}
        old = {"name": "shop_old", "app": "shop", "instance": "i-1", "id": "a", "supported": True}
        report = {"time": reports.ago(0), "applications": [shop], "data": {"backups": True, "volumes": [old]}}
        report["requests"] = [{"app": "shop", "id": "0123abcd", "type": "run", "kind": "run"}]
        self.put("apps/status", report | {"features": ["cancel", "stop"]})
        disk = {"volume": "vol-1", "instance": "i-0123456789abcdef0", "role": "worker", "state": "lost"}
        self.put("apps/disks", {"version": 1, "disks": [disk]})
        self.put("apps/disk-requests", {"version": 1, "requests": []})
        self.put("status", {"time": reports.ago(0), "cluster_id": "1", "leader": "1", "members": [], "updates": {}})
        return str(wanted["version"])

    def cut(self, line: str, step: int) -> tuple[int, bool, bool]:
        """Step 2n is before the write n, and 2n + 1 after it, before its response. Returns the exit code, whether a
        request is stored, and whether there was such a step."""
        words = line.replace("VERSION", self.prepare()).split() + ["-timeout=1ms"] * (line in WAITING)
        seen = {"steps": 0, "stored": False, "reached": False}

        def pass_step(request: world.Request, is_done: bool) -> None:
            if not seen["reached"] and not READS.match(request.operation):
                seen["stored"] |= is_done and bool(REQUESTS.search(request.path + request.operation))
                seen["reached"] = seen["steps"] == step
                seen["steps"] += 1
            if seen["reached"]:
                raise ConnectionError

        self.proxy.before = lambda _, request: pass_step(request, False)
        self.proxy.after = lambda _, request: pass_step(request, True)
        return self.run_with_input(words), bool(seen["stored"]), bool(seen["reached"])

    def test_each_step_of_each_command(self) -> None:
        for line in WAITING + AT_ONCE:
            for step in range(99):
                code, is_stored, is_cut = self.cut(line, step)
                with self.subTest(line=line, step=step):
                    self.assertTrue(is_stored or is_cut, self.said)
                    self.assertIn(code, (1, 2) if not is_stored else (2,) if line in WAITING else (0, 2), self.said)
                if not is_cut:
                    break

    def test_an_import_that_is_cut_off_leaves_all_secrets_in_effect_or_none(self) -> None:
        names = {key: f"/harbor/apps/secrets/shop/{key}" for key in ("id", "key")}
        pathlib.Path(self.terrace.directory, "pair.env").write_text("id=second\nkey=second\n")
        for step in range(99):
            self.ssm.put_parameter(Name=names["id"], Value="first", Type="SecureString", Overwrite=True)
            code, _, is_cut = self.cut("apps secret import -detach shop pair.env", step)
            wanted = json.load(self.s3.get_object(Bucket=reports.BUCKET, Key="etcd/apps/wanted/shop.json")["Body"])
            earlier = wanted.get("staged", {}).get("earlier", {})
            used = [f"{name}:{earlier[key].split()[0]}" if key in earlier else name for key, name in names.items()]
            values = {self.ssm.get_parameter(Name=each, WithDecryption=True)["Parameter"]["Value"] for each in used}
            self.assertIn(values, {0: [{"second"}], 1: [{"first"}], 2: [{"first"}, {"second"}]}[code], self.said)
            if not is_cut:
                break
        self.assertEqual((code, step > 6), (0, True))

    def test_a_deploy_that_nobody_was_notified_of_is_shown(self) -> None:
        self.prepare()
        self.assertNotIn("waits", self.terrace("apps"))
        self.terrace("apps", "restart", "-detach", "shop")
        for words in ["apps"], ["apps", "status", "shop"]:
            self.assertIn("An operation for shop waits", self.terrace(*words))

    def test_the_table_has_each_command_that_can_wait(self) -> None:
        pages = documents.help_texts().items()
        waiting = {name for name, text in pages if re.search(r"^  -detach\s", text, re.M)}
        listed = {name for name in waiting if any(line.startswith(name + " ") for line in WAITING + AT_ONCE)}
        self.assertEqual(waiting - listed, set(OTHERS))


if __name__ == "__main__":
    unittest.main()
