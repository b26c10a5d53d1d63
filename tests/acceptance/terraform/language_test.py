"""Features that Terraform and OpenTofu have added since 1.10, tested with an external provider that records each call
(plugins_provider.py)."""

import json
import signal
import unittest
import zlib

import plugins_test

LEASE = 'ephemeral "example_lease" "a" {\n  name = "%s"\n}\n'


def thing(name, *lines):
    return f'resource "example_thing" "{name}" {{\n  name = "{name}"\n' + "\n".join(lines) + "\n}\n"


def data(name, *lines):
    return f'resource "terraform_data" "{name}" {{\n' + "\n".join(lines) + "\n}\n"


class LanguageCase(plugins_test.PluginCase):
    def apply(self, *arguments, **more):
        return self.run_in("apply", "-auto-approve", *arguments, **more)

    def calls(self):
        """Returns the provider's calls since the last time."""
        path = self.folder / "things/calls"
        lines = path.read_text().splitlines() if path.exists() else []
        path.write_text("")
        return [line.split() for line in lines]

    def module(self, text):
        (self.folder / "run/m").mkdir(exist_ok=True)
        (self.folder / "run/m/main.tf").write_text(plugins_test.REQUIRED + text)

    def stored(self):
        """Returns the text of all plans and states on disk."""
        plan = self.folder / "run/saved"
        return "".join(path.read_text() for path in self.folder.glob("run/*.tfstate*")) + (
            zlib.decompress(plan.read_bytes().split(b"\n", 1)[1]).decode() if plan.exists() else ""
        )

    def actions(self, *arguments):
        self.run_in("plan", "-out=saved", *arguments)
        changes = json.loads(self.run_in("show", "-json", "saved")).get("resource_changes", [])
        return {
            each["address"].removeprefix("terraform_data."): " ".join(each["change"]["actions"]) for each in changes
        }

    def existing(self, name):
        (self.folder / f"things/{name}-id.json").write_text(json.dumps({"name": name, "size": 1}))


class Ephemeral(LanguageCase):
    def test_through_a_module_and_a_saved_plan(self):
        self.module('variable "token" { ephemeral = true }\n' + thing("a", "token = var.token"))
        self.write(LEASE % "a" + 'module "m" {\n source = "./m"\n token = ephemeral.example_lease.a.token\n}\n')
        shown = self.run_in("plan", "-out=saved")
        (opened, first), closed = self.calls()
        self.assertEqual((opened, closed), ("open", ["close", first]))
        shown += self.run_in("apply", "saved")
        (_, second), *rest = self.calls()
        self.assertEqual(rest, [["apply", "a", second, "None"], ["close", second]])
        self.assertNotIn("leased-", shown + self.stored())
        self.run_in("plan", "-detailed-exitcode")

    def test_variables_and_write_only_arguments_are_not_saved(self):
        self.write(
            'variable "p" {\n ephemeral = true\n default = "other"\n}\n'
            + thing("a", "token = var.p")
            + thing("b", 'token = lower("PLAIN-B")')
        )
        self.run_in("plan", "-out=saved", "-var=p=hunter-1")
        self.assertNotRegex(self.stored() + self.run_in("show", "-json", "saved"), "hunter|plain-b")
        self.assertIn("the plan file does not hold its value", self.run_in("apply", "saved", expect=1))
        self.run_in("apply", "-var=p=hunter-2", "saved")
        self.assertEqual(sorted(call[2] for call in self.calls()), ["hunter-2", "plain-b"])
        self.run_in("plan", "-detailed-exitcode", "-var=p=hunter-3")

    def test_a_provider_gets_the_values_of_the_apply(self):
        self.write(
            LEASE % "a"
            + thing("a", "provider = example.leased")
            + 'provider "example" {\n alias = "leased"\n folder = "../things"\n'
            ' key = "${terraform.applying}/${ephemeral.example_lease.a.token}"\n}\n'
        )
        for arguments in [], ["-destroy"]:
            self.apply(*arguments)
            (_, token), *rest = self.calls()[-3:]
            self.assertEqual(rest, [["apply", "a", "None", f"true/{token}"], ["close", token]])

    def test_waits_for_what_it_needs(self):
        self.write(
            thing("a")
            + LEASE % "${example_thing.a.id}"
            + thing("b", "count = 2", "token = ephemeral.example_lease.a.token")
        )
        self.apply()
        self.assertEqual([call[0] for call in self.calls()], ["apply", "open", "apply", "apply", "close"])

    def test_is_renewed_and_closed_after_errors(self):
        self.write(
            LEASE % "short"
            + thing("a", "token = ephemeral.example_lease.a.token", 'behavior = "outlasting"')
            + thing("b", 'behavior = "half"')
        )
        self.assertIn("ephemeral.example_lease.a: Renewing complete", self.apply(expect=1))
        self.assertEqual(self.calls()[-1][0], "close")

    def test_built_in(self):
        self.write(
            'ephemeral "random_password" "a" {\n length = 23\n special = false\n count = 2\n}\n'
            + thing("a", "token = ephemeral.random_password.a[1].result")
        )
        self.apply()
        self.assertRegex(self.calls()[0][2], "^[A-Za-z0-9]{23}$")

    def test_refusals(self):
        for text, message in [
            (LEASE % "a" + thing("a", "color = ephemeral.example_lease.a.token"), "Invalid use of ephemeral value"),
            (LEASE % "a" + 'output "o" { value = ephemeral.example_lease.a.token }', "Ephemeral value not allowed"),
            (LEASE % "refused" + thing("a", "token = ephemeral.example_lease.a.token"), "No lease for you"),
            (
                thing("a", "token = ephemeral.example_lease.b.token"),
                'An ephemeral resource "example_lease" "b" has not been declared',
            ),
            ('ephemeral "example_lese" "a" {}', 'Did you mean "example_lease"?'),
        ]:
            self.write(text)
            self.assertIn(message, self.apply(expect=1))
        self.assertEqual(self.things(), {})


class Providers(LanguageCase):
    def test_functions(self):
        self.write(
            data("a", 'input = "x"')
            + 'output "o" { value = provider::example::shout("${terraform_data.a.output}y") }\n'
        )
        self.assertIn('o = "XY"', self.apply())
        for call, message in [
            ('shout("")', 'Invalid value for "text" parameter: nothing to shout'),
            ("whisper(1)", "Unknown provider function"),
        ]:
            self.write('output "o" { value = provider::example::%s }\n' % call)
            self.assertIn(message, self.run_in("validate", expect=1))

    def test_import_by_identity_in_a_module(self):
        self.existing("a")
        self.module(
            'variable "identity" {}\nimport {\n to = example_thing.a\n identity = var.identity\n}\n' + thing("a")
        )
        for identity, message, code in [
            ("{}", '"uuid" is missing', 1),
            ('{ uuid = "a-id", x = 1 }', '"x" is not expected', 1),
            ('"a-id"', "must be an object", 1),
            ('{ uuid = "b" }', "non-existent", 1),
            ('{ uuid = "a-id" }', "1 imported, 0 added, 0 changed", 0),
        ]:
            self.write('module "m" {\n source = "./m"\n for_each = { k = %s }\n identity = each.value\n}\n' % identity)
            self.assertIn(message, self.apply(expect=code))
        address = 'module.m["k"].example_thing.a'
        self.assertEqual(
            json.loads(self.run_in("state", "show", "-json", address))["resource"]["identity"], {"uuid": "a-id"}
        )
        for command in ["show"], ["state", "show", address]:
            self.assertIn('id = "a-id"', self.run_in(*command))

    def test_moves_between_types(self):
        self.existing("a")
        self.write(data("a", 'input = "a-id"'))
        self.apply()
        self.write(thing("a") + "moved {\n from = terraform_data.a\n to = example_thing.a\n}\n")
        self.assertIn("0 added, 0 changed, 0 destroyed", self.apply())
        self.write(data("b") + "moved {\n from = example_thing.a\n to = terraform_data.b\n}\n")
        self.assertIn("can't convert example_thing to terraform_data", self.apply(expect=1))
        self.assertEqual(self.run_in("state", "list"), "example_thing.a")


class Lifecycle(LanguageCase):
    def test_destroy_false_destroys_nothing(self):
        def write(count, color):
            self.write(thing("a", f"count = {count}", f'color = "{color}"', "lifecycle { destroy = false }"))

        write(2, "red")
        self.apply()
        write(1, "blue")
        self.assertEqual(self.actions(), {"example_thing.a[0]": "create forget", "example_thing.a[1]": "forget"})
        self.run_in("apply", "saved")
        self.run_in("plan", "-detailed-exitcode")
        self.apply("-destroy")
        self.assertEqual((len(self.things()), self.run_in("state", "list")), (3, ""))

    def test_prevent_destroy_from_a_variable(self):
        self.module('variable "keep" {}\n' + data("a", "lifecycle { prevent_destroy = var.keep }"))
        self.write(
            'variable "keep" { default = true }\nvariable "n" { default = 2 }\nmodule "m" {\n source = "./m"\n'
            " count = var.n\n keep = var.keep\n}\n"
        )
        self.apply()
        for way in "-destroy", "-var=n=1", "-replace=module.m[0].terraform_data.a":
            self.assertIn("Instance cannot be destroyed", self.run_in("plan", way, expect=1))
            self.assertIn("must be true or false", self.run_in("plan", way, "-var=keep=perhaps", expect=1))
            self.run_in("plan", way, "-var=keep=false")


class Options(LanguageCase):
    def test_exclude(self):
        self.write(
            data("a")
            + data("b", "count = 2", "input = terraform_data.a.id")
            + data("c", "input = terraform_data.b[0].id")
            + data("d")
            + 'output "c" { value = terraform_data.c.id }\n'
        )
        self.assertEqual(set(self.actions("-exclude=terraform_data.b")), {"a", "d"})
        self.assertEqual(set(self.actions("-exclude=terraform_data.b[1]")), {"a", "b[0]", "d"})
        self.run_in("apply", "saved")
        self.apply()
        self.assertEqual(set(self.actions("-destroy", "-exclude=terraform_data.b")), {"c", "d"})
        self.apply("-exclude=terraform_data.a")
        self.assertIn("c =", self.run_in("output"))
        self.write("")
        self.assertEqual(set(self.actions("-exclude=terraform_data.b")), {"c", "d"})
        self.assertIn("Nothing to exclude", self.run_in("plan", "-exclude=terraform_data.z"))
        self.assertIn("can't be used together", self.run_in("plan", "-exclude=a.b", "-target=a.c", expect=1))

    def test_minimal_refresh(self):
        self.write(thing("a") + thing("b"))
        self.apply()
        self.calls()
        for path in self.folder.glob("things/*.json"):
            path.unlink()
        self.write(thing("a") + thing("b", "size = 2"))
        self.assertEqual(self.actions("-minimal-refresh"), {"example_thing.a": "no-op", "example_thing.b": "create"})
        self.assertEqual(self.calls(), [["read", "b"]])
        self.assertIn("can't be used together", self.run_in("plan", "-minimal-refresh", "-refresh=false", expect=1))

    def test_json_into(self):
        self.write(data("a"))
        self.assertIn("Failed to open", self.apply("-json-into=no/such/file", expect=1))
        self.run_in("plan", "-json-into=lines")
        self.assertIn("terraform_data.a will be created", self.apply("-json-into=lines"))
        self.assertEqual(
            [json.loads(line)["type"] for line in (self.folder / "run/lines").read_text().splitlines()],
            [
                "version",
                "planned_change",
                "change_summary",
                "apply_start",
                "apply_complete",
                "change_summary",
                "outputs",
            ],
        )
        self.assertEqual(self.apply("-destroy", "-json-into=/dev/full").count("The file is incomplete"), 1)

    def test_variables_of_a_test_file(self):
        self.write('variable "v" { default = "none" }\noutput "o" { value = var.v }\n')
        check = 'run "%s" {\n assert {\n condition = output.o == "%s"\n error_message = "no"\n }\n}\n'
        (self.folder / "run/a.tftest.hcl").write_text(
            'variable "given" { type = number }\nvariables {\n v = "${run.one.o}-${var.w}"\n w = var.given + 1\n}\n'
            + check % ("one", "none")
            + check % ("two", "none-3")
        )
        self.assertIn("2 passed", self.run_in("test", "-var=given=2"))

    def test_a_long_chain_keeps_its_order_in_a_small_state(self):
        self.write(data("r0") + "".join(data(f"r{i}", f"input = terraform_data.r{i - 1}.id") for i in range(1, 400)))
        self.apply()
        self.assertLess(self.stored().count('"terraform_data.r'), 6000)
        self.write("")
        gone = [word for word in self.apply().split("to destroy.")[1].split() if word.startswith("terraform_data")]
        self.assertEqual(gone[::2], [f"terraform_data.r{i}:" for i in reversed(range(400))])


class Sleeps(LanguageCase):
    def test_an_interrupt_ends_them(self):
        for argument, command, word, left in (
            ("create", "apply", "Creating", ""),
            ("destroy", "destroy", "Destroying", "time_sleep.a"),
        ):
            self.write(data("b") + f'resource "time_sleep" "a" {{\n  {argument}_duration = "1h"\n}}\n')
            self.apply(*([] if left else ["-target=terraform_data.b"]))
            process = self.start(command, "-auto-approve")
            self.addCleanup(process.kill)
            next(line for line in process.stdout if f"time_sleep.a: {word}" in line)
            process.send_signal(signal.SIGINT)
            self.assertIn("Sleep interrupted", process.communicate(timeout=60)[0])
            self.assertEqual(self.run_in("state", "list").replace("terraform_data.b", "").strip(), left)


if __name__ == "__main__":
    unittest.main()
