"""A real PostgreSQL server that resembles one of RDS: it takes only TLS, and its administrator is no superuser."""

import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time
from typing import Any

from .lab_certificates import Authority

TIMEOUT = 60
MOTO_NAMES = "*.aaaaaaaaaa.us-west-2.rds.amazonaws.com"


def postgres_programs() -> pathlib.Path:
    """Returns the folder of the server on PATH, or else of Debian's newest. /usr/bin/psql is only a wrapper."""
    if on_path := shutil.which("postgres"):
        return pathlib.Path(on_path).resolve().parent
    found = pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres")
    return max((each.parent for each in found), key=lambda each: float(each.parent.name))


class PostgresServer:
    """Runs until close(). The administrator has only CREATEROLE and CREATEDB. The log has every statement."""

    def __init__(
        self, address: str, port: int, user: str, password: str, programs: pathlib.Path, parent: str | None = None
    ) -> None:
        self.address, self.port, self.user, self.programs = address, port, user, programs
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="postgres-", dir=parent))
        self.owner = "nobody" if os.geteuid() == 0 else None  # PostgreSQL refuses to run as root
        key = self.folder / "server.pem"
        key.write_bytes(Authority(self.folder / "ca.pem").issue([address, MOTO_NAMES]))
        key.chmod(0o600)
        if self.owner:
            shutil.chown(self.folder, self.owner)
            shutil.chown(key, self.owner)
        self.launch("initdb", "--no-sync", "--username=rdsadmin", "--no-locale", "--encoding=UTF8", "data").wait()
        (self.folder / "data/pg_hba.conf").write_text("local all all trust\nhostssl all all all scram-sha-256\n")
        self.options = [f"--listen_addresses={address}", f"--port={port}", f"--unix_socket_directories={self.folder}"]
        self.options += ["--ssl=on", f"--ssl_cert_file={key}", f"--ssl_key_file={key}"]
        self.start()
        self.as_superuser(f'CREATE ROLE "{user}" LOGIN CREATEROLE CREATEDB')
        self.set_password(password)

    def launch(self, program: str, *arguments: str) -> subprocess.Popen[bytes]:
        # The emulator ignores SIGCHLD, and these programs wait for their children.
        command: list[Any] = ["env", "--default-signal=CHLD", self.programs / program, *arguments]
        with (self.folder / "log").open("ab") as log:
            return subprocess.Popen(command, cwd=self.folder, user=self.owner, stdout=log, stderr=log)

    def start(self) -> None:
        self.process = self.launch("postgres", "-D", "data", "--fsync=off", "--log_statement=all", *self.options)
        end = time.monotonic() + TIMEOUT
        while self.psql(self.local("postgres"), "SELECT 1").stdout != "1\n":
            if self.process.poll() is not None or time.monotonic() > end:
                raise RuntimeError(f"PostgreSQL did not start:\n{self.log()}")
            time.sleep(0.05)

    def stop(self) -> None:
        self.process.send_signal(signal.SIGINT)
        self.process.wait(timeout=TIMEOUT)

    def close(self) -> None:
        self.stop()
        shutil.rmtree(self.folder)

    def roots(self) -> bytes:
        return (self.folder / "ca.pem").read_bytes()

    def log(self) -> str:
        return (self.folder / "log").read_text()

    def local(self, database: str) -> str:
        return f"host={self.folder} port={self.port} user=rdsadmin dbname={database}"

    def psql(self, target: str, sql: str, **environment: str) -> subprocess.CompletedProcess[str]:
        command: list[Any] = [self.programs / "psql", "-X", "--no-password", "-qAt", "--set=ON_ERROR_STOP=on", target]
        return subprocess.run(command, input=sql, env=environment, capture_output=True, text=True, check=False)

    def as_superuser(self, sql: str, database: str = "postgres") -> str:
        done = self.psql(self.local(database), sql)
        if done.returncode != 0:
            raise RuntimeError(done.stderr)
        return done.stdout.strip()

    def set_password(self, password: str) -> None:
        """Changes the administrator's password, and keeps it out of the log."""
        literal = password.replace("'", "''")
        self.as_superuser(f"SET log_statement = none; ALTER ROLE \"{self.user}\" PASSWORD '{literal}'")

    def query(self, url: str, sql: str = "SELECT 1") -> subprocess.CompletedProcess[str]:
        """Connects as an application does, but to this server, whatever the URL's host is."""
        url = url.replace("/etc/terrace/rds-ca.pem", str(self.folder / "ca.pem"))
        return self.psql(url, sql, PGHOSTADDR=self.address)
