"""The current program shows and applies a cluster's saved plan of an earlier release.

fixtures/released/cluster_plans/RELEASE/ holds the plan file and the one state that existed.
To record them: TERRACE=PROGRAM released_cluster_plan_test.py --record RELEASE"""

import gzip
import json
import pathlib
import shutil
import sys
import unittest

import cluster
import world

FIXTURES = world.ROOT / "tests/fixtures/released/cluster_plans"
STATE = "stacks/note/terraform.tfstate"
NOTE = """resource "terraform_data" "note" { input = "%s" }
output "note" { value = terraform_data.note.output }
"""


def new_cluster(moto: world.Moto) -> cluster.Cluster:
    made = cluster.Cluster(moto.endpoint, stacks=("vpc",))
    (made.directory / "stacks/note").mkdir()
    (made.directory / "stacks/note/main.tf").write_text(NOTE % "old")
    return made


def record(release: str) -> None:
    moto = world.Moto()
    made = new_cluster(moto)
    made.terrace("up", "-auto-approve", "note")
    (made.directory / "stacks/note/main.tf").write_text(NOTE % "new")
    made.terrace("plan", "all", '-var=tags={Team="blue"}', "-out=saved.tfplan")
    (FIXTURES / release).mkdir(parents=True)
    saved = (made.directory / "saved.tfplan").read_bytes()
    (FIXTURES / release / "saved.gz").write_bytes(gzip.compress(saved, mtime=0))
    shutil.copyfile(made.directory / STATE, FIXTURES / release / "state.json")
    made.close()
    moto.close()


class ReleasedClusterPlan(unittest.TestCase):
    def show_and_apply(self, release: pathlib.Path) -> None:
        moto = world.Moto()
        self.addCleanup(moto.close)
        made = new_cluster(moto)
        self.addCleanup(made.close)
        shutil.copyfile(release / "state.json", made.directory / STATE)
        saved = gzip.decompress((release / "saved.gz").read_bytes())
        (made.directory / "saved.tfplan").write_bytes(saved)

        plans = json.loads(made.terrace("show", "-json", "saved.tfplan"))
        actions = {name: {each["change"]["actions"][0] for each in plans[name]["resource_changes"]} for name in plans}
        self.assertEqual(actions, {"note": {"update"}, "vpc": {"create"}})
        writer = saved.partition(b"\n")[0].decode().partition(", ")[2]
        self.assertIn(f"by {writer}.", made.terrace("show", "saved.tfplan"))

        made.terrace("apply", "saved.tfplan")
        self.assertEqual(json.loads((made.directory / STATE).read_text())["outputs"]["note"]["value"], "new")
        filters = [{"Name": "tag:Team", "Values": ["blue"]}]
        self.assertEqual(len(world.session(moto.endpoint)("ec2").describe_vpcs(Filters=filters)["Vpcs"]), 1)

    def test_it_is_shown_and_applied(self) -> None:
        releases = sorted(FIXTURES.iterdir())
        self.assertTrue(releases)
        for release in releases:
            with self.subTest(release.name):
                self.show_and_apply(release)


if __name__ == "__main__":
    if "--record" in sys.argv:
        record(sys.argv[2])
    else:
        unittest.main()
