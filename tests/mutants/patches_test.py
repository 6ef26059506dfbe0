"""tests/mutants/patches.py: what a patch survives, and when it is refused."""

import unittest

import patches

CLEAN = """\
void Log::cut(Index from) {
  if (last() < from) return;
  remove(from);
  sync();
}

void Log::close() {
  sync();
}
"""
WITH_BUGS = CLEAN.replace("if (last() < from)", 'if (last() < from && !mutant("a"))').replace(
    "  remove(from);\n", '  remove(from);\n  if (mutant("b")) return;\n')


def applied(text: str, patch: str) -> str:
    result, faults = patches.apply(text, patch)
    assert not faults, faults
    return result


class Patch(unittest.TestCase):
    def setUp(self) -> None:
        self.patch = patches.difference(CLEAN, WITH_BUGS)

    def test_gives_the_edited_file(self) -> None:
        self.assertEqual(patches.Code.of(applied(CLEAN, self.patch)).words, patches.Code.of(WITH_BUGS).words)

    def test_survives_comments_line_breaks_and_other_lines(self) -> None:
        edited = "// New.\n" + CLEAN.replace("(last() < from)", "(last()  // of all\n      < from)").replace(
            "void Log::cut", "int unrelated;\nvoid Journal::cut")
        result = applied(edited, self.patch)
        self.assertEqual(result.count("mutant("), 2)
        self.assertIn("int unrelated;", result)

    def test_is_refused_if_its_lines_are_gone_or_stand_twice(self) -> None:
        _, faults = patches.apply(CLEAN.replace("last() < from", "is_behind(from)"), self.patch)
        self.assertIn("these lines are not there", faults[0])
        _, faults = patches.apply(CLEAN + CLEAN, self.patch)
        self.assertIn("stand in 2 places", faults[0])

    def test_takes_context_until_its_place_is_unique(self) -> None:
        edited = CLEAN.replace("close() {\n", 'close() {\n  if (mutant("c")) return;\n')
        self.assertEqual(applied(CLEAN, patches.difference(CLEAN, edited)).count("mutant("), 1)


if __name__ == "__main__":
    unittest.main()
