"""Compares `terrace test` with recordings of stock Terraform 1.11: the status and the messages of each run.

tests/golden/tftest/cases.txt has the files of each case after "=== CASE/FILE". recorded.txt has the output after ">>>
CASE".

usage: module_tests_test.py            compare
       module_tests_test.py record     rewrite recorded.txt with the terraform on PATH"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree

import world

GOLDEN = world.ROOT / "tests" / "golden" / "tftest"


def sections(path, mark):
    return [part.split("\n", 1) for part in re.split(f"^{mark} ", path.read_text(), flags=re.M)[1:]]


def unpack(folder):
    for name, text in sections(GOLDEN / "cases.txt", "==="):
        path = pathlib.Path(folder, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)


def lines_of(output):
    """Yields a line for each message that is the same in every run."""
    for line in map(json.loads, output.splitlines()):
        run = line.get("test_run", {})
        if line["type"] == "diagnostic":
            one = line["diagnostic"]
            place = f"{one['range']['filename']}:{one['range']['start']['line']}" if "range" in one else ""
            yield f"{one['severity']}: {one['summary']} ({place}): {one['detail']}"
        elif line["type"] in ("test_abstract", "test_summary", "test_file") or run.get("progress") == "complete":
            yield (
                line["@message"]
                + " "
                + line.get("test_run", line.get("test_file", line.get("test_summary", {}))).get("status", "")
            )


def printed(program, environment):
    """Returns the output by case, without the program's name."""
    with tempfile.TemporaryDirectory(prefix="terrace-tests-") as folder:
        unpack(folder)
        found = {}
        for directory in sorted(pathlib.Path(folder).iterdir()):
            if program == "terraform":
                subprocess.run(
                    [program, "init"],
                    cwd=directory,
                    env=environment,
                    stdout=subprocess.DEVNULL,
                    stderr=subprocess.DEVNULL,
                )
            output = subprocess.run(
                [program, "test", "-json"], cwd=directory, env=environment, stdout=subprocess.PIPE, text=True
            ).stdout
            lines = [line.strip().replace("\n", " ") + "\n" for line in lines_of(output)]
            # Errors of a file that can't be read come in any order.
            found[directory.name] = "".join(lines if "test_file" in output else sorted(lines))
        return found


class ModuleTestsTest(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="terrace-tests-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        unpack(self.folder)
        self.environment = world.environment("http://127.0.0.1:9")

    def test_as_recorded(self):
        expected = dict(sections(GOLDEN / "recorded.txt", ">>>"))
        found = printed(os.environ["TERRACE"], self.environment)
        self.assertEqual(sorted(found), sorted(expected))
        for case, lines in found.items():
            with self.subTest(case):
                self.assertEqual(lines, expected[case])

    def run_tests(self, case, *flags, expect=0):
        return world.Terrace(self.folder / case, self.environment)("test", *flags, expect=expect)

    def write(self, case, **files):
        (self.folder / case).mkdir()
        for name, text in files.items():
            (self.folder / case / f"{name.replace('_', '.')}").write_text(text)

    def test_overridden_resources_need_no_provider_settings(self):
        test = 'override_resource { target = aws_vpc.a }\nrun "a" {}\nrun "b" {}'
        self.write("alone", main_tf='resource "aws_vpc" "a" {}\nprovider "aws" { profile = "none" }', a_tftest_hcl=test)
        self.assertIn("2 passed", self.run_tests("alone"))

    def test_objects_are_deleted_by_what_created_them(self):
        main = 'resource "local_file" "a" {\ncount = 2\nfilename = "file${count.index}"\ncontent = "x"\n'
        main += 'file_permission = "0600"\ndirectory_permission = "0700"\n}'
        test = "".join(f'run "r{n}" {{\noverride_resource {{ target = local_file.a[{n}] }}\n}}\n' for n in range(2))
        test = test.replace('run "r1" {', 'run "r1" {\nplan_options { refresh = false }')
        self.write("mixed", main_tf=main, a_tftest_hcl=test, file0="not of the test")
        self.run_tests("mixed")
        self.assertEqual([path.name for path in (self.folder / "mixed").glob("file*")], ["file0"])

    def test_the_text_and_the_report(self):
        text = self.run_tests("assertions", "-junit-xml=report.xml", "-filter=a.tftest.hcl", "-verbose", expect=1)
        for line in [
            '  run "first"... pass',
            '  run "planned"... fail',
            '  run "skipped"... skip',
            "a.tftest.hcl... tearing down",
            "Failure! 3 passed, 2 failed, 1 skipped.",
            '    input  = "x"',
            "Name is",
            "Wrong.",
        ]:
            (self.assertNotIn if line == "Name is" else self.assertIn)(line, text)
        (suite,) = xml.etree.ElementTree.parse(self.folder / "assertions/report.xml").getroot()
        self.assertEqual(
            {name: suite.get(name) for name in ("name", "tests", "failures", "errors", "skipped")},
            {"name": "a.tftest.hcl", "tests": "6", "failures": "1", "errors": "1", "skipped": "1"},
        )
        self.assertEqual(suite.find("testcase/failure").get("message"), "1 of 2 assertions failed: Wrong.")
        self.assertIn("n must be positive.", suite.find("testcase/error").text)
        self.assertIn("Unknown test file", self.run_tests("assertions", "-filter=other.tftest.hcl"))

    def test_mocked_providers_make_nothing(self):
        self.write(
            "mocks",
            main_tf="""
            resource "aws_s3_bucket" "b" { bucket = "b" }
            resource "random_pet" "real" {}
            resource "random_pet" "fake" { provider = random.fake }
            provider "random" { alias = "fake" }
            data "aws_caller_identity" "me" {}
            output "all" { value = [aws_s3_bucket.b.arn, data.aws_caller_identity.me.account_id, random_pet.fake.id] }
            """.replace("            ", ""),
            a_tftest_hcl="""
            mock_provider "aws" {
              mock_data "aws_caller_identity" {
                defaults = { account_id = "123456789012" }
              }
            }
            mock_provider "random" {
              alias = "fake"
              mock_resource "random_pet" {
                defaults = { id = "pet" }
              }
            }
            run "all" {
              assert {
                condition     = length(output.all[0]) == 8 && slice(output.all, 1, 3) == ["123456789012", "pet"]
                error_message = jsonencode(output.all)
              }
              assert {
                condition     = strcontains(random_pet.real.id, "-")
                error_message = random_pet.real.id
              }
            }
            """.replace("            ", ""),
        )
        self.assertIn("Success! 1 passed, 0 failed.", self.run_tests("mocks"))

    def test_what_a_killed_test_made_goes_with_the_next(self):
        self.write(
            "killed",
            main_tf="""
            resource "local_file" "a" {
              filename = "made.txt"
              content  = "x"
            }
            resource "terraform_data" "b" {
              input = local_file.a.id
              provisioner "local-exec" { command = "test -e killed || { touch killed; kill -9 $PPID; }" }
            }
            """.replace("            ", ""),
            a_tftest_hcl='run "a" {}',
        )
        self.run_tests("killed", expect=-9)
        self.assertTrue((self.folder / "killed/made.txt").exists())
        self.assertIn("Success! 1 passed", self.run_tests("killed"))
        self.assertFalse((self.folder / "killed/made.txt").exists())
        self.assertEqual(list((self.folder / "killed").rglob("*.tfstate*")), [])


if __name__ == "__main__":
    if sys.argv[1:] == ["record"]:
        stock = dict(os.environ, CHECKPOINT_DISABLE="1", TF_CLI_CONFIG_FILE=os.devnull)
        (GOLDEN / "recorded.txt").write_text(
            "".join(f">>> {case}\n{lines}" for case, lines in printed("terraform", stock).items())
        )
    else:
        unittest.main()
