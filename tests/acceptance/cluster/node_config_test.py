"""A plan checks the nodes' configuration, and a running node takes none of another system."""

import base64
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest
from typing import Any

import cluster
import nodes
import releases
import world

BUCKET = f"{world.ACCOUNT}-harbor-cloudinit"
SERVICE = "[Service]\nExecStart=/usr/bin/true\n"
DAEMON_JSON = "worker/files/etc/docker/daemon.json"
UPDATE_FILES = {"flatcar": "etc/flatcar/update.conf", "fedora-coreos": "etc/zincati/config.d/55-terrace.toml"}


def put(directory: pathlib.Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        path = directory / "nodes" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


def findings(output: str) -> set[tuple[str, str]]:
    """Returns the severity and the place of each diagnostic in the output of -json."""
    messages = [each["diagnostic"] for each in map(json.loads, output.splitlines()) if each["type"] == "diagnostic"]
    return {(each["severity"], each["detail"].split(": ")[0].removeprefix("nodes/")) for each in messages}


class Case(cluster.AppliedCase):
    def plan(self, *options: str, expect: int = 0) -> set[tuple[str, str]]:
        return findings(self.terrace("plan", "-json", "-only", *options, "worker", expect=expect))

    def apply_in_folder(self, expect: int = 0) -> str:
        self.terrace("-chdir=stacks/worker", "init")
        options = "-auto-approve", "-var-file=../../cluster.tfvars"
        return str(self.terrace("-chdir=stacks/worker", "apply", *options, expect=expect))

    def up(self, *options: str) -> dict[str, Any]:
        """Returns the files and units of the uploaded configuration, by path or name."""
        self.terrace("up", "-auto-approve", "-only", *options, "worker")
        document = json.loads(self.terrace("config", "show", "-json", "worker"))
        files = {each["path"]: each for each in document["storage"]["files"]}
        for each in files.values():
            each["text"] = base64.b64decode(each["contents"]["source"].partition("base64,")[2]).decode()
        return files | {each["name"]: each for each in document["systemd"]["units"]}


class FirstPlan(unittest.TestCase):
    def test_it_checks_every_role(self) -> None:
        moto = world.Moto()
        self.addCleanup(moto.close)
        new = cluster.Cluster(moto.endpoint, stacks=(*cluster.FIVE, "admiral"))
        self.addCleanup(new.close)
        for system in UPDATE_FILES:
            self.assertEqual(findings(new.terrace("plan", "-json", f"-var=os={system}", "all")), set())
        files = {f"{role}/files/usr/bin/tool": "a\n" for role in ("etcd", "worker", "admiral")}
        put(new.directory, files)
        self.assertEqual(findings(new.terrace("plan", "-json", "all", expect=1)), {("error", name) for name in files})


class Checks(Case):
    def test_errors_name_their_source(self) -> None:
        errors = {
            "worker/files/usr/local/bin/backup": "#!/bin/sh\n",
            "worker/files/etc/terrace": "",
            "flatcar/units/README.md": "Our units.\n",
            "worker/units/more/a.service": SERVICE,
            "worker/units/a.service:5": "%{ if true ~}\n# a\n%{ endif ~}\n[Service]\nExecStart=/usr/bin/date +%F\n",
            "worker/units/plain.service:2": "[Service]\nExecStart=/etc/terrace/node.env\n",
            "worker/units/docker.service.d/50-flags.conf:2": "[Service]\nExecStart=/usr/bin/dockerd\n",
            "worker/units/first.service:2": "[Unit]\nAfter=second.service\n" + SERVICE,
            "worker/units/second.service:2": "[Unit]\nAfter=first.service\n" + SERVICE,
            f"{DAEMON_JSON}:2": '{\n"live-restore": true\n}\n',
        }
        put(self.cluster.directory, {place.split(":")[0]: text for place, text in errors.items()})
        self.assertEqual(self.plan(expect=1), {("error", place) for place in errors})
        self.terrace("config", "push", "-auto-approve", "worker", expect=1)
        self.assertIn("nodes/flatcar/units/README.md", self.apply_in_folder(expect=1))

    def test_each_system_has_its_paths(self) -> None:
        files = ["usr/local/bin/a", "data/a", "opt/a", "var/opt/a"]
        put(self.cluster.directory, {f"worker/files/{name}": "a\n" for name in files})
        put(self.cluster.directory, {"worker/units/mnt-a.mount": "[Mount]\nWhat=tmpfs\nWhere=/mnt/a\n"})
        self.assertEqual(self.plan(expect=1), {("error", "worker/files/usr/local/bin/a")})
        refused = "files/data/a", "files/var/opt/a", "units/mnt-a.mount:3"
        self.assertEqual(self.plan("-var=os=fedora-coreos", expect=1), {("error", f"worker/{at}") for at in refused})

    def test_the_flags_of_docker_are_those_of_its_effective_unit(self) -> None:
        put(self.cluster.directory, {DAEMON_JSON: '{\n"selinux-enabled": false,\n"mtu": 1400\n}\n'})
        self.assertEqual(self.plan(expect=1), {("error", f"{DAEMON_JSON}:2")})
        put(
            self.cluster.directory, {"worker/units/docker.service.d/a.conf": "[Service]\nEnvironment=DOCKER_SELINUX=\n"}
        )
        self.assertEqual(self.plan(), set())
        self.assertEqual(self.plan("-var=flannel_network=10.99.0.0/16", expect=1), {("error", f"{DAEMON_JSON}:3")})
        put(self.cluster.directory, {DAEMON_JSON: '{"log-driver": "journald",\n"log-opts": {"max-size": "1m"}}'})
        self.assertEqual(self.plan(expect=1), {("error", f"{DAEMON_JSON}:2")})

    def test_daemon_json_is_merged(self) -> None:
        def uploaded(files: dict[str, Any]) -> Any:
            put(self.cluster.directory, {name: json.dumps(settings) for name, settings in files.items()})
            return json.loads(self.up()["/etc/docker/daemon.json"]["text"])

        common = DAEMON_JSON.replace("worker", "common")
        shipped = (self.cluster.directory / "nodes" / common).read_text()
        self.assertEqual(self.up()["/etc/docker/daemon.json"]["text"], shipped)
        features = {"features": {"containerd-snapshotter": False}}
        self.assertEqual(
            uploaded({common: {"dns": ["192.0.2.1"], "mtu": 1400}, DAEMON_JSON: {"log-opts": {"max-size": "1g"}}}),
            features | {"dns": ["192.0.2.1"], "mtu": 1400, "log-opts": {"max-size": "1g", "max-file": "3"}},
        )
        own = {"dns": ["192.0.2.2"], "log-driver": "journald"}
        self.assertEqual(uploaded({DAEMON_JSON: own | {"mtu": None}}), features | own)
        put(self.cluster.directory, {common: '{\n\n"iptables": false}'})
        self.assertEqual(self.plan(expect=1), {("error", f"{common}:3")})
        put(self.cluster.directory, {common: '{\n"mtu": 1,}'})
        self.assertEqual(self.plan(expect=1), {("error", f"{common}:2")})

    def test_the_version_of_docker_follows_the_channel(self) -> None:
        put(self.cluster.directory, {DAEMON_JSON: '{"ip-forward-no-drop": true,\n"firewall-backend": "iptables"}'})
        for channel, lines in ("lts", [1, 2]), ("stable", [2]), ("alpha", []):
            options = f"-var=update_channel={channel}", "-var=image_id=ami-0f1a7ca4000000001"
            self.assertEqual(
                self.plan(*options, expect=int(bool(lines))), {("error", f"{DAEMON_JSON}:{n}") for n in lines}
            )

    def test_the_data_disk_and_the_pin_are_kept(self) -> None:
        errors = {
            "worker/units/opt-data.mount.d/a.conf:2": "[Mount]\nWhat=tmpfs\n",
            "worker/units/var-lib-docker-.mount.d/a.conf:2": "[Mount]\nWhat=/var/volumes\n",
            "worker/units/terrace-data.target": "[Unit]\nDescription=Nothing\n",
            "worker/files/etc/flatcar/update.conf": "REBOOT_STRATEGY=off\nSERVER = disabled\n",
        }
        put(self.cluster.directory, {place.split(":")[0]: text for place, text in errors.items()})
        self.assertEqual(self.plan("-var=os_version=4593.2.4", expect=1), {("error", place) for place in errors})

    def test_links_and_masks_of_the_template_are_followed(self) -> None:
        template = self.cluster.directory / "nodes/ignition.json.tftpl"
        shipped = template.read_text()
        put(self.cluster.directory, {"worker/files/opt/mine/a.conf": "[Service]\nEnvironment=DOCKER_DRIVER=vfs\n"})
        for path, target, place in (
            ("/etc/systemd/system.control/docker.service.d", "../../../opt/mine", "worker/files/opt/mine/a.conf:2"),
            ("/etc/systemd/system/docker.socket", "/dev/null", "ignition.json.tftpl"),
            ("/opt/data", "/var/data", "worker/units/opt-data.mount:7"),
        ):
            links = json.dumps([{"path": path, "target": target}])
            template.write_text(shipped.replace('"storage": {', f'"storage": {{"links": {links},'))
            self.assertIn(("error", place), self.plan(expect=1))

    def record_as_uploaded(self, settings: dict[str, str]) -> None:
        """Adds settings to the daemon.json in the workers' state, as a release that did not check them has done."""
        path = self.cluster.directory / "stacks/worker/terraform.tfstate"
        state = json.loads(path.read_text())
        (resource,) = (e for e in state["resources"] if (e["type"], e["name"]) == ("aws_s3_object", "node_config"))
        attributes = resource["instances"][0]["attributes"]
        document = json.loads(attributes["content"])
        (file,) = (each for each in document["storage"]["files"] if each["path"] == "/etc/docker/daemon.json")
        kind, _, encoded = file["contents"]["source"].partition(",")
        merged = json.dumps(json.loads(base64.b64decode(encoded)) | settings)
        file["contents"] = {"source": f"{kind},{base64.b64encode(merged.encode()).decode()}"}
        attributes["content"] = json.dumps(document)
        path.write_text(json.dumps(state))

    def test_a_setting_that_nodes_already_have_stops_no_other_change(self) -> None:
        setting = {"data-root": "/opt/data/docker"}
        self.record_as_uploaded(setting)
        put(self.cluster.directory, {DAEMON_JSON: json.dumps(setting)})
        put(self.cluster.directory, {"worker/files/etc/motd": "a\n"})
        self.assertEqual(self.plan(), {("warning", f"{DAEMON_JSON}:1")})
        put(self.cluster.directory, {DAEMON_JSON: '{"data-root": "/var/docker"}'})
        self.assertEqual(self.plan(expect=1), {("error", f"{DAEMON_JSON}:1")})

    def test_the_files_of_each_release_pass(self) -> None:
        for commit in "83f99f6", "d128274", "9173c602", "fe732cdc", "5f784695", "f5ff2612":
            old = self.enterContext(tempfile.TemporaryDirectory(prefix="platform-"))
            archive = subprocess.check_output(["git", "archive", f"{commit}:platform"], cwd=releases.ROOT)
            subprocess.run(["tar", "-x", "-C", old], input=archive, check=True)
            for folder in filter(pathlib.Path.is_dir, (self.cluster.directory / "nodes").iterdir()):
                shutil.rmtree(folder)
            shutil.copytree(f"{old}/nodes", self.cluster.directory / "nodes", dirs_exist_ok=True)
            # The first release could not mount its data disk on Fedora CoreOS.
            for system in ["flatcar"] if commit == "83f99f6" else UPDATE_FILES:
                self.assertEqual(self.plan(f"-var=os={system}"), set(), (commit, system))

    def test_a_variable_of_systemd_gets_advice(self) -> None:
        for text in "${NAME}", "${NAME:-a}":
            put(self.cluster.directory, {"worker/units/a.service": f"[Service]\nExecStart=/usr/bin/echo {text}\n"})
            self.assertIn("$${NAME}", self.terrace("plan", "-only", "worker", expect=1))
        self.assertIn("$${NAME}", self.apply_in_folder(expect=1))

    def test_what_is_left_out_or_ignored_gets_a_warning(self) -> None:
        warnings = {
            "worker/etc/motd": "a\n",
            "worker/files/etc/terrace/hooks.d/a": "#!/bin/sh\nsystemctl restart docker\n",
            "worker/units/daily.service": "[Service]\nExecStart=/usr/bin/systemctl restart docker\n",
            "worker/files/etc/app.old": "a\n",
            "worker/units/empty.service": "",
            "worker/units/a.service:3": SERVICE + "Restrat=always\n",
            "worker/units/b.service:2": "[Unit]\nRequires=dokcer.service\n" + SERVICE,
            "worker/files/etc/systemd/system/docker.service.d/limits": "[Service]\n",
        }
        put(self.cluster.directory, {place.split(":")[0]: text for place, text in warnings.items()})
        put(self.cluster.directory, {"worker/units/daily.timer": "[Timer]\nOnCalendar=daily\n"})
        put(self.cluster.directory, {"workers/files/etc/motd": "a\n", "worker/files/etc/motd~": "a\n"})
        (self.cluster.directory / "nodes/worker/units/masked.service").symlink_to("/dev/null")
        places = [*warnings, "workers", "worker/units/masked.service"]
        self.assertEqual(self.plan(), {("warning", place) for place in places})
        self.assertIn("nodes/worker/etc/motd", self.terrace("plan", "-only", "worker"))
        self.assertIn("nodes/worker/etc/motd", self.apply_in_folder())

    def test_a_fault_that_is_already_uploaded_stops_no_other_change(self) -> None:
        self.up()
        put(self.cluster.directory, {"worker/units/more/a.service": SERVICE})
        self.assertEqual(self.plan(), {("warning", "worker/units/more/a.service")})

    def test_files_are_read_as_they_are_meant(self) -> None:
        files = {
            "common/units/docker.service.d/50-a.conf": "[Service]\nNice=1\n",
            "worker/units/docker.service.d/50-a.conf": "[Service]\nNice=2\n",
            "worker/units/a.service": "\ufeff[Service]\nExecStart=/opt/bin/a\n# [Install]\n",
            "worker/files/opt/bin/a": "\ufeff#!/bin/sh\n",
        }
        put(self.cluster.directory, files)
        self.assertEqual(self.plan(), set())
        uploaded = self.up()
        self.assertEqual(uploaded["/etc/systemd/system/docker.service.d/50-a.conf"]["text"], "[Service]\nNice=2\n")
        self.assertEqual((uploaded["a.service"]["enabled"], uploaded["a.service"]["contents"][0]), (False, "["))
        self.assertEqual((uploaded["/opt/bin/a"]["mode"], uploaded["/opt/bin/a"]["text"]), (0o755, "#!/bin/sh\n"))

    def test_os_version_pins_running_nodes(self) -> None:
        self.assertNotIn("/etc/terrace/pinned-release", self.up())
        uploaded = self.up("-var=os_version=4593.2.4")
        self.assertEqual(uploaded["/etc/terrace/pinned-release"]["text"], "4593.2.4\n")
        self.assertIn("\nSERVER=disabled\n", uploaded["/etc/flatcar/update.conf"]["text"])
        uploaded = self.up("-var=os=fedora-coreos", "-var=os_version=42.20250721.3.0")
        self.assertIn("\nenabled = false\n", uploaded["/" + UPDATE_FILES["fedora-coreos"]]["text"])

    def test_only_a_local_domain_is_routed(self) -> None:
        drop_in = "/etc/systemd/resolved.conf.d/10-internal-domain.conf"
        self.assertNotIn(drop_in, self.up())
        self.assertIn("\nDomains=~shop.local\n", self.up("-var=internal_domain=shop.local")[drop_in]["text"])

    def test_little_memory_gets_a_warning(self) -> None:
        self.assertEqual([severity for severity, _ in self.plan("-var=worker_instance_type=t3.nano")], ["warning"])


class ChangeOfSystem(Case):
    def boot(self, agent: str | pathlib.Path, root: pathlib.Path) -> list[str]:
        """Returns the systems whose files the node has afterwards."""
        metadata = nodes.Metadata("i-0123456789abcdef0", "127.0.0.1", {})
        self.addCleanup(metadata.close)
        source = {"replace": {"source": f"s3://{BUCKET}/worker/ignition.json"}}
        metadata.documents["/latest/user-data"] = json.dumps({"ignition": {"version": "3.3.0", "config": source}})
        environment = world.environment(self.moto.endpoint, AWS_EC2_METADATA_SERVICE_ENDPOINT=metadata.endpoint)
        command = [agent, "bootstrap", f"-root={root}", "-supervisor=process"]
        subprocess.run(command, env=environment, capture_output=True, timeout=60, check=False)
        return [system for system, path in UPDATE_FILES.items() if (root / path).exists()]

    def disk(self, identity: str) -> pathlib.Path:
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="node-")))
        (root / "etc").mkdir()
        (root / "etc/os-release").write_text(f"NAME=a\nID={identity}\n")
        return root

    def change(self, first: str, second: str) -> None:
        agent, released = os.environ["TERRACED"], releases.terrace(releases.LAST) / "terraced"
        own, other = first.removesuffix("-coreos"), second.removesuffix("-coreos")
        running = [(released, self.disk(own)), (agent, self.disk(own)), (agent, self.disk("derived"))]
        self.assertEqual([self.boot(*node) for node in running], [[first]] * 3)
        for _ in range(2):  # the group remembers its first system
            self.up(f"-var=os={second}")
        self.assertEqual([self.boot(*node) for node in running], [[first]] * 3)
        self.assertEqual(self.boot(agent, self.disk(own)), [])
        newer = self.disk(other)
        self.assertEqual(self.boot(agent, newer), [second])
        self.up(f"-var=os={first}")
        self.assertEqual(self.boot(agent, newer), [second])
        self.assertEqual(self.boot(released, self.disk(own)), [first])

    def test_from_flatcar(self) -> None:
        self.change("flatcar", "fedora-coreos")

    def test_from_fedora_coreos(self) -> None:
        self.terrace("down", "-auto-approve", "worker")
        self.up("-var=os=fedora-coreos")
        self.change("fedora-coreos", "flatcar")

    def test_a_change_that_could_mix_the_systems_is_refused(self) -> None:
        self.assertEqual(len(self.plan("-var=os=fedora-coreos", "-var=image_id=ami-0f1a7ca4000000001", expect=1)), 1)
        self.cluster.set("os", '"fedora-coreos"')
        self.terrace("config", "push", "-auto-approve", "worker", expect=1)
        self.assertEqual(self.plan(), set())
        # A group of an earlier release has no tag.
        tag = {"ResourceId": "harbor-worker", "ResourceType": "auto-scaling-group", "Key": "FirstOs"}
        world.session(self.moto.endpoint)("autoscaling").delete_tags(Tags=[tag])
        self.assertEqual(len(self.plan(expect=1)), 1)
        self.up("-var=os=flatcar")
        self.assertEqual(self.plan(), set())


if __name__ == "__main__":
    unittest.main()
