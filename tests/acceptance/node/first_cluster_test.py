"""The README's first cluster in the most restricted account. tests/lab/health_labs.py covers the other accounts."""

import first_cluster
import lab


class FirstCluster(first_cluster.FirstClusterCase):
    def test_on_the_free_plan_with_the_printed_policy(self) -> None:
        self.follow_the_readme("-free-plan", with_policy=True)


if __name__ == "__main__":
    lab.main()
