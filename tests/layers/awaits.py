"""No source awaits in an operand of ?:, && or ||, or a call with a braced argument. GCC 12 miscompiles these: see
src/base/task.h."""

import pathlib
import re
import unittest

SRC = pathlib.Path(__file__).resolve().parents[2] / "src"
CONDITIONAL_AWAIT = re.compile(r"(?:&&|\|\||\s\?|\s:)\s+[!(]*co_await\b")
NOT_CODE = re.compile(r"""//.*|R"(\w*)\((?s:.*?)\)\1"|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])'""")
SAFE_BRACES = re.compile(r"\bDuration\{\d+\}")  # it owns nothing


def braced_awaits(text):
    """Returns the awaited expressions that have a brace inside their parentheses."""
    code = SAFE_BRACES.sub("0", NOT_CODE.sub("", text))
    found = []
    for start in re.finditer(r"\bco_await\b", code):
        depth = 0
        for token in re.compile(r"[(){;]").finditer(code, start.end()):
            depth += {"(": 1, ")": -1}.get(token[0], 0)
            if depth > 0 and token[0] == "{":
                found.append(code[start.start() : token.end()])
            if depth < 0 or token[0] in "{;":
                break
    return found


def sources():
    return {str(path): path.read_text() for path in [*SRC.rglob("*.cpp"), *SRC.rglob("*.h")]}


class AwaitsTest(unittest.TestCase):
    def test_the_pattern(self):
        for code in ("a = b && co_await c();", "if (a ||\n    !(co_await b()))", "a ? b : co_await c()"):
            self.assertRegex(code, CONDITIONAL_AWAIT)
        for code in ("if (a && b) c = co_await d();", "case kSave:\n  co_await save();"):
            self.assertNotRegex(code, CONDITIONAL_AWAIT)

    def test_braces_are_found(self):
        for code in (
            "co_await f(Options{name});",
            "co_await f({a, b});",
            'x = co_await a.b().f(")", g(1),\n    Options{.name = name});',
            "CO_TRY(co_await f(g(Options{name})));",
            "co_await f([name] { return name; });",
        ):
            self.assertEqual(len(braced_awaits(code)), 1, code)
        for code in (
            'co_await f("{}", g(a), Duration{0});',
            "if (co_await f(a)) { g(Options{}); }",
            "co_await f(a); g({});",
            "co_await f(a,  // {\n  '{');",
        ):
            self.assertEqual(braced_awaits(code), [], code)

    def test_the_sources(self):
        texts = sources()
        self.assertTrue(texts)
        self.assertEqual([path for path, text in texts.items() if CONDITIONAL_AWAIT.search(text)], [])
        self.assertEqual([(path, each) for path, text in texts.items() for each in braced_awaits(text)], [])


if __name__ == "__main__":
    unittest.main()
