"""Runs the recipe "A region is down" as docs/operate/operations.md has it."""

import json
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile
import unittest

import boto3

import cluster
import documents
import world
from clone_test import Operator

REGION = "us-east-1"
SNAPSHOT = "20260101T000000Z-1"
PLACEHOLDERS = {"ADDRESS": "198.51.100.7", "ACCOUNT": world.ACCOUNT, "SNAPSHOT": SNAPSHOT}


def recipe() -> list[list[str]]:
    (written,) = documents.commands("docs/operate/operations.md", "A region is down")
    block = re.sub("|".join(PLACEHOLDERS), lambda word: PLACEHOLDERS[word[0]], written.script)
    return [shlex.split(line, comments=True) for line in block.strip().split("\n")]


class RegionTest(unittest.TestCase):
    def client(self, service: str):
        keys = {"aws_access_key_id": "test", "aws_secret_access_key": "test"}
        return boto3.client(service, endpoint_url=self.moto.endpoint, region_name=REGION, **keys)

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="terrace-")))
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)
        old = cluster.Cluster(self.moto.endpoint)
        self.addCleanup(old.close)
        Operator(old.directory, self.moto.endpoint)("certs create")
        shutil.copytree(old.directory, self.folder / "harbor")
        (self.folder / f"{SNAPSHOT}.db").write_bytes(world.ETCD_SNAPSHOT)
        self.proxy = world.Proxy(self.moto.endpoint)
        self.addCleanup(self.proxy.close)

    def follow(self, lines: list[list[str]]) -> Operator:
        here = Operator(self.folder, self.proxy.endpoint)
        for words in lines:
            if words[0] == "cd":
                here = Operator(here.directory / words[1], self.proxy.endpoint)
            elif words[0] == "cp":
                subprocess.run(words, cwd=here.directory, check=True)
            elif words[:3] == ["aws", "s3", "cp"]:
                bucket, _, prefix = words[4].removeprefix("s3://").partition("/")
                source = here.directory / words[3]
                self.client("s3").put_object(Bucket=bucket, Key=prefix + source.name, Body=source.read_bytes())
            else:
                self.assertEqual(words[0], "terrace")
                asks = words[1] == "up" or words[1:3] == ["etcd", "restore"]
                here.terrace(*words[1:], *["-auto-approve"] * asks)
        return here

    def test_the_recipe(self) -> None:
        east = self.follow(recipe())
        signatures = {request.headers.get("Authorization", "") for request in self.proxy.requests}
        self.assertEqual([each for each in signatures if world.REGION in each], [])
        east("keys exists")

        # Whoever trusted the old cluster trusts the new load balancers, under their new names.
        iam = self.client("iam")
        certificates = iam.list_server_certificates()["ServerCertificateMetadataList"]
        self.assertEqual(len(certificates), 2)
        for each in certificates:
            served = iam.get_server_certificate(ServerCertificateName=each["ServerCertificateName"])
            subprocess.run(
                "openssl verify -CAfile harbor/certs/rootCA.pem -verify_hostname ci.east-harbor.internal".split(),
                input=served["ServerCertificate"]["CertificateBody"].encode(),
                cwd=self.folder,
                check=True,
                capture_output=True,
            )
        # The clusters share no key but the root's.
        for key in east.certs.glob("*-key.pem"):
            is_shared = key.read_text() == (self.folder / "harbor/certs" / key.name).read_text()
            self.assertEqual(is_shared, key.name == "rootCA-key.pem", key.name)
        published = self.client("ssm").get_parameter(Name="/east-harbor/etcd/ca", WithDecryption=True)["Parameter"]
        self.assertTrue(published["Value"].startswith((east.certs / "etcd-ca.pem").read_text()))
        marker = self.client("s3").get_object(Bucket=f"{world.ACCOUNT}-east-harbor-cloudinit", Key="etcd/cluster.json")
        self.assertIn(f"etcd/snapshots/{SNAPSHOT}.db", marker["Body"].read().decode())

        for name in ("site", "rootCA"):
            east(f"certs renew -new-key {name}")
        states = {each["state"] for each in json.loads(east.terrace("certs", "show", "-json"))["certificates"]}
        self.assertEqual(states, {"good"})

    def test_the_old_clusters_certificates_are_not_applied(self) -> None:
        lines = recipe()
        east = self.follow(lines[: lines.index(["terrace", "certs", "create"])])
        self.assertIn('run "terrace certs create"', east("up -auto-approve elb-ci", expect=1))
        self.assertIn("is not published", east("up -auto-approve s3"))


if __name__ == "__main__":
    unittest.main(verbosity=2)
