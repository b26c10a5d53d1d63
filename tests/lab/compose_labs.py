"""Projects run as they do under `docker compose up`. ./terrace-dev agree up compares more of them."""

import sys

import lab
import world

sys.path.append(str(world.ROOT / "tools" / "agree"))
from compose import readers, run_command  # noqa: E402

# Together they have work that ends, retries, checks by own names, and a server that needs the work of a service.
SEEDS = [9, 12, 30, 58]


class ComposeUp(lab.LabCase):
    def test_generated_projects_agree(self) -> None:
        compose = readers.find_compose()
        self.assertNotIsInstance(compose, str, compose)
        results = run_command.compare(SEEDS, "docker", compose)
        self.assertEqual({seed: lines for seed, _, lines in results}, {seed: [] for seed in SEEDS})


if __name__ == "__main__":
    lab.main()
