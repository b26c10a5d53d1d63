"""A roll hands a data disk to a new worker, while databases take writes. ./terrace-dev lab-test runs these cases."""

import itertools
import pathlib
import tempfile
import time

import lab
import writers_app
from backup_labs import BackupCase


class HandingOver(BackupCase):
    def test_a_roll_without_backups_loses_no_write(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="lab-")))
        self.begin("-size=1", "-workers=1", f"-preload={writers_app.save_image(folder / 'writers.tar')}")
        self.writers = writers_app.Writers(self.swarm)
        self.deploy_writers()
        self.roll("handing the data disk of")
        self.roll("These volumes stay on their data disk", "-max-surge=0")

    def roll(self, expected: str, *options: str) -> None:
        first, began, stored = self.swarm.nodes("worker"), time.time(), self.stored()
        said = self.terrace("roll", "-auto-approve", "-all", *options, "worker")
        print(said, flush=True)
        self.assertIn(expected, said)
        self.assertTrue(first.keys().isdisjoint(self.containers("shop_sqlite")))
        self.writers.until_written()
        self.assert_has(self.with_later_writes(stored, began))
        away = max(b - a for a, b in itertools.pairwise(self.writers.acknowledged("sqlite", since=began).values()))
        lab.note(" ".join(["a roll", *options, "passes a disk on"]), away, time.time() - began)


if __name__ == "__main__":
    lab.main()
