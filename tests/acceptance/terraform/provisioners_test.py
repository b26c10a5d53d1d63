"""The provisioners file and remote-exec, against an SSH server that this test starts."""

import asyncio
import http.server
import os
import pathlib
import subprocess
import tempfile
import threading
import unittest

import asyncssh

import world


async def run_command(process):
    """Runs the client's command in the local shell."""
    shell = await asyncio.create_subprocess_shell(
        process.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE
    )
    stdout, stderr = await shell.communicate(await process.stdin.read())
    process.stdout.write(stdout)  # before the exit, which closes the channel
    process.stderr.write(stderr)
    process.exit(shell.returncode)


class Files(asyncssh.SFTPServer):
    """scp needs an exit status of success."""

    def exit(self):
        self.channel.exit(0)


class Machine(asyncssh.SSHServer):
    """Accepts the user `core` with the test's key or password, and forwards connections like a bastion."""

    passed_on = []
    logins = []

    def begin_auth(self, username):
        self.username = username
        return True

    def password_auth_supported(self):
        return True

    def validate_password(self, username, password):
        Machine.logins.append((username, password))
        return (username, password) in (("core", "open sesame"), ("%h", "of the bastion"))

    def connection_requested(self, host, port, *_):
        Machine.passed_on.append((host, port))
        return True


class KeptAlive(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class ProvisionersTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.temporary = tempfile.TemporaryDirectory(prefix="provisioners-")
        cls.folder = pathlib.Path(cls.temporary.name)
        host, user = asyncssh.generate_private_key("ssh-ed25519"), asyncssh.generate_private_key("ssh-ed25519")
        (cls.folder / "key").write_bytes(user.export_private_key())
        cls.host_key = host.export_public_key().decode().strip()
        authorized = asyncssh.import_authorized_keys(user.export_public_key().decode())
        cls.loop = asyncio.new_event_loop()
        threading.Thread(target=cls.loop.run_forever, daemon=True).start()

        async def listen():
            return await asyncssh.create_server(
                Machine,
                "127.0.0.1",
                0,
                server_host_keys=[host],
                authorized_client_keys=authorized,
                process_factory=run_command,
                sftp_factory=Files,
                encoding=None,
            )

        cls.server = asyncio.run_coroutine_threadsafe(listen(), cls.loop).result()
        cls.port = cls.server.sockets[0].getsockname()[1]

    @classmethod
    def tearDownClass(cls):
        cls.loop.call_soon_threadsafe(cls.server.close)
        cls.loop.call_soon_threadsafe(cls.loop.stop)
        cls.temporary.cleanup()

    def setUp(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        (self.directory / "tmp").mkdir()
        self.there = self.directory / "there"
        self.there.mkdir()

    def terrace(self, *arguments, expect=0):
        shown = world.Terrace(
            self.directory,
            {
                "PATH": os.environ["PATH"],
                "HOME": str(self.folder),
                "TMPDIR": str(self.directory / "tmp"),
                "NO_COLOR": "1",
            },
        )(*arguments, expect=expect)
        self.assertEqual(list((self.directory / "tmp").iterdir()), [], "keys are left")
        return shown

    def configure(self, provisioners, login='private_key = file("../key")'):
        (self.directory / "main.tf").write_text(f"""
resource "terraform_data" "machine" {{
  input = "127.0.0.1"
  connection {{
    host        = self.output
    port        = {self.port}
    user        = "core"
    script_path = "{self.there}/script-%RAND%.sh"
    timeout     = "20s"
    {login}
  }}
{provisioners}
}}
""")

    def test_files_and_scripts(self):
        (self.directory / "conf/inner").mkdir(parents=True)
        (self.directory / "conf/inner/a b.txt").write_text("x")
        (self.directory / "script.sh").write_text(
            "#!/bin/sh\r\n".replace("\r", "") + f"echo from a file >>{self.there}/log\n"
        )
        self.configure(f"""
  provisioner "file" {{
    content     = "it's ${{self.output}}\\n"
    destination = "{self.there}/note"
  }}
  provisioner "file" {{
    source      = "conf"
    destination = "{self.there}"
  }}
  provisioner "file" {{
    source      = "conf/"
    destination = "{self.there}"
  }}
  provisioner "remote-exec" {{
    inline = ["cat {self.there}/note", "echo said to all; echo inline >>{self.there}/log"]
  }}
  provisioner "remote-exec" {{
    script = "script.sh"
  }}
  provisioner "remote-exec" {{
    when   = destroy
    inline = ["echo gone >>{self.there}/log"]
  }}
""")
        shown = self.terrace("apply", "-auto-approve")
        self.assertIn("(remote-exec): Connected!", shown)
        self.assertIn("(remote-exec): it's 127.0.0.1", shown)
        self.assertEqual((self.there / "note").read_text(), "it's 127.0.0.1\n")
        self.assertEqual((self.there / "note").stat().st_mode, (self.directory / "main.tf").stat().st_mode & ~0o022)
        self.assertEqual((self.there / "conf/inner/a b.txt").read_text(), "x")
        self.assertEqual((self.there / "inner/a b.txt").read_text(), "x")
        self.terrace("destroy", "-auto-approve")
        self.assertEqual((self.there / "log").read_text(), "inline\nfrom a file\ngone\n")
        self.assertEqual(list(self.there.glob("script-*")), [])

    def test_a_password_and_a_bastion(self):
        Machine.passed_on.clear()
        self.configure(
            f"""
  provisioner "remote-exec" {{
    connection {{
      password         = "open sesame"
      host_key         = "{self.host_key}"
      bastion_host     = "127.0.0.1"
      bastion_port     = {self.port}
      bastion_host_key = "{self.host_key}"
      bastion_private_key = file("../key")
    }}
    inline = ["touch {self.there}/done"]
  }}
""",
            login="",
        )
        self.assertNotIn("sesame", self.terrace("apply", "-auto-approve"))
        self.assertTrue((self.there / "done").exists())
        self.assertIn(("127.0.0.1", self.port), Machine.passed_on)

    def test_each_host_gets_its_own_password(self):
        Machine.logins.clear()
        self.configure(
            f'  provisioner "remote-exec" {{\n    inline = ["ls -A {self.directory}/tmp >{self.there}/files"]\n  }}\n',
            'password = "open sesame"\nbastion_host = "127.0.0.1"\n'
            'bastion_user = "%h"\nbastion_password = "of the bastion"',
        )
        self.terrace("apply", "-auto-approve")
        self.assertEqual(set(Machine.logins), {("core", "open sesame"), ("%h", "of the bastion")})
        self.assertEqual((self.there / "files").read_text(), "", "a killed run would leave these")

    def test_a_command_inherits_no_descriptor_limit_or_signal_setting(self):
        report = "ls /proc/$$/fd; ulimit -a; grep -E '^(Sig(Blk|Ign)|Umask)' /proc/self/status"
        (self.directory / "report").write_text(report)
        # The request leaves a connection open.
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), KeptAlive)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        (self.directory / "main.tf").write_text(f"""
data "http" "a" {{
  url = "http://127.0.0.1:{server.server_port}/"
}}
resource "terraform_data" "a" {{
  input = data.http.a.status_code
  provisioner "local-exec" {{
    command = "sh report >seen"
  }}
}}
""")
        self.terrace("apply", "-auto-approve")
        expected = subprocess.check_output(["sh", "report"], cwd=self.directory, text=True)
        self.assertEqual((self.directory / "seen").read_text(), expected)

    def test_what_goes_wrong(self):
        for provisioner, login, words in [
            ('inline = ["echo before; exit 7"]', None, "Process exited with status 7|exit status 7"),
            ('script = "none.sh"', None, "failed to open script 'none.sh'"),
            (
                'inline = ["true"]',
                'host_key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIIIIIIIIIIIIIIIIIIIIIIIIIIIIIIIIIIIIIIIIIII"\n'
                ' timeout = "1s"',
                "timeout - last error",
            ),
            ('inline = ["true"]', 'type = "winrm"', "only ssh"),
            ('inline = ["true"]', "bastion_host = \"a'b\"", "not a valid host"),
            ('inline = ["true"]', 'bastion_user = "a;b"', "not a valid user"),
        ]:
            with self.subTest(words):
                self.configure(
                    f'  provisioner "remote-exec" {{\n    {provisioner}\n  }}\n', *([login] if login else [])
                )
                if login and "timeout" in login:
                    text = (self.directory / "main.tf").read_text().replace('    timeout     = "20s"\n', "")
                    (self.directory / "main.tf").write_text(text)
                self.assertRegex(" ".join(self.terrace("apply", "-auto-approve", expect=1).split()), words)
                self.terrace("destroy", "-auto-approve")

    def test_secrets_are_not_shown(self):
        self.configure("""
  provisioner "remote-exec" {
    inline = ["echo ${sensitive("hunter2")}"]
  }
""")
        shown = self.terrace("apply", "-auto-approve")
        self.assertNotIn("hunter2", shown)
        self.assertIn("output suppressed", shown)


if __name__ == "__main__":
    unittest.main()
