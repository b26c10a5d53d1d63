"""One file names the version of etcd. Nodes run that version, and the lab and the tests build it."""

import pathlib
import re
import shutil
import subprocess
import unittest

import missing

ROOT = pathlib.Path(__file__).resolve().parents[3]


class Version(unittest.TestCase):
    def setUp(self):
        named = {
            path: re.findall(r"coreos/etcd:v([0-9.]+)", path.read_text(errors="replace"))
            for folder in ("platform", "src")
            for path in (ROOT / folder).rglob("*")
            if path.is_file()
        }
        files = {path: versions for path, versions in named.items() if versions}
        self.assertEqual(list(files), [ROOT / "platform/nodes/etcd/files/etc/terrace/etcd.env"])
        ((self.version,),) = files.values()

    def test_its_minor_version_is_the_one_whose_upgrade_guide_terrace_follows(self):
        """Another one needs its requirements in src/cluster/etcd/etcd_versions.cpp."""
        self.assertRegex(self.version, r"^3\.6\.\d+$")

    def test_the_lab_runs_it(self):
        folder = subprocess.run(
            [ROOT / "src/lab/build-etcd"], stdout=subprocess.PIPE, text=True, check=True
        ).stdout.strip()
        if not folder:
            self.assertIsNone(shutil.which("go"))
            missing.report(f"every case with etcd {self.version} (Debian's etcd ran instead)", "Go is not on PATH")
            return
        for tool, words in (("etcd", ["--version"]), ("etcdctl", ["version"]), ("etcdutl", ["version"])):
            output = subprocess.run([f"{folder}/{tool}", *words], capture_output=True, text=True, check=True).stdout
            self.assertIn(f"ersion: {self.version}\n", output)


if __name__ == "__main__":
    unittest.main()
