"""Which provider serves a configuration: version constraints, the lock file, the state and saved plans."""

import json
import os
import pathlib
import platform
import shutil
import subprocess
import tempfile
import unittest

TERRACE = os.path.abspath(os.environ.get("TERRACE", "build/release/terrace"))
PROGRAM = pathlib.Path(__file__).resolve().parents[2] / "harness/fake_aws_provider.py"
SYSTEM = "linux_" + {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
SETTINGS = 'region = "us-west-2"\nskip_credentials_validation = true\nskip_requesting_account_id = true\n'
PROVIDER = f'provider "aws" {{\n{SETTINGS}}}\n'
TEMPLATE = 'resource "aws_launch_template" "it" {\nname = "web"\n}\n'
OLDER = "Warning: Configuration for an older version of hashicorp/aws"
EXTERNAL = 'id = "external"'


def required(version, name="aws", source="hashicorp/aws"):
    return f'terraform {{\nrequired_providers {{\n{name} = {{ source = "{source}", version = "{version}" }}\n}}\n}}\n'


def key(name, pgp_key):
    return f'resource "aws_iam_access_key" "{name}" {{\nuser = "robot"\npgp_key = {pgp_key}\n}}\n'


class ProviderVersions(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder = self.home / "run"
        self.folder.mkdir()
        (self.home / "mirror").mkdir()
        (self.home / ".terraformrc").write_text(
            f'provider_installation {{\nfilesystem_mirror {{\npath = "{self.home}/mirror"\n}}\n}}\n'
        )

    def offer(self, version, source="hashicorp/aws"):
        folder = self.home / "mirror/registry.terraform.io" / source / version / SYSTEM
        folder.mkdir(parents=True)
        program = folder / f"terraform-provider-{source.partition('/')[2]}_v{version}"
        program.write_text(f"#!/bin/sh\ntouch {self.home}/ran-{version}\nexec {PROGRAM}\n")
        program.chmod(0o755)

    def write(self, text, name="main.tf"):
        (self.folder / name).parent.mkdir(exist_ok=True)
        (self.folder / name).write_text(text)

    def store(self, kind, schema_version, **attributes):
        resource = {"mode": "managed", "type": kind, "name": "it"}
        resource["provider"] = 'provider["registry.terraform.io/hashicorp/aws"]'
        resource["instances"] = [{"schema_version": schema_version, "attributes": {"id": "stored", **attributes}}]
        self.write(
            json.dumps({"version": 4, "serial": 1, "lineage": "l", "resources": [resource]}), "terraform.tfstate"
        )

    def terrace(self, *arguments, expect=0, answer="", **more):
        environment = {"PATH": os.environ["PATH"], "HOME": str(self.home), "PYTHONDONTWRITEBYTECODE": "1", **more}
        environment.update(AWS_ACCESS_KEY_ID="a", AWS_SECRET_ACCESS_KEY="b", AWS_ENDPOINT_URL="http://127.0.0.1:1")
        done = subprocess.run(
            [TERRACE, *arguments], cwd=self.folder, env=environment, input=answer, capture_output=True, text=True
        )
        shown = " ".join((done.stdout + done.stderr).replace("│", " ").split())
        self.assertEqual(done.returncode, expect, shown)
        return shown

    def test_every_form_of_a_constraint(self):
        older = ["~> 5.0", "< 6", "5.31.0", ">= 3, < 5", "<= 5.99", "~> 5.31.0", "< 6.0.0-beta1", "~> 5"]
        current = [">= 3", "~> 6.0", "6.2.0", "~> 6.2.0", "< 6.1", "<= 6", "!= 6.0.0", "> 5.99, < 7", "6.0.0-beta1"]
        for version in older + current:
            self.write(required(version) + PROVIDER + TEMPLATE)
            self.assertEqual(OLDER in self.terrace("plan"), version in older, version)
        self.write(required(">= 7") + PROVIDER + TEMPLATE)
        self.assertIn("Warning: Configuration for another version", self.terrace("plan"))

    def test_every_place_of_a_constraint(self):
        self.write(required("~> 5.0", "amazon"), "child/main.tf")
        for text in (
            PROVIDER + 'module "child" {\nsource = "./child"\n}\n',
            f'provider "aws" {{\nversion = "~> 5.0"\n{SETTINGS}}}\n',
            f'provider "aws" {{\nversion = 5\n{SETTINGS}}}\n',
        ):
            self.write(text + TEMPLATE)
            self.assertIn(OLDER, self.terrace("plan"))
        self.write(PROVIDER + TEMPLATE)
        self.write('{"provider": {"aws": {"alias": "other", "version": "< 6"}}}', "other.tf.json")
        self.assertIn(OLDER, self.terrace("plan"))

    def test_without_the_provider_every_plan_warns(self):
        self.write(required("~> 5.0") + PROVIDER + TEMPLATE)
        self.assertRegex(self.terrace("init"), f"{OLDER}.*could not be installed.*successfully initialized")
        for command in ["plan", "-out=saved"], ["plan", "-json"], ["show", "saved"]:
            shown = self.terrace(*command)
            self.assertEqual(shown.count("writes aws_launch_template to the state in the form of version 6"), 1, shown)
            self.assertNotIn("aws_instance", shown)
        self.assertRegex(self.terrace("apply", answer="no\n", expect=1), f"{OLDER}.*Do you want to perform")
        self.offer("5.100.0")
        self.assertIn("=none forbids", self.terrace("init", TERRACE_EXTERNAL_PROVIDERS="none"))
        self.assertIn("read-only", self.terrace("init", "-lockfile=readonly"))
        self.terrace("init")
        self.assertNotIn(EXTERNAL, self.terrace("show", "saved"))
        self.assertFalse((self.home / "ran-5.100.0").exists())

    def test_the_required_version_serves_until_the_state_is_newer(self):
        for version in "5.99.0", "5.100.0", "6.46.0":
            self.offer(version)
        self.write(required("~> 5.99.0") + PROVIDER + TEMPLATE)
        self.assertRegex(
            self.terrace("init"), 'because the configuration requires version "~> 5.99.0".*Installed.*5.99'
        )
        self.write(required(">= 5") + PROVIDER + TEMPLATE)  # the lock file alone is a pin, too
        shown = self.terrace("plan", "-out=saved")
        self.assertIn(EXTERNAL, shown)
        self.assertNotIn("Warning", shown)
        self.store("aws_launch_template", 1, name="other", region="us-west-2")
        shown = self.terrace("plan", "-refresh=false")
        self.assertIn("selects version 5.99.0, but that version cannot read aws_launch_template in the state", shown)
        self.assertNotIn(EXTERNAL, shown)
        self.assertIn('"stored"', self.terrace("show"))
        (self.folder / "terraform.tfstate").unlink()
        self.terrace("init", "-upgrade")
        self.assertIn("The plan was made with hashicorp/aws 5.99.0", self.terrace("apply", "saved", expect=1))
        shown = self.terrace("plan")
        self.assertNotIn(EXTERNAL, shown)
        self.assertNotIn("Warning", shown)

    def test_a_forbidden_version_never_runs(self):
        self.offer("1.0.0", "acme/aws")
        self.offer("2.0.0", "acme/aws")
        allowed = required(">= 1", source="acme/aws") + TEMPLATE
        self.write(required("1.0.0", source="acme/aws") + TEMPLATE)
        self.terrace("init")
        self.write(required(">= 2", "other", "acme/aws"), "child/main.tf")
        for text in 'module "child" {\nsource = "./child"\n}\n', 'provider "aws" {\nversion = "2.0.0"\n}\n':
            self.write(allowed + text)
            for command in ["plan"], ["validate"], ["destroy", "-auto-approve"], ["init"]:
                self.assertIn("lock file", self.terrace(*command, expect=1))
        self.write(allowed)
        self.write('run "child" {\nmodule {\nsource = "./child"\n}\n}\n', "tests/child.tftest.hcl")
        self.assertIn("lock file", self.terrace("init", expect=1))
        self.assertFalse((self.home / "ran-1.0.0").exists())
        self.assertIn("v2.0.0", self.terrace("init", "-upgrade"))

    def test_a_constraint_that_a_built_in_provider_cannot_meet(self):
        for version, warns in ("99.0.0", True), ("~> 2.3", True), ("~> 3.5", False):
            self.write(required(version, "random", "hashicorp/random") + 'resource "random_pet" "it" {}\n')
            self.assertEqual("version of hashicorp/random" in self.terrace("init"), warns, version)

    def test_an_argument_that_only_the_external_provider_implements(self):
        self.write(PROVIDER + key("plain", "null"))
        self.assertIn("Every provider of this configuration is built in", self.terrace("init"))
        self.write(PROVIDER + key("plain", "null") + key("sealed", '"keybase:robot"'))
        self.assertIn("Warning: Provider is not installed", self.terrace("init"))
        self.assertIn('run "terrace init"', self.terrace("plan", expect=1))
        self.offer("6.46.0")
        self.assertIn("arguments that are not built in: pgp_key of aws_iam_access_key", self.terrace("init"))
        plain, sealed = self.terrace("plan").split("aws_iam_access_key.sealed")
        self.assertNotIn(EXTERNAL, plain)
        self.assertIn(EXTERNAL, sealed)
        self.write(f'provider "aws" {{\nretry_mode = "adaptive"\n{SETTINGS}}}\n' + TEMPLATE)
        self.assertIn(EXTERNAL, self.terrace("plan"))
        shutil.rmtree(self.folder / ".terraform")
        self.store("aws_iam_access_key", 0, user="robot", status="Active", pgp_key="keybase:robot")
        self.write(PROVIDER + key("it", "null"))
        self.assertIn("1 to add, 0 to change, 1 to destroy", self.terrace("plan", "-refresh=false"))

    def test_an_argument_of_a_newer_version(self):
        self.offer("6.99.0")
        vpc = 'resource "aws_vpc" "it" {\ncidr_block = "10.0.0.0/16"\n%s\n}\n'
        self.write(PROVIDER + vpc % 'cidr_blok = ""')
        self.assertIn("Every provider of this configuration is built in", self.terrace("init"))
        self.write(PROVIDER + vpc % 'invented_later = "on"' + TEMPLATE)
        self.assertIn("invented_later of aws_vpc", self.terrace("init"))
        self.assertEqual(self.terrace("plan", "-out=saved").count(EXTERNAL), 1)
        self.assertIn('invented_later = "on"', self.terrace("show", "saved"))
        self.store("aws_vpc", 0, cidr_block="10.0.0.0/16", invented_later="on")
        self.write(PROVIDER + vpc % "")
        self.assertIn('invented_later = "on" -> null', self.terrace("plan", "-refresh=false"))


if __name__ == "__main__":
    unittest.main()
