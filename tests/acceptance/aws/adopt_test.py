"""An object that a killed run had just made is adopted by the next, whatever its type: for each resource type with a life
(tests/fixtures/types) the run is killed between each request that its creation sends and the answer; the next run must come to the
same AWS as one that nobody killed, and then want nothing.

usage: adopt_test.py [TYPE...]"""
import concurrent.futures
import json
import os
import pathlib
import sys
import tempfile
import unittest

import moments
import world

FIXTURES = world.ROOT / "tests" / "fixtures" / "types"

# What the emulated AWS gets wrong (tests/README.md), and what is therefore not compared.
UNCOMPARED = {"aws_s3_bucket_logging": ("s3 Fake", "utilities ")}  # each request writes an object, at once


def is_being_made(files, kind):
    """Whether the journal has the intent of KIND.it and not what came of it."""
    content = files.files.get("terraform.tfstate.journal", (b"", 0))[0]
    lines = [json.loads(line) for line in content.splitlines()]
    closed = {line.get("token") for line in lines}
    intents = [line["intent"] for line in lines if "intent" in line]
    return any((each["type"], each["name"]) == (kind, "it") and each["token"] not in closed for each in intents)


def adopt(kind):
    """What goes wrong with a type, and how often its creation was killed."""
    def again(moment, terrace):
        terrace.environment["AWS_ENDPOINT_URL"] = moment.moto.endpoint
        terrace("apply", "-auto-approve")
        found = moment.moto.objects()
        different = {name: (whole.get(name), found.get(name)) for name in whole.keys() | found.keys()
                     if whole.get(name) != found.get(name) and not name.startswith(UNCOMPARED.get(kind, "-"))}
        if different:
            raise AssertionError(f"it came to another AWS: (not killed, killed) {different}")
        terrace("plan", "-detailed-exitcode")

    moto = world.Moto()
    with tempfile.TemporaryDirectory(prefix="terrace-") as folder:
        pathlib.Path(folder, "main.tf").write_text(min((FIXTURES / kind).glob("*.tf")).read_text())
        recorder = moments.Recorder(moto, folder)
        found = recorder.run("apply", "-auto-approve")
        whole = moto.objects()
        moto.close()
        killed = [moment for moment in found if is_being_made(moment.files, kind)]
        for moment in set(found) - set(killed):
            moment.moto.close()
        return [f"{kind}: {wrong}" for wrong in moments.from_each(killed, again, at_once=1)], len(killed)


class AdoptTest(unittest.TestCase):
    maxDiff = None
    types = sorted(path.name for path in FIXTURES.iterdir() if path.is_dir())

    def test_every_type(self):
        with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
            results = dict(zip(self.types, pool.map(adopt, self.types)))
        print(f"{len(results)} types, killed {sum(killed for _, killed in results.values())} times while they were made")
        self.assertEqual([each for wrong, _ in results.values() for each in wrong], [])
        self.assertEqual([kind for kind, (_, killed) in results.items() if killed == 0], [])


if __name__ == "__main__":
    AdoptTest.types = sys.argv[1:] or AdoptTest.types
    unittest.main(argv=sys.argv[:1], verbosity=2)
