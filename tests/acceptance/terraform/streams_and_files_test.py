"""Rules for all commands: standard output holds the result alone, and files obey the umask."""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest

import world

CONFIGURATION = """
variable "stage" {
  default = "test"
}
resource "terraform_data" "a" {
  input = var.stage
}
output "o" {
  value = terraform_data.a.output
}
"""
# Commands that load it print a warning.
OLD = 'terraform {\n  required_version = "~> 1.5.0"\n}\n'
RESULTS = [
    "console", "console -plan", "graph", "graph -plan=saved", "modules", "output", "output o", "output -raw o",
    "providers", "show", "show saved", "state list", "state pull", "state show terraform_data.a", "version",
    "workspace list", "workspace show",
]
JSON_RESULTS = [
    "metadata functions -json", "modules -json", "output -json", "providers schema -json", "show -json",
    "show -json saved", "show --json=true saved", "state show -json terraform_data.a", "validate -json",
    "version -json",
]
JSON_LINES = ["init -json", "plan -json", "apply -auto-approve -json", "refresh -json", "test -json"]


class DirectoryCase(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.environment = world.environment("http://127.0.0.1:9")

    def run_in(self, directory, command, umask=0o022):
        done = subprocess.run([os.environ["TERRACE"], *command.split()], cwd=self.folder / directory, umask=umask,
                              env=self.environment, input="var.stage\n", text=True, capture_output=True, check=False)
        self.assertEqual(done.returncode, 0, f"{command}: {done.stdout}{done.stderr}")
        return done


class StreamsTest(DirectoryCase):
    def test_warnings_change_no_result(self):
        (self.folder / "main.tf").write_text(CONFIGURATION)
        self.run_in(".", "apply -auto-approve")
        self.run_in(".", "plan -out=saved")
        before = {command: self.run_in(".", command).stdout for command in RESULTS}
        (self.folder / "old.tf").write_text(OLD)
        (self.folder / "terraform.tfvars").write_text("undeclared = 1\n")
        self.assertIn("Warning", self.run_in(".", "plan -out=saved").stdout)
        self.assertIn("Warning", self.run_in(".", "graph").stderr)
        for command in RESULTS:
            with self.subTest(command):
                self.assertEqual(self.run_in(".", command).stdout, before[command])
        for command in JSON_RESULTS + JSON_LINES:
            with self.subTest(command):
                output = self.run_in(".", command).stdout
                for document in output.splitlines() if command in JSON_LINES else [output]:
                    self.assertIsInstance(json.loads(document), dict)

    def test_a_missing_output_is_no_value(self):
        done = self.run_in(".", "output -raw o")
        self.assertEqual(done.stdout, "")
        self.assertIn("No outputs found", done.stderr)


class FilesTest(DirectoryCase):
    def write_everything(self, umask):
        """Runs the commands that write files. Returns the mode of each new file and directory."""
        for name in ("source/sub", "run"):
            (self.folder / name).mkdir(parents=True)
        (self.folder / "source/sub/main.tf").write_text("")
        (self.folder / "source/main.tf").write_text(CONFIGURATION)
        (self.folder / "source/a.tftest.hcl").write_text('run "a" {}\n')
        self.environment |= {"TF_LOG": "TRACE", "TF_LOG_PATH": str(self.folder / "run/log")}
        self.run_in("run", "new harbor -region us-west-2 -allow-ssh-cidr 198.51.100.7/32", umask)
        (self.folder / "run/root").mkdir(0o700)
        for command in ["init -from-module=../../source", "plan -out=saved -html=page -json-into=lines", "apply saved",
                        "graph -out=graph", "test -junit-xml=junit", "state rm terraform_data.a", "workspace new dev",
                        "apply -auto-approve -state-out=copy"]:
            self.run_in("run/root", command, umask)
        run = self.folder / "run"
        return {str(path.relative_to(run)): path.stat().st_mode & 0o777 for path in run.rglob("*")}

    def test_others_can_read_nothing_with_umask_077(self):
        modes = self.write_everything(0o077)
        self.assertGreater(len(modes), 50)
        self.assertEqual({name: oct(mode) for name, mode in modes.items() if mode & 0o077}, {})

    def test_others_can_read_no_secret_with_umask_022(self):
        modes = self.write_everything(0o022)
        endings = (".tfstate", ".backup", "/saved", "/lines", "log", "/copy")
        secrets = [name for name in modes if name.endswith(endings)]
        self.assertEqual({modes[name] for name in secrets}, {0o600})
        self.assertEqual(modes["root/graph"], 0o644)

    def test_a_file_that_is_rewritten_keeps_its_mode(self):
        path = self.folder / "terraform.tfvars"
        for mode, umask in [(0o600, 0o022), (0o664, 0o077)]:
            path.write_text('password="x"\n')
            path.chmod(mode)
            self.run_in(".", "fmt", umask)
            self.assertEqual((path.read_text(), path.stat().st_mode & 0o777), ('password = "x"\n', mode))


if __name__ == "__main__":
    unittest.main(verbosity=2)
