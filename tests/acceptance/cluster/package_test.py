"""The .deb and the archive do their main job with only their dependencies, for a user who did not install them."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

import missing
import packages
import world

USER = "1000"
HOME = "/home/other"
UPDATED_BY_THE_SYSTEM = {"libarchive13", "libcurl4", "libssl3", "zlib1g"}
# Debian 13 and Ubuntu 24.04 have packages of these names, or packages that provide them.
STABLE_NAMES = UPDATED_BY_THE_SYSTEM | set(
    "ca-certificates libc6 libcrypt1 libgcc-s1 libgmp10 libmpfr6 libncursesw6 libnghttp2-14 libpugixml1v5 libstdc++6 "
    "libtinfo6".split()
)


def with_dependencies(names):
    """The packages and all that they depend on, as far as it is installed here."""
    query = [
        "dpkg-query",
        "--show",
        "--showformat",
        "${db:Status-Abbrev}\t${Package}\t${Provides}\t${Pre-Depends}, ${Depends}\n",
    ]
    needs, provider = {}, {}
    for line in subprocess.run(query, capture_output=True, text=True, check=True).stdout.splitlines():
        status, name, provides, depends = line.split("\t")
        if status.startswith("ii"):
            needs[name] = [re.findall(r"(?:^|\|)\s*([a-z0-9][a-z0-9.+-]+)", each) for each in depends.split(",")]
            provider |= {virtual: name for virtual in re.findall(r"(?:^|,)\s*([a-z0-9][a-z0-9.+-]+)", provides)}
    found, waiting = set(), list(names)
    while waiting:
        name = waiting.pop()
        name = name if name in needs else provider.get(name)
        if name and name not in found:
            found.add(name)
            waiting += [one for alternatives in needs[name] for one in alternatives]
    return sorted(found)


def make_root(root, wanted):
    """A file system with these packages, their dependencies and a user, and dpkg's record of them."""
    for name in ("bin", "lib", "lib64", "sbin"):
        (root / "usr" / name).mkdir(parents=True)
        (root / name).symlink_to(f"usr/{name}")
    names = with_dependencies(wanted)
    files = subprocess.run(["dpkg", "-L", *names], capture_output=True, text=True, check=True).stdout
    files = "\n".join(
        line[1:]
        for line in files.splitlines()
        if line.startswith("/") and os.path.lexists(line) and not line.startswith("/usr/share/")
    )
    packed = subprocess.run(
        ["tar", "-C", "/", "-c", "--no-recursion", "-T", "-"], input=files.encode(), capture_output=True, check=True
    ).stdout
    subprocess.run(["tar", "-x", "--keep-directory-symlink", "-C", root], input=packed, check=True)
    for folder in ("info", "updates", "triggers"):
        (root / "var/lib/dpkg" / folder).mkdir(parents=True)
    status = subprocess.run(["dpkg", "--status", *names], capture_output=True, text=True, check=True).stdout
    (root / "var/lib/dpkg/status").write_text(status)
    (root / "etc").mkdir(exist_ok=True)
    (root / "etc/passwd").write_text(f"other:x:{USER}:{USER}::{HOME}:/bin/sh\n")
    for folder in ("proc", "tmp"):
        (root / folder).mkdir(exist_ok=True)
    (root / "tmp").chmod(0o1777)
    home = root / HOME[1:]
    home.mkdir(parents=True)
    os.chown(home, int(USER), int(USER))


class PackageTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(prefix="terrace-")
        cls.addClassCleanup(folder.cleanup)
        cls.folder = pathlib.Path(folder.name)
        packages.put_into(cls.folder, with_image=False)

    def makes_a_network(self, root, program):
        moto = world.Moto()
        self.addCleanup(moto.close)
        environment = dict(world.environment(moto.endpoint), HOME=HOME, PATH="/usr/sbin:/usr/bin")
        inside = [
            "unshare",
            "--mount",
            "--pid",
            "--fork",
            f"--mount-proc={root}/proc",
            "chroot",
            f"--userspec={USER}:{USER}",
            root,
            program,
        ]

        def terrace(*arguments):
            done = subprocess.run([*inside, *arguments], env=environment, capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            return done.stdout

        terrace(f"-chdir={HOME}", "new", "harbor", "-region", world.REGION, "-allow-ssh-cidr", "198.51.100.7/32")
        self.assertTrue((root / HOME[1:] / "harbor/nodes/terraced.tar.gz").exists())
        self.assertIn("Apply complete!", terrace(f"-chdir={HOME}/harbor", "up", "-auto-approve", "vpc"))
        self.assertIn("vpc-", terrace(f"-chdir={HOME}/harbor", "vpc-id"))

    def test_the_deb_with_the_packages_that_it_names(self):
        [package] = self.folder.glob("*.deb")
        depends = subprocess.run(
            ["dpkg-deb", "-f", package, "Depends"], capture_output=True, text=True, check=True
        ).stdout
        names = set(re.findall(r"(?:^|, )([a-z0-9.+-]+)", depends))
        self.assertLessEqual(UPDATED_BY_THE_SYSTEM, names)
        sanitizers = {"libasan8", "libubsan1"} if missing.SANITIZERS else set()
        self.assertLessEqual(names - sanitizers, STABLE_NAMES)
        root = self.folder / "debian"
        make_root(root, names)
        subprocess.run(["dpkg", f"--root={root}", "--install", package], check=True, capture_output=True)
        self.makes_a_network(root, "/usr/bin/terrace")
        for file in (
            "man/man1/terrace-plan.1.gz",
            "bash-completion/completions/terrace",
            "zsh/vendor-completions/_terrace",
            "fish/vendor_completions.d/terrace.fish",
            "doc/terrace/copyright",
            "doc/terrace/licences/libre2-9",
        ):
            self.assertTrue((root / "usr/share" / file).exists(), file)

    def test_the_checksums_cover_both(self):
        checked = subprocess.check_output(["sha256sum", "--check", "SHA256SUMS"], cwd=self.folder, text=True)
        self.assertCountEqual(checked.splitlines(), [f"{path.name}: OK" for path in self.folder.glob("terrace*")])

    def test_the_deb_has_only_the_address_that_the_program_names(self):
        [package] = self.folder.glob("*.deb")
        control = subprocess.check_output(["dpkg-deb", "--field", package], text=True)
        version = subprocess.check_output([os.environ["TERRACE"], "version"], text=True)
        address = r"https?://\S+|[^\s<]+@[^\s>]+"
        self.assertEqual(re.findall(address, control), re.findall(address, version))

    def test_the_archive_with_the_c_library_alone(self):
        [archive] = self.folder.glob("terrace-[0-9]*.tar.gz")
        root = self.folder / "other"
        make_root(root, ["libc6"])
        (root / "opt").mkdir()
        subprocess.run(["tar", "-xzf", archive, "-C", root / "opt"], check=True)
        [program] = (root / "opt").glob("*/bin/terrace")
        self.makes_a_network(root, f"/{program.relative_to(root)}")


if __name__ == "__main__":
    missing.require_root()
    unittest.main()
