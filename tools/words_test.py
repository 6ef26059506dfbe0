"""tools/words refuses what it must, and no more."""

import pathlib
import sys
import types
import unittest
from importlib.machinery import SourceFileLoader

TOOL = str(pathlib.Path(__file__).with_name("words"))
sys.dont_write_bytecode = True
words = types.ModuleType("words")
words.__file__ = TOOL
SourceFileLoader("words", TOOL).exec_module(words)


def found(name: str, content: str) -> list[tuple[int, str]]:
    return [(line, word) for line, word, _ in words.faults_of(name, content)]


class Words(unittest.TestCase):
    def test_are_refused_in_comments_messages_and_names_of_tests(self) -> None:
        self.assertEqual(found("a.cpp", '// one\n// Nobody\n'), [(2, "nobody")])
        self.assertEqual(found("a.cpp", 'f("a stranger\'s vote");'), [(1, "stranger")])
        self.assertEqual(found("a.cpp", "TEST(Vote, OfAStrangerIsRefused) {"), [(1, "stranger")])
        self.assertEqual(found("a.py", "# mends it\n"), [(1, "mends")])

    def test_may_stand_in_code_and_in_labels_of_stored_seeds(self) -> None:
        self.assertEqual(found("a.cpp", 'int nobody = begin("rot");  // counts'), [])
        self.assertEqual(found("a.md", "The type `nobody`.\n"), [])

    def test_must_not_cite_pages_that_are_not_there(self) -> None:
        self.assertEqual(found("a.cpp", "// reference §4, design.md"), [(1, "outside"), (1, "outside")])
        self.assertEqual(found("docs/a.md", "See `docs/no-such-page.md`."), [(1, "page")])
        self.assertEqual(found("docs/a.md", "See README.md."), [])

    def test_a_link_must_lead_to_a_file_from_the_folder_of_its_page(self) -> None:
        self.assertEqual(found("docs/a.md", "[a](../README.md), [b](../tools/), [c](https://a.test/b#c)"), [])
        self.assertEqual(found("docs/a.md", "[a](README.md)\n![b](no.svg)\n[c](no.md#c)"),
                         [(1, "link"), (2, "link"), (3, "link")])

    def test_an_anchor_must_name_a_heading(self) -> None:
        page = "# The file `stable`, 2 copies\n## Limits\n## Limits\n```\n# code\n```\n"
        self.assertEqual(found("a.md", page + "[a](#the-file-stable-2-copies) [b](#limits-1)"), [])
        self.assertEqual(found("a.md", page + "[a](#code) [b](#limits-2)"), [(7, "link"), (7, "link")])
        self.assertEqual(found("a.md", "[a](README.md#proa)\n[b](README.md#nothing)"), [(2, "link")])

    def test_code_has_no_links(self) -> None:
        self.assertEqual(found("a.md", "`[this](int)`\n```\n[&](auto) {}\n```\n"), [])
        self.assertEqual(found("a.cpp", "// calls[0](first)"), [])


if __name__ == "__main__":
    unittest.main()
