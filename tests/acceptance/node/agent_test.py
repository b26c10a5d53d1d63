"""The archive of terraced that nodes get: whole in itself, and the same bytes for the same program."""
import os
import pathlib
import subprocess
import tempfile
import unittest

import missing

ROOT = pathlib.Path(__file__).resolve().parents[3]


class AgentTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(prefix="agent-")
        cls.addClassCleanup(folder.cleanup)
        cls.folder = pathlib.Path(folder.name)
        cls.archive = cls.pack("terraced.tar.gz")
        cls.root = cls.folder / "root"
        (cls.root / "opt" / "terrace").mkdir(parents=True)
        subprocess.run(["tar", "-xzf", cls.archive, "-C", cls.root / "opt" / "terrace"], check=True)

    @classmethod
    def pack(cls, name):
        subprocess.run([ROOT / "tools" / "pack-agent", os.environ["TERRACED"], cls.folder / name], check=True)
        return cls.folder / name

    def test_it_runs_where_there_is_nothing_else(self):
        if missing.SANITIZERS:
            return missing.report("the agent in an empty root", "sanitizers need /proc")
        inside = ["/opt/terrace/lib/ld-linux-x86-64.so.2", "--library-path", "/opt/terrace/lib", "/opt/terrace/bin/terraced"]
        for arguments, code, words in ((["-help"], 0, "Usage: terraced COMMAND"), (["dance"], 1, "unknown command dance"),
                                       (["status"], 1, "terraced")):
            done = subprocess.run(["unshare", "--map-root-user", "chroot", self.root, *inside, *arguments], capture_output=True, text=True,
                                  timeout=60, env={"PATH": os.environ["PATH"]})
            self.assertEqual(done.returncode, code, done.stdout + done.stderr)
            self.assertIn(words, done.stdout + done.stderr)

    def test_people_start_it_by_one_word(self):
        link = self.folder / "terraced"
        link.symlink_to(self.root / "opt" / "terrace" / "terraced")
        done = subprocess.run([link, "-help"], capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("Usage: terraced COMMAND", done.stdout)

    def test_the_same_program_gives_the_same_bytes(self):
        self.assertEqual(self.pack("again.tar.gz").read_bytes(), self.archive.read_bytes())


if __name__ == "__main__":
    unittest.main()
