"""The two scripts with which the starter application ci builds images, run in a chroot with a mock of kaniko.
tests/lab/swarm_apps.py runs them with kaniko and a registry."""

import base64
import faulthandler
import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import nodes
import world

EXECUTOR = """#!/bin/sh
echo "$@"
tar -xzOf "${2#tar://}" ./Dockerfile >/tmp/steps
. /tmp/steps
"""


class ImageBuilds(unittest.TestCase):
    def setUp(self):
        faulthandler.dump_traceback_later(300, exit=True)  # the timeout of all waits
        self.addCleanup(faulthandler.cancel_dump_traceback_later)
        folder = tempfile.TemporaryDirectory(prefix="builds-")
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name)
        nodes.install_busybox(self.root / "busybox")
        (self.root / "bin").symlink_to("busybox")
        for name in "builds", "dev", "kaniko", "run/secrets", "tmp", "my job":
            (self.root / name).mkdir(parents=True)
        (self.root / "dev/null").touch()
        (self.root / "run/secrets/registry").write_bytes(b'ada:a "long" one' + 60 * b"!" + b"\r\n")
        (self.root / "kaniko/executor").write_text(EXECUTOR)
        (self.root / "kaniko/executor").chmod(0o755)
        for name in "build-image", "builder":
            shutil.copy(world.ROOT / "platform/apps/ci" / name, self.root)

    def start(self, *words):
        """Starts a script as in a container: when its first process ends, the others end too."""
        script = (
            'mount --bind /dev/null "$0/dev/null"; mkdir -p "$0/proc"; mount -t proc proc "$0/proc"; ip link set lo '
            "up; "
            'ip route add default via 127.0.0.7 dev lo; exec chroot "$0" /bin/sh "$@"'
        )
        process = subprocess.Popen(
            [
                "unshare",
                "--map-root-user",
                "--mount",
                "--net",
                "--pid",
                "--kill-child",
                "sh",
                "-ec",
                script,
                self.root,
                *words,
            ],
            env={"PATH": "/usr/sbin:/usr/bin:/bin", "DOCKER_CONFIG": "/kaniko"},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def job(self, steps):
        (self.root / "my job/Dockerfile").write_text(steps)
        return self.start("/build-image", "team/hello:1", "/my job")

    def running(self):
        job, builder = self.job("echo begun; sleep 600"), self.start("/builder")
        self.assertIn("begun\n", iter(job.stdout.readline, ""))
        return job, builder

    def test_a_job_gets_the_output_and_the_exit_code(self):
        for code in 0, 7:
            job, builder = self.job(f"echo built; exit {code}"), self.start("/builder")
            self.assertRegex(job.communicate()[0], r"--destination 127.0.0.7:5080/team/hello:1 .*\nbuilt\n$")
            self.assertEqual((job.returncode, builder.wait()), (code, 0))
            self.assertEqual(list((self.root / "builds").iterdir()), [])
        login = json.loads((self.root / "kaniko/config.json").read_text())["auths"]["127.0.0.7:5080"]["auth"]
        self.assertEqual(base64.b64decode(login), b'ada:a "long" one' + 60 * b"!")

    def test_a_job_fails_when_the_builder_is_killed(self):
        job, builder = self.running()
        builder.kill()
        builder.communicate()
        self.start("/builder")
        self.assertIn("The builder was stopped", job.stdout.read())
        self.assertEqual(job.wait(), 1)

    def test_an_aborted_job_stops_its_build(self):
        job, builder = self.running()
        subprocess.run(
            ["kill", pathlib.Path(f"/proc/{job.pid}/task/{job.pid}/children").read_text().strip()], check=True
        )
        self.assertEqual((job.wait(), builder.wait(timeout=120)), (1, 0))

    def test_wrong_arguments(self):
        for words, output in (
            ([], "invalid image name"),
            (["--help"], "invalid image name"),
            (["a;b"], "invalid image name"),
            (["a:1", "/tmp"], "/tmp/Dockerfile is missing"),
        ):
            job = self.start("/build-image", *words)
            self.assertIn(output, job.communicate()[0])
            self.assertEqual(job.returncode, 1)


if __name__ == "__main__":
    unittest.main()
