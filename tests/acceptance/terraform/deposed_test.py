"""After an interrupted replacement, the next refresh finds that the deposed objects, the current one or all are
gone."""

import copy
import itertools
import json
import pathlib
import tempfile
import unittest

import world

FILE = (
    'resource "local_file" "it" {\n filename = "new"\n content = "x"\n lifecycle { create_before_destroy = true }\n}\n'
)
RUNS = (
    [("apply", "-auto-approve")],
    [("apply", "-auto-approve", "-refresh-only")],
    [("apply", "-auto-approve", "-target=local_file.it")],
    [("refresh",)],
    [("destroy", "-auto-approve")],
    [("plan", "-out=tfplan"), ("show", "-json", "tfplan"), ("apply", "tfplan")],
    [("plan", "-refresh-only", "-out=tfplan"), ("show", "tfplan"), ("apply", "tfplan")],
)


class Deposed(unittest.TestCase):
    def test_what_is_gone_leaves_the_state(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        terrace = world.Terrace(folder, world.environment(""))
        (folder / "main.tf").write_text(FILE)
        terrace("apply", "-auto-approve")
        path = folder / "terraform.tfstate"
        state = json.loads(path.read_text())
        instances = state["resources"][0]["instances"]
        for name in "0000000a", "0000000b":
            instances.append({**copy.deepcopy(instances[0]), "deposed": name})
            instances[-1]["attributes"]["filename"] = name
        for commands, left, text in itertools.product(RUNS, (["new"], ["0000000b"], []), (FILE, "locals {}\n")):
            with self.subTest(commands=commands, left=left, configured=text == FILE):
                (folder / "main.tf").write_text(text)
                path.write_text(json.dumps(state))
                for name in "new", "0000000a", "0000000b":
                    (folder / name).unlink(missing_ok=True)
                for name in left:
                    (folder / name).write_text("x")
                for command in commands:
                    terrace(*command)
                stored = {
                    one["attributes"]["filename"]
                    for resource in json.loads(path.read_text())["resources"]
                    for one in resource["instances"]
                }
                self.assertEqual(stored, {file.name for file in folder.iterdir()} & {"new", "0000000a", "0000000b"})


if __name__ == "__main__":
    unittest.main()
