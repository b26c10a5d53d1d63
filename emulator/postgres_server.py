"""A PostgreSQL server as RDS has it: it requires TLS, and its administrator is no superuser."""

import os
import pathlib
import shutil
import signal
import subprocess
import time

from .lab_certificates import Authority

START_TIMEOUT = 60


def newest_programs() -> pathlib.Path | None:
    """Returns the folder of the newest server that Debian has installed."""
    found = pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres")
    return max((each.parent for each in found), key=lambda each: float(each.parent.name), default=None)


class PostgresServer:
    def __init__(self, folder: pathlib.Path, address: str, port: int, programs: pathlib.Path | None = None) -> None:
        """`folder` is empty, and the user nobody can reach it."""
        self.folder, self.address, self.port = folder, address, port
        self.programs = programs or newest_programs() or pathlib.Path()
        self.user = "nobody" if os.geteuid() == 0 else None  # PostgreSQL refuses to run as root
        self.process: subprocess.Popen[bytes] | None = None

    def launch(self, program: str, *arguments: str, text: str = "") -> subprocess.Popen[bytes]:
        # The emulator ignores SIGCHLD, and these programs wait for their children.
        command = ["env", "--default-signal=CHLD", str(self.programs / program), *arguments]
        with (self.folder / "log").open("ab") as log:
            process = subprocess.Popen(
                command, cwd=self.folder, user=self.user, stdin=subprocess.PIPE, stdout=log, stderr=log
            )
        if process.stdin:
            with process.stdin:
                process.stdin.write(text.encode())
        return process

    def start(self, administrator: str, password: str) -> None:
        key, data = self.folder / "server.pem", self.folder / "data"
        key.write_bytes(Authority(self.folder / "ca.pem").issue(["postgres"]))
        key.chmod(0o600)
        if self.user:
            shutil.chown(self.folder, self.user)
            shutil.chown(key, self.user)
        self.launch("initdb", "--username=rdsadmin", "--no-sync", "--no-locale", "--encoding=UTF8", "data").wait()
        literal = password.replace("'", "''")
        statement = f"CREATE ROLE \"{administrator}\" LOGIN CREATEROLE CREATEDB PASSWORD '{literal}'\n"
        self.launch("postgres", "--single", "-F", "-D", "data", "postgres", text=statement).wait()
        (data / "pg_hba.conf").write_text("hostssl all all all scram-sha-256\n")
        settings = ["-l", "-c", f"ssl_cert_file={key}", "-c", f"ssl_key_file={key}", "-k", ""]
        self.process = self.launch("postgres", "-F", "-D", "data", "-h", self.address, "-p", str(self.port), *settings)
        end = time.monotonic() + START_TIMEOUT
        while "ready to accept connections" not in (log := (self.folder / "log").read_text()):
            if self.process.poll() is not None or time.monotonic() > end:
                raise RuntimeError(f"PostgreSQL did not start:\n{log}")
            time.sleep(0.05)

    def stop(self) -> None:
        if self.process:
            self.process.send_signal(signal.SIGQUIT)
            self.process.wait()
