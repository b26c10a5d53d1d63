"""Runs the manual's command blocks that need no real nodes. tests/lab/document_labs.py runs the others."""

import json
import pathlib
import sys
import tempfile
import unittest

import cluster
import documents
import etcd_upgrade_test
import world

ANSWERS = {"Enter a value: $": "yes"}
OPERATIONS = "docs/operate/operations.md"


def environment(endpoint: str) -> dict[str, str]:
    """Returns an operator's environment, with the AWS CLI and without an SSH agent."""
    variables: dict[str, str] = world.environment(endpoint, TERRACE_CA_PASSPHRASE="correct horse battery", AWS_PAGER="")
    variables.pop("SSH_AUTH_SOCK", None)
    return variables | {"PATH": f"{pathlib.Path(sys.executable).parent}:{variables['PATH']}", "TERM": "dumb"}


class Documents(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="terrace-")))
        self.moto = world.Moto()
        self.addCleanup(self.moto.close)

    @documents.runs("docs/start/getting-started.md", "2. Credentials")
    def test_credentials(self) -> None:
        variables = environment(self.moto.endpoint) | {"HOME": str(self.folder)}
        answers = {
            "Access Key ID.*: $": variables.pop("AWS_ACCESS_KEY_ID"),
            "Secret Access Key.*: $": variables.pop("AWS_SECRET_ACCESS_KEY"),
            "Default region.*: $": world.REGION,
            "Default output.*: $": "",
        }
        shell = documents.Shell("docs/start/getting-started.md", self.folder, variables)
        self.assertIn(world.ACCOUNT, shell.run("2. Credentials", answers=answers))

        harbor = cluster.Cluster(self.moto.endpoint)
        self.addCleanup(harbor.close)
        self.assertIn(world.ACCOUNT, world.Terrace(harbor.directory, shell.environment)("doctor", "worker"))

    @documents.runs("docs/operate/operations.md", "A region is down")
    def test_another_region(self) -> None:
        """region_test.py checks the new cluster's certificates."""
        old = cluster.Cluster(self.moto.endpoint)
        self.addCleanup(old.close)
        variables = environment(self.moto.endpoint)
        world.Terrace(old.directory, variables)("certs", "create")
        snapshot = "20260101T000000Z-1"
        (old.directory.parent / f"{snapshot}.db").write_bytes(world.ETCD_SNAPSHOT)
        placeholders = {"ADDRESS": "198.51.100.7", "ACCOUNT": world.ACCOUNT, "SNAPSHOT": snapshot}
        shell = documents.Shell(OPERATIONS, old.directory.parent, variables, placeholders=placeholders)
        shell.run("A region is down", answers=ANSWERS)
        s3 = world.session(self.moto.endpoint)("s3")
        record = s3.get_object(Bucket=f"{world.ACCOUNT}-east-harbor-cloudinit", Key="etcd/cluster.json")
        self.assertIn(f"etcd/snapshots/{snapshot}.db", json.dumps(json.load(record["Body"])))

    @documents.runs("docs/operate/operations.md", "Upgrade etcd")
    def test_upgrade_etcd(self) -> None:
        """The members are the mocks of etcd_upgrade_test.py."""
        members = etcd_upgrade_test.EtcdUpgrade()
        self.addCleanup(members.doClassCleanups)
        self.addCleanup(members.doCleanups)
        members.setUpClass()
        members.setUp()
        shell = documents.Shell(OPERATIONS, members.cluster.directory, environment(members.proxy.endpoint))
        shell.run("Upgrade etcd", answers=ANSWERS)
        self.assertEqual(list(members.versions.values()), [etcd_upgrade_test.NEW] * 3)


if __name__ == "__main__":
    unittest.main()
