"""A build knows its commit, and the programs name their build and where to report."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import zlib

import cluster
import missing
import nodes
import world
from polling import until

sys.path.append(str(world.ROOT / "tools" / "agree"))
import actionlint  # noqa: E402

COPIED = (
    ".gitattributes",
    "cmake/archived_commit.txt",
    "cmake/build_info.cmake",
    "cmake/write_build_info.cmake",
    "src/base/build_info.h",
)
PROJECT = {
    "CMakeLists.txt": """cmake_minimum_required(VERSION 3.25)
        project(example VERSION 1.2.3 LANGUAGES CXX)
        include(cmake/build_info.cmake)
        add_executable(example src/main.cpp)
        target_link_libraries(example build_info)""",
    "src/main.cpp": """#include <cstdio>
        #include "base/build_info.h"
        using namespace terrace;
        int main() { std::printf("%s|%s|%s", kCommit, kBuild, kWhereToReport); }""",
}
# The kernel's random numbers fail, and no caller expects that.
WITHOUT_RANDOM = ["strace", "-qq", "-o", os.devnull, "-e", "trace=getrandom", "-e", "inject=getrandom:error=EIO"]


def run(*command: str | pathlib.Path) -> str:
    return subprocess.check_output(command, text=True).strip()


def git(folder: pathlib.Path, *words: str) -> str:
    return run("git", "-C", folder, "-c", "user.name=Ada", "-c", "user.email=ada@example.com", *words)


def commit(folder: pathlib.Path) -> str:
    git(folder, "init", "--quiet")
    git(folder, "add", ".")
    git(folder, "commit", "--quiet", "--allow-empty", "--no-gpg-sign", "--message=Change")
    return git(folder, "rev-parse", "HEAD")


class Commit(unittest.TestCase):
    """Builds a small project with terrace's own CMake files."""

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="version-")))
        self.source, self.binary = self.folder / "outer/the source", self.folder / "build"
        for name, text in ({name: (world.ROOT / name).read_text() for name in COPIED} | PROJECT).items():
            (self.source / name).parent.mkdir(parents=True, exist_ok=True)
            (self.source / name).write_text(text)

    def configure(self, *options: str) -> int:
        command = ["cmake", "-GNinja", "-S", self.source, "-B", self.binary, *options]
        return subprocess.run(command, capture_output=True).returncode

    def build(self) -> list[str]:
        """Returns the commit, the build and where to report. Sets `compiled`."""
        self.compiled = re.findall(r"Building CXX object \S+/(\S+)\.o", run("cmake", "--build", self.binary))
        return run(self.binary / "example").split("|")

    def test_it_follows_the_repository_and_recompiles_one_source(self) -> None:
        first = commit(self.source)
        self.assertEqual(self.configure(), 0)
        self.assertEqual(self.build(), [first, f"1.2.3, commit {first}", "where you got terrace"])
        (self.source / "untracked").touch()
        self.assertEqual((self.build()[0], self.compiled), (first, []))
        second = commit(self.source)
        self.assertEqual((self.build()[0], self.compiled), (second, ["build_info.cpp"]))
        (self.source / "untracked").write_text("now tracked, and edited")
        self.assertEqual(self.build()[0], f"{second}-dirty")

    def test_an_archive_has_its_own_even_in_another_repository(self) -> None:
        archived = commit(self.source)
        git(self.source, "archive", f"--output={self.folder}/source.tar", "HEAD")
        shutil.rmtree(self.source)
        shutil.unpack_archive(self.folder / "source.tar", self.source)
        self.assertEqual(self.configure(), 0)
        self.assertEqual(self.build()[0], archived)
        self.assertNotEqual(commit(self.source), archived)
        self.assertEqual(self.build()[0], archived)

    def test_a_copy_has_none_even_in_another_repository(self) -> None:
        self.assertEqual(self.configure(), 0)
        self.assertEqual(self.build()[:2], ["", "1.2.3, commit unknown"])
        commit(self.source.parent)
        self.assertEqual(self.build()[:2], ["", "1.2.3, commit unknown"])

    def test_the_address_is_a_setting(self) -> None:
        for address in "https://example.com/terrace?a=1&b=%20#c", "bugs@example.com":
            self.assertEqual(self.configure(f"-DTERRACE_ADDRESS={address}"), 0)
            self.assertEqual(self.build()[2], f"to {address}")
        for address in "example", 'https://example.com/"', "Ada <ada@example.com>":
            self.assertEqual(self.configure(f"-DTERRACE_ADDRESS={address}"), 1)


class Programs(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="version-")))
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.terrace = world.Terrace(self.folder, world.environment(self.moto.endpoint))
        self.version = json.loads(self.terrace("version", "-json"))
        self.build = f"{self.version['terrace_version']}, commit {self.version['terrace_commit'] or 'unknown'}"
        self.where = self.terrace("version").splitlines()[-1].removeprefix("Report bugs ")
        (self.folder / "main.tf").write_text('resource "terraform_data" "a" {}\n')

    def test_both_name_the_same_build(self) -> None:
        self.assertRegex(self.build, r"^\d+\.\d+\.\d+, commit ([0-9a-f]{40}(-dirty)?|unknown)$")
        self.assertEqual(
            self.terrace("version").splitlines()[:3],
            [
                f"Terraform v{self.version['terraform_version']} (terrace v{self.version['terrace_version']})",
                f"on {self.version['platform']}",
                f"terrace {self.build}",
            ],
        )
        self.assertEqual(run(nodes.TERRACED, "version"), f"terraced {self.build}")

    def test_a_plan_file_has_the_build(self) -> None:
        self.terrace("plan", "-out=saved")
        heading, _, rest = (self.folder / "saved").read_bytes().partition(b"\n")
        self.assertEqual(heading, b"terrace plan 1")
        self.assertEqual(json.loads(zlib.decompress(rest))["settings"]["terrace"], self.build)

    def test_a_clusters_plan_has_the_build(self) -> None:
        made = cluster.Cluster(self.moto.endpoint, stacks=("vpc",))
        self.addCleanup(made.close)
        made.terrace("plan", "all", "-out=saved.tfplan")
        self.assertIn(f"by terrace {self.build}.", made.terrace("show", "saved.tfplan"))

    def node(self) -> nodes.Node:
        node = nodes.Node(nodes.Account(self.moto), "worker", "i-0123456789abcdef0", "127.9.9.58", self.folder)
        self.addCleanup(node.close)
        return node

    def test_the_agent_logs_and_reports_its_build(self) -> None:
        node = self.node()
        node.start()
        page = until("the agent answers", lambda: node.page("/health")[1])
        self.assertEqual(json.loads(page)["build"], self.build)
        self.assertIn(self.build, node.said().splitlines()[0])

    def assert_reports_a_bug(self, command: list[str], environment: dict[str, str]) -> None:
        done = subprocess.run(
            [*WITHOUT_RANDOM, *command], cwd=self.folder, env=environment, capture_output=True, text=True, timeout=60
        )
        self.assertEqual(done.returncode, 1, done.stderr)
        report = done.stderr[done.stderr.index("unexpected") :]
        for part in "std::system_error: getrandom", self.build, f"report it {self.where}":
            self.assertIn(part, report)
        self.assertNotIn("again", report)

    def test_a_bug_of_terrace_has_its_cause_and_build(self) -> None:
        self.assert_reports_a_bug([self.terrace.program, "apply", "-auto-approve"], self.terrace.environment)

    def test_a_bug_of_the_agent_has_its_cause_and_build(self) -> None:
        node, proxy = self.node(), world.Proxy(self.moto.endpoint)
        self.addCleanup(proxy.close)
        proxy.before = lambda *_: (503, b"")  # the delay before a retry is random
        source = {"replace": {"source": f"s3://{node.account.bucket}/worker/ignition.json"}}
        node.metadata.documents["/latest/user-data"] = json.dumps({"ignition": {"version": "3.3.0", "config": source}})
        environment = {
            "PATH": os.environ["PATH"],
            "AWS_ENDPOINT_URL": proxy.endpoint,
            "AWS_EC2_METADATA_SERVICE_ENDPOINT": node.metadata.endpoint,
        }
        command = [nodes.TERRACED, "bootstrap", f"-root={node.root}", "-supervisor=process"]
        self.assert_reports_a_bug(command, environment)


class Workflow(unittest.TestCase):
    def test_it_runs_ci_and_actionlint_accepts_it(self) -> None:
        workflow = world.ROOT / ".github/workflows/ci.yml"
        self.assertIn("- run: .ci/run\n", workflow.read_text())
        if isinstance(program := actionlint.find(), str):
            missing.report(self._testMethodName, program)
            return
        done = subprocess.run([program, workflow], capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


if __name__ == "__main__":
    unittest.main()
