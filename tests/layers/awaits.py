"""No source awaits in an operand of ?:, && or ||. GCC 12 miscompiles these: see src/base/task.h."""

import pathlib
import re
import unittest

SRC = pathlib.Path(__file__).resolve().parents[2] / "src"
CONDITIONAL_AWAIT = re.compile(r"(?:&&|\|\||\s\?|\s:)\s+[!(]*co_await\b")


class AwaitsTest(unittest.TestCase):
    def test_the_pattern(self):
        for code in ("a = b && co_await c();", "if (a ||\n    !(co_await b()))", "a ? b : co_await c()"):
            self.assertRegex(code, CONDITIONAL_AWAIT)
        for code in ("if (a && b) c = co_await d();", "case kSave:\n  co_await save();"):
            self.assertNotRegex(code, CONDITIONAL_AWAIT)

    def test_the_sources(self):
        paths = [*SRC.rglob("*.cpp"), *SRC.rglob("*.h")]
        self.assertTrue(paths)
        self.assertEqual([str(path) for path in paths if CONDITIONAL_AWAIT.search(path.read_text())], [])


if __name__ == "__main__":
    unittest.main()
