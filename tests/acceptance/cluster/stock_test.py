"""Stock Terraform with hashicorp/aws as a referee of the platform and of terrace's states: it validates the stacks,
reads the states and plans no changes. The states hold exactly the attributes of the provider's schema."""

import json
import pathlib
import sys
import tempfile
import unittest

import cluster
import missing
import world

sys.path.append(str(world.ROOT / "tools" / "agree"))
import programs
import schema
import states


class StockTest(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="terrace-")))
        cls.referees = programs.find_referees()
        installed = [] if isinstance(cls.referees, str) else cls.referees
        cls.terrace, *cls.installed = cls.enterClassContext(
            programs.emulated_aws([programs.find_terrace(), *installed])
        )
        cls.roots = states.roots_of(cls.terrace, folder / "cluster", [], "read")
        assert {root.stack for root in cls.roots} == set(cluster.ALL)
        errors = [error for root in cls.roots for error in root.apply(cls.terrace)]
        assert not errors, errors
        cls.applied = [json.loads((root.folder / "terraform.tfstate").read_text()) for root in cls.roots]

    def terraform(self, part):
        """Returns Terraform, or reports that `part` did not run and returns None."""
        if self.installed:
            return self.installed[0]
        missing.report(part, self.referees)
        return None

    def test_stock_terraform_validates_each_stack_and_plans_no_changes(self):
        """A plan begins with all the checks of `terraform validate`."""
        if not (terraform := self.terraform("Terraform's validation and plans of the stacks")):
            return
        with programs.shared_provider(terraform) as attached:
            for root in self.roots:
                with self.subTest(stack=root.stack):
                    # Some attributes describe objects that were created later.
                    self.assertEqual(root.apply(self.terrace, "-refresh-only"), [])
                    differences = root.plan(self.terrace, attached)
                    self.assertEqual([each for each in differences if not each.known_reason()], [])

    def test_stock_terraform_lists_the_states(self):
        if not (terraform := self.terraform("Terraform's lists of the states")):
            return
        for root in self.roots:
            with self.subTest(stack=root.stack):
                listed = terraform.text(root.folder, "state", "list")
                self.assertIn("aws_", listed)
                self.assertEqual(listed, self.terrace.text(root.folder, "state", "list"))

    def test_the_states_hold_what_the_provider_would_store(self):
        recorded = schema.read()
        for root, state in zip(self.roots, self.applied, strict=True):
            resources = [each for each in state["resources"] if each["type"].startswith("aws_")]
            self.assertTrue(resources, root.stack)
            for resource in resources:
                name = ("data." if resource["mode"] == "data" else "") + resource["type"]
                for instance in resource["instances"]:
                    with self.subTest(stack=root.stack, type=name, name=resource["name"]):
                        self.assertEqual(list(schema.violations(recorded[name], instance["attributes"])), [])


if __name__ == "__main__":
    unittest.main(verbosity=2)
