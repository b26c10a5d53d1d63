"""database_test.py with conda-forge's PostgreSQL 18. Version 16 took rights away from CREATEROLE."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

import database_test
import missing


class Newest(database_test.Databases):
    @classmethod
    def setUpClass(cls):
        # Not in the home folder, which the server's user may be unable to read.
        prefix = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="postgres-18-")))
        prefix.chmod(0o755)
        install = ["micromamba", "create", "-q", "-y", "-c", "conda-forge", "--override-channels"]
        subprocess.run([*install, "-p", prefix / "env", "postgresql=18"], check=True)
        cls.programs = prefix / "env/bin"


if __name__ == "__main__":
    if shutil.which("micromamba") is None:
        missing.skip_all("micromamba is not installed")
    unittest.main()
