"""Input that is too deep, too large or damaged causes a clear error and no crash, even with little memory."""

import pathlib
import re
import resource
import tempfile
import unittest
import zlib

import missing
import world

MEMORY = 1 << 30


def wrapped(count: int, before: str, after: str) -> str:
    """Returns local values that each hold the next one inside 900 levels."""
    lines = [f"l{n} = {before * 900}local.l{n + 1}{after * 900}\n" for n in range(count)]
    return "locals {\n" + "".join(lines) + f"l{count} = 1\n}}\n"


class LimitsTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.addCleanup(folder.cleanup)
        self.directory = pathlib.Path(folder.name)
        self.terrace = world.Terrace(self.directory, world.environment(""))

    def run_small(self, *words):
        """Runs terrace with limited memory, and returns its exit code and output. Sanitizers need unlimited address
        space."""
        limit = resource.RLIM_INFINITY if missing.SANITIZERS else MEMORY
        process = self.terrace.start(*words, preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_AS, (limit, limit)))
        output = " ".join(process.communicate(timeout=120)[0].split())
        self.assertIn(process.returncode, (0, 1), output[-500:])
        self.assertNotIn("ended unexpectedly", output)
        return process.returncode, output

    def test_each_limit_is_named(self):
        aliases = "a0: &a0 [x, x]\n" + "".join(f"a{n}: &a{n} [*a{n - 1}, *a{n - 1}]\n" for n in range(1, 60))
        chain = (
            "locals {\n"
            + "".join(f"l{n} = local.l{n + 1}\n" for n in range(20000))
            + 'l20000 = 1\n}\noutput "o" { value = local.l0 }'
        )
        nested = "locals {\nl0 = 1\n" + "".join(f"l{n + 1} = [local.l{n}]\n" for n in range(1500)) + "}\n"
        for text, data, reported in (
            ('output "o" { value = ' + "[" * 200000, "", "1000 levels"),
            ("#" * (17 << 20), "", "16 MiB"),
            ('output "o" { value = jsondecode(file("data")) }', "[" * 200000, "1000"),
            ('output "o" { value = yamldecode(file("data")) }', "[" * 200000, "500"),
            ('output "o" { value = yamldecode(file("data")) }', aliases, "128 MiB"),
            ('resource "terraform_data" "a" { count = 1e12 }', "", "The limit is 1000000"),
            (nested + 'output "o" { value = local.l1500 }', "", "The limit is 1000 levels"),
            (nested + 'resource "terraform_data" "a" { input = local.l1500 }', "", "The limit is 1000 levels"),
            ('output "o" { value = indent(1e11, "a") }', "", "1000000 spaces"),
            ('output "o" { value = setproduct([for _ in range(9) : range(1000)]...) }', "", "1000000 combinations"),
            ('resource "random_pet" "a" { length = 1e12 }', "", "at most 1048576"),
            ('resource "random_shuffle" "a" {\ninput = ["a"]\nresult_count = 1e12\n}', "", "at most 1048576"),
            ('resource "time_offset" "a" { offset_years = 1e18 }', "", "at most 100000000000"),
            ('resource "time_rotating" "a" { rotation_days = 1e30 }', "", "at most 100000000000"),
            ('resource "time_sleep" "a" { create_duration = file("data") }', "9" * 400 + "s", "create_duration"),
            (chain, "", "Chain of references is too long"),
            (wrapped(3, "[", "]"), "", "The limit is 1000 levels"),
            (wrapped(3, "{ a = ", " }"), "", "The limit is 1000 levels"),
            (wrapped(200, "abs(", ")"), "", "refers to are nested too deeply"),
            ('output "o" { value = fileset(".", file("data")) }', "{" * 200000 + "}" * 200000, "pattern"),
        ):
            with self.subTest(reported=reported):
                (self.directory / "main.tf").write_text(text)
                (self.directory / "data").write_text(data)
                code, output = self.run_small("plan")
                self.assertEqual(code, 1)
                self.assertIn(reported, output[-2000:])

    def test_modules_have_limits(self):
        for n in range(31):
            (self.directory / f"m{n}").mkdir()
            calls = [f'module "{name}" {{ source = "../m{n + 1}" }}\n' for name in "ab" if n < 30]
            (self.directory / f"m{n}" / "main.tf").write_text("".join(calls))
        for text, reported in (
            ('module "a" { source = "./m0" }', "100000 module calls"),
            ('module "a" {\nsource = "./m30"\ncount = 1000001\n}', "The limit is 1000000"),
            ('variable "n" { default = 1e9 }\nmodule "a" {\nsource = "./m30"\ncount = var.n\n}', "limit is 1000000"),
        ):
            with self.subTest(reported=reported):
                (self.directory / "main.tf").write_text(text)
                code, output = self.run_small("plan")
                self.assertEqual(code, 1)
                self.assertIn(reported, output)

    def test_what_a_plan_accepts_is_stored_and_shown(self):
        for name, text in (
            ("main.tf", 'resource "terraform_data" "a" { input = %s }' % ("[" * 600 + "]" * 600)),
            (
                "main.tf",
                'resource "terraform_data" "a" { count = 8 }\n'
                'resource "terraform_data" "b" { input = terraform_data.a[007].id }',
            ),
            ("main.tf.json", '{"resource": {"terraform_data": {"a": {"input": 1e999}}}}'),
        ):
            with self.subTest(text=text[:80]):
                (self.directory / name).write_text(text)
                for words in (
                    "plan -out=p",
                    "show -json p",
                    "apply p",
                    "show -json",
                    "state list -id=x",
                    "plan -detailed-exitcode",
                    "destroy -auto-approve",
                ):
                    self.assertEqual(self.run_small(*words.split())[0], 0, words)
                (self.directory / name).unlink()

    def test_a_deep_output_has_its_type(self):
        (self.directory / "main.tf").write_text('output "o" { value = %s }' % ("[" * 600 + "]" * 600))
        self.terrace("apply", "-auto-approve")
        for command in "output", "show":
            self.assertEqual(self.terrace(command, "-json").count('"tuple"'), 600)

    def test_no_number_of_a_plan_file_is_believed(self):
        (self.directory / "main.tf").write_text(
            'resource "terraform_data" "a" { count = 1 }\nresource "terraform_data" "b" { input = '
            "terraform_data.a[0].id }\n"
            'output "o" { value = terraform_data.b.id }'
        )
        self.terrace("plan", "-out=tfplan")
        head, _, packed = (self.directory / "tfplan").read_bytes().partition(b"\n")
        text = zlib.decompress(packed)
        numbers = list(re.finditer(rb"(?<=[:,\[])\d+(?=[,}\]])", text))
        self.assertGreater(len(numbers), 20)
        for number in numbers:
            with self.subTest(place=text[max(0, number.start() - 20) : number.end()]):
                (self.directory / "tfplan").write_bytes(
                    head + b"\n" + zlib.compress(text[: number.start()] + b"4000000099" + text[number.end() :])
                )
                for words in (["show"], ["show", "-json"], ["apply"]):
                    self.run_small(*words, "tfplan")
                for path in self.directory.glob("*terraform.tfstate*"):
                    path.unlink()

    def test_the_excerpt_of_a_file_does_not_steer_the_terminal(self):
        for content in ("x = 1 # \x1b[2J \u009b2J".encode(), "locals {}".encode("utf-16")):
            (self.directory / "main.tf").write_bytes(content)
            output = self.terrace("validate", expect=1)
            self.assertIn("main.tf line 1", output)
            self.assertNotRegex(output, "[\0\x1b\u009b]")


if __name__ == "__main__":
    unittest.main()
