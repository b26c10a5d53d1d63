"""A test claims every command block of the manual's main pages, and the pages agree with each other."""

import os
import re
import subprocess
import tempfile
import unittest

import documents

README, GUIDE, INSTALL = "README.md", "docs/start/getting-started.md", "docs/start/install.md"
PAGES = (README, GUIDE, INSTALL, "docs/start/production.md", "docs/start/moving-in.md", "docs/guides/applications.md",
         "docs/operate/operations.md")
# These build, test or install terrace itself, so no test can run them. The class Installation checks their text.
# The README's first site is the guide's.
NOT_RUN = {(README, "Try it"), (README, "A first site"), (README, "Install"), (INSTALL, "On a Mac")}


def read(path: str) -> str:
    return (documents.ROOT / path).read_text()


def lines(script: str) -> list[str]:
    """Returns the commands without their comments."""
    return [command for line in script.splitlines() if (command := line.partition("#")[0].strip())]


def commands(page: str, *claims: documents.Claim) -> list[str]:
    return [line for claim in claims for block in documents.commands(page, claim) for line in lines(block.script)]


class Blocks(unittest.TestCase):
    def test_every_fence_has_a_language(self) -> None:
        self.assertEqual([str(block) for page in PAGES for block in documents.blocks(page) if not block.language], [])

    def test_every_command_block_is_claimed(self) -> None:
        blocks = {block for page in PAGES for block in documents.blocks(page) if block.is_command}
        exempt = {documents.commands(page, heading)[0] for page, heading in NOT_RUN}
        self.assertEqual(sorted(map(str, blocks - documents.claimed() - exempt)), [])

    def test_the_readmes_figures_are_in_the_sections_that_it_links_to(self) -> None:
        rows = re.findall(r"(?m)^\| \[.*\]\((\S+)#(\S+)\) \| (.*\d.*) \|$", read(README))
        self.assertEqual(len(rows), 4)
        for page, anchor, result in rows:
            (section,) = re.findall(rf"(?msi)^## {anchor.replace('-', ' ')}\n(.*?)(?=^## |\Z)", read(page))
            number = re.compile(r"\d+(?:\.\d+)?")
            self.assertLessEqual(set(number.findall(result)), set(number.findall(section)), page)


class FirstSteps(unittest.TestCase):
    def test_the_readme_has_the_guides_commands(self) -> None:
        (shown,) = documents.commands(README, "A first site")
        self.assertEqual([shown.text], [each.text for each in documents.commands(GUIDE, "4. The cluster and the site")])

    def test_the_demo_ends_with_them(self) -> None:
        printed = read("tools/demo").replace("{CLUSTER}", "harbor").replace("{REGION}", "us-west-2")
        for command in commands(GUIDE, "4. The cluster and the site"):
            self.assertIn(f'"{command}"', printed)

    def test_a_plain_new_prints_the_steps_of_the_clusters_readme(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="terrace-"))
        # Without the option, terrace would look up this machine's address on the internet.
        command = [os.environ["TERRACE"], "new", "harbor", "-allow-ssh-cidr=198.51.100.7/32"]
        output = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=True).stdout
        steps = commands("platform/cluster/README.md", "Create the cluster")
        self.assertEqual(lines(output.partition("Next:")[2]), ["cd harbor", *steps])


class Installation(unittest.TestCase):
    """The blocks name the commands and files of the scripts that package_test.py and container_image_test.py run."""

    def setUp(self) -> None:
        (self.version,) = re.findall(r"project\(terrace VERSION ([\d.]+)", read("CMakeLists.txt"))

    def file_name(self, script: str, pattern: str, architecture: str) -> str:
        name: str = re.findall(pattern, read(script))[0]
        return re.sub(r"\$\{?version\}?", self.version, re.sub(r"\$\{?architecture\}?", architecture, name))

    def test_try_it(self) -> None:
        demo, check = commands(README, "Try it")
        self.assertIn(f"\n  {demo} ", read("terrace-dev"))
        self.assertIn(f"exec {check} all\n", read(".ci/run"))

    def test_the_deb(self) -> None:
        (folder,) = re.findall(r"local folder=\$\{1:-(\S+)\} version", read("terrace-dev"))
        package = self.file_name("tools/package", r"terrace_\$\S+\.deb", "amd64")
        expected = ["./terrace-dev package", f"sudo apt install ./{folder}/{package}"]
        self.assertEqual(commands(README, "Install"), expected)

    def test_the_container_image(self) -> None:
        image = self.file_name("tools/package-image", r"terrace-image-\$\S+\.tar\.gz", "arm64")
        (script,) = re.findall(r"(?m)^script=.*/(\S+)$", read("tools/package-image"))
        expected = [f"docker load --input {image}", f"sudo install {script} /usr/local/bin/terrace"]
        self.assertEqual(commands(INSTALL, "On a Mac"), expected)


if __name__ == "__main__":
    unittest.main()
