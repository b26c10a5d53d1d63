"""Generates seeded texts with variables, command lines and env files."""

from __future__ import annotations

import random

SET = ["A", "B", "EMPTY"]  # every project's .env has these
WORDS = ["x", "two words", "a=b", "é€", "#", " # c", "a:b", "/p/q", "*", "-", "1.10", "%s", "[1]", "a,b", "!", "?"]
DOLLARS = ["$$", "$$A", "$1", "$(date)", "^a$ ", "$-", "$${A}"]
ESCAPES = [r"\n", r"\t", r"\\", r"\d", r"\$A", r"\.", r"\0101", r"\012", r"\x41", r"\a", r"\c", r"\u00e9", r"\ "]
ARGUMENTS = ["run", "-v", "'a b'", '"c d"', r"e\ f", '""', "--x='y z'", "a#b", "#", r'"q\"r"', r"'s\t'", r"u\n", "$$X"]
ARGUMENTS += ["`i j`", "$$(k l)", "'a;b'", '"a && b"', "é"]


def reference(rng: random.Random, depth: int = 0) -> str:
    """Returns a use of a variable that has a value or a default."""
    name, anything = rng.choice(SET), rng.choice([*SET, "UNSET", "INNER"])
    inner = rng.choice(["", "d", "a b", "a:-b", "{k}", 'x{"a":1}y', "$$", "?-+"])
    if depth < 2 and rng.random() < 0.3:
        inner += reference(rng, depth + 1)
    form = rng.choice([":-", "-", ":+", "+"])
    return rng.choice([f"${name}/", f"${{{name}}}", f"${{{name}?no}}", *3 * [f"${{{anything}{form}{inner}}}"]])


def text(rng: random.Random) -> str:
    choices = [rng.choice(rng.choice([WORDS, WORDS, DOLLARS, [reference(rng)], [reference(rng)]])) for _ in range(3)]
    return "".join(choices[: rng.randint(1, 3)])


def command_line(rng: random.Random) -> str:
    line = rng.choice([" ", "  ", "\n"]).join(["prog", *rng.sample(ARGUMENTS, rng.randint(0, 4))])
    return line + (rng.choice([" && b", "; c", " | d", " 2>&1", " >f"]) if rng.random() < 0.1 else "")


def env_value(rng: random.Random, earlier: list[str]) -> str:
    parts = [
        rng.choice(rng.choice([[text(rng)], ESCAPES, [f"${{{each}}}" for each in earlier] or WORDS])) for _ in "ab"
    ]
    value, quote = "".join(parts[: rng.randint(0, 2)]), rng.choice(["", "", '"', '"', "'"])
    if not quote:
        return value.replace(" #", "#") + rng.choice(["", "", "  ", " # note", "\t# no note", "#x", ' "q"'])
    value = value.replace(quote, "\\" + quote) + rng.choice(["", "", "\nline 2", "\\" + quote, " # in", " "])
    return quote + value + quote + rng.choice(["", "", " # note", "  "])


def env_file(rng: random.Random, names: list[str], fixed: dict[str, str] | None = None) -> str:
    """Returns a file that sets the `fixed` variables, and then some of `names`."""
    lines, earlier = [f"{name}={value}" for name, value in (fixed or {}).items()], list[str]()
    for name in rng.choices(names, k=rng.randint(1, 6)):
        if rng.random() < 0.2:
            lines.append(rng.choice(["", "# note", "  # it's", "A", "UNSET", "dotted.name-1=v"]))
        start, sign = rng.choice(["", "", "", "export ", "  "]), rng.choice(["=", "=", "=", " = ", ": "])
        lines.append(start + name + sign + env_value(rng, earlier))
        earlier.append(name)
    if rng.random() < 0.01:
        lines.append(rng.choice(["two words=1", 'OPEN="x', "a$b=1", "BAD=${", "NEEDED=${UNSET:?why}"]))
    whole = rng.choice(["", "", "", "\ufeff"]) + "\n".join(lines) + rng.choice(["\n", ""])
    return whole.replace("\n", "\r\n") if rng.random() < 0.2 else whole


def raw_env_file(rng: random.Random, names: list[str]) -> str:
    values = [*WORDS, *DOLLARS, *ESCAPES, '"q"', "'s'", " lead", "trail ", "${A}", ""]
    lines = [f"{name}={rng.choice(values)}" for name in rng.sample(names, 2)]
    return "\n".join([*lines, rng.choice(["# note", "", "A", "  LEAD=1"])]) + rng.choice(["\n", "\r\n"])
