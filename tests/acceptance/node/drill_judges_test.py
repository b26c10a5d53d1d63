"""The drill's judges find each kind of violation in a written history, and a seed repeats its steps."""

import sys
import unittest

import world

sys.path.insert(0, str(world.ROOT / "tests/drill"))
import judges
import plan
from judges import Outage, Request, Settled, Verdict


def failing(began: int, ended: int) -> list[Request]:
    return [Request("web", second, second + 0.1, "status 503") for second in range(began, ended)]


class Judges(unittest.TestCase):
    def test_an_acknowledged_write_must_be_stored(self) -> None:
        requests = [Request("db", 1, 2, number=1), Request("db", 2, 3, "timeout"), Request("db", 8, 11, number=3)]
        self.assertEqual(judges.lost_writes(requests, "db", {1}, 10), [])
        self.assertEqual(len(judges.lost_writes(requests, "db", {2, 3}, 10)), 1)

    def test_a_writer_must_not_return(self) -> None:
        for log, violations in ("", 0), ("aabbc", 0), ("aba", 1), ("aabcb", 1), ("abab", 2):
            self.assertEqual(len(judges.second_writers(list(log))), violations, log)

    def test_a_request_may_fail_only_in_an_outage_of_its_stream(self) -> None:
        outages = [Outage(["web"], 10, 20), Outage(["db"], 0)]
        self.assertEqual(len(judges.failed_requests(failing(8, 23), outages)), 4)
        self.assertEqual(judges.failed_requests([Request("web", 1, 11, "cut")], outages), [])

    def test_the_verdict_follows_the_clients(self) -> None:
        def is_wrong(status: str, second: int, requests: list[Request], *faults: Outage) -> bool:
            return bool(judges.wrong_verdicts(requests, [Verdict(second, second + 1, status)], faults))

        self.assertTrue(is_wrong("healthy", 160, failing(100, 200)))
        self.assertFalse(is_wrong("healthy", 140, failing(100, 200)))
        ended_and_broken_again = [*failing(100, 160), *failing(166, 168)]
        self.assertTrue(is_wrong("healthy", 160, ended_and_broken_again))
        self.assertFalse(is_wrong("healthy", 160, ended_and_broken_again, Outage([], 165, 170)))
        two_faults = Outage([], 30, 145), Outage([], 150, 270)
        self.assertFalse(is_wrong("healthy", 160, [*failing(100, 145), *failing(150, 270)], *two_faults))
        self.assertTrue(is_wrong("healthy", 215, [*failing(100, 145), *failing(150, 270)], *two_faults))
        self.assertFalse(is_wrong("degraded", 160, failing(100, 200)))
        cut = Request("web", 100, 165, "timeout")
        self.assertFalse(is_wrong("healthy", 160, [cut, Request("web", 165.5, 166)]))
        self.assertTrue(is_wrong("healthy", 160, [cut, *failing(166, 167)]))
        hanging = [Request("web", second, second + 45, "timeout") for second in (95, 140, 185)]
        self.assertTrue(is_wrong("healthy", 160, hanging))

        self.assertFalse(is_wrong("critical", 310, failing(100, 200)))
        self.assertTrue(is_wrong("critical", 330, failing(100, 200)))
        self.assertFalse(is_wrong("critical", 330, [], Outage([], 100, 300)))

    def test_only_a_removal_takes_requests_from_the_verdict(self) -> None:
        requests = failing(100, 200)
        self.assertEqual(
            judges.not_removed(requests, [Outage(["web"], 0), Outage(["db"], 0, is_removal=True)]), requests
        )
        self.assertEqual(judges.not_removed(requests, [Outage(["web"], 0, is_removal=True)]), [])

    def test_the_next_steps_outage_does_not_continue_the_last(self) -> None:
        requests, verdicts = failing(100, 195) + failing(206, 230), [Verdict(200, 201, "healthy")]
        for steps, violations in ([], 1), ([205], 0):
            self.assertEqual(len(judges.wrong_verdicts(requests, verdicts, [], steps=steps)), violations)

    def test_a_lost_aws_is_noticed_by_the_age_of_the_reports(self) -> None:
        for second, violations in (170, 0), (205, 1):
            verdicts = [Verdict(second, second + 1, "healthy")]
            self.assertEqual(len(judges.wrong_verdicts(failing(100, 220), verdicts, [], [100])), violations)

    def test_only_the_settled_version_answers(self) -> None:
        requests = [Request("web", second, second + 1, version="1") for second in (5, 9.5, 15, 25)]
        self.assertEqual(len(judges.wrong_versions(requests, [Settled("web", "2", 10, 20)])), 1)

    def test_a_seed_repeats_its_steps_and_the_seeds_have_all_kinds(self) -> None:
        steps = [step for seed in range(10) for step in plan.plan_of(seed, 50).steps]
        self.assertEqual(plan.plan_of(0, 20).steps, tuple(steps[:20]))
        operations = {None, *plan.LOSSES, *plan.OPERATIONS, *plan.DATA_OPERATIONS, *plan.UPKEEP_OPERATIONS}
        self.assertEqual({step.operation for step in steps}, operations)
        self.assertEqual({step.fault for step in steps}, {None, *plan.FAULTS})

    def test_a_plan_needs_at_most_one_automatic_restore_of_etcd(self) -> None:
        self.assertEqual([step.operation for step in plan.plan_of(0, 500).steps].count("lose_member"), 1)


if __name__ == "__main__":
    unittest.main()
