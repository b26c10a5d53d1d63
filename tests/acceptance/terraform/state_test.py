"""Manual changes of a state: moves that Terraform accepts or rejects, other providers, pushes and other files."""

import json
import pathlib
import tempfile
import unittest

import world

MAIN = """
resource "terraform_data" "one" {}
resource "terraform_data" "b" {
  count = 3
}
resource "terraform_data" "k" {
  count = 1
}
module "n" {
  source   = "./m"
  for_each = toset(["x", "y"])
}
module "s" {
  source = "./m"
}
"""
ADDRESSES = [
    "terraform_data.b[0]",
    "terraform_data.b[1]",
    "terraform_data.b[2]",
    "terraform_data.k[0]",
    "terraform_data.one",
    'module.n["x"].terraform_data.i',
    'module.n["y"].terraform_data.i',
    "module.s.terraform_data.i",
]


class StateTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="terrace-")
        self.addCleanup(folder.cleanup)
        self.directory = pathlib.Path(folder.name)
        self.terrace = world.Terrace(self.directory, world.environment("http://127.0.0.1:9"))
        (self.directory / "main.tf").write_text(MAIN)
        (self.directory / "m").mkdir()
        (self.directory / "m/main.tf").write_text('resource "terraform_data" "i" {}\n')
        self.terrace("apply", "-auto-approve")
        self.path = self.directory / "terraform.tfstate"
        self.made = self.path.read_text()

    def listed(self, *more):
        return self.terrace("state", "list", *more).splitlines()

    def ids(self, path=None):
        """Returns the ids of all objects."""
        state = json.loads((path or self.path).read_text())
        return {i["attributes"]["id"] for r in state["resources"] for i in r["instances"]}

    def test_moves_that_terraform_makes(self):
        ids = self.ids()
        for source, target, gone, new in (
            ("terraform_data.b", "terraform_data.bb", "terraform_data.b[2]", "terraform_data.bb[2]"),
            ("terraform_data.k", "terraform_data.kk", "terraform_data.k[0]", "terraform_data.kk[0]"),
            ("terraform_data.one", "terraform_data.two[0]", "terraform_data.one", "terraform_data.two[0]"),
            ("terraform_data.b[1]", 'terraform_data.bb["z"]', "terraform_data.b[1]", 'terraform_data.bb["z"]'),
            ("terraform_data.b[0]", "terraform_data.bb", "terraform_data.b[0]", "terraform_data.bb"),
            ('module.n["x"]', "module.q", 'module.n["x"].terraform_data.i', "module.q.terraform_data.i"),
            (
                "module.s",
                'module.q["a"].module.z',
                "module.s.terraform_data.i",
                'module.q["a"].module.z.terraform_data.i',
            ),
            ("module.s", "module.s.module.z", "module.s.terraform_data.i", "module.s.module.z.terraform_data.i"),
        ):
            with self.subTest(source=source, target=target):
                self.path.write_text(self.made)
                output = self.terrace("state", "mv", source, target)
                self.assertEqual(
                    output, f"Move {json.dumps(source)} to {json.dumps(target)}\nSuccessfully moved 1 object(s).\n"
                )
                self.assertIn(new, self.listed())
                self.assertNotIn(gone, self.listed())
                self.assertEqual(self.ids(), ids)

    def test_moves_that_terraform_refuses_change_nothing(self):
        whole = "the target must also be a whole resource"
        for source, target, why in (
            ("terraform_data.b", "terraform_data.bb[0]", whole),
            ("terraform_data.k", 'terraform_data.kk["a"]', whole),
            ("terraform_data.b", "module.new", whole),
            ("terraform_data.b", "terraform_data.k", "already a resource"),
            ("terraform_data.one", "module.new", "the target must also be"),
            ("terraform_data.one", "terraform_data.one", "already a resource"),
            ("terraform_data.b[0]", "terraform_data.b[1]", "already a resource instance"),
            ("terraform_data.one", "null_resource.b", "types don't match"),
            ("module.n", "module.q[0]", "does not match anything"),
            ("module.n", "module.q", "does not match anything"),
            ('module.n["x"]', "module.s", "already a module"),
            ("module.s", "terraform_data.new", "must also be a module"),
            ("terraform_data.none", "terraform_data.x", "does not match anything"),
        ):
            with self.subTest(source=source, target=target):
                output = " ".join(self.terrace("state", "mv", source, target, expect=1).split())
                self.assertIn(why, output)
                self.assertEqual(self.path.read_text(), self.made)

    def test_an_object_goes_to_another_file(self):
        ids, other = self.ids(), self.directory / "other.tfstate"
        self.terrace("state", "mv", "-state-out=other.tfstate", "terraform_data.b", "module.shop.terraform_data.b")
        self.assertEqual(self.listed("-state=other.tfstate"), [f"module.shop.terraform_data.b[{n}]" for n in range(3)])
        self.assertEqual(self.listed(), ADDRESSES[3:])
        self.assertEqual(self.ids() | self.ids(other), ids)
        self.terrace("state", "mv", "-state-out=other.tfstate", "module.s", "module.shop", expect=1)
        self.terrace(
            "state",
            "mv",
            "-state=other.tfstate",
            "-state-out=terraform.tfstate",
            "module.shop.terraform_data.b",
            "terraform_data.b",
        )
        self.assertEqual((self.listed(), self.ids()), (ADDRESSES, ids))

    def test_a_provider_is_replaced(self):
        builtin, other = "terraform.io/builtin/terraform", "registry.example.com/acme/terraform"
        output = self.terrace("state", "replace-provider", "-auto-approve", builtin, other)
        self.assertIn("Successfully replaced provider for 6 resources.", output)
        self.assertNotIn(builtin, self.path.read_text())
        self.assertIn(
            "No matching resources found.", self.terrace("state", "replace-provider", "-auto-approve", builtin, other)
        )
        self.assertIn("Cancelled", self.terrace("state", "replace-provider", other, builtin))
        self.assertIn('Invalid "from" provider', self.terrace("state", "replace-provider", "a/b/c/d", other, expect=1))
        self.terrace("state", "replace-provider", "-auto-approve", other, builtin)
        self.terrace("plan", "-detailed-exitcode")

    def test_a_push_keeps_the_serial_of_the_file(self):
        state = json.loads(self.made)
        for name, serial, count in (("newer.json", 40, 2), ("older.json", 7, 3)):
            (self.directory / name).write_text(
                json.dumps({**state, "serial": serial, "resources": state["resources"][:count]})
            )
        self.terrace("state", "push", "newer.json")
        self.assertEqual(json.loads(self.path.read_text())["serial"], 40)
        self.assertIn("newer state", self.terrace("state", "push", "older.json", expect=1))
        self.terrace("state", "push", "-force", "older.json")
        self.assertEqual(json.loads(self.path.read_text())["serial"], 41)  # the newest serial from now on
        (self.directory / "other.json").write_text(json.dumps({**state, "lineage": "another"}))
        self.assertIn("unrelated state", self.terrace("state", "push", "other.json", expect=1))
        self.terrace("state", "push", "-force", "other.json")
        self.assertEqual(json.loads(self.path.read_text())["lineage"], "another")


if __name__ == "__main__":
    unittest.main()
