"""The output of `terrace apps run`, on real Docker Engines. ./terrace-dev lab-test runs these cases."""

import gzip
import hashlib
import os
import pathlib
import shutil
import subprocess
import tempfile
import time

import lab
import releases
import swarm
from data_labs import PLAIN
from polling import until
from progress import without_progress
from swarm_apps import AppsCase

BOX = PLAIN | {"image": "box:1", "command": ["sleep", "9999"]}
LINE = b"0123456789" * 4 + b"\n"


def numbers(last: int) -> bytes:
    return b"".join(b"%d\n" % each for each in range(1, last + 1))


class RunOutput(AppsCase):
    def begin_shop(self, *options: str) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        image = swarm.save_image(self.folder / "box.tar", "box:1", ["sh", "sleep", "echo"], {})
        self.begin("-workers=1", f"-preload={image}", *options)
        services = {"web": BOX, "odd": BOX | {"tty": True, "logging": {"driver": "none"}}}
        self.terrace("apps", "deploy", self.write_app("shop", {"services": services}))

    def start(self, script: str, service: str = "web") -> subprocess.Popen[bytes]:
        words = ["lab", "exec", f"-dir={self.swarm.directory}", "terrace", "apps", "run", "shop", service]
        command = subprocess.Popen(
            [lab.TERRACE, *words, "--", "sh", "-c", script],
            env=lab.environment(),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            bufsize=0,
        )
        self.enterContext(command)
        self.addCleanup(command.kill)
        return command

    def assert_delivers(self, script: str, output: bytes, errors: bytes = b"", service: str = "web") -> None:
        began = time.monotonic()
        command = self.start(script, service)
        got, said = command.communicate(timeout=600)
        said = without_progress(said)
        self.assertEqual((command.returncode, said, len(got)), (0, errors, len(output)), script)
        self.assertTrue(got == output, script)
        lab.note(f"{len(output)} bytes of {script[:20]}", None, time.monotonic() - began)

    def fill_pages(self) -> None:
        """A page has only what the task has written so far. So this reader lets the task end first."""
        command = self.start(f"yes {LINE.decode().strip()} | head -n 750000")
        first = command.stdout.read(1)
        until("the task has ended", lambda: not self.swarm.docker("worker-1", "ps", "-qf", "name=shop_run"), 300)
        self.assertTrue(first + command.communicate(timeout=600)[0] == LINE * 750000)

    def test_each_byte_arrives(self) -> None:
        self.begin_shop("-size=1")
        self.assert_delivers("true", b"")
        odd = r"printf 'a\r\n\n\0\377'; echo note >&2; head -c 16384 /dev/zero; echo; printf end"
        self.assert_delivers(odd, b"a\r\n\n\0\xff" + bytes(16384) + b"\nend", b"note\n", "odd")
        self.assert_delivers(
            "head -c 16384 /dev/zero; echo; yes € | head -n 20000 | tr -d '\\n'",
            bytes(16384) + b"\n" + "€".encode() * 20000,
        )
        command = self.start("seq 300000 | gzip >/out; sha256sum </out >&2; cat /out")
        packed, said = command.communicate(timeout=300)
        digest = without_progress(said)
        self.assertEqual((command.returncode, digest.split()[0].decode()), (0, hashlib.sha256(packed).hexdigest()))
        self.assertTrue(gzip.decompress(packed) == numbers(300000))
        self.assertNotIn("incomplete", self.terrace("apps", "run", "shop", "web", "none", expect=127))

        old = str(releases.terrace(releases.LAST) / "terrace")
        self.assertEqual(self.swarm.run("exec", old, "apps", "run", "-cluster=lab", "shop", "web", "echo", "a"), "a\n")

        idle = self.swarm.peak_memory()
        self.assert_delivers("seq 3000000", numbers(3000000))
        self.fill_pages()
        before = self.swarm.peak_memory()
        self.assert_delivers(f"yes {LINE.decode().strip()} | head -n 2500000", LINE * 2500000)
        after = self.swarm.peak_memory()
        print(f"The agents' peak memory in KiB: {idle}, after full pages {before}, after 100 MB {after}", flush=True)
        self.assertLess(max(after[node] - before[node] for node in after), 20 << 10)
        self.assertLess(max(after[node] - idle[node] for node in after), 64 << 10)

        command = self.start("head -c 1100000000 /dev/zero")
        with open(os.devnull, "wb") as nowhere:
            shutil.copyfileobj(command.stdout, nowhere)
        self.assertEqual(command.wait(timeout=300), 1)
        self.assertIn(b"limit", command.stderr.read())

    def test_a_new_leader_goes_on_and_a_lost_node_is_an_error(self) -> None:
        self.begin_shop("-size=3")
        command = self.start("seq 2000000")
        first = command.stdout.read(1)  # the command waits with the rest of its page
        self.swarm.run("kill", "-stay", self.swarm.leader())
        rest, _ = command.communicate(timeout=600)
        self.assertEqual(command.returncode, 0)
        self.assertTrue(first + rest == numbers(2000000))

        command = self.start("echo one; sleep 999")
        self.assertEqual(command.stdout.readline(), b"one\n")
        self.swarm.run("kill", "-stay", "worker-1")
        rest, said = command.communicate(timeout=600)
        self.assertEqual((command.returncode, rest), (1, b""))
        self.assertIn(b"4 bytes", said)


if __name__ == "__main__":
    lab.main()
