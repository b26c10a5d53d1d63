"""A real PostgreSQL server that resembles one of RDS: it takes only TLS, and its administrator is no superuser."""

import os
import pathlib
import pwd
import shutil
import signal
import socket
import subprocess
import tempfile
from collections.abc import Sequence

from polling import until

DEBIAN = pathlib.Path("/usr/lib/postgresql/15/bin")  # /usr/bin/psql is only a wrapper


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


def literal(text: str) -> str:
    return "'" + text.replace("'", "''") + "'"


class Server:
    """Runs until close(). The administrator has only CREATEROLE and CREATEDB. The log has every statement.

    `enter` is a command that runs the server in another network, such as ["nsenter", "--net=PATH"]."""

    def __init__(
        self,
        address: str,
        port: int,
        user: str,
        password: str,
        programs: pathlib.Path = DEBIAN,
        enter: Sequence[str] = (),
    ):
        self.address, self.port, self.user, self.programs = address, port, user, programs
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="postgres-"))
        owner: list[str] = []
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root
            nobody = pwd.getpwnam("nobody")
            os.chown(self.folder, nobody.pw_uid, nobody.pw_gid)
            owner = ["setpriv", f"--reuid={nobody.pw_uid}", f"--regid={nobody.pw_gid}", "--clear-groups"]
        initdb = [programs / "initdb", "--no-sync", "--username=rdsadmin", "--no-locale", "--encoding=UTF8", "data"]
        certificate = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=postgres"
        for command in (initdb, f"{certificate} -keyout data/server.key -out data/server.crt".split()):
            subprocess.run([*owner, *command], cwd=self.folder, check=True, capture_output=True)
        (self.folder / "data/pg_hba.conf").write_text("local all all trust\nhostssl all all all scram-sha-256\n")
        settings = {
            "listen_addresses": address,
            "port": port,
            "unix_socket_directories": self.folder,
            "ssl": "on",
            "fsync": "off",
            "log_statement": "all",
        }
        self.command = [*enter, *owner, programs / "postgres", "-D", "data"]
        self.command += [f"--{name}={value}" for name, value in settings.items()]
        self.start()
        self.as_superuser(f'CREATE ROLE "{user}" LOGIN CREATEROLE CREATEDB')
        self.set_password(password)

    def start(self) -> None:
        with open(self.folder / "log", "a") as log:
            self.process = subprocess.Popen(self.command, cwd=self.folder, stdout=log, stderr=log)
        ready = [self.programs / "pg_isready", "-q", f"--host={self.folder}", f"--port={self.port}", "-U", "rdsadmin"]
        ready.append("--dbname=postgres")
        until("PostgreSQL starts", lambda: subprocess.run(ready, check=False).returncode == 0, details=self.log)

    def stop(self) -> None:
        self.process.send_signal(signal.SIGINT)
        self.process.wait(timeout=60)

    def close(self) -> None:
        self.stop()
        shutil.rmtree(self.folder)

    def log(self) -> str:
        return (self.folder / "log").read_text()

    def psql(self, target: str, sql: str, **environment: str) -> subprocess.CompletedProcess[str]:
        command = [self.programs / "psql", "--no-psqlrc", "--no-password", "-qAt", "--set=ON_ERROR_STOP=on", target]
        return subprocess.run(command, input=sql, env=environment, capture_output=True, text=True, check=False)

    def as_superuser(self, sql: str, database: str = "postgres") -> str:
        done = self.psql(f"host={self.folder} port={self.port} user=rdsadmin dbname={database}", sql)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    def set_password(self, password: str) -> None:
        """Changes the administrator's password, and keeps it out of the log."""
        self.as_superuser(f'SET log_statement = none; ALTER ROLE "{self.user}" PASSWORD {literal(password)}')

    def query(self, url: str, sql: str = "SELECT 1") -> subprocess.CompletedProcess[str]:
        """Connects as an application does, but to this server, whatever the URL's host is."""
        return self.psql(url, sql, PGHOSTADDR=self.address)
