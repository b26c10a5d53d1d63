"""An object whose response was lost is neither created twice nor forgotten.

A cluster goes up and down while requests fail on their first attempt, in three ways: AWS executes them and returns
a 500, it returns a 503 and does nothing, or it executes them and the connection closes. After at most one more
`up`, the same objects exist as without faults, and a plan is empty. After at most one more `down`, none is left.

A seeded selection of the requests of some stacks fails. `./terrace-dev fuzz` sets another seed in
TERRACE_FUZZ_SEED. With --whole, every request of all stacks fails.

usage: lost_answers_test.py [--whole] [--seed N]"""

import argparse
import collections
import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import random
import sys
import tempfile
import time
import unittest
import urllib.parse

import cluster
import world


def failure(request, code, status):
    """Returns an error response in the format of the request's service."""
    if request.body.startswith(b"{"):
        return status, json.dumps({"__type": code, "message": "Try again."}).encode()
    error = f"<Error><Type>Receiver</Type><Code>{code}</Code><Message>Try again.</Message></Error>"
    if request.service == "ec2":
        return status, f"<Response><Errors>{error}</Errors><RequestID>from-the-proxy</RequestID></Response>".encode()
    if request.service == "s3":
        return status, error.encode()
    return status, f"<ErrorResponse>{error}<RequestId>from-the-proxy</RequestId></ErrorResponse>".encode()


class Lost(Exception):
    """Ends the proxy's handler of a request, and with it the connection."""


WAYS = ("500 after the work", "503 before it", "connection closed")


class Faults:
    """Makes a share of the requests fail in one way, each on its first attempt."""

    def __init__(self, moto, fault, share, seed):
        self.target = urllib.parse.urlsplit(moto.endpoint)
        self.fault, self.share, self.seed = fault, share, seed
        self.seen, self.done, self.failed, self.count = set(), set(), [], collections.Counter()

    def __call__(self, _, request):
        key = (request.method, request.path, request.headers.get("X-Amz-Target"), request.body)
        # moto would make a second group of that name.
        # https://docs.aws.amazon.com/autoscaling/ec2/APIReference/API_CreateAutoScalingGroup.html
        if key in self.done and request.operation == "CreateAutoScalingGroup":
            return failure(request, "AlreadyExists", 400)
        if key in self.seen:
            return None
        self.seen.add(key)
        self.count[repr(request)] += 1
        if random.Random(f"{self.seed} {request} {self.count[repr(request)]}").random() >= self.share:
            return None
        self.failed.append(request)
        if self.fault == "503 before it":
            return failure(request, "ServiceUnavailable", 503)
        self.execute(request)
        self.done.add(key)
        if self.fault == "connection closed":
            raise Lost
        return failure(request, "InternalError", 500)

    def execute(self, request):
        with contextlib.closing(
            http.client.HTTPConnection(self.target.hostname, self.target.port, timeout=60)
        ) as connection:
            headers = {
                name: value
                for name, value in request.headers.items()
                if name.lower() not in ("connection", "content-length")
            }
            connection.request(request.method, request.path, request.body, headers)
            connection.getresponse().read()


class LostAnswersTest(unittest.TestCase):
    maxDiff = None
    stacks, share = ("vpc", "s3", "iam", "route53"), 0.3
    seed = int(os.environ.get("TERRACE_FUZZ_SEED", 1))

    @classmethod
    def setUpClass(cls):
        """Records the objects that a run without faults creates and leaves."""
        cls.moto = world.Moto()
        cls.addClassCleanup(cls.moto.close)
        whole = cls.make(cls.moto.endpoint)
        cls.addClassCleanup(whole.close)
        whole.terrace("up", "-auto-approve", "all")
        cls.up = cls.moto.objects()
        cls.kinds = {kind: len(found) for kind, found in whole.states().items()}
        whole.terrace("down", "-auto-approve", "all")
        cls.down = cls.moto.objects()

    @classmethod
    def make(cls, endpoint):
        return cluster.Cluster(endpoint, cluster.EVERYTHING, cls.stacks)

    def run_with_faults(self, terrace, proxy, faults, command):
        """Runs `command` with faults. If it fails, runs it once more without them."""
        proxy.before = faults
        before, started = len(faults.failed), time.monotonic()
        process = terrace.start(command, "-auto-approve", "all")
        output, _ = process.communicate(timeout=1500)
        print(
            f"{command}, {faults.fault}: {len(faults.failed) - before} requests failed, "
            f"exit code {process.returncode}, {time.monotonic() - started:.0f} s",
            flush=True,
        )
        proxy.before = None
        if process.returncode != 0:
            print(output[-3000:], flush=True)
            terrace(command, "-auto-approve", "all")

    def disturb(self, fault):
        moto = world.Moto()
        self.addCleanup(moto.close)
        proxy = world.Proxy(moto.endpoint)
        self.addCleanup(proxy.close)
        disturbed = self.make(proxy.endpoint)
        self.addCleanup(disturbed.close)
        faults = Faults(moto, fault, self.share, self.seed)
        for command, whole in (("up", self.up), ("down", self.down)):
            self.run_with_faults(disturbed.terrace, proxy, faults, command)
            self.assertEqual(self.different(moto.objects(), whole), {})
            if command == "up":
                self.assertEqual({kind: len(found) for kind, found in disturbed.states().items()}, self.kinds)
                disturbed.terrace("plan", "-detailed-exitcode", "all")
        self.assertGreater(len(faults.failed), 0)

    def test_every_way(self):
        """The three run at the same time, because they mostly wait before retries."""
        with concurrent.futures.ThreadPoolExecutor(len(WAYS)) as pool:
            runs = {fault: pool.submit(self.disturb, fault) for fault in WAYS}
        for fault, run in runs.items():
            with self.subTest(fault=fault, seed=self.seed):
                run.result()

    def test_a_response_that_is_lost_during_the_recovery_from_another(self):
        """A security group that is recovered after a lost response still gets its default rule removed."""
        with (
            contextlib.closing(world.Moto()) as moto,
            contextlib.closing(world.Proxy(moto.endpoint)) as proxy,
            tempfile.TemporaryDirectory(prefix="terrace-") as folder,
        ):
            pathlib.Path(folder, "main.tf").write_text(
                'resource "aws_vpc" "it" { cidr_block = "10.0.0.0/16" }\n'
                'resource "aws_security_group" "it" { vpc_id = aws_vpc.it.id }'
            )
            proxy.before = Faults(moto, WAYS[0], 1.0, 0)
            terrace = world.Terrace(folder, world.environment(proxy.endpoint))
            self.assertNotIn("Warning", terrace("apply", "-auto-approve"))
            terrace("plan", "-detailed-exitcode")

    @staticmethod
    def different(found, whole):
        """Returns the counts that differ.

        Ignores tags and list positions, which moto keeps for rejected and deleted objects. The next plan compares the
        tags of existing objects."""
        names = {
            name
            for name in whole.keys() | found.keys()
            if not name.endswith(("EC2Backend.tags", "TaggingService.tags", "_insert_order"))
        }
        return {name: (whole.get(name), found.get(name)) for name in names if whole.get(name) != found.get(name)}


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--whole", action="store_true")
    parser.add_argument("--seed", type=int, default=LostAnswersTest.seed)
    options, rest = parser.parse_known_args()
    LostAnswersTest.seed = options.seed
    if options.whole:
        LostAnswersTest.stacks, LostAnswersTest.share = cluster.ALL, 1.0
    unittest.main(argv=sys.argv[:1] + rest, verbosity=2)
