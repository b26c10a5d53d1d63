"""terrace as users install it: from its .deb, and from a clone."""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest.mock

import first_cluster
import guide
import lab
import world


class Installed(guide.GuideCase):
    def setUp(self) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="installed-")))
        (package,) = pathlib.Path(os.environ["TERRACE_TEST_PACKAGES"]).glob("terrace_*_amd64.deb")
        subprocess.run(["dpkg-deb", "--extract", package, self.root], check=True)
        for archive in (self.root / "usr/share/terrace").glob("terraced*.tar.gz"):
            (self.root / archive.name).mkdir()
            subprocess.run(["tar", "-xzf", archive, "-C", self.root / archive.name], check=True)

    def test_the_programs_are_hardened(self) -> None:
        programs = [path for path in self.root.rglob("terrace*") if path.is_file() and is_elf(path)]
        self.assertEqual(len(programs), 3, "terrace, and an agent for each architecture")
        for program in programs:
            headers = subprocess.check_output(["readelf", "--wide", "-d", "-l", "--dyn-syms", program], text=True)
            for mark in "BIND_NOW", "GNU_RELRO", r"Flags:.* PIE", "__stack_chk_fail", r"__\w+_chk@", "glibcxx_assert":
                self.assertRegex(headers, mark, program)

    def test_the_guide_on_the_free_plan_with_the_printed_policy(self) -> None:
        self.enterContext(unittest.mock.patch.object(lab, "TERRACE", os.fspath(self.root / "usr/bin/terrace")))
        path = f"{self.root}/terraced.tar.gz:{os.environ['PATH']}"  # the lab's nodes run the packaged agent
        self.enterContext(unittest.mock.patch.dict(os.environ, PATH=path))
        self.follow_the_guide("-free-plan")


class Cloned(first_cluster.FirstClusterCase):
    """Installs the build of this clone, as docs/start/install.md says."""

    def setUp(self) -> None:
        self.prefix = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="installed-")))
        install = ["cmake", "--install", pathlib.Path(lab.TERRACE).parent, "--prefix", self.prefix]
        subprocess.run(install, stdout=subprocess.DEVNULL, check=True)
        commit = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=world.ROOT, text=True).strip()
        version = json.loads(subprocess.check_output([self.prefix / "bin/terrace", "version", "-json"]))
        self.assertEqual(version["terrace_commit"].removesuffix("-dirty"), commit)

    def test_the_life_of_the_first_cluster(self) -> None:
        self.enterContext(unittest.mock.patch.object(lab, "TERRACE", os.fspath(self.prefix / "bin/terrace")))
        self.enterContext(unittest.mock.patch.dict(os.environ, PATH=f"{self.prefix}/bin:{os.environ['PATH']}"))
        self.follow_the_steps()


def is_elf(path: pathlib.Path) -> bool:
    with open(path, "rb") as file:
        return file.read(4) == b"\x7fELF"


if __name__ == "__main__":
    lab.main()
