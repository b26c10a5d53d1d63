"""No response or output of a provider crashes terrace, or leaves a state that it can't read (faulty_provider.py)."""

import json
import re
import shutil
import subprocess
import unittest

import plugins_test

PROGRAM = plugins_test.PROGRAM.with_name("faulty_provider.py")
FAULTS = subprocess.check_output(
    [PROGRAM], env={"FAULTY_CALL": "list", "PYTHONDONTWRITEBYTECODE": "1"}, text=True
).split()
NEVER_ACCEPTED = {"number", "list", "unknown", "torn", "cut", "endless", "json", "wrong", "malformed", "errors"}
THING = """resource "example_thing" "NAME" {
  name     = "FAULT"
  tags     = { a = "b" }
  anything = { a = "b" }
  rule {
    port = 80
  }
}
"""


class FaultyProvider(plugins_test.PluginCase):
    def setUp(self):
        super().setUp()
        link = self.folder / "programs/terraform-provider-example"
        link.unlink()
        link.symlink_to(PROGRAM)
        self.environment.update(FAULTY_CALL="none", PYTHONDONTWRITEBYTECODE="1")

    def configure(self, template, names):
        self.write("".join(template.replace("NAME", name).replace("FAULT", self.text_of(name)) for name in names))

    @staticmethod
    def text_of(name):
        fault, _, kind = name.partition("__")
        return f"fault-{fault}-{kind}"

    def attempt(self, *arguments):
        """Runs a command that may fail, but must not crash. Returns its exit code and its output."""
        process = self.start(*arguments)
        shown = process.communicate(timeout=300)[0]
        self.assertIn(process.returncode, (0, 1), shown[-3000:])
        self.assertNotRegex(shown, "ended unexpectedly|Assertion")
        return process.returncode, shown

    def refused_by(self, command, names):
        """Returns the names that the command's errors are about."""
        lines = self.attempt(*command, "-json")[1].splitlines()
        errors = [each["diagnostic"] for each in map(json.loads, lines) if each["@level"] == "error"]
        places = " ".join(f"{each.get('address')} {each.get('snippet', {}).get('context')}" for each in errors)
        return set(re.findall(r"\w+", places)) & set(names)

    def sweep(self, call, template, command=("plan",), before=None, kinds=("",)):
        """Runs the command with all faults. Then plans, shows, applies and destroys those that terrace accepts."""
        names = [fault + kind for fault in FAULTS for kind in kinds]

        def prepare(names):
            for folder in ("run", "things"):
                shutil.rmtree(self.folder / folder)
                (self.folder / folder).mkdir()
            self.environment["FAULTY_CALL"] = "none"
            if before:
                before(names)
            self.environment["FAULTY_CALL"] = call
            self.configure(template, names)

        prepare(names)
        refused = self.refused_by(command, names)
        self.assertEqual(NEVER_ACCEPTED - refused, set())
        self.run_in("show", "-json")
        accepted = [name for name in names if name not in refused]
        self.assertIn("warnings", accepted)
        prepare(accepted)
        self.run_in("plan", "-out=saved")
        self.run_in("show", "-json", "saved")
        self.attempt("apply", "saved")
        self.run_in("show")
        self.environment["FAULTY_CALL"] = "none"
        self.attempt("destroy", "-auto-approve", "-refresh=false")

    def apply_things(self, names, template=THING):
        self.configure(template, names)
        self.run_in("apply", "-auto-approve")

    def store_things(self, names):
        """Creates objects that no state has, whose ids select the faults."""
        for name in names:
            (self.folder / f"things/{self.text_of(name)}.json").write_text("{}")

    def test_plan_of_a_create(self):
        self.sweep("PlanResourceChange", THING, kinds=("", "__legacy"))

    def test_plan_of_an_update(self):
        changed = THING.replace("80", "81")
        self.sweep("PlanResourceChange", changed, before=self.apply_things, kinds=("", "__legacy"))

    def test_create(self):
        self.sweep("ApplyResourceChange", THING, ("apply", "-auto-approve"), kinds=("", "__legacy"))

    def test_update(self):
        changed = THING.replace("80", "81")
        self.sweep("ApplyResourceChange", changed, ("apply", "-auto-approve"), self.apply_things, ("", "__legacy"))

    def test_delete(self):
        self.sweep("ApplyResourceChange", "", ("apply", "-auto-approve"), self.apply_things, ("", "__legacy"))

    def test_read(self):
        self.sweep("ReadResource", THING, before=self.apply_things)

    def test_upgrade(self):
        self.sweep("UpgradeResourceState", THING, before=self.apply_things)

    def test_import(self):
        block = 'import {\n  to = example_thing.NAME\n  id = "FAULT"\n}\n'
        self.sweep("ImportResourceState", THING + block, before=self.store_things)

    def test_move(self):
        def before(names):
            self.store_things(names)
            self.apply_things(names, 'resource "terraform_data" "NAME" {\n  input = "FAULT"\n}\n')

        block = "moved {\n  from = terraform_data.NAME\n  to = example_thing.NAME\n}\n"
        self.sweep("MoveResourceState", THING + block, before=before)

    def test_data_source(self):
        self.sweep("ReadDataSource", 'data "example_things" "NAME" {\n  prefix = "FAULT"\n}\n')

    def test_ephemeral_resource(self):
        self.sweep("OpenEphemeralResource", 'ephemeral "example_lease" "NAME" {\n  name = "FAULT"\n}\n')

    def test_function(self):
        self.sweep(
            "CallFunction", 'resource "terraform_data" "NAME" {\n  input = provider::example::shout("FAULT")\n}\n'
        )

    def test_output(self):
        self.configure(THING, ["a"])
        self.environment.update(FAULTY_CALL="log", TF_LOG="trace", TF_LOG_PATH=str(self.folder / "log"))
        self.run_in("apply", "-auto-approve")
        log = (self.folder / "log").read_text()
        self.assertIn('{"@level": 1, "@message": null}', log)
        self.assertLess(max(map(len, log.splitlines())), 70_000)


if __name__ == "__main__":
    unittest.main()
