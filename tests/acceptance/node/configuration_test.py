"""terraced keeps a node to its configuration and its applications: read from where the user-data says, written where it differs, the
last good one kept."""
import base64
import hashlib
import json
import os
import pathlib
import subprocess
import tempfile
import unittest

import nodes
import world
from polling import until

CONFIGURATION = "worker/ignition.json"


def inline(text):
    return {"source": "data:;base64," + base64.b64encode(text.encode()).decode()}


class OneNode(unittest.TestCase):
    def setUp(self):
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.folder = tempfile.TemporaryDirectory(prefix="configuration-")
        self.addCleanup(self.folder.cleanup)
        self.account = nodes.Account(self.moto)
        self.node = nodes.Node(self.account, "worker", "i-0123456789abcdef0", "127.9.9.9", self.folder.name)
        self.addCleanup(self.node.close)
        self.node.metadata.documents["/latest/user-data"] = json.dumps({
            "ignition": {"version": "3.3.0", "config": {"replace": {"source": f"s3://{self.account.bucket}/{CONFIGURATION}"}}}})

    def path(self, path):
        return self.node.root / path.lstrip("/")

    def configure(self, files, units=(), **rest):
        text = json.dumps({"ignition": {"version": "3.3.0"}, "storage": {"files": files}, "systemd": {"units": list(units)}, **rest})
        self.account.s3.put_object(Bucket=self.account.bucket, Key=CONFIGURATION, Body=text.encode())
        return hashlib.sha256(text.encode()).hexdigest()[:32]

    def bootstrap(self, endpoint=None, supervisor="process", path=os.environ["PATH"], command="bootstrap"):
        environment = {"PATH": path, "AWS_ENDPOINT_URL": endpoint or self.moto.endpoint,
                       "AWS_EC2_METADATA_SERVICE_ENDPOINT": self.node.metadata.endpoint}
        return subprocess.run([nodes.TERRACED, command, f"-root={self.node.root}", f"-supervisor={supervisor}"], env=environment, text=True,
                              capture_output=True, timeout=60)


class Bootstrap(OneNode):
    def test_what_differs_is_written_and_what_went_away_is_removed(self):
        archive = os.urandom(3000)
        self.account.s3.put_object(Bucket=self.account.bucket, Key="worker/tool", Body=archive)
        tool = {"path": "/opt/tool", "mode": 0o755, "contents": {
            "source": f"s3://{self.account.bucket}/worker/tool", "verification": {"hash": "sha512-" + hashlib.sha512(archive).hexdigest()}}}
        old, mine = {"path": "/etc/old", "contents": inline("old\n")}, {"path": "/etc/mine", "contents": inline("theirs\n")}
        hook = {"path": "/etc/terrace/hooks.d/10-note", "contents": inline(f"echo ran >> {self.node.root}/hooks\n")}
        unit = {"name": "a.service", "enabled": True, "contents": "[Unit]\n", "dropins": [{"name": "10-more.conf", "contents": "[Service]\n"}]}
        self.configure([tool, old, mine, hook, {"path": "/etc/secret", "mode": 0o600, "contents": inline("s")}], [unit],
                       passwd={"users": [{"name": "core", "sshAuthorizedKeys": ["ssh-ed25519 AAAA me"]}]})
        done = self.bootstrap()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.path("/opt/tool").read_bytes(), archive)
        self.assertEqual(self.path("/opt/tool").stat().st_mode & 0o777, 0o755)
        self.assertEqual(self.path("/etc/secret").stat().st_mode & 0o777, 0o600)
        self.assertEqual(self.path("/etc/systemd/system/a.service.d/10-more.conf").read_text(), "[Service]\n")
        self.assertEqual(self.path("/home/core/.ssh/authorized_keys.d/ignition").read_text(), "ssh-ed25519 AAAA me\n")
        self.assertEqual(self.path("/hooks").read_text(), "ran\n")

        # Again: nothing is written, no hook runs.
        before = self.path("/etc/old").stat().st_ino
        done = self.bootstrap()
        self.assertIn("the node now has configuration", done.stderr)
        self.assertEqual((self.path("/etc/old").stat().st_ino, self.path("/hooks").read_text()), (before, "ran\n"))

        # What somebody broke is mended; what the configuration no longer has goes, but not what somebody changed.
        self.path("/opt/tool").write_bytes(b"broken")
        self.path("/etc/mine").write_text("mine\n")
        version = self.configure([tool, hook])
        done = self.bootstrap()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.path("/opt/tool").read_bytes(), archive)
        self.assertFalse(self.path("/etc/old").exists())
        self.assertEqual(self.path("/etc/mine").read_text(), "mine\n")
        self.assertFalse(self.path("/etc/systemd/system/a.service").exists())
        self.assertEqual(self.path("/hooks").read_text(), "ran\nran\n", "once more for another version")
        self.assertIn(version, done.stderr)

    def test_the_last_good_configuration_stays(self):
        self.configure([{"path": "/etc/a", "contents": inline("good\n")}])
        self.assertEqual(self.bootstrap().returncode, 0)
        for broken, words in [
                ([{"path": "/etc/a", "contents": {"source": "https://example.com/a"}}], "storage.files[0].contents.source: only data: and s3:"),
                ([{"path": "/etc/a", "contents": inline("new"), "append": [inline("more")]}], "storage.files[0].append"),
                ([{"path": "/etc/../../a"}], "not an absolute file path")]:
            self.configure(broken)
            done = self.bootstrap()
            self.assertIn(words, done.stderr)
            self.assertIn("using the last good configuration", done.stderr)
            self.assertEqual(self.path("/etc/a").read_text(), "good\n")
        # Something else than was promised: nothing of it is written.
        self.configure([{"path": "/etc/first", "contents": inline("x")},
                        {"path": "/etc/a", "contents": {**inline("forged"), "verification": {"hash": "sha512-" + "0" * 128}}}])
        done = self.bootstrap()
        self.assertEqual(done.returncode, 1)
        self.assertIn("/etc/a: the SHA-512 of the configuration does not match", done.stderr)
        self.assertFalse(self.path("/etc/first").exists())
        # S3 is away: a disk that was wiped in part is put right from what is kept.
        self.path("/etc/a").unlink()
        done = self.bootstrap("http://127.0.0.1:1")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.path("/etc/a").read_text(), "good\n")

    def test_units_that_changed_are_restarted_but_never_etcd_under_its_members(self):
        path, asked = self.systemctl()
        unit = lambda name, text, **more: {"name": name, "contents": text, **more}  # noqa: E731
        drop_in = {"name": "docker.service", "dropins": [{"name": "10.conf", "contents": "[Service]\n"}]}
        self.configure([], [unit("a.service", "[Unit]\n", enabled=True), drop_in])
        self.assertEqual(self.bootstrap(supervisor="systemd", path=path).returncode, 0)
        self.assertEqual(asked(), ["daemon-reload", "enable a.service", "restart a.service"])
        drop_in["dropins"][0]["contents"] = "[Service]\nLimitCORE=0\n"
        mount = unit("var-lib-docker.mount", "[Mount]\n", enabled=True)
        self.configure([{"path": "/etc/terrace/etcd.env", "contents": inline("A=1\n")}],
                       [unit("a.service", "[Unit]\nAfter=b\n"), drop_in, mount, unit("terrace-etcd.service", "[Unit]\n")])
        done = self.bootstrap(supervisor="systemd", path=path)
        self.assertEqual(asked(), ["daemon-reload", "enable var-lib-docker.mount", "try-restart a.service",
                                   "restart --no-block terraced.service"])
        for name in ("docker.service", "terrace-etcd.service", "var-lib-docker.mount"):
            self.assertIn(f"{name} has changed, and takes effect at the next reboot", done.stderr)
        # One that went away is ended while systemd still knows how, but none that etcd needs.
        self.configure([{"path": "/etc/terrace/etcd.env", "contents": inline("A=1\n")}], [drop_in])
        self.assertEqual(self.bootstrap(supervisor="systemd", path=path).returncode, 0)
        self.assertEqual(asked(), ["disable --now a.service", "disable terrace-etcd.service", "disable var-lib-docker.mount", "daemon-reload"])

    def test_no_change_restarts_what_containers_stop_with(self) -> None:
        path, asked = self.systemctl()
        vital = {
            "docker.service.d/a.conf": "[Unit]\nRequires=a.service \\\n b.service\n[Service]\nEnvironmentFile=-/etc/docker.d/*.env",
            "docker.socket.d/a.conf": "[Unit]\nPartOf=c.service",
            "containerd.service.d/a.conf": "[Service]\nExecStart=/usr/bin/containerd --config=/etc/mine.toml",
            "a.service": "[Unit]\nBindsTo=d@one.service",
            "b.service": "", "c.service": "", "d@.service": "", "d@one.service.d/a.conf": "", "by-hand.service": "",
            "before.service": "[Install]\nRequiredBy=docker.service",
            "stops.service": "[Unit]\nPropagatesStopTo=b.service",
            "rival.service": "[Unit]\nConflicts=docker.service",
            "trust.service": "[Service]\nExecStart=/bin/sh -c 'cp a b && systemctl restart docker'",
            "service.d/a.conf": "[Unit]\nRequisite=e.service", "e.service": "",
            "terrace-.service.d/a.conf": "", "var-.mount.d/a.conf": "", "mount.d/a.conf": "", "opt-data.mount": "",
            "system.slice.d/a.conf": "", "sysinit.target.d/a.conf": "", "flannel.service": "",
            "/etc/docker.d/proxy.env": "", "/etc/mine.toml": "", "/etc/containerd/config.toml": "",
        }
        others = {
            "user.service": "[Unit]\nRequires=docker.service\nConflicts=shutdown.target\n[Install]\nWantedBy=docker.service",
            "wrapper.service": "[Service]\nExecStart=/usr/bin/systemctl restart docker-app.service",
        }
        self.path("/etc/systemd/system/docker.service.requires").mkdir(parents=True)
        self.path("/etc/systemd/system/docker.service.requires/by-hand.service").symlink_to("../by-hand.service")
        paths = {os.path.join("/etc/systemd/system", name) for name in vital}
        # Added, changed, changed together with the end of each relation, added again, and removed.
        for step, texts in enumerate([vital, vital, dict.fromkeys(vital, ""), vital, {}]):
            texts = {name: f"{text}\n# {step}\n" for name, text in (texts | others).items()}
            self.configure([{"path": os.path.join("/etc/systemd/system", name), "contents": inline(text)}
                            for name, text in texts.items() if "/" in name],
                           [{"name": name, "enabled": True, "contents": text} for name, text in texts.items() if "/" not in name])
            self.assertEqual(self.bootstrap(supervisor="systemd", path=path).returncode, 0)
            self.assertEqual([line for line in asked() if "start " in line or "--now" in line],
                             [f"restart {name}" for name in others], step)
            applied = json.loads(self.path("/var/lib/terrace/configuration/applied.json").read_text())
            self.assertEqual(set(applied["waiting"]), paths, step)

    def test_early_in_a_boot_no_hook_runs_and_nothing_restarts(self):
        path, asked = self.systemctl()
        with open(f"{self.folder.name}/bin/systemctl", "a") as tool:
            tool.write('case "$*" in show*early.service) echo ActiveState=active ;; show*) echo ActiveState=inactive ;; esac\n')
        hook = {"path": "/etc/terrace/hooks.d/10-note", "contents": inline(f"touch {self.node.root}/hook\n")}
        self.configure([hook, {"path": "/etc/docker/daemon.json", "contents": inline("{}")}],
                       [{"name": name, "enabled": True, "contents": "[Unit]\n"} for name in ("early.service", "late.service")])
        done = self.bootstrap(supervisor="systemd", path=path, command="configure")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual([line for line in asked() if not line.startswith(("show", "enable"))],
                         ["daemon-reload", "start --no-block late.service"])
        self.assertFalse(self.path("/hook").exists())
        self.assertEqual(self.bootstrap(supervisor="systemd", path=path).returncode, 0)
        self.assertEqual([line for line in asked() if "start" in line], ["restart early.service"])
        self.assertTrue(self.path("/hook").exists())

    def test_a_configuration_for_another_architecture_is_refused(self):
        self.configure([{"path": "/opt/agent", "contents": inline("x86-64")}])
        self.assertEqual(self.bootstrap().returncode, 0)
        self.configure([], storage={"files": [{"path": "/opt/agent", "contents": inline("arm64")}],
                                    "links": [{"path": "/etc/terrace/architecture", "target": "arm64"}]})
        self.assertIn("the configuration is for arm64 nodes", self.bootstrap().stderr)
        self.assertEqual(self.path("/opt/agent").read_text(), "x86-64")

    def test_settings_that_would_stop_docker_are_refused(self):
        path, _ = self.systemctl()
        dockerd = pathlib.Path(self.folder.name, "bin/dockerd")
        dockerd.write_text('#!/bin/sh\n[ "$1" = --help ] && echo --validate || ! grep -q typo "${2#*=}"\n')
        dockerd.chmod(0o755)
        for text, error in (("{}", None), ('{"a": 1,}', "not a JSON object"), ('{"typo": 1}', "dockerd rejects it")):
            self.configure([{"path": "/etc/docker/daemon.json", "contents": inline(text)}])
            done = self.bootstrap(supervisor="systemd", path=path)
            self.assertEqual(done.returncode, 1 if error else 0, done.stderr)
            self.assertIn(error or "", done.stderr)
            self.assertEqual(self.path("/etc/docker/daemon.json").read_text(), "{}")

    def test_only_flatcar_has_a_program_that_installs_ssh_keys(self) -> None:
        """Fedora CoreOS reads the folder itself: manifests/system-configuration.yaml of its config at 2d0fce6d."""
        path, asked = self.systemctl()
        tools = pathlib.Path(self.folder.name, "bin")
        for name in "id", "chown", "update-ssh-keys":
            (tools / name).symlink_to("systemctl")
        for system in "flatcar", "fedora":
            self.path("/etc/os-release").write_text(f"ID={system}\n")
            self.configure([], passwd={"users": [{"name": "core", "sshAuthorizedKeys": [f"ssh-ed25519 A {system}"]}]})
            self.assertEqual(self.bootstrap(supervisor="systemd", path=path).returncode, 0)
            calls = asked()
            self.assertIn("-R core /home/core/.ssh", calls)
            self.assertEqual("-u core" in calls, system == "flatcar")

    def systemctl(self):
        """A PATH with one that keeps what it is asked, and what that was since the last time."""
        tools, asked = pathlib.Path(self.folder.name, "bin"), pathlib.Path(self.folder.name, "asked")
        tools.mkdir()
        (tools / "systemctl").write_text(f'#!/bin/sh\necho "$*" >> {asked}\n')
        (tools / "systemctl").chmod(0o755)

        def last():
            lines = asked.read_text().splitlines() if asked.exists() else []
            asked.write_text("")
            return lines
        return f"{tools}:{os.environ['PATH']}", last

    def test_what_was_interrupted_is_brought_to_its_end(self):
        """Here by a hook; a power cut does the same. One that always does it runs three times, and no more."""
        path, asked = self.systemctl()
        hook = {"path": "/etc/terrace/hooks.d/10-end", "contents": inline(f"echo ran >> {self.node.root}/hooks; kill -9 $PPID\n")}
        self.configure([hook], [{"name": "a.service", "enabled": True, "contents": "[Unit]\n"}])
        for _ in range(3):
            self.assertEqual(self.bootstrap(supervisor="systemd", path=path).returncode, -9)
            self.assertEqual(asked(), ["daemon-reload"])
        done = self.bootstrap(supervisor="systemd", path=path)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(asked(), ["daemon-reload", "enable a.service", "restart a.service", "restart --no-block terraced.service"])
        self.assertIn("were interrupted 3 times and will not run again", done.stderr)
        self.assertEqual(self.path("/hooks").read_text(), "ran\n" * 3)
        self.assertEqual(self.bootstrap(supervisor="systemd", path=path).returncode, 0)
        self.assertEqual(asked(), [])

    def test_a_node_does_not_wait_for_its_hooks(self):
        self.configure([{"path": "/etc/terrace/hooks.d/10-wait", "contents": inline(
            f"until [ -e {self.node.root}/go ]; do sleep 0.1; done; touch {self.node.root}/went\n")}])
        self.node.start("run")
        until("it answers", lambda: self.node.page("/health")[0])
        self.path("/go").touch()
        until("the hook has run", self.path("/went").exists)

    def test_what_could_not_be_written_is_written_later(self):
        self.path("/etc/b").mkdir()  # in the way of a file, as a full disk is
        self.configure([{"path": "/etc/a", "contents": inline("one\n")}, {"path": "/etc/b", "contents": inline("one\n")}])
        done = self.bootstrap()
        self.assertEqual(done.returncode, 1)
        self.assertIn("/etc/b: Is a directory", done.stderr)
        self.node.start("run")
        until("the node says so", lambda: "Is a directory" in self.node.page("/health")[1])
        self.path("/etc/b").rmdir()
        until("it is written", lambda: self.path("/etc/b").is_file())

    def test_a_configuration_that_no_agent_can_run_with_is_replaced_by_the_next(self):
        settings = lambda window: {"path": "/etc/terrace/node.json", "contents": inline(json.dumps(  # noqa: E731
            {"health": "127.9.9.9:9977", "endpoint": "127.9.9.9:2399", "reboot_window": window}))}
        self.configure([settings("05:30 99h")])
        self.assertEqual(self.bootstrap().returncode, 0)
        self.configure([settings("05:30 3h")])
        self.node.start("run")
        self.assertEqual(self.node.process.wait(60), 1)
        self.assertIn("is not a valid reboot window", self.node.said())
        self.node.start("run")  # as systemd does
        until("it runs", lambda: self.node.page("/health")[0])

    def test_a_node_without_any_says_so(self):
        done = self.bootstrap()
        self.assertEqual(done.returncode, 1)
        self.assertIn(f"s3://{self.account.bucket}/{CONFIGURATION} does not exist", done.stderr)
        del self.node.metadata.documents["/latest/user-data"]
        self.assertIn("this instance has no user-data", self.bootstrap().stderr)
        self.node.metadata.documents["/latest/user-data"] = "#cloud-config\n"
        self.assertIn("user-data: it is not a JSON object", self.bootstrap().stderr)

    def test_a_running_node_takes_it_up_when_the_operator_says_so(self):
        self.configure([{"path": "/etc/a", "contents": inline("one\n")}])
        self.node.start("run")
        until("the first is taken up on boot", lambda: self.path("/etc/a").exists())
        version = self.configure([{"path": "/etc/a", "contents": inline("two\n")}])
        self.account.s3.put_object(Bucket=self.account.bucket, Key="worker/apply.json", Body=json.dumps({"version": version}).encode())
        until("the second is taken up at once", lambda: self.path("/etc/a").read_text() == "two\n")
        self.assertIn(f"the operator requested configuration {version}", self.node.said())


class Applications(OneNode):
    def git(self, *words):
        subprocess.run(["git", "-C", self.folder.name, "-c", "user.name=a", "-c", "user.email=a@example.com", *words], check=True,
                       capture_output=True)

    def commit(self, text):
        repository = pathlib.Path(self.folder.name, "repository")
        (repository / "app").write_text(text)
        hooks = repository / "post_provision"
        hooks.mkdir(exist_ok=True)
        (hooks / "10-note").write_text(f"cat {self.path('/var/lib/apps/app')} >> {self.folder.name}/hooks\n")
        for words in (["add", "."], ["commit", "-qm", text]):
            self.git("-C", "repository", *words)

    def sync(self, apps, condition, path=os.environ["PATH"]):
        self.path("/etc/terrace/node.json").write_text(json.dumps({"apps": apps, "apps_branch": "main"}))
        self.node.start("sync", path=path)
        until("the applications are there", condition)
        self.assertEqual(self.node.end(), 0)

    def current(self):
        path = self.path("/var/lib/apps/app")
        return path.read_text() if path.exists() else None

    def hooked(self):
        path = pathlib.Path(self.folder.name, "hooks")
        return path.read_text() if path.exists() else ""

    def test_a_git_repository_is_followed_version_by_version(self):
        self.git("init", "-qb", "main", "repository")
        repository = f"file://{self.folder.name}/repository"
        for text in ("one", "two", "three"):
            self.commit(text)
            self.sync(repository, lambda: self.current() == text and self.hooked().endswith(text))  # noqa: B023
        releases = [path.name for path in self.path("/var/lib/apps.releases").iterdir()]
        self.assertEqual(len(releases), 2, "the one that counts, and the one before")
        self.assertFalse(self.path("/var/lib/apps/.git").exists())
        # It is away: the last good one stays.
        pathlib.Path(self.folder.name, "repository").rename(pathlib.Path(self.folder.name, "elsewhere"))
        self.sync(repository, lambda: "keeping the last good version" in self.node.said())
        self.assertEqual((self.current(), self.hooked()), ("three", "onetwothree"), "each version's hooks run once")

    def test_a_repository_behind_ssh_is_reached_with_the_deploy_key(self):
        self.git("init", "-qb", "main", "repository")
        self.commit("one")
        self.account.client("ssm").put_parameter(Name="/harbor/apps/deploy-key", Type="SecureString", Value="the key")
        tools = pathlib.Path(self.folder.name, "bin")
        tools.mkdir()
        (tools / "ssh").write_text(f'''#!/bin/bash
printf '%s\\n' "$@" > {tools}/asked
stat -c %a "$2" >> {tools}/asked && cat "$2" >> {tools}/asked
exec sh -c "${{!#}}"
''')
        (tools / "ssh").chmod(0o755)
        self.sync(f"git@git.example.com:{self.folder.name}/repository", lambda: self.current() == "one", f"{tools}:{os.environ['PATH']}")
        asked = (tools / "asked").read_text().splitlines()
        self.assertIn("git@git.example.com", asked)
        self.assertEqual(asked[-2:], ["600", "the key"])
        self.assertIn("StrictHostKeyChecking=accept-new", asked)
        known = self.path("/etc/terrace/known-hosts")
        known.write_text("git.example.com ssh-ed25519 AAAA\n")
        self.commit("two")
        self.sync(f"git@git.example.com:{self.folder.name}/repository", lambda: self.current() == "two", f"{tools}:{os.environ['PATH']}")
        self.assertLessEqual({"StrictHostKeyChecking=yes", f"UserKnownHostsFile={known}"}, set((tools / "asked").read_text().splitlines()))

    def test_an_s3_prefix_is_followed_and_leads_nowhere_else(self):
        put = lambda key, text: self.account.s3.put_object(Bucket=self.account.bucket, Key=key, Body=text.encode())  # noqa: E731
        put("apps/app", "one")
        put("apps/more/deep", "deep")
        put("apps/../etc/passwd", "no")
        prefix = f"s3://{self.account.bucket}/apps/"
        self.sync(prefix, lambda: self.current() == "one")
        self.assertEqual(self.path("/var/lib/apps/more/deep").read_text(), "deep")
        self.assertFalse(list(self.path("/var/lib").rglob("passwd")))
        put("apps/app", "two")
        self.account.s3.delete_object(Bucket=self.account.bucket, Key="apps/more/deep")
        self.sync(prefix, lambda: self.current() == "two")
        self.assertFalse(self.path("/var/lib/apps/more").exists())

    def test_a_deploy_key_that_is_not_there_is_named(self):
        self.sync("git@git.example.com:apps.git", lambda: "the deploy key, parameter /harbor/apps/deploy-key" in self.node.said())
        self.path("/etc/terrace/node.json").write_text("{}")
        self.node.start("sync")
        self.assertEqual(self.node.process.wait(30), 1)
        self.assertIn("there is no application repository", self.node.said())


if __name__ == "__main__":
    unittest.main()
