"""The current program plans no change for a cluster of an earlier release: its directory, its states in files and in a
bucket, and its other objects.

fixtures/released/RELEASE.json.gz holds every request that the release sent while it created a cluster, and the files
that it wrote. The requests are replayed on an emulator with the same random seed, so every object gets its old id.

To record them: released_test.py --record PROGRAM RELEASE"""

import base64
import gzip
import http.client
import json
import pathlib
import subprocess
import sys
import tempfile
import threading
import unittest

import world
from upgrade_test import write_as_first_release

FIXTURES = world.ROOT / "tests" / "fixtures" / "released"
KEPT = ("authorization", "content-type", "x-amz-")
VALUES = """
domain                  = "example.com"
deployment_user         = true
rds_deletion_protection = false
etcd_disk_gib            = { root = 16 } # its own defaults are smaller than the image
worker_disk_gib          = { root = 16 }
admiral_disk_gib         = { root = 16 }
"""


def seed(moto):
    world.ask(moto.port, "/moto-api/seed?a=1", moto.host)


def changed_files(directory, before):
    """Returns the files that are not part of the platform or differ from it, by path."""
    paths = (path for path in sorted(directory.rglob("*")) if path.is_file() and ".terraform" not in path.parts)
    texts = {str(path.relative_to(directory)): path.read_text() for path in paths}
    return {path: text for path, text in texts.items() if before.get(path) != text}


def record(program, release):
    moto = world.Moto()
    seed(moto)
    proxy = world.Proxy(moto.endpoint)
    requests, one = [], threading.Lock()

    def begin(_, request):
        one.acquire()
        headers = {name: value for name, value in request.headers.items() if name.lower().startswith(KEPT)}
        requests.append([request.method, request.path, headers, base64.b64encode(request.body).decode()])

    proxy.before, proxy.after = begin, lambda *_: one.release()
    with tempfile.TemporaryDirectory(prefix="terrace-") as folder:
        directory = pathlib.Path(folder, "harbor")
        directory.mkdir()
        write_as_first_release(directory)
        before = changed_files(directory, {})
        with open(directory / "cluster.tfvars", "a") as file:
            file.write(VALUES)

        def run(*arguments):
            subprocess.run(
                [program, *arguments],
                cwd=directory,
                env=world.environment(proxy.endpoint),
                check=True,
                stdin=subprocess.DEVNULL,
            )

        run("up", "-auto-approve", "all")
        run("session", "lock")
        run("session", "unlock")
        recorded = {"files": changed_files(directory, before), "requests": len(requests)}
        run("backend", "s3", "-auto-approve")
        recorded["with a bucket"] = {"files": changed_files(directory, before), "requests": len(requests)}
    text = json.dumps({**recorded, "sent": requests}).encode()
    FIXTURES.mkdir(exist_ok=True)
    (FIXTURES / f"{release}.json.gz").write_bytes(gzip.compress(text, 9, mtime=0))


class Released(unittest.TestCase):
    def restore(self, release, state):
        """Restores the directory and AWS as the release left them, to run terrace there."""
        recorded = json.loads(gzip.decompress(release.read_bytes()))
        then = recorded[state] if state else recorded
        moto = world.Moto()
        self.addCleanup(moto.close)
        seed(moto)
        connection = http.client.HTTPConnection(moto.host, moto.port)
        self.addCleanup(connection.close)
        for method, path, headers, body in recorded["sent"][: then["requests"]]:
            connection.request(method, path, base64.b64decode(body), headers)
            connection.getresponse().read()
        folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.addCleanup(folder.cleanup)
        write_as_first_release(folder.name)
        for name, text in then["files"].items():
            path = pathlib.Path(folder.name, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        return world.Terrace(folder.name, world.environment(moto.endpoint))

    def test_plans_show_no_change(self):
        releases = sorted(FIXTURES.glob("*.json.gz"))
        self.assertTrue(releases)
        for release in releases:
            for state in (None, "with a bucket"):
                with self.subTest(release=release.name, state=state):
                    terrace = self.restore(release, state)
                    terrace("plan", "-detailed-exitcode", "all")
                    self.assertTrue(json.loads(terrace("nodes", "-json", "worker")))

    def test_an_upgraded_directory_of_the_first_release_comes_up(self) -> None:
        terrace = self.restore(FIXTURES / "83f99f6.json.gz", None)
        groups = world.session(terrace.environment["AWS_ENDPOINT_URL"])("autoscaling")

        def worker_versions() -> tuple[str, list[str]]:
            (group,) = groups.describe_auto_scaling_groups(AutoScalingGroupNames=["harbor-worker"])["AutoScalingGroups"]
            return group["LaunchTemplate"]["Version"], [
                each["LaunchTemplate"]["Version"] for each in group["Instances"]
            ]

        terrace("upgrade", "-auto-approve")
        terrace("up", "-auto-approve", "all")
        terrace("plan", "-detailed-exitcode", "all")
        with open(pathlib.Path(terrace.directory, "cluster.tfvars"), "a") as file:
            file.write('worker_instance_type = "t3.small"\n')
        terrace("up", "-auto-approve", "worker")
        current, launched = worker_versions()
        self.assertEqual((current != "1", launched), (True, ["1"]))
        terrace("roll", "-auto-approve", "worker")
        self.assertEqual(worker_versions(), (current, [current]))


if __name__ == "__main__":
    if "--record" in sys.argv:
        record(*sys.argv[2:])
    else:
        unittest.main()
