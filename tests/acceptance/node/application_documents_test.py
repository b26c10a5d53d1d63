"""Runs the command blocks of docs/guides/applications.md, and checks the examples of the pages about applications.
The swarm's leader is a real agent with a mock Docker Engine."""

import contextlib
import json
import os
import pathlib
import tempfile
import unittest

import apps_engine
import cluster
import documents
import nodes
import world
from polling import until

PAGE = "docs/guides/applications.md"
PAGES = (PAGE, "docs/reference/compose.md", "docs/guides/listed-applications.md", "docs/guides/database.md",
         "platform/apps/shop/README.md")
DOMAIN = "apps.example.com"
YES = {"Enter a value:": "yes"}


def examples(page: str, language: str) -> list[documents.Block]:
    return [block for block in documents.blocks(page) if block.language == language]


def example(heading: str, language: str) -> str:
    (block,) = (block for block in examples(PAGE, language) if block.heading == heading)
    return block.text


class ApplicationDocuments(unittest.TestCase):
    def setUp(self) -> None:
        self.moto = self.enterContext(contextlib.closing(world.Moto()))
        self.cluster = self.enterContext(contextlib.closing(cluster.Cluster(self.moto.endpoint, stacks=cluster.ALL)))
        self.terrace = self.cluster.terrace
        self.values = self.cluster.directory / "cluster.tfvars"
        self.shell = documents.Shell(PAGE, self.cluster.directory, self.terrace.environment)

    def start_swarm(self) -> apps_engine.Engine:
        root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="documents-")))
        account = nodes.Account(self.moto)
        account.make_group("etcd", 1)
        ((instance, address),) = account.instances("etcd").items()
        node = nodes.Node(account, "etcd", instance, address, root, containers="10.240.0.0/13")
        self.addCleanup(node.close)
        engine = self.enterContext(contextlib.closing(apps_engine.Engine(node.root, address)))
        node.start(path=f"{engine.path}:{os.environ['PATH']}")
        until("the swarm leader publishes", lambda: account.object("etcd/apps/status.json"), 90)
        return engine

    @documents.runs("docs/guides/applications.md", "Deploy an application", "Secrets and variables")
    def test_the_everyday_commands(self) -> None:
        engine = self.start_swarm()
        self.shell.run("Deploy an application", 0)
        web = engine.stacks["hello"]["services"]["web"]
        self.assertEqual((web["image"], web["deploy"]["replicas"]), ("nginx:1.28", 2))

        output = self.shell.run("Deploy an application", 1, answers=YES, timeout=180)
        for text in "hello_web says hello", "nginx:1.29", "4 of 4":
            self.assertIn(text, output)
        self.assertNotIn("hello", engine.stacks)

        (self.cluster.directory / "password.txt").write_text("abc")
        self.shell.run("Secrets and variables")
        (self.cluster.directory / "apps/hello/compose.yaml").write_text(example("Secrets and variables", "yaml"))
        self.terrace("apps", "deploy", "apps/hello")
        self.assertEqual([each["Spec"]["Data"] for each in engine.objects["secrets"].values()], ["YWJj"])

    @documents.runs("docs/guides/applications.md", "A public address")
    def test_the_commands_for_https(self) -> None:
        self.values.write_text(self.values.read_text() + example("A public address", "hcl"))
        self.terrace.environment["TERRACE_CA_PASSPHRASE"] = "a passphrase for the test"
        self.terrace("certs", "create")
        self.assertIn("name_servers", self.shell.run("A public address", answers=YES))
        certificates = world.session(self.moto.endpoint)("acm").list_certificates()["CertificateSummaryList"]
        self.assertEqual([(each["DomainName"], each["Status"]) for each in certificates], [(DOMAIN, "ISSUED")])

    def test_the_compose_examples_pass_the_check(self) -> None:
        found = [block for page in PAGES for block in examples(page, "yaml")]
        self.assertTrue(found)
        for block in found:
            with self.subTest(str(block)):
                (self.cluster.directory / "apps/example/compose.yaml").write_text(block.text)
                warnings = json.loads(self.terrace("apps", "check", "-json", "apps/example"))["warnings"]
                self.assertEqual(warnings, [])

    def test_the_examples_of_values_are_valid(self) -> None:
        pages = (*PAGES, "docs/guides/deploying-from-ci.md", "docs/guides/domains.md")
        found = [block for page in pages for block in examples(page, "hcl")]
        self.assertTrue(found)
        original = self.values.read_text()
        for block in found:
            with self.subTest(str(block)):
                self.values.write_text(original + block.text)
                self.terrace("validate", "https", "applications", "worker")


if __name__ == "__main__":
    unittest.main()
