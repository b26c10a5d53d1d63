"""The container image does terrace's main job through its script, with a real dockerd, for a user who is not root."""

import json
import os
import pathlib
import pty
import shutil
import signal
import subprocess
import tempfile
import unittest
from typing import Any

import missing
import packages
import world
from polling import until

USER, DOCKER_GROUP = 501, 20  # the first user of a Mac
# In a mount namespace of its own, so that it neither finds another containerd nor leaves a mount behind.
DOCKERD = """mount -t tmpfs docker /run && mount --make-rshared / && exec dockerd --host="unix://$1/docker.sock" \
  --group=$2 --data-root="$1/data" --bridge=none --iptables=false --ip-forward=false"""
# What the container has, shown by a provisioner.
PROBE = """
resource "terraform_data" "probe" {
  provisioner "local-exec" {
    command = "ssh-add -l; ssh -G node | grep '^user '; cat ~/.aws/config $AWS_CA_BUNDLE; git --version; %s"
  }
}
"""


class ContainerImage(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="terrace-")))
        packages.put_into(cls.folder, with_image=True)
        log = cls.enterClassContext((cls.folder / "docker.log").open("w"))
        command = ["unshare", "--mount", "sh", "-c", DOCKERD, "sh", cls.folder, str(DOCKER_GROUP)]
        daemon = subprocess.Popen(command, stdout=log, stderr=log)
        cls.addClassCleanup(daemon.wait)
        cls.addClassCleanup(daemon.terminate)
        cls.host = f"unix://{cls.folder}/docker.sock"
        version = ["docker", f"--host={cls.host}", "version"]
        until(
            "dockerd answers",
            lambda: subprocess.run(version, capture_output=True, check=False).returncode == 0,
            120,
            (cls.folder / "docker.log").read_text,
        )
        [image] = cls.folder.glob("terrace-image-*.tar.gz")
        subprocess.run(["docker", f"--host={cls.host}", "load", "--quiet", f"--input={image}"], check=True)

    def setUp(self) -> None:
        self.home = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        self.directory = self.home / 'my "work", a:b'
        self.directory.mkdir()
        for path in self.home, self.directory:
            os.chown(path, USER, DOCKER_GROUP)
        moto = world.Moto()
        self.addCleanup(moto.close)
        self.ec2 = world.session(moto.endpoint)("ec2")
        self.environment = world.environment(moto.endpoint) | {
            "HOME": str(self.home),
            "USER": "ada",
            "PATH": "/usr/bin:/bin",
            "DOCKER_HOST": self.host,
            "TERRACE_DOCKER_OPTIONS": "--network host",  # the emulator listens on loopback
        }
        self.environment.pop("SSH_AUTH_SOCK", None)

    def start(self, *command: Any, **streams: Any) -> "subprocess.Popen[str]":
        streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE} | streams
        identity = {"user": USER, "group": DOCKER_GROUP, "extra_groups": []}
        return subprocess.Popen(command, cwd=self.directory, env=self.environment, text=True, **identity, **streams)

    def terrace(self, *arguments: str, typed: str = "", expect: int = 0) -> tuple[str, str]:
        process = self.start(self.folder / "terrace-container", *arguments)
        output, errors = process.communicate(typed, timeout=600)
        self.assertEqual(process.returncode, expect, output + errors)
        return output, errors

    def test_the_main_job(self) -> None:
        self.terrace("new", "harbor", "-region", world.REGION, "-allow-ssh-cidr", "198.51.100.7/32")
        self.directory /= "harbor"
        self.assertTrue((self.directory / "nodes/terraced.tar.gz").exists())
        self.terrace("plan", "-detailed-exitcode", "vpc", expect=2)
        self.assertIn("Apply complete!", self.terrace("up", "worker", typed="yes\n")[0])
        status = json.loads(self.terrace("status", "-json")[0])
        self.assertEqual([group["role"] for group in status["groups"]], ["etcd", "worker"])
        self.terrace("down", "-auto-approve", "-force", "all")
        self.assertEqual(self.ec2.describe_vpcs(Filters=[{"Name": "tag:Cluster", "Values": ["harbor"]}])["Vpcs"], [])
        self.assertEqual({path.lstat().st_uid for path in self.directory.rglob("*")}, {USER})

    def test_a_deploy_builds_a_project_outside_of_the_working_directory(self) -> None:
        self.terrace("new", "harbor", "-region", world.REGION, "-allow-ssh-cidr", "198.51.100.7/32")
        self.directory /= "harbor"
        with (self.directory / "cluster.tfvars").open("a") as values:
            values.write("applications = { shop = {} }\n")
        self.terrace("up", "-auto-approve", "applications")
        project = self.home / "shop"
        project.mkdir()
        (project / "compose.yaml").write_text("services: {web: {build: .}}")
        # The emulator has no registry. So the build stops itself, once Docker has run it with the project's files.
        (project / "Dockerfile").write_text("FROM scratch\nCOPY compose.yaml /\nCOPY the-missing-file /\n")
        self.environment["COMPOSE_PROJECT_NAME"] = "staging"
        self.assertIn("COMPOSE_PROJECT_NAME", self.terrace("apps", "check", str(project), expect=1)[1])
        _, errors = self.terrace("apps", "deploy", "-no-shell-env", "-platform=linux/amd64", str(project), expect=1)
        self.assertRegex(errors, r'"/the-missing-file":? not found')  # The colon depends on Docker's version.

    def test_it_has_the_operators_credentials_and_agent(self) -> None:
        socket = self.home / "agent"
        agent = self.enterContext(self.start("ssh-agent", "-D", "-a", socket))
        self.addCleanup(agent.terminate)
        until("the agent listens", socket.exists)
        self.environment |= {"SSH_AUTH_SOCK": str(socket), "AWS_CA_BUNDLE": str(self.home / "bundle")}
        key = self.home / "key"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "adas-key", "-f", key], check=True)
        subprocess.run(["ssh-add", "-q", key], env=self.environment, check=True)
        (self.home / ".aws").mkdir()
        (self.home / ".aws/config").write_text("[profile adas-profile]\n")
        (self.home / "bundle").write_text("adas-bundle\n")
        (self.directory / "main.tf").write_text(PROBE % "grep -q BEGIN /etc/ssl/certs/ca-certificates.crt")
        output, _ = self.terrace("apply", "-auto-approve")
        for expected in "adas-key", "user ada\n", "adas-profile", "adas-bundle", "git version":
            self.assertIn(expected, output)

    def test_a_signal_reaches_terrace_and_the_process_list_has_no_secret(self) -> None:
        (self.directory / "main.tf").write_text(PROBE % "touch started; until [ -e stop ]; do sleep 0.1; done")
        log = self.home / "log"
        with log.open("w") as file:
            process = self.start(self.folder / "terrace-container", "apply", "-auto-approve", stdout=file, stderr=file)
        self.enterContext(process)
        self.addCleanup((self.directory / "stop").touch)
        until("the provisioner runs", (self.directory / "started").exists, details=log.read_text)
        line = pathlib.Path(f"/proc/{process.pid}/cmdline").read_text()
        self.assertIn("\0--env\0AWS_SECRET_ACCESS_KEY\0", line)
        self.assertNotIn(self.environment["AWS_SECRET_ACCESS_KEY"], line)
        process.send_signal(signal.SIGINT)
        until("terrace shuts down", lambda: "Interrupt received" in log.read_text(), details=log.read_text)

    def test_it_has_a_terminal_only_if_there_is_one(self) -> None:
        output, errors = self.terrace("dance", expect=1)
        self.assertEqual(output, "")
        self.assertIn("dance", errors)
        del self.environment["NO_COLOR"]
        self.environment["TERM"] = "xterm"
        self.assertNotIn("\x1b[", self.terrace("apply", expect=1)[1])
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.addCleanup(os.close, theirs)
        process = self.start(self.folder / "terrace-container", "apply", stdin=theirs, stdout=theirs, stderr=theirs)
        self.assertEqual(process.wait(timeout=60), 1)
        self.assertIn(b"\x1b[", os.read(ours, 4096))

    def test_a_missing_image_is_not_pulled(self) -> None:
        self.environment["TERRACE_IMAGE"] = "terrace:missing"
        self.assertIn("Docker has no image terrace:missing", self.terrace("version", expect=1)[1])


if __name__ == "__main__":
    missing.require_root()
    if not shutil.which("dockerd"):
        missing.skip_all("dockerd is not installed")
    unittest.main()
