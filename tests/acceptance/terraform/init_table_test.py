"""Module sources, CLI configurations, backend blocks and CA settings, held against a recording of Terraform 1.15:
which commands succeed, what they install and store, and what they ask of registries and of servers with archives.

usage: init_table_test.py            compare
       init_table_test.py record     write the recording anew with the terraform on PATH"""

import contextlib
import json
import os
import pathlib
import platform
import subprocess
import sys
import tempfile
import unittest
from typing import Any

import world
from init_mock import Mock
from init_table import ROWS, Row, s3

GOLDEN = world.ROOT / "tests/golden/init_table.json"
REPOSITORY = """git init -qb main . && mkdir network other
    commit() { for folder in . network other; do echo "# $1 $folder" >$folder/main.tf; done; git add -A
        git -c user.name=a -c user.email=a@example.com commit -qm "$1"; }
    commit v1 && git tag v1 && git tag both
    for branch in network feature/x both; do git checkout -qb $branch main && commit "branch $branch"; done
    git checkout -q main && commit main"""


class Bench:
    def __init__(self, program: str, cleanups: contextlib.ExitStack) -> None:
        self.program = program
        self.folder = pathlib.Path(cleanups.enter_context(tempfile.TemporaryDirectory(prefix="terrace-init-")))
        for name in "repo", "other":
            (self.folder / name).mkdir()
        subprocess.run(["sh", "-ec", REPOSITORY], cwd=self.folder / "repo", check=True)
        (server, ca), (other, other_ca) = (world.tls_server(Mock, self.folder / each) for each in ("", "other"))
        for each in server, other:
            cleanups.callback(each.server_close)
            cleanups.callback(each.shutdown)
        self.words = {
            "<HOST>": f"127.0.0.1:{server.server_port}",
            "<REPO>": str(self.folder / "repo"),
            "<CA>": str(ca),
            "<OTHER_CA>": str(other_ca),
            "<PEM>": ca.read_text(),
            "<PLATFORM>": "linux_amd64" if platform.machine() == "x86_64" else "linux_arm64",
        }

    def filled(self, text: str) -> str:
        for word, value in self.words.items():
            text = text.replace(word, value)
        return text

    def play(self, row: Row, stored: dict[str, bytes] | None = None) -> dict[str, Any]:
        home = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        self.words["<HOME>"] = str(home)
        for name, text in (row.files | {"project/main.tf": row.configuration}).items():
            path = home / self.filled(name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(self.filled(text))
            path.chmod(0o700)
        variables = {"PATH": os.environ["PATH"], "HOME": "<HOME>", "SSL_CERT_FILE": "<CA>", "CHECKPOINT_DISABLE": "1"}
        variables |= {"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b", "AWS_REGION": world.REGION}
        environment = {name: self.filled(value) for name, value in (variables | row.variables).items() if value}
        Mock.requests, Mock.stored, self.said = [], dict(stored or {}), ""
        succeeded = []
        for command in row.commands:
            words = [self.program, *command.split()]
            done = subprocess.run(words, cwd=home / "project", env=environment, capture_output=True, input=b"")
            succeeded.append(done.returncode == 0)
            self.said += (done.stdout + done.stderr).decode()
        found = {"succeeded": succeeded, "requests": Mock.requests, "stored": sorted(Mock.stored)}
        return {name: value for name, value in (found | installed(home)).items() if value}


def installed(home: pathlib.Path) -> dict[str, Any]:
    manifest, lock = home / "project/.terraform/modules/modules.json", home / "project/.terraform.lock.hcl"
    modules = json.loads(manifest.read_text())["Modules"] if manifest.exists() else []
    return {
        "module": [(home / "project" / each["Dir"] / "main.tf").read_text().strip() for each in modules if each["Key"]],
        "locked": lock.exists() and "acme/widget" in lock.read_text(),
        "cached": any(home.glob("cache/*/acme/widget")),
    }


class InitTable(unittest.TestCase):
    def setUp(self) -> None:
        self.bench = Bench(os.environ["TERRACE"], self.enterContext(contextlib.ExitStack()))

    def test_each_row_ends_as_with_terraform(self) -> None:
        recorded = json.loads(GOLDEN.read_text())
        self.assertEqual(list(recorded), list(ROWS))
        for name, row in ROWS.items():
            with self.subTest(name):
                self.assertEqual(self.bench.play(row), recorded[name], self.bench.said)

    def test_a_state_stays_at_the_key_of_an_older_release(self) -> None:
        self.bench.play(Row(s3('key = "./a"'), commands=("init", "workspace new live", "apply -auto-approve")))
        untidy = {"/bucket/env:/live/./a": Mock.stored["/bucket/env:/live/a"]}
        row = Row(s3('key = "./a"'), commands=("init", "workspace select live", "plan -detailed-exitcode"))
        self.assertEqual(self.bench.play(row, untidy), {"succeeded": [True] * 3, "stored": list(untidy)})
        self.assertIn("env:/live/a", self.bench.said)
        Mock.denied_prefixes.append("env:/")
        self.addCleanup(Mock.denied_prefixes.clear)
        row = Row(s3('key = "./a"'), variables={"TF_WORKSPACE": "live"}, commands=("init", "plan -detailed-exitcode"))
        self.assertEqual(self.bench.play(row, untidy)["succeeded"], [False, True], self.bench.said)  # init lists

    def test_a_store_without_delete_objects_keeps_no_lock_or_journal(self) -> None:
        row = Row(s3('key = "a", use_lockfile = true'), commands=("init", "apply -auto-approve"))
        self.assertEqual(self.bench.play(row), {"succeeded": [True, True], "stored": ["/bucket/a"]})


def record() -> None:
    with contextlib.ExitStack() as cleanups:
        bench = Bench("terraform", cleanups)
        lines = [f"{json.dumps(name)}: {json.dumps(bench.play(row))}" for name, row in ROWS.items()]
    GOLDEN.write_text("{\n" + ",\n".join(lines) + "\n}\n")


if __name__ == "__main__":
    record() if sys.argv[1:] == ["record"] else unittest.main()
