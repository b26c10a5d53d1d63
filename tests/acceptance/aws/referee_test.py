"""Terraform finds no changes in terrace's state of every resource type. acceptance/stock does that for the stacks."""

import unittest

import missing
from recorded_test import TYPES, agree
from tools.agree import referee


class RefereeTest(unittest.TestCase):
    def test_terrace_agrees_with_the_provider(self):
        code, output = agree("-sample")
        self.assertEqual(code, 0, output)
        self.assertIn(f"States: {len(TYPES)} of {len(TYPES)} types agree", output)


if __name__ == "__main__":
    if isinstance(reason := referee.find(), str):
        missing.skip_all(reason)
    unittest.main(verbosity=2)
