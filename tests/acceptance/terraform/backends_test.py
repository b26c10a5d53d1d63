"""The backends "local" and "http", and the record in .terraform/. Terraform uses the same directories and server."""

import json
import os
import pathlib
import signal
import ssl
import subprocess
import tempfile
import unittest

import missing
import world
from state_server import PASSWORD, StateServer

from tools.agree import referee

HTTP = 'terraform {\n  backend "http" {}\n}\n'
LOCAL = 'terraform {\n  backend "local" {}\n}\n'
DATA = 'resource "terraform_data" "a" {\n  input = "x"\n}\noutput "o" {\n  value = terraform_data.a.output\n}\n'
KILLED_ONCE = """
resource "terraform_data" "a" {
  provisioner "local-exec" { command = "echo made >>../made" }
}
resource "terraform_data" "b" {
  input = terraform_data.a.id
  provisioner "local-exec" { command = "test -e ../killed || { touch ../killed; kill -9 $PPID; }" }
}
"""
# Runs another program in its own directory while this one holds the lock.
CONTENDS = """
resource "terraform_data" "contends" {
  provisioner "local-exec" { command = "! %s -chdir=../%s plan -no-color >../contender 2>&1" }
}
"""
PROVIDER = pathlib.Path(world.ROOT, "tests/harness/plugins_provider.py")
EXAMPLE = """
terraform {
  required_providers {
    example = { source = "test/example" }
  }
}
provider "example" { folder = abspath("../things") }
resource "terraform_data" "x" {}
resource "example_thing" "a" {
  name       = "a"
  depends_on = [terraform_data.x]
}
"""
INSTALLATION = referee.find()


class BackendCase(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.server = StateServer()
        self.addCleanup(self.server.close)
        self.environment = world.environment("http://127.0.0.1:9", CHECKPOINT_DISABLE="1", **self.server.environment())

    def directory(self, name, text, **variables):
        (self.folder / name).mkdir(exist_ok=True)
        (self.folder / name / "main.tf").write_text(text)
        return world.Terrace(self.folder / name, self.environment | variables)

    def refused(self, terrace, words, *command):
        output = " ".join(terrace(*command, expect=1).split())
        for word in words:
            self.assertIn(word, output)
        self.assertNotIn("hunter2", output)
        return output

    def stored(self):
        return json.loads(self.server.state)


class RecordTest(BackendCase):
    def test_every_form_of_backend_config(self):
        files = {"a.hcl": 'path = "s/x"', "a.tfbackend": 'path = "s/x"', "a.json": '{"path": "s/x"}'}
        files["b.hcl"] = 'path = "b"'
        forms = [["path=s/x"], ["a.hcl"], ["a.tfbackend"], ["a.json"], ["b.hcl", "path=s/x"], ["path=b", "a.hcl"]]
        for number, form in enumerate(forms):
            with self.subTest(form):
                here = self.directory(str(number), LOCAL.replace("{}", '{ path = "block" }') + DATA)
                for name, text in files.items():
                    pathlib.Path(here.directory, name).write_text(text)
                for options in ([f"-backend-config={each}" for each in form], []):
                    here("init", *options)
                here("apply", "-auto-approve")
                self.assertTrue(pathlib.Path(here.directory, "s/x").exists())
        self.refused(here, ["Backend configuration changed"], "init", "-backend-config=")
        here("init", "-backend-config=", "-force-copy")
        self.assertTrue(pathlib.Path(here.directory, "block").exists())

    def test_backend_config_without_a_block_is_a_warning(self):
        here = self.directory("here", DATA)
        self.assertIn("Missing backend configuration", here("init", "-backend-config=bucket=b"))

    def test_a_state_in_the_usual_file_is_not_left_behind(self):
        self.directory("here", DATA)("apply", "-auto-approve")
        here = self.directory("here", LOCAL.replace("{}", '{ path = "other" }') + DATA)
        self.refused(here, ["There is a state in terraform.tfstate"], "plan")
        here("init", "-force-copy")
        here("plan", "-detailed-exitcode")

    def test_a_killed_first_apply_is_not_left_behind(self):
        self.directory("here", KILLED_ONCE)("apply", "-auto-approve", expect=-signal.SIGKILL)
        self.assertIn("The state may be incomplete", self.directory("here", KILLED_ONCE)("state", "pull"))
        for block in (HTTP, LOCAL.replace("{}", '{ path = "other" }')):
            here = self.directory("here", block + KILLED_ONCE)
            self.refused(here, ["terraform.tfstate.journal"], "apply", "-auto-approve")
            self.refused(here, ["An earlier run was interrupted"], "init", "-force-copy")

    def test_a_backend_that_terrace_lacks_is_left_only_on_request(self):
        here = self.directory("here", HTTP + DATA)
        (self.folder / "here/.terraform").mkdir()
        (self.folder / "here/.terraform/terraform.tfstate").write_text('{"backend": {"type": "pg", "config": {}}}')
        for command in (["plan"], ["state", "list"], ["init"], ["init", "-migrate-state", "-force-copy"]):
            self.refused(here, ['"pg"', "terraform state pull"], *command)
        here("init", "-reconfigure")
        here("plan")

    def test_init_notices_a_misspelled_workspace(self):
        self.directory("here", LOCAL + DATA)("workspace", "new", "live")
        here = self.directory("here", LOCAL + DATA, TF_WORKSPACE="life")
        self.refused(here, ['workspace "life" does not exist', "default, live"], "init")
        here("workspace", "new", "life")
        here("init")

    def test_a_saved_plan_keeps_to_its_state(self):
        here = self.directory("here", LOCAL + DATA)
        here("init", "-backend-config=path=test")
        here("plan", "-out=saved")
        here("init", "-reconfigure", "-backend-config=path=live")
        self.refused(here, ["The plan is for another state"], "apply", "saved")

    def test_state_mv_onto_the_same_file_keeps_the_object(self):
        here = self.directory("here", DATA)
        here("apply", "-auto-approve")
        (self.folder / "link").symlink_to("here")
        name = "a"
        for path in ("terraform.tfstate", "../link/terraform.tfstate"):
            for lock in ("-lock=true", "-lock=false"):
                here("state", "mv", lock, f"-state-out={path}", f"terraform_data.{name}", f"terraform_data.{name}a")
                name += "a"
                self.assertEqual(here("state", "list"), f"terraform_data.{name}\n")


class HttpTest(BackendCase):
    def test_a_state_moves_there_and_back(self):
        self.directory("here", DATA)("apply", "-auto-approve")
        here = self.directory("here", HTTP + DATA)
        here("init", "-force-copy")
        here("plan", "-detailed-exitcode")
        here("taint", "terraform_data.a")
        here("apply", "-auto-approve")
        self.assertEqual((self.stored()["outputs"]["o"]["value"], self.server.lock), ("x", None))
        self.assertEqual(os.listdir(self.folder / "here/.terraform"), ["terraform.tfstate"])
        self.refused(here, ["does not support workspaces"], "workspace", "new", "dev")
        reads = 'data "terraform_remote_state" "a" {\n  backend = "http"\n  config = { address = "%s" }\n}\n'
        reads += 'output "o" {\n  value = data.terraform_remote_state.a.outputs.o\n}\n'
        self.assertIn('o = "x"', self.directory("reader", reads % self.server.url)("apply", "-auto-approve"))
        here = self.directory("here", DATA)
        self.refused(here, ['Unsetting the previously set backend "http"'], "plan")
        here("init", "-migrate-state", "-force-copy")
        here("plan", "-detailed-exitcode")

    def test_a_lock_is_respected_and_removed_only_by_its_id(self):
        here = self.directory("here", HTTP + DATA)
        self.server.lock = {"ID": "abc", "Who": "bob@tower", "Created": "2026-01-02T03:04:05Z"}
        self.refused(here, ["bob@tower", "terrace force-unlock abc"], "apply", "-auto-approve")
        self.refused(here, ["does not match"], "force-unlock", "-force", "xyz")
        self.assertEqual(self.server.lock["ID"], "abc")
        here("force-unlock", "-force", "abc")
        self.refused(here, ["is not locked"], "force-unlock", "-force", "abc")
        self.assertIsNone(self.server.lock)

    def test_a_killed_run_is_continued_in_its_directory_even_without_a_checkpoint(self):
        here = self.directory("here", HTTP + KILLED_ONCE, TF_HTTP_UPDATE_METHOD="PUT")
        self.server.around = lambda method, serve: (503, b"") if method == "PUT" else serve()
        here("apply", "-auto-approve", expect=-signal.SIGKILL)
        self.server.around = lambda method, serve: serve()
        self.assertIsNotNone(self.server.lock)
        here("apply", "-auto-approve")
        self.assertEqual((self.folder / "made").read_text(), "made\n")
        self.assertNotIn("terrace_journal", self.stored())
        self.assertEqual(os.listdir(self.folder / "here/.terraform"), ["terraform.tfstate"])

    def test_a_killed_run_tells_another_directory_what_it_was_creating(self):
        for name in ("programs", "things"):
            (self.folder / name).mkdir()
        (self.folder / "programs/terraform-provider-example").symlink_to(PROVIDER)
        overrides = 'provider_installation {\n  dev_overrides {\n    "test/example" = "%s"\n  }\n}\n'
        (self.folder / "cli.tfrc").write_text(overrides % (self.folder / "programs"))
        self.environment["TF_CLI_CONFIG_FILE"] = str(self.folder / "cli.tfrc")

        def kill(_, serve):
            response = serve()
            if b"example_thing" in (self.server.state or b""):
                process.kill()
            return response

        self.server.around = kill
        process = self.directory("here", HTTP + EXAMPLE).start("apply", "-auto-approve")
        process.communicate(timeout=60)
        self.server.around = lambda method, serve: serve()
        self.assertEqual(process.returncode, -signal.SIGKILL)
        there = self.directory("there", HTTP + EXAMPLE)
        there("force-unlock", "-force", self.server.lock["ID"])
        self.assertEqual(there("state", "list"), "terraform_data.x\n")
        words = ["was creating example_thing.a", "terrace import"]
        output = self.refused(there, words, "state", "rm", "terraform_data.x")
        self.assertNotIn("terrace plan", output)

    def test_a_state_that_the_server_refuses_is_kept_and_pushed(self):
        here = self.directory("here", HTTP + DATA, TF_HTTP_UPDATE_METHOD="PUT")
        self.server.around = lambda method, serve: (500, b"") if method == "PUT" else serve()
        self.refused(here, ["status 500", "errored.tfstate"], "apply", "-auto-approve")
        self.assertEqual([method for method, _ in self.server.requests].count("PUT") % 3, 0)  # two retries each
        self.server.around = lambda method, serve: serve()
        here("state", "push", "errored.tfstate")
        self.directory("there", HTTP + DATA)("plan", "-detailed-exitcode")

    def test_failed_checkpoints_do_not_let_a_stale_state_win(self):
        self.directory("here", HTTP + DATA)("apply", "-auto-approve")
        (self.folder / "killed").touch()
        here = self.directory("here", HTTP + KILLED_ONCE, TF_HTTP_UPDATE_METHOD="PUT")
        self.server.around = lambda method, serve: (403, b"") if method == "PUT" else serve()
        self.refused(here, ["errored.tfstate"], "apply", "-auto-approve")
        self.directory("there", HTTP + DATA)("destroy", "-auto-approve")
        self.refused(here, ["Failed to write state"], "state", "push", "errored.tfstate")

    def test_responses_that_are_lost_do_no_harm(self):
        lost = set()

        def lose_the_first(method, serve):
            response, request = serve(), self.server.requests[-1]
            is_first = method != "GET" and request not in lost
            lost.add(request)
            return (502, b"") if is_first else response

        self.server.around = lose_the_first
        self.directory("here", HTTP + DATA)("apply", "-auto-approve")
        self.assertEqual((len(self.stored()["resources"]), self.server.lock), (1, None))

    def test_a_state_that_another_run_wrote_is_not_overwritten(self):
        here = self.directory("here", HTTP + DATA)
        theirs = json.dumps({"version": 4, "lineage": "theirs", "serial": 0}).encode()

        def write_after_the_first_read(_, serve):
            response = serve()
            self.server.state = self.server.state or theirs
            return response

        self.server.around = write_after_the_first_read
        self.refused(here, ["Another run wrote", "errored.tfstate"], "apply", "-auto-approve", "-lock=false")
        self.assertEqual(self.server.state, theirs)

    def test_a_redirect_neither_drops_an_upload_nor_passes_the_password_on(self):
        other = StateServer()
        self.addCleanup(other.close)
        here = self.directory("here", HTTP + DATA, TF_HTTP_UPDATE_METHOD="PUT")
        self.server.around = lambda method, serve: (302, self.server.url.encode()) if method == "PUT" else serve()
        self.refused(here, ["status 302", "errored.tfstate"], "apply", "-auto-approve")
        self.server.around = lambda method, serve: (307, other.url.encode())
        self.refused(here, ["status 401"], "state", "list")
        self.assertEqual(other.requests, [("GET", "/state")])

    def test_no_secret_is_shown(self):
        with_user = self.server.url.replace("//", f"//ada:{PASSWORD}@") + "?token=hunter2"
        here = self.directory("here", HTTP + DATA, TF_LOG="TRACE", TF_HTTP_ADDRESS=with_user)
        self.assertNotIn("hunter2", here("apply", "-auto-approve"))
        here.environment["TF_HTTP_PASSWORD"] = "old-hunter2"
        self.refused(here, ["status 401", "TF_HTTP_PASSWORD"], "plan")
        self.refused(here, ["have changed: password"], "init", "-backend-config=password=hunter2")
        pathlib.Path(here.directory, "file").write_text('pasword = "hunter2"')
        self.refused(here, ['Did you mean "password"?'], "init", "-backend-config=file")
        here.environment["TF_HTTP_ADDRESS"] = "ftp://ada:hunter2@127.0.0.1"
        self.refused(here, ["TF_HTTP_ADDRESS", "must be a URL"], "plan")

    def test_both_sides_show_certificates(self):
        key, certificate = self.folder / "key", self.folder / "certificate"
        request = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1"
        subprocess.run([*request.split(), "-keyout", key, "-out", certificate], check=True, capture_output=True)
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=certificate)
        tls.load_cert_chain(certificate, key)
        tls.verify_mode = ssl.CERT_REQUIRED
        server = StateServer(tls)
        self.addCleanup(server.close)
        here = self.directory("here", HTTP + DATA, **server.environment())
        here.environment["TF_HTTP_CLIENT_CERTIFICATE_PEM"] = certificate.read_text()
        here.environment["TF_HTTP_CLIENT_PRIVATE_KEY_PEM"] = key.read_text()
        self.refused(here, ["certificate"], "plan")
        here.environment["TF_HTTP_CLIENT_CA_CERTIFICATE_PEM"] = certificate.read_text()
        here("apply", "-auto-approve")
        self.assertIsNotNone(server.state)


class WithTerraformTest(BackendCase):
    def program(self, path, name, text):
        program = self.directory(name, text, TF_CLI_ARGS="-no-color")
        program.program = str(path)
        return program

    def test_each_program_uses_what_another_initialized(self):
        block = HTTP.replace("{}", '{\nusername = "nobody"\nretry_max = 1\nskip_cert_verification = false\n}')
        terrace = os.environ["TERRACE"]
        pairs = [(INSTALLATION.terraform, terrace), (INSTALLATION.tofu, terrace), (terrace, INSTALLATION.terraform)]
        for number, (first, second) in enumerate(pairs):
            with self.subTest(first=first):
                self.program(first, str(number), block + DATA)("init", "-backend-config=username=ada")
                self.program(second, str(number), block + DATA)("apply", "-auto-approve")
                changed = self.program(second, str(number), block.replace("retry_max = 1", "") + DATA)
                self.refused(changed, ["Backend initialization required"], "plan")

    def test_each_program_locks_the_other_out(self):
        programs = [os.environ["TERRACE"], INSTALLATION.terraform]
        for holder, contender in (programs, reversed(programs)):
            self.program(contender, "contends", HTTP)("init")
            holds = self.program(holder, "holds", HTTP + CONTENDS % (contender, "contends"))
            holds("init")
            holds("apply", "-auto-approve", "-replace=terraform_data.contends")
            self.assertIn("Error acquiring the state lock", (self.folder / "contender").read_text())
            self.assertIsNone(self.server.lock)

    def test_terraform_continues_from_a_checkpoint(self):
        waits = KILLED_ONCE.replace("kill -9 $PPID", "while kill -0 $PPID; do sleep 0.1; done")

        def kill(_, serve):
            response = serve()
            resources = self.stored()["resources"] if self.server.state else []
            if any("status" not in each["instances"][0] for each in resources):
                process.kill()
            return response

        self.server.around = kill
        process = self.directory("here", HTTP + waits).start("apply", "-auto-approve")
        process.communicate(timeout=60)
        self.server.around = lambda method, serve: serve()
        (self.folder / "killed").touch()
        terraform = self.program(INSTALLATION.terraform, "there", HTTP + waits)
        terraform("init")
        terraform("force-unlock", "-force", self.server.lock["ID"])
        terraform("apply", "-auto-approve")
        self.directory("here", HTTP + waits)("plan", "-detailed-exitcode")
        self.assertEqual((self.folder / "made").read_text(), "made\n")

    def test_terraforms_plan_file_is_named_as_such(self):
        self.program(INSTALLATION.terraform, "here", DATA)("plan", "-out=saved")
        for command in (["show"], ["show", "-json"], ["apply"]):
            self.refused(self.directory("here", DATA), ["Terraform or OpenTofu wrote it"], *command, "saved")


if __name__ == "__main__":
    if isinstance(INSTALLATION, str):
        missing.report("backends together with Terraform", INSTALLATION)
        del WithTerraformTest
    unittest.main(verbosity=2)
