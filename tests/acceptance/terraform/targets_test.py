"""Which instances -target, -exclude and -replace reach in nested modules with for_each and count.

The expected objects of -target are those of Terraform 1.11, except where a test says otherwise."""

import json
import pathlib
import shutil
import tempfile
import unittest

import world

TEST, LIVE = 'module.stage["test"]', 'module.stage["live"]'
NETWORK = {"terraform_data.network[0]", "terraform_data.network[1]"}
MONITOR = {"terraform_data.monitor"}
CHANGE = "-var=image=two"


def of(module, *names):
    return {f"{module}.terraform_data.{name}" for name in names}


def shard(stage, index):
    return of(f"{stage}.module.shard[{index}]", "volume", "index")


def whole(stage):
    return of(stage, "disk", "database") | shard(stage, 0) | shard(stage, 1)


ALL = NETWORK | MONITOR | whole(TEST) | whole(LIVE)
DISKS = of(TEST, "disk") | of(LIVE, "disk")


class Targets(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(world.ROOT / "tests/fixtures/targets", self.folder, dirs_exist_ok=True)
        self.terrace = world.Terrace(self.folder, world.environment(""))
        self.terrace("init")
        self.terrace("apply", "-auto-approve")

    def changed(self, *options):
        self.terrace("plan", "-out=tfplan", *options)
        changes = json.loads(self.terrace("show", "-json", "tfplan")).get("resource_changes", [])
        return {one["address"] for one in changes if one["change"]["actions"] != ["no-op"]}

    def test_a_target_brings_what_it_needs(self):
        for target, expected in {
            TEST: whole(TEST),
            f"{TEST}.terraform_data.disk": of(TEST, "disk"),
            f"{TEST}.terraform_data.database": DISKS | of(TEST, "database"),
            f"{TEST}.module.shard[1]": DISKS | shard(TEST, 1),
            f"{TEST}.module.shard": DISKS | shard(TEST, 0) | shard(TEST, 1),
            "module.stage.terraform_data.disk": set(),
            'module.stage["none"]': set(),
        }.items():
            with self.subTest(target):
                self.assertEqual(self.changed(CHANGE, f"-target={target}"), NETWORK | expected)

    def test_a_destroy_takes_what_depends_on_the_target(self):
        for target, expected in {
            # For these two, Terraform also destroys the shards of "live".
            TEST: whole(TEST) | MONITOR,
            f"{TEST}.terraform_data.disk": whole(TEST) | MONITOR,
            f"{TEST}.terraform_data.database": of(TEST, "database") | MONITOR,
            f"{TEST}.module.shard[1]": shard(TEST, 1),
            f"{TEST}.module.shard": shard(TEST, 0) | shard(TEST, 1),
            f"{TEST}.module.shard[1].terraform_data.volume": shard(TEST, 1),
            "terraform_data.network[1]": ALL - {"terraform_data.network[0]"},
            "terraform_data.network[7]": set(),
            "module.stage": ALL - NETWORK,
            "module.stage.terraform_data.disk": set(),
            'module.stage["none"]': set(),
        }.items():
            with self.subTest(target):
                self.assertEqual(self.changed("-destroy", f"-target={target}"), expected)
        self.terrace("destroy", "-auto-approve", f"-target={TEST}")
        self.assertEqual(set(self.terrace("state", "list").split()), NETWORK | whole(LIVE))

    def test_a_refresh_reads_no_other_instance(self):
        output = self.terrace("plan", "-refresh-only", f"-target={TEST}")
        read = {line.partition(": ")[0] for line in output.splitlines() if "Refreshing state" in line}
        self.assertEqual(read, NETWORK | whole(TEST))

    def test_a_target_that_left_the_configuration_needs_nothing(self):
        stage = self.folder / "stage/main.tf"
        stage.write_text('variable "image" {}\nvariable "network" {}\noutput "database" { value = "" }\n')
        self.assertEqual(self.changed(CHANGE, f"-target={TEST}.module.shard[0].terraform_data.volume"), shard(TEST, 0))

    def test_an_exclusion_stays_in_its_instance(self):
        self.assertEqual(self.changed(CHANGE, f"-exclude={LIVE}"), NETWORK | whole(TEST))
        self.assertEqual(
            self.changed(CHANGE, f"-exclude={LIVE}.module.shard[0].terraform_data.volume"), ALL - shard(LIVE, 0)
        )
        self.assertEqual(self.changed("-destroy", f"-exclude={LIVE}"), MONITOR | whole(TEST))
        self.assertEqual(
            self.changed("-destroy", f"-exclude={LIVE}.module.shard[0].terraform_data.index"),
            ALL - NETWORK - of(LIVE, "disk") - shard(LIVE, 0),
        )

    def test_a_replacement_stays_in_its_instance(self):
        self.assertEqual(self.changed(f"-replace={TEST}.module.shard[1].terraform_data.volume"), shard(TEST, 1))

    def test_data_waits_only_for_its_own_instance(self):
        (self.folder / "stage/data.tf").write_text(
            'data "local_file" "own" {\n filename = "main.tf"\n depends_on = [terraform_data.disk, module.shard]\n}\n'
        )
        self.terrace("apply", "-auto-approve")
        volume = f"{TEST}.module.shard[1].terraform_data.volume"
        self.assertEqual(self.changed(f"-replace={volume}"), shard(TEST, 1) | {f"{TEST}.data.local_file.own"})
        self.assertEqual(
            self.changed(CHANGE, f"-target={TEST}"), NETWORK | whole(TEST) | {f"{TEST}.data.local_file.own"}
        )
        self.terrace("apply", "tfplan")
        self.assertIn(f"{LIVE}.data.local_file.own", self.terrace("state", "list"))


if __name__ == "__main__":
    unittest.main()
