"""`terrace upgrade` of directories that the first release wrote. That release's files come from git."""

import contextlib
import gzip
import io
import itertools
import json
import pathlib
import re
import subprocess
import sys
import tarfile
import tempfile
import unittest

import cluster
import world

FIRST = "83f99f6"


def write_as_first_release(directory):
    """Writes the directory as `terrace new harbor` of that release did."""
    archive = subprocess.run(
        ["git", "archive", FIRST, "platform"], cwd=world.ROOT, capture_output=True, check=True
    ).stdout
    with tarfile.open(fileobj=io.BytesIO(archive)) as files:
        for member in files:
            if member.isfile():
                path = pathlib.PurePath(member.name).relative_to("platform")
                text = files.extractfile(member).read().decode()
                if path.parts[0] == "cluster":
                    path = path.relative_to("cluster")
                    text = (
                        text.replace("@CLUSTER_NAME@", "harbor")
                        .replace("@REGION@", world.REGION)
                        .replace('"@ALLOW_SSH_CIDR@"', '["198.51.100.7/32"]')
                    )
                pathlib.Path(directory, path).parent.mkdir(parents=True, exist_ok=True)
                pathlib.Path(directory, path).write_text(text)


def contents(directory):
    return {
        path.relative_to(directory): path.read_bytes() for path in pathlib.Path(directory).rglob("*") if path.is_file()
    }


class Upgrade(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.directory = self.folder / "harbor"
        write_as_first_release(self.directory)

    def terrace(self, *arguments, endpoint="http://127.0.0.1:9", **more):
        return world.Terrace(self.directory, world.environment(endpoint))(*arguments, **more)

    def change(self, path, old, new):
        text = (self.directory / path).read_text()
        self.assertEqual(text.count(old), 1, old)
        (self.directory / path).write_text(text.replace(old, new))

    def test_an_untouched_directory_becomes_as_a_new_one(self):
        before = contents(self.directory)
        self.assertIn('+variable "image_days" {', self.terrace("upgrade", "-dry-run"))
        self.assertIn("Nothing was changed", self.terrace("upgrade", expect=1))  # there is no input
        self.assertEqual(contents(self.directory), before)

        self.terrace("upgrade", "-auto-approve")
        world.Terrace(self.folder, world.environment("http://127.0.0.1:9"))(
            "new", "other/harbor", "-region", world.REGION, "-allow-ssh-cidr", "198.51.100.7/32"
        )
        upgraded, new = contents(self.directory), contents(self.folder / "other" / "harbor")
        values = pathlib.Path("cluster.tfvars")
        # An existing cluster keeps its names and TLS versions, still runs no containers, and needs no new flag.
        expected = new.pop(values).decode().replace('"harbor.internal"', '"cluster.local"')
        expected = expected.replace("protect_data = true", "protect_data = false")
        expected = expected.replace('backups = { schedule = "@daily", keep = 14 }', "backups = null")
        disks = "{ root = 16, docker = 12, data = %d }"
        expected = expected.replace(f"etcd_disk_gib = {disks % 16}", f"# etcd_disk_gib      = {disks % 100}")
        for new_value, default in (
            ("optional_stacks = []", "# optional_stacks = null"),
            ('worker_instance_type = "t3.small"', '# worker_instance_type = "t3.micro"'),
            ("worker_disk_gib = { root = 16, docker = 20, data = 30 }", f"# worker_disk_gib      = {disks % 100}"),
        ):
            expected = expected.replace(new_value, default)
        for value in ("10.240.0.0/13", "ELBSecurityPolicy-TLS-1-2-2017-01"):
            expected = expected.replace(f'"{value}"', "null")
        self.assertEqual(upgraded.pop(values).decode(), expected)
        image = pathlib.Path("nodes/etcd/files/etc/terrace/etcd.env")  # only `terrace etcd upgrade` changes it
        self.assertEqual(upgraded, new | {image: before[image]})
        self.assertIn("are up to date", self.terrace("upgrade"))

    def test_the_output_begins_with_the_consequences(self):
        self.change("cluster.tfvars", 'region = "', 'protect_data = true\nregion = "')
        output = self.terrace("upgrade", "-auto-approve")
        notes = " ".join(output.partition("\nFiles:\n")[0].split())
        self.assertTrue(notes.startswith("Before you upgrade: * "), notes)
        self.assertIn("with terrace 0.4.0", notes)
        self.assertNotIn("os_version", notes)
        for words in "Containers stay", "SSL_CERT_FILE", "TLS 1.0", "cluster.local", "etcd stays at", "stacks/alarms":
            self.assertIn(words, notes)
        self.assertNotIn("protect_data", notes)
        self.assertRegex(output, r"(?m)^  changed  stacks/vpc/: \d+ files$")
        self.assertNotIn("@@", output)

    def edit_record(self, change):
        path = self.directory / ".terrace/platform.gz"
        record = json.loads(gzip.decompress(path.read_bytes()))
        change(record)
        path.write_bytes(gzip.compress(json.dumps(record).encode()))

    def test_only_a_directory_from_before_0_4_needs_that_release_first(self):
        self.terrace("upgrade", "-auto-approve")
        for version in "0.3.0", "0.4.0":
            self.edit_record(lambda record, it=version: record.update({".terrace/version": it, "gone.tf": ""}))
            self.assertEqual("dd200da5" in self.terrace("upgrade", "-dry-run"), version == "0.3.0")

    def duties_after(self, version):
        self.edit_record(lambda record: record.update({".terrace/version": version, "gone.tf": ""}))
        notes = " ".join(self.terrace("upgrade", "-dry-run").partition("No file changes")[0].split())
        return {note.strip() for note in notes.split("* ")[1:] if "dd200da5" not in note}

    def test_each_release_has_its_duties(self):
        """A directory has recorded its release since 0.3.0."""
        self.terrace("upgrade", "-auto-approve")
        self.change("cluster.tfvars", "container_network = null", 'container_network = "10.240.0.0/13"')
        changelog = (world.ROOT / "CHANGELOG.md").read_text()
        sections = dict(re.findall(r"(?ms)^## (\d\S+)\n(.*?)(?=^## |\Z)", changelog))
        releases = list(sections)
        self.assertEqual(releases[0], json.loads(self.terrace("version", "-json"))["terrace_version"])
        self.assertNotIn("terrace permissions", " ".join(self.duties_after(releases[0])))
        self.assertIn("deploy each application again", " ".join(self.duties_after("0.4.0")))
        for release, before in itertools.pairwise(releases[: releases.index("0.3.0") + 1]):
            with self.subTest(release):
                added = self.duties_after(before) - self.duties_after(release)
                self.assertEqual(bool(added), "### You must act" in sections[release], "see upgrade_duties.cpp")

    def test_a_directory_of_a_newer_release_stays(self):
        self.terrace("upgrade", "-auto-approve")
        self.edit_record(lambda record: record.update({".terrace/version": "99.0.0", "stacks/vpc/main.tf": ""}))
        before = contents(self.directory)
        self.assertIn("99.0.0", self.terrace("upgrade", "-auto-approve", expect=1))
        self.assertEqual(contents(self.directory), before)

    def test_a_deploy_role_keeps_its_width(self):
        self.terrace("upgrade", "-auto-approve")
        values, roles = self.directory / "cluster.tfvars", "stacks/applications/deploy_roles.tf"
        claim = "repo:acme@123/shop@456:ref:refs/heads/main"
        text = values.read_text().replace("container_network = null", 'container_network = "10.240.0.0/13"')
        moto = self.enterContext(contextlib.closing(world.Moto()))
        for release, is_wide in ("fe732cdc", False), ("9173c602", True):
            values.write_text(text + f'applications = {{ shop = {{ github = "{claim}" }} }}\n')
            old = subprocess.check_output(["git", "show", f"{release}:platform/{roles}"], cwd=world.ROOT, text=True)
            (self.directory / roles).write_text(old)
            self.edit_record(lambda record, old=old: record.update({roles: old}))
            self.assertEqual("wide_deploy_roles" in self.terrace("upgrade", "-auto-approve"), is_wide)
            self.terrace("up", "-auto-approve", "applications", endpoint=moto.endpoint)
            job = world.ci_environment(moto.endpoint, "harbor-deploy-shop", claim, self.folder)
            # A job with 9173c602 begins with HeadBucket, and takes only 404 for an object that is missing.
            script = f"""import boto3
s3 = boto3.client("s3", region_name="{world.REGION}")
s3.head_bucket(Bucket="{world.ACCOUNT}-harbor-cloudinit")
try:
    s3.get_object(Bucket="{world.ACCOUNT}-harbor-cloudinit", Key="etcd/apps/wanted/shop.json")
except s3.exceptions.NoSuchKey:
    pass"""
            done = subprocess.run([sys.executable, "-c", script], env=job, capture_output=True, text=True)
            self.assertEqual(done.returncode == 0, is_wide, done.stderr)

    def test_an_interrupted_upgrade_is_completed(self):
        before = contents(self.directory)
        self.terrace("upgrade", "-auto-approve")
        after = contents(self.directory)
        for path in sorted(before)[::2]:
            (self.directory / path).write_bytes(before[path])
        (self.directory / ".terrace" / "platform.gz").unlink()
        self.terrace("upgrade", "-auto-approve")
        self.assertEqual(contents(self.directory), after)

    def test_edits_stay_and_conflicts_are_named(self):
        self.change("stacks/vpc/main.tf", "  enable_dns_support   = true\n", "  enable_dns_support   = true # ours\n")
        self.change(
            "stacks/worker/variables.tf",
            "the applications'.\"\n  type = object({\n    root   = optional(number, 12)",
            "the applications'.\"\n  type = object({\n    root   = optional(number, 20)",
        )
        self.change("cluster.tfvars", "# etcd_disk_gib      = { root = 12,", "etcd_disk_gib      = { root = 30,")
        windows = self.directory / "stacks" / "iam" / "main.tf"
        windows.write_bytes(
            windows.read_bytes().replace(b'  name = "node"\n', b'  name = "node" # ours\n').replace(b"\n", b"\r\n")
        )
        (self.directory / "stacks" / "vpc" / "own.tf").write_text("# own\n")
        for path in sorted((self.directory / "stacks" / "rds").iterdir()):
            path.unlink()
        (self.directory / "stacks" / "rds").rmdir()

        output = self.terrace("upgrade", "-auto-approve", expect=1)
        self.assertIn("Some files have conflicts", output)
        self.assertIn(
            "  stacks/worker/variables.tf\n", output[output.index("Some files have conflicts") :].replace("│ ", "")
        )
        self.assertIn("enable_dns_support   = true # ours\n", (self.directory / "stacks/vpc/main.tf").read_text())
        self.assertIn("etcd_disk_gib      = { root = 30,", (self.directory / "cluster.tfvars").read_text())
        self.assertEqual((self.directory / "stacks/vpc/own.tf").read_text(), "# own\n")
        self.assertFalse((self.directory / "stacks/rds").exists())
        self.assertIn(b'  name = "node" # ours\r\n', windows.read_bytes())
        self.assertIn(b"StringLikeIfExists", windows.read_bytes())
        self.assertEqual(windows.read_bytes().count(b"\n"), windows.read_bytes().count(b"\r\n"))

        marked = self.directory / "stacks/worker/variables.tf"
        self.assertIn(
            "<<<<<<< yours\n    root   = optional(number, 20)\n=======\n    root   = optional(number, 16)\n"
            ">>>>>>> terrace upgrade\n",
            marked.read_text(),
        )
        self.assertIn(
            "stacks/worker/variables.tf still has lines that begin with <<<<<<<",
            " ".join(self.terrace("upgrade", expect=1).split()),
        )
        lines = marked.read_text().splitlines(keepends=True)
        marked.write_text(
            "".join(
                line for line in lines if not line.startswith(("<<<<<<<", "=======", ">>>>>>>")) and "16)" not in line
            )
        )
        self.assertIn("are up to date", self.terrace("upgrade"))

    def test_edits_follow_blocks_into_other_files(self):
        main = "modules/node-group/main.tf"
        self.change(main, '"everything outward"\n', '"everything outward" # ours\n')
        text = (self.directory / main).read_text()
        self.change(
            main,
            text[
                text.index('resource "aws_vpc_security_group_ingress_rule" "ssh"') : text.index(
                    'resource "aws_vpc_security_group_egress_rule"'
                )
            ],
            "",
        )
        edited = (self.directory / main).read_text()
        self.terrace("upgrade", "-auto-approve")
        after = contents(self.directory)
        access = (self.directory / "modules/node-group/access.tf").read_text()
        self.assertIn('outward" # ours\n', access)
        self.assertNotIn('"ssh"', access)
        self.terrace("validate")
        for old_file_written in (False, True):  # the point at which the run was interrupted
            (self.directory / ".terrace" / "platform.gz").unlink()
            if not old_file_written:
                (self.directory / main).write_text(edited)
            self.terrace("upgrade", "-auto-approve")
            self.assertEqual(contents(self.directory), after)

    def test_an_untouched_directory_comes_up(self) -> None:
        moto = world.Moto()
        self.addCleanup(moto.close)
        self.terrace("upgrade", "-auto-approve")
        self.terrace("up", "-auto-approve", "all", endpoint=moto.endpoint)
        self.terrace("plan", "-detailed-exitcode", "all", endpoint=moto.endpoint)

    def test_a_running_cluster_is_planned_without_a_loss(self):
        moto = world.Moto()
        self.addCleanup(moto.close)
        five = list(cluster.FIVE)
        with open(self.directory / "cluster.tfvars", "a") as file:  # the release's own disks are smaller than the image
            file.write("\netcd_disk_gib = { root = 16 }\nworker_disk_gib = { root = 16 }\n")
        self.terrace("up", "-auto-approve", *five, "route53", endpoint=moto.endpoint)
        self.terrace("plan", "-detailed-exitcode", *five, "route53", endpoint=moto.endpoint)
        self.terrace("upgrade", "-auto-approve")
        lines = self.terrace("up", "-auto-approve", *five, "route53", endpoint=moto.endpoint).splitlines()
        destroyed = {line.split(": ")[1] for line in lines if "Destroying..." in line}
        # The image is no longer a resource. The rule for etcd's peers names a group, and is created before the old rule
        # is deleted.
        (rule,) = {address for address in destroyed if "terraform_data.image" not in address}
        self.assertRegex(
            rule, r'^module.nodes.aws_vpc_security_group_ingress_rule.vpc\["etcd peers"\] \(deposed object [0-9a-f]+\)$'
        )
        self.terrace("plan", "-detailed-exitcode", *five, "route53", endpoint=moto.endpoint)


if __name__ == "__main__":
    unittest.main()
