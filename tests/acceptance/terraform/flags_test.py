"""Terraform's flags, commands and variables that scripts, wrappers and hooks rely on."""

import json
import os
import pathlib
import re
import select
import subprocess
import tempfile
import unittest

import world


class FlagsTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.addCleanup(folder.cleanup)
        self.directory = pathlib.Path(folder.name)
        self.terrace = world.Terrace(self.directory, world.environment("http://127.0.0.1:9"))

    def write(self, text, name="main.tf"):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def piped(self, text, *arguments):
        return subprocess.run(
            [self.terrace.program, *arguments],
            cwd=self.directory,
            env=self.terrace.environment,
            input=text,
            text=True,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            timeout=60,
        )

    def test_flags_that_concern_nothing_here_are_taken(self):
        self.write('resource "terraform_data" "a" {}\n')
        for words in (
            ["init", "-plugin-dir=plugins"],
            ["init", "-ignore-remote-version"],
            ["init", "-test-directory=tests"],
            ["get", "-test-directory=tests"],
            ["validate", "-no-tests"],
            ["validate", "."],
            ["graph", "-type=plan"],
            ["graph", "-draw-cycles"],
            ["console", "-plan"],
            ["providers", "lock", "-platform=linux_amd64", "-platform=darwin_arm64"],
            ["state", "list"],
            ["modules"],
        ):
            with self.subTest(words=words):
                if words[0] == "state":
                    self.terrace("apply", "-auto-approve")
                self.terrace(*words)

    def test_a_module_is_copied_into_an_empty_directory(self):
        self.write('output "here" {\n  value = 1\n}\n', "module/main.tf")
        (self.directory / "new").mkdir()
        self.terrace("-chdir=new", "init", "-from-module=../module")
        self.terrace("-chdir=new", "apply", "-auto-approve")
        self.assertEqual(self.terrace("-chdir=new", "output", "-raw", "here"), "1")
        self.assertIn("non-empty", self.terrace("-chdir=new", "init", "-from-module=../module", expect=1))

    def test_the_first_line_of_the_version_is_terraforms(self):
        name, version = re.match(r"(\S+) v(\d+\.\d+\.\d+)", self.terrace("--version")).groups()
        self.assertEqual(
            (name, version), ("Terraform", json.loads(self.terrace("version", "-json"))["terraform_version"])
        )

    def test_arguments_in_the_environment_belong_to_their_subcommand(self):
        self.write('resource "terraform_data" "a" {}\n')
        self.terrace("apply", "-auto-approve")
        self.terrace.environment["TF_CLI_ARGS_state_mv"] = "-dry-run"
        self.assertIn("Would move", self.terrace("state", "mv", "terraform_data.a", "terraform_data.c"))
        self.assertEqual(self.terrace("state", "list"), "terraform_data.a\n")
        self.terrace.environment["TF_CLI_ARGS_plan"] = "-detailed-exitcode"
        self.terrace("plan", "-destroy", expect=2)

    def test_variables_without_a_value_are_asked_for(self):
        self.write(
            'variable "region" {\n  description = "Where to build"\n}\nvariable "names" {\n  type = list(string)\n}\n'
            'output "all" {\n  value = "${var.region} ${join(",", var.names)}"\n}\n'
        )
        done = self.piped('["x", "y"]\neu-west-1\nyes\n', "apply")
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertLess(
            done.stdout.index("var.names\n"), done.stdout.index("var.region\n  Where to build\n\n  Enter a value: ")
        )
        self.assertEqual(self.terrace("output", "-raw", "all"), "eu-west-1 x,y")
        for words, variables in ((["-input=false"], {}), ([], {"TF_INPUT": "0"}), (["-json"], {})):
            terrace = world.Terrace(self.directory, {**self.terrace.environment, **variables})
            output = terrace("plan", *words, expect=1)
            self.assertIn("No value for required variable", output)
            self.assertNotIn("Enter a value", output)

    def test_a_secret_is_asked_for_without_an_echo(self):
        self.write(
            'variable "password" {\n  sensitive = true\n}\noutput "length" {\n'
            "  value = nonsensitive(length(var.password))\n}\n"
        )
        pid, terminal = world.at_terminal(
            self.directory,
            self.terrace.program,
            ["terrace", "apply", "-auto-approve"],
            {**self.terrace.environment, "TERM": "xterm"},
        )
        seen = b""
        while select.select([terminal], [], [], 30)[0]:
            try:
                seen += os.read(terminal, 4096)
            except OSError:
                break
            if seen.endswith(b"Enter a value: "):
                os.write(terminal, b"hunter2\n")
        self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), 0, seen)
        self.assertNotIn(b"hunter2", seen)
        self.assertEqual(self.terrace("output", "-raw", "length"), "7")

    def test_blocks_are_written_for_what_is_imported(self):
        self.write(
            'import {\n  to = terraform_data.found\n  id = "0a1b2c3d"\n}\nresource "terraform_data" "other" {}\n'
        )
        for path in ("found.tf", "elsewhere/found.txt"):
            (self.directory / "elsewhere").mkdir(exist_ok=True)
            self.assertIn("1 to import, 1 to add", self.terrace("plan", f"-generate-config-out={path}"))
            self.assertIn(
                '# __generated__ by terrace from "0a1b2c3d"\nresource "terraform_data" "found" {\n'
                "  input            = null\n",
                (self.directory / path).read_text(),
            )
            self.assertIn("already exists", self.terrace("plan", f"-generate-config-out={path}", expect=1))
            if path == "found.tf":
                self.terrace("plan")
                (self.directory / path).unlink()
        self.assertIn("does not exist", self.terrace("plan", expect=1))
        self.write('import {\n  to = random_uuid.found\n  id = "no uuid"\n}\n')
        self.terrace("plan", "-generate-config-out=wrong.tf", expect=1)
        self.assertFalse((self.directory / "wrong.tf").exists())

    def test_only_instances_of_the_configuration_are_imported(self):
        self.write(
            'resource "terraform_data" "n" {\n  for_each = toset(["a"])\n}\nresource "terraform_data" "c" {\n'
            '  count = 1\n}\nresource "terraform_data" "s" {}\n'
        )
        for address in ('terraform_data.n["b"]', "terraform_data.n", "terraform_data.c[1]", "terraform_data.s[0]"):
            self.assertIn(
                "Configuration for import target does not exist", self.terrace("import", address, "x", expect=1)
            )
        for address in ('terraform_data.n["a"]', "terraform_data.c[0]", "terraform_data.s"):
            self.terrace("import", address, "x")
        self.assertIn("No changes", self.terrace("plan"))

    def test_an_object_is_imported_into_an_empty_block_and_the_selected_workspace(self):
        self.write('resource "random_string" "a" {}\n')
        self.terrace("workspace", "new", "other")
        self.terrace("import", f"-config={self.directory}", "random_string.a", "abc")
        self.assertIn("random_string.a", self.terrace("state", "list"))

    def test_what_is_left_is_destroyed_without_a_configuration(self):
        self.write('resource "terraform_data" "a" {}\n')
        for words in (["destroy", "-auto-approve"], ["apply", "-destroy", "-auto-approve"]):
            self.terrace("apply", "-auto-approve")
            (self.directory / "main.tf").rename(self.directory / "kept")
            self.assertIn("No configuration files", self.terrace("plan", expect=1))
            self.assertIn("1 to destroy", self.terrace("plan", "-destroy"))
            output = self.terrace(*words)
            self.assertIn(
                "Destroy complete! Resources: 1 destroyed."
                if words[0] == "destroy"
                else "0 added, 0 changed, 1 destroyed.",
                output,
            )
            (self.directory / "kept").rename(self.directory / "main.tf")

    def test_a_plan_is_for_its_workspace(self):
        self.write('resource "terraform_data" "a" {}\n')
        self.terrace("plan", "-out=tfplan")
        self.terrace("workspace", "new", "dev")
        self.assertIn('"default" workspace', self.terrace("apply", "tfplan", expect=1))
        self.terrace("workspace", "select", "default")
        self.terrace("apply", "tfplan")

    def test_a_variable_without_a_value_is_refused(self):
        self.write('variable "worker" {\n  default = 1\n}\n')
        self.write("", "cluster/cluster.tfvars")
        self.write('variable "worker" {\n  default = 1\n}\n', "cluster/stacks/a/main.tf")
        for where in (".", "cluster"):
            output = " ".join(self.terrace(f"-chdir={where}", "plan", "-var", "worker", expect=1).split())
            self.assertIn("Invalid -var option", output)

    def test_shells_are_told_how_a_line_goes_on(self):
        def after(line, **more):
            return world.Terrace(self.directory, {**self.terrace.environment, "COMP_LINE": line, **more})(
                "terrace"
            ).split()

        self.assertEqual(after("terrace pla"), ["plan"])
        self.assertEqual(after("terrace state p"), ["pull", "push"])
        self.assertIn("-detailed-exitcode", after("terrace plan -d"))
        self.assertEqual(after("terrace state rm -dry"), ["-dry-run"])
        self.assertEqual(after("terrace plan and more", COMP_POINT="11"), ["plan"])
        self.write("", "cluster.tfvars")
        self.write("", "stacks/vpc/main.tf")
        self.assertEqual(after("terrace up v"), ["vpc"])

    def test_completion_is_installed_once(self):
        home = self.directory / "home"
        (home / ".config/fish").mkdir(parents=True)
        terrace = world.Terrace(self.directory, {**self.terrace.environment, "HOME": str(home)})
        (home / "dotfiles").write_text("alias ll='ls -l'")
        (home / ".bashrc").symlink_to("dotfiles")
        (home / ".zshrc").write_text("setopt autocd\n")
        terrace("-install-autocomplete")
        self.assertIn("Already installed", terrace("-install-autocomplete"))
        self.assertTrue((home / ".bashrc").is_symlink())
        shown = subprocess.run(
            ["bash", "--norc", "-c", "shopt -s expand_aliases; . ~/.bashrc; complete -p terrace"],
            env=terrace.environment,
            text=True,
            capture_output=True,
            check=True,
        ).stdout
        self.assertIn(self.terrace.program, shown)
        # A new user's zsh has not loaded the completion system.
        self.assertIn("$+functions[compdef]", (home / ".zshrc").read_text())
        terrace("-uninstall-autocomplete")
        self.assertEqual((home / "dotfiles").read_text(), "alias ll='ls -l'\n")
        self.assertEqual((home / ".zshrc").read_text(), "setopt autocd\n")
        self.assertFalse((home / ".config/fish/completions/terrace.fish").exists())
        (home / ".bashrc").unlink()
        (home / ".zshrc").unlink()
        (home / ".config/fish").rename(home / "other")
        self.assertIn("Did not find any shells", terrace("-install-autocomplete", expect=1))

    def test_small_differences_that_scripts_see(self):
        self.write('resource "terraform_data" "a" {}\n')
        self.terrace("apply", "-auto-approve")
        self.assertIn("No outputs found", self.terrace("output", "-raw", "none"))  # exit code 0
        self.assertIn("+a = 1", self.piped("a=1\n", "fmt", "-diff", "-").stdout)
        self.assertIn("You didn't use the -out option", self.terrace("plan", "-destroy"))
        self.assertNotIn(
            "-out option",
            world.Terrace(self.directory, {**self.terrace.environment, "TF_IN_AUTOMATION": "1"})("plan", "-destroy"),
        )
        self.assertIn("5s", self.terrace("plan", "-lock-timeout=5", expect=1))
        self.assertIn('Did you mean "list"?', self.terrace("state", "lst", expect=127))
        self.assertIn("-no-color", self.terrace("-help"))
        functions = json.loads(self.terrace("metadata", "functions", "-json"))["function_signatures"]
        self.assertEqual([p["name"] for p in functions["substr"]["parameters"]], ["str", "offset", "length"])
        self.write('module "m" {\n  source = "./m"\n}\n', "more.tf")
        self.write("", "m/main.tf")
        self.assertEqual(
            json.loads(self.terrace("modules", "-json")),
            {"format_version": "1.0", "modules": [{"key": "m", "source": "./m", "version": ""}]},
        )


if __name__ == "__main__":
    unittest.main()
