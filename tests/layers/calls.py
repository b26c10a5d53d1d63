"""Calls that only one place may make."""

import pathlib
import re
import unittest

SRC = pathlib.Path(__file__).resolve().parents[2] / "src"


def sources_with(pattern: str) -> set[str]:
    paths = [*SRC.rglob("*.cpp"), *SRC.rglob("*.h")]
    return {str(path.relative_to(SRC)) for path in paths if re.search(pattern, path.read_text())}


class CallsTest(unittest.TestCase):
    def test_json_is_not_written_by_a_call_that_throws_on_invalid_text(self) -> None:
        self.assertTrue(sources_with(r"[.>]dump\("))
        self.assertEqual(sources_with(r"[.>]dump\((?![^;]*error_handler_t::replace)"), set())

    def test_only_records_write_conditionally(self) -> None:
        self.assertEqual(sources_with(r"[.>]put_if_(match|absent)\("), {"records/storage/record.cpp"})

    def test_only_the_layer_app_reads_the_json_of_a_version(self) -> None:
        readers = sources_with(r"\b(composition_?|running|next)(\.|->)(document|order)\b")
        self.assertEqual({path.split("/")[0] for path in readers}, {"app"})

    def test_operations_print_nothing(self) -> None:
        printing = sources_with(r"\b(std::cout|std::cerr|f?printf\(|fmt::print\(|terminal\.print)")
        self.assertTrue(printing)
        silent = "cluster/", "records/", "compose/", "app/"
        self.assertEqual({path for path in printing if path.startswith(silent)}, set())


if __name__ == "__main__":
    unittest.main()
