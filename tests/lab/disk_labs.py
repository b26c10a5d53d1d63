"""A worker's data disk outlives it, while databases take writes. ./terrace-dev lab-test runs these cases."""

import pathlib
import tempfile

import lab
import lab_booted
import lab_disks
import writers_app
from backup_labs import BackupCase
from polling import until


class Surviving(BackupCase):
    def test_no_write_is_lost_in_any_zone_and_down_leaves_no_disk(self) -> None:
        self.begin_with_writers("-workers=1")
        self.deploy_writers()
        lab_disks.assert_writers_survive(self.swarm, self.writers, changes_zone=False, cuts_power=True)
        lab_disks.assert_writers_survive(self.swarm, self.writers, changes_zone=True, cuts_power=False)

        self.assertTrue(lab_disks.listed(self.swarm)["Snapshots"])
        self.terrace("down", "-auto-approve", "-force", "all")
        until("the nodes have ended", lambda: not self.swarm.all_nodes())
        self.assertEqual(lab_disks.listed(self.swarm), {"Volumes": [], "Snapshots": []})
        until("the lab has deleted their data", lambda: not any((self.swarm.directory / "disks").iterdir()))


class BlockDevicesCase(BackupCase):
    def begin_with_nodes_that_boot(self, *options: str) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        image = writers_app.save_image(folder / "writers.tar")
        self.swarm = lab_booted.BootedSwarm("-size=1", "-workers=1", f"-preload={image}", *options)
        self.addCleanup(self.swarm.close)
        self.cluster = self.swarm.directory / "lab"
        self.writers = writers_app.Writers(self.swarm)
        self.terrace("apps", "deploy", "-timeout=30m", self.write_app("shop", self.writers.compose()))


class SurvivingOnBtrfs(BlockDevicesCase):
    def test_no_write_is_lost_in_any_zone(self) -> None:
        self.begin_with_nodes_that_boot()
        lab_disks.assert_writers_survive(self.swarm, self.writers, changes_zone=False, cuts_power=False)
        lab_disks.assert_writers_survive(self.swarm, self.writers, changes_zone=True, cuts_power=True)


class SurvivingUnflushed(BlockDevicesCase):
    def test_a_power_cut_loses_only_what_was_not_acknowledged(self) -> None:
        self.begin_with_nodes_that_boot("-machines")
        lab_disks.assert_writers_survive(self.swarm, self.writers, changes_zone=False, cuts_power=True, slowness=20)


if __name__ == "__main__":
    lab.main()
