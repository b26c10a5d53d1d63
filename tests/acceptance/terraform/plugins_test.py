"""The lifecycle of a configuration with an external provider (plugins_provider.py), also when a run is interrupted,
the provider crashes, or terrace is killed."""

import json
import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

from polling import until

TERRACE = os.path.abspath(os.environ.get("TERRACE", "build/release/terrace"))
PROGRAM = pathlib.Path(__file__).resolve().parents[2] / "harness/plugins_provider.py"
REQUIRED = 'terraform {\n  required_providers {\n    example = {\n      source = "test/example"\n    }\n  }\n}\n'


class PluginCase(unittest.TestCase):
    protocol = "6"

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="plugins-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        for name in ["run", "programs", "things", "tmp"]:
            (self.folder / name).mkdir()
        (self.folder / "programs/terraform-provider-example").symlink_to(PROGRAM)
        (self.folder / "terraformrc").write_text(
            'provider_installation {\n  dev_overrides {\n    "test/example" = "%s"\n  }\n  direct {}\n}\n'
            % (self.folder / "programs")
        )
        self.environment = {
            "PATH": os.environ["PATH"],
            "TF_CLI_CONFIG_FILE": str(self.folder / "terraformrc"),
            "EXAMPLE_PROTOCOL": self.protocol,
            "TMPDIR": str(self.folder / "tmp"),
            "HOME": str(self.folder),
        }

    def write(self, text):
        (self.folder / "run/main.tf").write_text(
            REQUIRED + 'provider "example" {\n  folder = "%s"\n}\n' % (self.folder / "things") + text
        )

    def start(self, *arguments):
        return subprocess.Popen(
            [TERRACE, *arguments],
            cwd=self.folder / "run",
            env=self.environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def run_in(self, *arguments, expect=0):
        process = self.start(*arguments)
        shown = " ".join(process.communicate()[0].replace("│", " ").split())
        self.assertEqual(process.returncode, expect, shown)
        self.check_nothing_runs()
        return shown

    def check_nothing_runs(self):
        """Checks that the provider exits soon after terrace, and leaves no socket."""
        pid = self.folder / "things/pid"
        until(
            "the provider has exited",
            lambda: not (pid.exists() and pathlib.Path("/proc", pid.read_text(), "cmdline").exists()),
            20,
        )
        self.assertEqual(list((self.folder / "tmp").iterdir()), [])

    def things(self):
        return {path.stem: json.loads(path.read_text()) for path in (self.folder / "things").glob("*.json")}


class Plugins(PluginCase):
    def begin_slow_apply(self, behavior="slow", name="a"):
        self.write(f'resource "example_thing" "a" {{\n  name = "{name}"\n  behavior = "{behavior}"\n}}\n')
        process = self.start("apply", "-auto-approve")
        until("the provider waits", lambda: (self.folder / "things/waits").exists() or process.poll() is not None)
        self.assertIsNone(process.poll(), process.stdout.read() if process.poll() is not None else "")
        return process

    def test_the_lifecycle(self):
        self.write("""
resource "example_thing" "a" {
  name = "a"
  tags = { k = "v" }
  rule {
    port = 80
  }
}
resource "example_thing" "b" {
  name = "b-${example_thing.a.id}"
  anything = { deep = [1, "x"] }
}
data "example_things" "all" {
  depends_on = [example_thing.b]
}
output "count" {
  value = length(data.example_things.all.things)
}
""")
        self.run_in("validate")
        self.assertIn("Plan: 2 to add, 0 to change, 0 to destroy.", self.run_in("plan", "-out=saved"))
        self.assertIn("example_thing.a will be created", self.run_in("show", "saved"))
        self.run_in("apply", "saved")
        self.assertEqual(len(self.things()), 2)
        self.assertEqual(self.run_in("output", "count"), "2")
        self.run_in("plan", "-detailed-exitcode")
        state = json.loads((self.folder / "run/terraform.tfstate").read_text())
        self.assertEqual(
            [one["instances"][0]["private"] for one in state["resources"] if one["mode"] == "managed"],
            ["cGxhbm5lZCthcHBsaWVk"] * 2,
        )
        self.write('resource "example_thing" "a" {\n  name = "a"\n  color = "red"\n}\n')
        self.assertIn('color = "red" # forces replacement', self.run_in("plan"))
        self.run_in("apply", "-auto-approve")
        identity = next(iter(self.things()))
        self.run_in("state", "rm", "example_thing.a")
        self.run_in("import", "-backup=-", "-state-out=terraform.tfstate", "example_thing.a", identity)
        self.run_in("plan", "-detailed-exitcode")
        self.run_in("destroy", "-auto-approve")
        self.assertEqual(self.things(), {})

    def test_data_sources_in_the_state_are_not_taken_for_resources(self):
        self.write('resource "example_thing" "a" {\n  name = "a"\n}\ndata "example_things" "all" {}\n')
        for command in (
            "apply -auto-approve",
            "refresh",
            "plan -refresh=false",
            "show",
            "plan -destroy -out=saved",
            "apply saved",
        ):
            self.run_in(*command.split())
        self.assertEqual(self.things(), {})

    def test_schemas_are_those_of_terraform(self):
        self.write("")
        schemas = json.loads(self.run_in("providers", "schema", "-json"))["provider_schemas"][
            "registry.terraform.io/test/example"
        ]
        text = {"type": "string", "description_kind": "plain"}
        self.assertEqual(
            schemas["resource_schemas"]["example_thing"]["block"]["attributes"]["owner"],
            {
                "description_kind": "plain",
                "optional": True,
                "nested_type": {
                    "nesting_mode": "single",
                    "attributes": {"name": dict(text, required=True), "email": dict(text, optional=True)},
                },
            },
        )

    def test_errors_name_the_source_location(self):
        self.write('resource "example_thing" "a" {\n  name = "a"\n  size = 13\n}\n')
        self.assertRegex(self.run_in("validate", expect=1), r"Invalid size on main\.tf line 11")

    def test_interrupted(self):
        process = self.begin_slow_apply()
        process.send_signal(signal.SIGINT)
        shown = process.communicate()[0]
        self.assertEqual(process.returncode, 1, shown)
        self.assertIn("The thing was not finished.", shown)
        self.check_nothing_runs()
        # The object is in the state and will be replaced.
        self.assertIn("example_thing.a is tainted, so must be replaced", self.run_in("plan"))

    def test_a_canceled_create_is_named(self):
        process = self.begin_slow_apply("canceled")
        process.terminate()
        shown = process.communicate()[0]
        self.assertEqual(process.returncode, 1, shown)
        self.find_again()

    def test_one_signal_ends_a_call_that_is_never_answered(self):
        process = self.begin_slow_apply("mute", self.folder / "things/waits")
        self.addCleanup(process.kill)
        process.terminate()
        shown = process.communicate(timeout=120)[0]
        self.assertEqual(process.returncode, 1, shown)
        self.assertRegex(shown, "[Ii]nterrupted")
        self.check_nothing_runs()

    def test_killed(self):
        process = self.begin_slow_apply()
        process.kill()
        process.communicate()
        self.check_nothing_runs()
        self.find_again()

    def test_provider_crashes(self):
        self.write('resource "example_thing" "a" {\n  name = "a"\n  behavior = "crash"\n}\n')
        shown = self.run_in("apply", "-auto-approve", expect=1)
        self.assertIn("Provider test/example ended unexpectedly", shown)
        self.assertIn("panic: the thing is broken", shown)
        self.find_again()

    def find_again(self):
        """Checks that each plan warns of the object that is missing from the state, until it is imported."""
        (identity,) = self.things()
        for _ in range(2):
            shown = self.run_in("plan")
            self.assertIn("An object may exist that is not in the state", shown)
            self.assertIn("with example_thing.a", shown)
            self.assertIn('name = "a"', shown)
        self.run_in("import", "example_thing.a", identity)
        self.write('resource "example_thing" "a" {\n  name = "a"\n}\n')
        self.assertNotIn("may exist", self.run_in("plan", "-detailed-exitcode"))


class Protocol5(Plugins):
    protocol = "5"
    test_killed = test_interrupted = test_provider_crashes = test_errors_name_the_source_location = (
        test_schemas_are_those_of_terraform
    ) = None
    test_a_canceled_create_is_named = test_one_signal_ends_a_call_that_is_never_answered = None


if __name__ == "__main__":
    unittest.main()
