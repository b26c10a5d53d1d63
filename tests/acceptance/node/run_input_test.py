"""`terrace apps run` passes its input on whole, or runs nothing. `apps logs` takes the flags of Compose and grep. The
node has a real agent and a mock Docker Engine. tests/lab/input_labs.py has the real one."""

import datetime
import json
import os
import pathlib
import random
import signal
import subprocess
import tempfile
import unittest
from typing import IO, Any
from unittest import mock

import apps_engine
import apps_test
from input_engine import InputEngine
from polling import until

PAGE = 8 << 20
Command = subprocess.Popen[bytes]


class Input(apps_test.AppsCase):
    @classmethod
    def setUpClass(cls) -> None:
        with mock.patch.object(apps_engine, "Engine", InputEngine):
            super().setUpClass()

    def setUp(self) -> None:
        self.until_published()
        if not self.engine.stacks:
            self.apps("deploy", self.app("shop", "services: {web: {image: web}}"))

    def start(self, *words: str, stdin: IO[bytes] | int = subprocess.PIPE) -> Command:
        terrace = self.cluster.terrace
        command = subprocess.Popen(
            [terrace.program, "apps", *words],
            cwd=terrace.directory,
            env=terrace.environment,
            stdin=stdin,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )
        self.enterContext(command)
        self.addCleanup(command.kill)
        return command

    def finish(self, command: Command, rest: bytes | None = None) -> tuple[int, bytes, str]:
        output, errors = command.communicate(rest, timeout=240)
        return command.returncode, output, " ".join(errors.decode().replace("│", "").split())

    def assert_fails(self, command: Command, *words: str) -> None:
        code, output, errors = self.finish(command)
        self.assertEqual((code, output), (1, b""), errors)
        for each in words:
            self.assertIn(each, errors)

    def file(self, content: bytes) -> IO[bytes]:
        file = self.enterContext(tempfile.TemporaryFile(buffering=0))
        file.write(content)
        file.seek(0)
        return file

    def pipe(self) -> tuple[IO[bytes], IO[bytes]]:
        reader, writer = os.pipe()
        return self.enterContext(open(reader, "rb")), self.enterContext(open(writer, "wb", buffering=0))

    def send_a_page(self) -> tuple[Command, pathlib.Path, bytes]:
        """Returns a command that waits for more input, its file on the node, and the input so far."""
        known, page = set(self.engine.waiting), random.Random(1).randbytes(PAGE)
        command = self.start("run", "-stdin", "shop", "web")
        assert command.stdin
        command.stdin.write(page)
        command.stdin.flush()
        file = until("it waits", lambda: set(self.engine.waiting) - known, 60).pop() / "input"
        until("the page arrives", lambda: file.exists() and file.stat().st_size == PAGE, 60)
        return command, file, page

    def test_input_without_the_flag_is_refused(self) -> None:
        reader, writer = self.pipe()
        writer.write(b"SELECT 1;")
        huge = self.file(b"")
        huge.truncate(10**9 + 1)
        services = len(self.engine.services)
        for source in self.file(b"SELECT 1;"), reader:
            self.assert_fails(self.start("run", "shop", "web", stdin=source), "-stdin", "</dev/null")
        self.assert_fails(self.start("run", "-stdin", "shop", "web", stdin=huge), "1 GB")
        self.assert_fails(self.start("run", "-stdin", "-detach", "shop", "web"), "Omit -detach")
        self.assert_fails(self.start("run", "-stdin", "shop", "web", stdin=writer), "It is closed")
        requests = [key for key in self.account.keys("etcd/apps/runs/shop/") if key.count("/") == 4]
        self.assertEqual((len(self.engine.services), requests), (services, []))

    def test_a_terminal_a_silent_pipe_and_a_loop_need_no_flag(self) -> None:
        screen, device = os.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, device)
        os.write(screen, b"typed ahead\n")
        loop = self.file(b"one\ntwo\n")
        loop.read(4)
        sources: list[IO[bytes] | int] = [device, self.pipe()[0], loop, self.file(b"")]
        for command in [self.start("run", "shop", "web", stdin=each) for each in sources]:
            code, _, errors = self.finish(command)
            self.assertEqual((code, "-stdin" in errors), (0, False), errors)
        self.assertEqual(loop.read(), b"two\n")

    def test_later_data_gets_a_warning(self) -> None:
        reader, writer = self.pipe()
        start_run = self.engine.start_run

        def write_and_start(spec: dict[str, Any]) -> Any:
            writer.write(b"late")
            return start_run(spec)

        with mock.patch.object(self.engine, "start_run", write_and_start):
            code, _, errors = self.finish(self.start("run", "shop", "web", stdin=reader))
        self.assertEqual(code, 0, errors)
        self.assertRegex(errors, "Warning: .* -stdin")

    def test_each_byte_outlasts_a_restart_of_the_agent_and_is_then_deleted(self) -> None:
        command, file, page = self.send_a_page()
        self.node.end()
        report = json.loads(self.account.object("etcd/apps/status.json"))
        report["features"].remove("run_input")
        self.account.s3.put_object(Bucket=self.account.bucket, Key="etcd/apps/status.json", Body=json.dumps(report))
        try:
            self.assert_fails(self.start("run", "-stdin", "shop", "web"), "too old for -stdin")
        finally:
            self.node.start(path=f"{self.engine.path}:{os.environ['PATH']}")
        code, output, errors = self.finish(command, b"\0\r\n\xff")
        self.assertEqual(code, 0, errors)
        self.assertTrue(output == page + b"\0\r\n\xff")
        self.assertEqual(file.stat().st_size, 0)
        until("the bucket has no input", lambda: not self.account.keys("etcd/apps/runs/shop/input/"), 30)

    def test_ctrl_c_does_not_pass_for_the_end_of_the_input(self) -> None:
        command, file, _ = self.send_a_page()
        command.send_signal(signal.SIGINT)
        self.assert_fails(command, "The command has not run.")  # that closes the pipe
        until("it is cancelled", lambda: "cancelled" in self.apps("status", "shop"), 60)
        self.assertFalse(file.with_name("command").exists())

    def test_input_that_is_not_read_is_an_error(self) -> None:
        words = "run", "-stdin", "shop", "web", "ignore"
        unread, empty = (self.start(*words, stdin=self.file(each)) for each in (b"SELECT 1;", b""))
        self.assert_fails(unread, "has not read its input")
        self.assertEqual(self.finish(empty)[0], 0)

    def test_a_worker_of_the_last_release_refuses(self) -> None:
        error = 'invalid mount config for type "bind": bind source path does not exist: /var/lib/terrace/probe'
        with mock.patch.object(self.engine, "rejects", error):
            command = self.start("run", "-stdin", "shop", "web", stdin=self.file(b"a"))
            self.assert_fails(command, "too old for -stdin", "terrace roll", "The command has not run.")

    def serve_logs(self, texts: list[str]) -> None:
        """The service web has these lines, also those that are added later. They are a microsecond apart."""
        began, answer = datetime.datetime.now(datetime.UTC), self.engine.answer

        def with_logs(method: str, path: str, query: dict[str, str], body: Any) -> Any:
            if not path.endswith("/logs"):
                return answer(method, path, query, body)
            times = (began + datetime.timedelta(microseconds=number) for number in range(len(texts)))
            lines = [
                f"{at:%Y-%m-%dT%H:%M:%S.%f}000Z a=b {text}\n".encode() for at, text in zip(times, texts, strict=False)
            ]
            frames = (b"\1\0\0\0" + len(each).to_bytes(4, "big") + each for each in lines[-int(query["tail"]) :])
            return 200, b"".join(frames)

        self.enterContext(mock.patch.object(self.engine, "answer", with_logs))

    def logs(self, *flags: str) -> str:
        code, output, errors = self.finish(self.start("logs", *flags, "shop", "web"))
        self.assertEqual(code, 0, errors)
        return " ".join(each.removeprefix("web | ") for each in output.decode().splitlines())

    def test_logs_show_the_lines_around_a_match(self) -> None:
        self.serve_logs("a b E1 c d e f E2 g E3 h i".split())
        for flags, shown in (
            ("-n 2", "h i"),
            ("-n 0", ""),
            ("-n all -grep E", "E1 E2 E3"),
            ("-grep E -A 1", "E1 c -- E2 g E3 h"),
            ("-grep E -before-context=1", "b E1 -- f E2 g E3"),
            ("-grep E -C 2", "a b E1 c d e f E2 g E3 h i"),
            ("-grep E -A 0 -C 1 -n 1", "g E3"),
        ):
            self.assertEqual(self.logs(*flags.split()), shown, flags)
        lines = map(json.loads, self.apps("logs", "-json", "-grep=E[12]", "-B=1", "shop", "web").splitlines())
        matches = [(each["text"], each["match"]) for each in lines]
        self.assertEqual(matches, [("b", False), ("E1", True), ("f", False), ("E2", True)])
        for flags, word in ("-C 1", "need -grep"), ("-grep E -A -1", "0 to 10000"), ("-n some", "0 to 10000"):
            self.assert_fails(self.start("logs", *flags.split(), "shop"), word)

    def test_a_context_reaches_as_far_back_as_a_search(self) -> None:
        self.serve_logs(["a", "b", "E", "c", *["x" * 10000] * 250])
        self.assertEqual(self.logs("-grep=E", "-C=1"), "b E c")

    def test_following_goes_on_with_the_context(self) -> None:
        texts = ["a", "E1"]
        self.serve_logs(texts)
        around = self.start("logs", "-f", "-grep=E", "-C=1", "shop", "web")
        plain = self.start("logs", "-f", "-n", "1", "shop", "web")

        def read(command: Command, count: int) -> str:
            assert command.stdout
            return " ".join(command.stdout.readline().decode().split()[-1] for _ in range(count))

        self.assertEqual((read(around, 2), read(plain, 1)), ("a E1", "E1"))
        texts += ["b", "c", "d"]
        self.assertEqual((read(around, 1), read(plain, 3)), ("b", "b c d"))
        texts += ["E2"]
        self.assertEqual(read(around, 3), "-- d E2")


if __name__ == "__main__":
    unittest.main()
