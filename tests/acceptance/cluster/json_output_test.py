"""However a command with -json ends, its standard output has only JSON. The commands come from the reference page."""

import json
import re
import signal
import subprocess
import unittest

import cluster
import documents
import world

NOT_UTF8 = "caf\udce9"
ARGUMENTS = {
    "ROLE": "worker",
    "NAME": "example",
    "SERVICE": "web",
    "database|SERVICE:PORT": "database",
    "SERVICE=N...": "web=2",
    "[FOLDER]": "apps/example",
    "[STACK...|all]": "s3",
    "ADDRESS": "aws_vpc.this",
    "ID": "vpc-1",
}


def commands() -> dict[str, tuple[list[str], str]]:
    """Returns the arguments and the help of each command that has -json."""
    found = {}
    for name, text in documents.help_texts().items():
        if re.search(r"^  -json\s", text, re.M):
            usage = text.splitlines()[0].split()
            flags = [flag for flag in ("-timeout=1s", "-all") if re.search(rf"^  {flag.split('=')[0]}[= ]", text, re.M)]
            found[name] = [*flags, *(ARGUMENTS[word] for word in usage if word in ARGUMENTS)], text
    return found


class JsonOutput(cluster.AppliedCase):
    def check(self, name: str, *arguments: str, answer: bytes = b"", ends_by: signal.Signals | None = None) -> int:
        words = [self.terrace.program, *name.split(), "-json", *arguments]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "bufsize": 0}
        with subprocess.Popen(words, cwd=self.terrace.directory, env=self.terrace.environment, **pipes) as process:
            if ends_by:
                self.proxy.clear()
                self.proxy.before = lambda index, _: process.send_signal(ends_by) if index == 3 else None
            address = b""
            if name == "dashboard" and not ends_by:  # it serves until Ctrl-C
                address = process.stdout.readline()
                if address:
                    process.send_signal(signal.SIGINT)
            output, errors = process.communicate(answer, timeout=120)
            output = address + output
        with self.subTest(words=words[1:], errors=errors[-500:]):
            self.assertNotIn(b"bug in terrace", output + errors)
            self.assertIn(process.returncode, (0, 1, 2, -(ends_by or 0)))
            rest, decoder = output.decode().strip(), json.JSONDecoder()
            while rest:
                rest = rest[decoder.raw_decode(rest)[1] :].lstrip()
        return process.returncode

    def test_success_refusal_and_a_question(self) -> None:
        codes = {name: self.check(name, *arguments) for name, (arguments, _) in commands().items()}
        self.assertGreater(len(codes), 50)
        self.assertEqual([codes[name] for name in ("status", "roll", "apps remove")], [0, 1, 1])
        self.assertEqual(self.check("roll", "-all", "worker", answer=b"yes\n"), 0)

    def test_denied_requests(self) -> None:
        self.proxy.before = lambda _, request: None if request.operation == "GetCallerIdentity" else world.DENIED
        codes = {name: self.check(name, *arguments) for name, (arguments, _) in commands().items()}
        self.assertEqual(codes["nodes"], 1)

    def test_a_signal(self) -> None:
        for number, (name, (arguments, _)) in enumerate(commands().items()):
            self.check(name, *arguments, ends_by=(signal.SIGINT, signal.SIGTERM)[number % 2])

    def test_text_that_is_not_utf8(self) -> None:
        for name, (arguments, text) in commands().items():
            self.check(name, *arguments[:-1], NOT_UTF8)
            for option in re.findall(r"^  (-[\w-]+)=(?:TEXT|NAME)", text, re.M):
                self.check(name, f"{option}={NOT_UTF8}", *arguments)


if __name__ == "__main__":
    unittest.main()
