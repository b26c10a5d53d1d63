"""A PostgreSQL server with the database of the application shop, and a node that runs postgres.sh. Needs root."""

import os
import pathlib
import subprocess
import tempfile
import unittest

import data_scripts

NOBODY = 65534
VERSIONS = (15, 16, 17, 18)


def prefix(version: int) -> pathlib.Path:
    """tools/test-programs installs them."""
    return (data_scripts.PROGRAMS / ("postgres" if version == 17 else f"postgres-{version}")).resolve().parents[1]


class PostgresCase(unittest.TestCase):
    version = 17
    disk_mib = 0  # or else the server has a disk of its own

    @classmethod
    def setUpClass(cls) -> None:
        cls.server = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="dumps-")))
        if cls.disk_mib:
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={cls.disk_mib}m", "none", cls.server], check=True)
            cls.addClassCleanup(subprocess.run, ["umount", "--lazy", cls.server], check=True)
        os.chown(cls.server, NOBODY, NOBODY)
        cls.server.chmod(0o755)  # runs have no capability to reach the socket otherwise
        small_log = " --wal-segsize=1 -c min_wal_size=2MB -c max_wal_size=8MB" * bool(cls.disk_mib)
        cls.control("init", "-o", "--no-sync --auth=trust --username=admin --encoding=UTF8" + small_log)
        few_locks = "-c max_connections=10 -c max_locks_per_transaction=10"
        cls.control("start", "-l", "log", "-o", f"-k {cls.server} -h '' -c fsync=off {few_locks}")
        cls.addClassCleanup(cls.control, "stop", "-m", "immediate")

    @classmethod
    def control(cls, *words: str) -> None:
        command = [prefix(cls.version) / "bin/pg_ctl", "--silent", "--timeout=600", "--pgdata=data", *words]
        subprocess.run(command, cwd=cls.server, user=NOBODY, group=NOBODY, check=True)

    def setUp(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="dumps-")))
        self.node = data_scripts.Node(folder, "postgres.sh", self.server)
        self.sql("CREATE ROLE reports LOGIN", "admin", "postgres")
        self.addCleanup(self.sql, "DROP ROLE IF EXISTS reports", "admin", "postgres")
        self.create("shop")

    def create(self, app: str) -> None:
        script = f"""CREATE ROLE "{app}"; CREATE ROLE "{app}_a" LOGIN IN ROLE "{app}";
            ALTER ROLE "{app}_a" SET role = '{app}'; CREATE DATABASE "{app}" OWNER "{app}";"""
        self.sql(script, "admin", "postgres")
        self.addCleanup(self.sql, f'DROP DATABASE "{app}"; DROP ROLE "{app}_a", "{app}"', "admin", "postgres")

    def sql(self, text: str, user: str = "", app: str = "shop") -> str:
        psql = [prefix(self.version) / "bin/psql", "-XqAt", "-vON_ERROR_STOP=1", "-h", self.server]
        return subprocess.check_output([*psql, app, user or f"{app}_a"], input=text, text=True).strip()

    def step(self, step: str, app: str = "shop", expect: int = 0, client: int = 0, **variables: str) -> list[str]:
        """Uses the client of postgres_image(). Returns what the warnings are about."""
        client = client or (self.version if step == "dump" else max(self.version, 17))
        run = self.node.start(step, prefix(client), PGHOST="/shared", PGUSER=f"{app}_a", PGDATABASE=app, **variables)
        self.output = run.communicate()[0]
        self.assertEqual(run.returncode, expect, self.output)
        return [line.rpartition(": ")[2][:-1] for line in self.output.splitlines() if line.startswith("Warning: ")]
