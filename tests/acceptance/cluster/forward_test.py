"""`apps forward` to RDS and `ssh -L`, with the real ssh, sshd, PostgreSQL and psql, and with the printed policy.
lab/Tunnel forwards to containers."""

import contextlib
import http.server
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import unittest
from collections.abc import Iterator

import cluster
import missing
import policy_users
import swarm
import web_servers
import world

from emulator.lab_certificates import Authority
from emulator.postgres_server import MOTO_NAMES, PostgresServer, postgres_programs

HOST = MOTO_NAMES.replace("*", "harbor-postgres")
PASSWORD, IN_URL = r"sword:fi\sh@", "sword%3Afi%5Csh%40"
# Each ssh gets an sshd of its own, on its pipes. Only that knows the database's name.
SSHD = """#!/bin/sh -e
cd "$(dirname "$0")"
mount --bind passwd /etc/passwd; mount --bind hosts /etc/hosts; mount -t tmpfs -o mode=755 none /run; mkdir /run/sshd
exec "$(command -v sshd)" -i -f /dev/null -h "$PWD/key" -o "AuthorizedKeysFile $PWD/key.pub" -o "StrictModes no"
"""


class AddressService(http.server.BaseHTTPRequestHandler):
    """An HTTPS proxy that answers as checkip.amazonaws.com."""

    tls: ssl.SSLContext

    def do_CONNECT(self) -> None:
        self.send_response(200)
        self.end_headers()
        with self.tls.wrap_socket(self.connection, server_side=True) as connection:
            connection.recv(4096)
            connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 12\r\n\r\n203.0.113.9\n")

    def log_message(self, *_: object) -> None:
        pass


def listeners(port: int) -> list[str]:
    return [
        line.split()[3] for line in subprocess.check_output(["ss", "-Hltn", f"sport = {port}"], text=True).splitlines()
    ]


class Forward(cluster.AppliedCase):
    def setUp(self) -> None:
        super().setUp()
        self.folder = folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="forward-")))
        self.temporary = folder / "it's temporary"
        self.temporary.mkdir()
        subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-f", folder / "key"], check=True)
        self.write("known", f"* {(folder / 'key.pub').read_text()}")
        self.write("passwd", "core:*:0:0::/:/bin/sh\nsshd:*:65534:65534::/:/bin/false\n")
        self.write("hosts", f"127.0.0.1 {HOST}\n")
        self.write("serve", SSHD)
        self.use_ssh(f"-o 'ProxyCommand unshare --mount {folder}/serve'")
        self.terrace = policy_users.operator_of(self.terrace, self.moto.endpoint)
        self.terrace.environment |= {"PATH": f"{folder}:{os.environ['PATH']}", "TMPDIR": str(self.temporary)}
        listed = {"shop": {"role": "role", "repository": "registry/harbor/shop", "log_group": "a", "database": True}}
        world.session(self.moto.endpoint)("s3").put_object(
            Bucket=f"{world.ACCOUNT}-harbor-cloudinit",
            Key="etcd/settings/applications.json",
            Body=json.dumps({"applications": listed}),
        )
        Authority(folder / "other.pem")
        self.moto.set_rds_roots((folder / "other.pem").read_bytes())

    def write(self, name: str, text: str) -> None:
        (self.folder / name).write_text(text)
        (self.folder / name).chmod(0o700)

    def use_ssh(self, options: str) -> None:
        """As a user's configuration may, this asks for local ports on all addresses."""
        options += f" -F none -o GatewayPorts=yes -o UserKnownHostsFile={self.folder}/known -i {self.folder}/key"
        self.write("ssh", f'#!/bin/sh\nexec /usr/bin/ssh {options} "$@"\n')

    def store_url(self, port: int) -> None:
        url = f"postgres://shop_a:{IN_URL}@{HOST}:{port}/postgres?sslmode=require"
        ssm = world.session(self.moto.endpoint)("ssm")
        ssm.put_parameter(Name="/harbor/apps/secrets/shop/database_url", Type="SecureString", Value=url)

    @contextlib.contextmanager
    def running(self, last: str, *words: str) -> Iterator[tuple[subprocess.Popen[str], str]]:
        """Yields the process, and its output up to the line that begins with `last`."""
        with self.terrace.start(*words, start_new_session=True) as process:
            try:
                said = ""
                while not re.search(f"(?m)^{last}", said):
                    self.assertTrue(line := process.stdout.readline(), said)
                    said += line
                yield process, said
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)

    def refusal(self, *words: str) -> str:
        return " ".join(self.terrace(*words, expect=1).split())

    def test_psql_verifies_the_server_and_only_a_file_has_the_password(self) -> None:
        server = PostgresServer("127.0.0.1", web_servers.free_port(), "shop_a", PASSWORD, postgres_programs())
        self.addCleanup(server.close)
        self.store_url(server.port)
        with self.running("}", "apps", "forward", "-json", "shop", "database") as (process, said):
            self.assertIn("SSL error", server.psql(json.loads(said[said.index("{") :])["connection"], "").stderr)
            os.killpg(process.pid, signal.SIGHUP)
            self.assertEqual((process.wait(60), list(self.temporary.iterdir())), (1, []))

        self.moto.set_rds_roots(server.roots())
        port = web_servers.free_port()
        for end in (lambda pid: os.killpg(pid, signal.SIGINT)), (lambda pid: os.kill(pid, signal.SIGTERM)):
            with self.running("psql ", "apps", "forward", f"-port={port}", "shop", "database") as (process, said):
                command = said.splitlines()[-1] + " -XAtwc 'SELECT current_user'"
                self.assertEqual(subprocess.check_output(["sh", "-c", command], text=True), "shop_a\n")
                self.assertIn("sslmode=verify-full", command)
                self.assertEqual(listeners(port), [f"127.0.0.1:{port}"])
                self.assertEqual([each.stat().st_mode & 0o777 for each in self.temporary.glob("*/pgpass")], [0o600])
                self.assertNotIn("sword", said)
                for text in PASSWORD, IN_URL:
                    self.assertEqual(swarm.processes_with("cmdline", text) + swarm.processes_with("environ", text), [])
                end(process.pid)
                self.assertEqual((process.wait(60), list(self.temporary.iterdir()), listeners(port)), (0, [], []))

    def test_ssh_forwards_a_port_as_the_monitoring_example_shows(self) -> None:
        remote, local = self.enterContext(web_servers.echo_server()), web_servers.free_port()
        option = "-L", f"{local}:127.0.0.1:{remote}"
        for words in ("worker", *option), (*option, "worker"):
            client = f"curl -sS --noproxy '*' http://127.0.0.1:{local}/page; ss -Hltn sport = {local}"
            self.assertRegex(self.terrace("ssh", *words, client), rf'"target": "/page".* 127\.0\.0\.1:{local} ')
        self.assertIn(
            "Address already in use", self.terrace("ssh", "worker", "-L", f"{remote}:a:1", "true", expect=255)
        )
        for value in "3000", "0.0.0.0:1:a:1", "*:1:a:1", "0:a:1", "1:a:65536", "1:a b:1":
            self.assertIn("Write PORT:HOST:PORT", self.refusal("ssh", "worker", "-L", value))

    def test_each_failure_is_explained(self) -> None:
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        for words, error in [
            (["shop", "db"], "Invalid target"),
            (["shop", "db:0"], "Invalid target"),
            (["shop", "db:99999999999"], "Invalid target"),
            (["-port=65536", "shop", "database"], "-port takes"),
            ([f"-port={silent}", "shop", "database"], "Address already in use. Choose another with -port"),
            (["-cluster=harbor", "shop", "database"], "needs the cluster directory"),
            (["blog", "database"], "blog has no database on RDS"),
            (["shop", "database"], "shop has no secret database_url yet"),
        ]:
            self.assertIn(error, self.refusal("apps", "forward", *words))
        self.store_url(silent)
        self.assertIn("There is no node i-0", self.refusal("apps", "forward", "-node=i-0", "shop", "database"))
        self.write("key.pub", "")
        self.assertRegex(
            self.refusal("apps", "forward", "shop", "database"), "Permission denied.* SSH connection to .* failed"
        )

        self.use_ssh(f"-o HostName=127.0.0.1 -p {silent} -o ConnectTimeout=1")
        (self.folder / "server.pem").write_bytes(Authority(self.folder / "ca.pem").issue(["checkip.amazonaws.com"]))
        AddressService.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        AddressService.tls.load_cert_chain(self.folder / "server.pem")
        proxy = f"http://127.0.0.1:{self.enterContext(web_servers.serving(AddressService))}"
        for name, value in ("https_proxy", proxy), ("no_proxy", "127.0.0.1"):
            self.terrace.environment |= {name: value, name.upper(): value}
        self.terrace.environment["SSL_CERT_FILE"] = str(self.folder / "ca.pem")
        said = self.refusal("apps", "forward", "shop", "database")
        self.assertRegex(said, r'timed out .* allow_ssh_cidr .* "203\.0\.113\.9/32", and run "terrace up worker"')
        self.assertEqual(list(self.temporary.iterdir()), [])


if __name__ == "__main__":
    missing.require_root()
    if not shutil.which("sshd"):
        missing.skip_all("sshd is not on PATH")
    unittest.main()
