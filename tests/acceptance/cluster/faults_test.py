"""Faults that hit every stack, times the commands across stacks. The cause is printed once, the summary has no raw
error of AWS, and the last lines are true."""

import contextlib
import fcntl
import re
import resource
import shlex
import signal
import unittest
from collections.abc import Callable, Iterator
from typing import Any

import cluster

from emulator.request import Request

CHANGING = ("up -auto-approve all", "apply -auto-approve all", "down -auto-approve -force all")
COMMANDS = ("plan all", *CHANGING, "refresh all", "status")
Answer = tuple[int, bytes] | None


def refusal(request: Request, code: str) -> Answer:
    error = f"<Error><Code>{code}</Code><Message>{request.operation} was refused.</Message></Error>"
    if request.service == "s3":
        return 403, error.encode()
    return 403, f"<Response><Errors>{error}</Errors>{error}<RequestID>from-the-proxy</RequestID></Response>".encode()


def expired(request: Request) -> Answer:
    return refusal(request, "RequestExpired" if request.service == "ec2" else "ExpiredToken")


def denied(request: Request) -> Answer:
    if request.service in ("sts", "s3"):
        return None
    return refusal(request, "UnauthorizedOperation" if request.service == "ec2" else "AccessDenied")


def lost(_: Request) -> Answer:
    raise ConnectionResetError


# Each with what the output says about it.
AWS_FAULTS = {expired: "Expired", denied: "lack the permission", lost: "127.0.0.1"}


def is_change(request: Request) -> bool:
    return request.service != "s3" and not request.operation.startswith(("Describe", "Get", "List"))


class FaultsTest(cluster.AppliedCase):
    def setUp(self) -> None:
        super().setUp()
        self.terrace.environment["AWS_MAX_ATTEMPTS"] = "1"
        self.disk: int | None = None
        with open(self.cluster.directory / "cluster.tfvars", "a") as file:
            file.write('tags = { Team = "blue" }\n')  # a change in every stack

    def limit_files(self) -> None:
        if self.disk is not None:
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (self.disk, self.disk))

    def fails(self, command: str, cause: str) -> str:
        """Runs the command, checks what holds for every fault, and returns the output."""
        process = self.terrace.start(*command.split(), preexec_fn=self.limit_files)
        output: str = process.communicate(timeout=120)[0]
        self.assertEqual(process.returncode, 1, output)
        self.assertIn(cause, " ".join(output.split()))
        self.assertLessEqual(len(re.findall(r"(?m)^Error: ", output)), 1, output)
        self.assertLessEqual(output.count("operation error"), 1, output)
        self.assertNotIn('"lineage"', output)
        summary = re.split(r"did not complete:|could not be planned:", output)[1:]
        self.assertNotRegex("".join(summary), "RequestID|operation error")
        return output

    def every_command_fails(self, cause: str, commands: tuple[str, ...] = COMMANDS) -> None:
        before = self.moto.objects(), self.cluster.states()
        for command in commands:
            with self.subTest(command=command, cause=cause):
                output = self.fails(command, cause)
                self.assertLess(len(output[output.find("Error: ") :].splitlines()), 40, output)
                self.assertNotRegex(output.splitlines()[-1], "depends? on|are saved")
        self.assertEqual((self.moto.objects(), self.cluster.states()), before)

    @contextlib.contextmanager
    def from_first_change(self, fault: Callable[[Request], Answer]) -> Iterator[None]:
        """One change succeeds, and every request after it has the fault."""
        changes: list[Request] = []

        def before(_: int, request: Request) -> Answer:
            if changes:
                return fault(request)
            changes.extend([request] * is_change(request))
            return None

        self.proxy.before = before
        try:
            yield
        finally:
            self.proxy.before = None

    def follow(self, output: str, command: str) -> None:
        """Does what the last lines say."""
        for line in re.findall(r"(?m)^  terrace (.*state push.*)$", output):
            self.terrace(*shlex.split(line))
        self.terrace(*command.split())

    def test_no_credentials(self) -> None:
        del self.terrace.environment["AWS_ACCESS_KEY_ID"], self.terrace.environment["AWS_SECRET_ACCESS_KEY"]
        self.every_command_fails("No valid credential sources found")

    def test_aws_fails_from_the_start(self) -> None:
        for fault, cause in AWS_FAULTS.items():
            # Only the credentials' first check succeeds, so that each stack meets the fault.
            def before(_: int, request: Request, fault: Any = fault) -> Answer:
                return None if request.service == "sts" or "lock" in request.path else fault(request)

            self.proxy.before = before
            self.every_command_fails(cause)

    def test_locked_states(self) -> None:
        with contextlib.ExitStack() as files:
            paths = sorted(self.cluster.directory.glob("stacks/*/terraform.tfstate"))
            for path in paths:
                fcntl.lockf(files.enter_context(open(path, "r+")), fcntl.LOCK_EX)
            for command in COMMANDS[:-1]:  # status takes no locks
                with self.subTest(command=command):
                    output = self.fails(command, "Error acquiring the state lock")
                    self.assertRegex(output.splitlines()[-1], "worker +Error acquiring the state lock")

    def test_unreadable_states(self) -> None:
        for path in self.cluster.directory.glob("stacks/*/terraform.tfstate"):
            path.write_text("{")
        for command in COMMANDS:
            with self.subTest(command=command):
                self.fails(command, "terraform.tfstate")

    def test_a_full_disk(self) -> None:
        self.disk = 0
        self.every_command_fails("File too large", COMMANDS[:-1])  # status writes nothing
        for command in (CHANGING[0], CHANGING[2]):
            self.disk = 4000
            output = self.fails(command, "File too large")
            self.assertNotIn("are saved", output)
            self.assertIn("could not be saved", "".join(output.splitlines()[-6:]))
            self.follow(output, command)
        self.assertEqual(self.cluster.states(), {})

    def test_aws_fails_in_an_apply(self) -> None:
        for command in (CHANGING[0], CHANGING[2]):
            for fault, cause in AWS_FAULTS.items():
                with self.subTest(command=command, cause=cause), self.from_first_change(fault):
                    output = self.fails(command, cause)
                    self.assertIn("All changes made so far are saved", output.splitlines()[-1])
            self.terrace(*command.split())
        self.assertEqual(self.cluster.states(), {})

    def test_refresh_works_after_a_first_apply_failed(self) -> None:
        self.moto.reset()
        for path in self.cluster.directory.glob("stacks/*/terraform.tfstate*"):
            path.unlink()
        with self.from_first_change(expired):
            self.fails("up -auto-approve vpc", "Expired")
        self.terrace("refresh", "all")

    def test_the_bucket_of_the_states_fails_in_an_apply(self) -> None:
        self.terrace("backend", "s3", "-auto-approve")
        with self.from_first_change(expired):
            output = self.fails(CHANGING[0], "Expired")
        self.assertNotIn("are saved", output)
        self.assertIn("could not be unlocked", output)
        self.assertIn("state push errored.tfstate", output.splitlines()[-2])
        self.follow(output, CHANGING[0])
        self.terrace("plan", "-detailed-exitcode", "iam", "vpc")


if __name__ == "__main__":
    unittest.main()
