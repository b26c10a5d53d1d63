"""The input of `terrace apps run`, on real Docker Engines. ./terrace-dev lab-test runs this case."""

import hashlib
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import tempfile
import time
from typing import IO

import lab
import swarm
import writers_app
from data_labs import PLAIN
from polling import until
from swarm_apps import AppsCase

PSQL = f"{writers_app.POSTGRES}/bin/psql -qAt -v ON_ERROR_STOP=1 -h db -U postgres".split()
ROWS = 200_000  # of 1,000 bytes
PAGE = 8 << 20
Command = subprocess.Popen[bytes]


class RunInput(AppsCase):
    def start(self, *words: str, stdin: IO[bytes] | int = subprocess.PIPE) -> Command:
        command = subprocess.Popen(
            [lab.TERRACE, "lab", "exec", f"-dir={self.swarm.directory}", "terrace", "apps", "run", "-stdin", *words],
            env=lab.environment(),
            stdin=stdin,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            start_new_session=True,
        )
        self.enterContext(command)
        self.addCleanup(command.kill)
        return command

    def finish(self, command: Command, rest: bytes | None, expect: int = 0) -> tuple[bytes, str]:
        output, errors = command.communicate(rest, timeout=900)
        self.assertEqual(command.returncode, expect, errors.decode())
        return output, errors.decode()

    def stored_bytes(self) -> int:
        paths = self.swarm.run("exec", "-node=worker-1", "docker", "volume", "ls", "--format={{.Mountpoint}}").split()
        sizes = self.swarm.run("exec", "-node=worker-1", "-host", "find", *paths, "-name", "input", "-printf", "%s\n")
        return sum(map(int, sizes.split()))

    def send_a_page(self, *words: str) -> Command:
        command = self.start(*words)
        assert command.stdin
        command.stdin.write(bytes(PAGE))
        command.stdin.flush()
        until("the page arrives", lambda: self.stored_bytes() == PAGE, 120)
        return command

    def test_a_command_gets_all_input_or_does_not_run(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        program = swarm.tar_of({"sha256sum": pathlib.Path("/bin/busybox").read_bytes()})
        config: dict[str, object] = {"Entrypoint": ["/sha256sum"], "Cmd": ["-"], "User": "7"}
        bare = swarm.save_layers(folder / "bare.tar", "bare:1", [program], config)
        self.begin("-size=3", "-workers=1", f"-preload={writers_app.save_image(folder / 'writers.tar')}")
        self.swarm.docker("worker-1", "load", f"--input={bare}")
        services = {
            "db": PLAIN | {"image": "writers:1", "command": ["sh", "/postgres"], "volumes": ["data:/data"]},
            "client": PLAIN | {"image": "writers:1", "command": ["sleep", "9999"], "init": True},
            "bare": {"image": "bare:1", "read_only": True, "deploy": {"replicas": 0, "endpoint_mode": "dnsrr"}},
        }
        self.terrace("apps", "deploy", self.write_app("shop", {"services": services, "volumes": {"data": {}}}))

        data = random.Random(1).randbytes(PAGE + 7)
        output, _ = self.finish(self.start("shop", "bare"), data)
        self.assertEqual(output.split()[0].decode(), hashlib.sha256(data).hexdigest())
        self.assertIn("has not read its input", self.finish(self.start("shop", "client", "true"), b"a", 1)[1])
        self.assertIn("none can't be run", self.finish(self.start("shop", "client", "none"), b"a", 127)[1])
        self.assertNotIn("input", self.terrace("apps", "volumes"), "no roll may take it for data")
        self.load_a_dump(folder / "dump.sql")

        command = self.send_a_page("shop", "client", "--", *PSQL, "-c", "DROP TABLE rows")
        os.killpg(command.pid, signal.SIGINT)
        self.assertIn("The command has not run.", command.communicate(timeout=120)[1].decode())
        until("Docker deletes the input", lambda: self.stored_bytes() == 0, 120)
        self.assertEqual(self.count_rows(), f"{ROWS}|{ROWS * 999}")

        command = self.send_a_page("shop", "bare")
        self.swarm.run("kill", "-stay", self.swarm.leader())
        output, _ = self.finish(command, data)
        self.assertEqual(output.split()[0].decode(), hashlib.sha256(bytes(PAGE) + data).hexdigest())

        shutil.rmtree(self.swarm.folder_of("worker-1") / "disk/var/lib/terrace/probe")  # 0.4.0 has none
        self.assertIn("too old for -stdin", self.finish(self.start("shop", "bare"), b"a", 1)[1])

    def count_rows(self) -> str:
        command = self.start("shop", "client", "--", *PSQL)
        return self.finish(command, b"SELECT count(*), sum(length(line)) FROM rows")[0].decode().strip()

    def load_a_dump(self, dump: pathlib.Path) -> None:
        with dump.open("w") as file:
            file.write("CREATE UNLOGGED TABLE rows (line text);\nCOPY rows FROM stdin;\n")
            file.writelines(f"{number:0999}\n" for number in range(ROWS))
            file.write("\\.\n")
        before, began = self.swarm.peak_memory(), time.monotonic()
        with dump.open("rb") as file:
            _, said = self.finish(self.start("shop", "client", "--", *PSQL, stdin=file), None)
        lab.note("200 MB of SQL", None, time.monotonic() - began)
        after = self.swarm.peak_memory()
        print(re.findall("Sending the input.*", said), f"The agents' peak memory in KiB: {before}, {after}", flush=True)
        self.assertLess(max(after[node] - before[node] for node in after), 60 << 10)
        self.assertEqual(self.stored_bytes(), 0)
        self.assertEqual(self.count_rows(), f"{ROWS}|{ROWS * 999}")


if __name__ == "__main__":
    lab.main()
