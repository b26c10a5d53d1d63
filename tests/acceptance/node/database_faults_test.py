"""Continues database_test.py with failures and with names that are taken, on two versions of PostgreSQL."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import database_test
import missing


class Faults(database_test.Databases):
    def check_failures(self):
        old = self.url("my-shop")
        self.server.stop()
        self.assertIn("Connection refused", self.rotate("my-shop", code=1))
        self.until("it is reported", lambda: "Failed to rotate the database password of my-shop" in self.problems())
        self.engine.refuses = "invalid mount"
        self.server.start()
        self.assertIn("does not run with the new password", self.rotate("my-shop", code=1))
        self.assertEqual(self.query(old), self.query(self.url("my-shop")))
        self.engine.refuses = None
        self.apps("deploy", "my-shop")
        self.until("the old password is gone", lambda: self.server.query(old).returncode != 0)
        self.query(self.deployed("db"), "DROP TABLE orders")

    def check_options(self):
        before = self.url("user")
        self.assertIn("continues in the cluster", self.rotate("user", "-timeout=1ms", code=2))
        self.assertEqual(json.loads(self.rotate("user", "-json"))["state"], "rotated")
        self.assertNotEqual(self.server.query(before).returncode, 0)
        self.query(self.url("user"))

    def check_names(self):
        causes = {
            "postgres": "the database postgres exists",
            "template1": "the database template1 exists",
            "postgresdb": "the database postgresdb exists",
            "rdsadmin": "the role rdsadmin exists",
            database_test.ADMINISTRATOR: "the role postgresadmin exists",
            "public": 'role name "public" is reserved',
            "pg": 'role name "pg_a" is reserved',
        }
        roles = self.server.as_superuser("SELECT * FROM pg_authid ORDER BY oid")
        self.list_applications(*causes)
        for name, cause in causes.items():
            self.until(f"{name} is reported", lambda: f"database of {name}: {cause}" in self.problems())  # noqa: B023
        self.assertEqual(self.server.as_superuser("SELECT * FROM pg_authid ORDER BY oid"), roles)
        self.query(self.url("my-shop"))  # it is no longer listed
        self.apps("secret", "set", "my-shop", "database_url", text="postgres://me:mine@elsewhere/shop")
        self.assertEqual(self.deployed("host"), "elsewhere")

    def test_the_life_of_a_database(self):
        self.check_creation()
        self.check_rotation()
        self.check_failures()
        self.check_options()
        self.check_names()
        self.check_secrecy()


class Newest(Faults):
    """conda-forge's PostgreSQL 18. Version 16 took rights away from CREATEROLE."""

    @classmethod
    def setUpClass(cls):
        # Not in the home folder, which the server's user may be unable to read.
        prefix = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="postgres-18-")))
        prefix.chmod(0o755)
        install = ["micromamba", "create", "-q", "-y", "-c", "conda-forge", "--override-channels"]
        subprocess.run([*install, "-p", prefix / "env", "postgresql=18"], check=True)
        cls.programs = prefix / "env/bin"


if __name__ == "__main__":
    has_newest = shutil.which("micromamba") is not None
    if not has_newest:
        missing.report("PostgreSQL 18", "micromamba is not installed")
    unittest.main(defaultTest=None if has_newest else "Faults")
