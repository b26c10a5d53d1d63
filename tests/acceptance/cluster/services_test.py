"""The stacks of shared services: load balancers that admiral depends on, the registry's certificate, and databases,
in new directories and in those of d128274."""

import gzip
import io
import json
import pathlib
import re
import shutil
import subprocess
import tarfile
import unittest

import cluster
import world

STACKS = (*cluster.FIVE, "admiral", "route53", "elb-ci", "elb-dockerhub", "rds")
SECOND_RELEASE = "d128274"


def write_as_second_release(directory: pathlib.Path) -> None:
    """Replaces the platform's files in a new directory, and its record of them. The values stay."""
    archive = subprocess.run(
        ["git", "archive", SECOND_RELEASE, "platform"], cwd=world.ROOT, capture_output=True, check=True
    )
    record = {}
    with tarfile.open(fileobj=io.BytesIO(archive.stdout)) as files:
        for member in files:
            path = member.name.removeprefix("platform/")
            if not member.isdir() and not path.startswith("shared/"):
                record[path] = files.extractfile(member).read().decode()
    for folder in ("stacks", "modules", "nodes"):
        shutil.rmtree(directory / folder)
    for path, text in record.items():
        if not path.startswith("cluster/") and (not path.startswith("stacks/") or path.split("/")[1] in STACKS):
            (directory / path).parent.mkdir(parents=True, exist_ok=True)
            (directory / path).write_text(text)
    (directory / ".terrace/platform.gz").write_bytes(gzip.compress(json.dumps(record).encode()))


class Services(unittest.TestCase):
    def setUp(self) -> None:
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        self.cluster = cluster.Cluster(self.moto.endpoint, cluster.EVERYTHING, STACKS)
        self.addCleanup(self.cluster.close)
        self.terrace, self.client = self.cluster.terrace, world.session(self.moto.endpoint)
        self.terrace.environment["TERRACE_CA_PASSPHRASE"] = "correct horse battery"

    def name_balancers(self, *names: str) -> None:
        values = self.cluster.directory / "cluster.tfvars"
        text = re.sub(r"(?m)^admiral_load_balancers.*\n", "", values.read_text())
        values.write_text(f"{text}admiral_load_balancers = {json.dumps(names)}\n")

    def balancers(self) -> dict[str, str]:
        """Returns the health check of each load balancer, by name."""
        found = self.client("elb").describe_load_balancers()["LoadBalancerDescriptions"]
        return {each["LoadBalancerName"]: each["HealthCheck"]["Target"] for each in found}

    def groups(self) -> dict[str, list[str]]:
        found = self.client("autoscaling").describe_auto_scaling_groups()["AutoScalingGroups"]
        return {each["AutoScalingGroupName"]: each["LoadBalancerNames"] for each in found}

    def test_the_graph_has_the_named_ones(self) -> None:
        for release in (lambda _: None, write_as_second_release):
            release(self.cluster.directory)
            for names in ((), ("ci",), ("dockerhub",), ("ci", "dockerhub", "ci")):
                self.name_balancers(*names)
                self.assertEqual(set(re.findall(r"elb-(ci|dockerhub)", self.terrace("graph", "admiral"))), set(names))

    def test_options_and_the_environment_name_them_too(self) -> None:
        for command in ("graph", "plan"):
            self.assertIn("elb-ci", self.terrace(command, '-var=admiral_load_balancers=["ci"]', "admiral"))
        self.terrace.environment["TF_VAR_admiral_load_balancers"] = '["ci"]'
        for command in ("graph", "plan"):
            self.assertIn("elb-ci", self.terrace(command, "admiral"))

    def test_up_and_down(self) -> None:
        self.name_balancers("dockerhub")
        refusal = self.terrace("up", "-auto-approve", "admiral", expect=1)
        self.assertIn("terrace certs create", " ".join(refusal.replace("│", " ").split()))
        self.assertEqual(self.client("s3").list_buckets()["Buckets"], [])
        self.terrace("certs", "create")
        self.assertNotIn("no nodes behind it", self.terrace("up", "-auto-approve", "admiral"))
        self.assertEqual(self.groups()["harbor-admiral"], ["harbor-dockerhub"])

        # The load balancer checks the same path as the registry's own health check.
        registry = (self.cluster.directory / "apps/registry/compose.yaml").read_text()
        target = re.search(r'http://127.0.0.1:(\S+)"', registry)[1]
        self.assertEqual(self.balancers(), {"harbor-dockerhub": f"HTTP:{target}"})
        # Nodes trust the CAs in this parameter for the registry's names, so they must verify the load balancer's
        # certificate.
        bundle = self.cluster.directory / "bundle.pem"
        published = self.client("ssm").get_parameter(Name="/harbor/etcd/ca", WithDecryption=True)["Parameter"]["Value"]
        certificates = re.findall(r"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----\n", published)
        bundle.write_text("".join(certificates))
        for role in ("etcd", "admiral"):
            configuration = self.terrace("config", "show", "-json", role)
            hosts = re.findall(r"tls/ca-bundle.pem /etc/docker/certs.d/([^/]+)/", configuration)
            self.assertEqual(hosts, ["dockerhub.harbor.internal", "dockerhub.example.com"])
        for host in hosts:
            subprocess.run(
                ["openssl", "verify", "-CAfile", bundle, "-verify_hostname", host, "certs/site.pem"],
                cwd=self.cluster.directory,
                check=True,
                capture_output=True,
            )

        # A named load balancer that was never created blocks nothing.
        self.name_balancers("dockerhub", "ci")
        self.terrace("down", "-auto-approve", "elb-dockerhub")
        self.assertEqual((self.balancers(), self.groups()), ({}, {"harbor-etcd": []}))

    def test_a_cluster_of_the_second_release_is_upgraded_without_a_surprise(self) -> None:
        write_as_second_release(self.cluster.directory)
        self.name_balancers("ci")
        self.terrace("backend", "s3", "-auto-approve")
        self.terrace("up", "-auto-approve", "admiral", "rds")
        self.assertEqual(self.groups()["harbor-admiral"], ["harbor-ci"])
        self.terrace("upgrade", "-auto-approve")
        self.assertIn("are up to date", self.terrace("upgrade"))
        self.assertNotIn('"local"', "".join(path.read_text() for path in self.cluster.directory.glob("stacks/*/*.tf")))
        self.terrace("plan", "-detailed-exitcode", "-var=rds_postgres_version=99", "-only", "rds")
        applied = self.terrace("up", "-auto-approve", "-only", "vpc", "s3", "iam", "etcd", "admiral")
        self.assertNotIn("Destroying", applied)
        self.terrace("plan", "-detailed-exitcode", "admiral", "rds")

    def test_new_databases_get_the_chosen_versions_and_no_extended_support(self) -> None:
        proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(proxy.close)
        terrace = world.Terrace(self.cluster.directory, world.environment(proxy.endpoint))
        terrace("up", "-auto-approve", "-var=rds_backup_days=1", "-var=rds_postgres_version=16", "rds")
        names = ("Engine", "EngineVersion", "BackupRetentionPeriod", "EngineLifecycleSupport")
        sent = {
            tuple(each.parameters[name][0] for name in names)
            for each in proxy.requests
            if each.operation == "CreateDBInstance"
        }
        off = "open-source-rds-extended-support-disabled"
        self.assertEqual(sent, {("postgres", "16", "1", off), ("mysql", "8.4", "1", off)})


if __name__ == "__main__":
    unittest.main()
