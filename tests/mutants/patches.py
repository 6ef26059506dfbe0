#!/usr/bin/env python3
"""Keeps the known bugs as patches, so that no source file of the product contains one.

    tests/mutants/patches.py check          every patch applies, every bug has its row; takes a second
    tests/mutants/patches.py edit FILE...   writes the file with its bugs to build/mutants/edited/FILE
    tests/mutants/patches.py write FILE...  makes the patch anew from build/mutants/edited/FILE
    tests/mutants/patches.py tree           writes the whole tree with all bugs to build/mutants/source

The patch of `proa/core/commit.cpp` is `tests/mutants/proa/core/commit.cpp.patch`. It has the form of a
unified diff without line numbers. A hunk applies where its old lines stand, whatever comments, blanks
and line breaks are between their words; it is refused if they stand nowhere or in more than one place.
"""

import argparse
import bisect
import dataclasses
import difflib
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterable, Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
PATCHES = ROOT / "tests" / "mutants"
EDITED = ROOT / "build" / "mutants" / "edited"
TREE = ROOT / "build" / "mutants" / "source"
BUILD = TREE / "build" / "dev"  # as in the checkout, so that ccache has the files without bugs
TABLE = PATCHES / "known_bugs.md"
CONTEXT_LINES_MAX = 12
CLOSE_LINES = 1
INCLUDE = '#include "tests/mutants/mutant.hpp"\n'
SWITCH = re.compile(r'\bmutant\("([^"]+)"\)')
ROW = re.compile(r"^\| (\d+) \| (.+?) \| (.+?) \| *(\d*) *\|$", re.MULTILINE)
TOKEN = re.compile(r"""
    (?P<skipped> \s+ | //[^\n]* | /\*.*?\*/ )
  | R"(?P<fence>[^()\\\s]{0,16})\(.*?\)(?P=fence)"
  | "(?:\\.|[^"\\\n])*" | '(?:\\.|[^'\\\n])+'
  | [A-Za-z_]\w* | \d(?:[\w.]|'\w)* | \S""", re.DOTALL | re.VERBOSE)


@dataclasses.dataclass(frozen=True)
class Code:
    """A text as the words of its code, without comments and blanks, and where each word stands."""

    words: list[str]
    begins: list[int]
    ends: list[int]

    @staticmethod
    def of(text: str) -> Code:
        found = [m for m in TOKEN.finditer(text) if m.group("skipped") is None]
        return Code([m.group() for m in found], [m.start() for m in found], [m.end() for m in found])

    def places_of(self, words: list[str]) -> list[int]:
        """The numbers of the words at which the sequence begins."""
        if not words:
            return []
        return [i for i in range(len(self.words) - len(words) + 1)
                if self.words[i] == words[0] and self.words[i:i + len(words)] == words]


@dataclasses.dataclass(frozen=True)
class Hunk:
    """`old` becomes `new` where it stands between `before` and `after`."""

    before: str
    old: str
    new: str
    after: str

    @staticmethod
    def parse(lines: list[str]) -> Hunk:
        changed = [i for i, line in enumerate(lines) if line[:1] in "-+" and line]
        if not changed:
            raise ValueError("a hunk without a changed line")
        first, last = changed[0], changed[-1] + 1
        middle = lines[first:last]
        return Hunk(before="\n".join(line[1:] for line in lines[:first]),
                    old="\n".join(line[1:] for line in middle if line[:1] != "+"),
                    new="\n".join(line[1:] for line in middle if line[:1] != "-"),
                    after="\n".join(line[1:] for line in lines[last:]))

    def __str__(self) -> str:
        def marked(mark: str, text: str) -> str:
            return "".join(f"{mark}{line}\n" for line in text.splitlines())
        return "@@\n" + marked(" ", self.before) + marked("-", self.old) + marked("+", self.new) + \
            marked(" ", self.after)

    def place_in(self, text: str, code: Code) -> tuple[int, int]:
        """Where in the text its new lines go. ValueError: not exactly one place has its old lines."""
        before, old, after = (Code.of(part).words for part in (self.before, self.old, self.after))
        places = code.places_of(before + old + after)
        if len(places) != 1:
            wanted = (self.before + "\n" + self.old + "\n" + self.after).strip("\n")
            raise ValueError(("these lines are not there" if not places else
                              f"these lines stand in {len(places)} places") + f":\n{wanted}")
        first = places[0] + len(before)
        if old:
            return code.begins[first], code.ends[first + len(old) - 1]
        end = code.begins[first] if first < len(code.begins) else len(text)
        return end, end


def patch_of(name: str) -> pathlib.Path:
    return PATCHES / f"{name}.patch"


def patched_files() -> list[str]:
    return sorted(str(path.relative_to(PATCHES)).removesuffix(".patch")
                  for path in PATCHES.rglob("*.patch"))


def hunks_of(patch: str) -> Iterator[Hunk]:
    hunk: list[str] | None = None
    for line in patch.splitlines():
        if line.startswith("@@"):
            if hunk:
                yield Hunk.parse(hunk)
            hunk = []
        elif hunk is not None:
            hunk.append(line)
    if hunk:
        yield Hunk.parse(hunk)


def apply(text: str, patch: str) -> tuple[str, list[str]]:
    """The text with all hunks that apply, and why the others do not."""
    code, edits, faults = Code.of(text), [], []
    for hunk in hunks_of(patch):
        try:
            begin, end = hunk.place_in(text, code)
            new = hunk.new.strip() + ("" if begin < end else "\n")
            edits.append((begin, end, new))
        except ValueError as fault:
            faults.append(str(fault))
    for begin, end, new in sorted(edits, reverse=True):
        text = text[:begin] + new + text[end:]
    return text, faults


def with_bugs(name: str) -> tuple[str, list[str]]:
    """The file with its bugs, and what is wrong with its patch."""
    path = ROOT / name
    if not path.is_file():
        return "", [f"{patch_of(name).relative_to(ROOT)}: there is no {name}. Move the patch after "
                    "the file, or delete it and the rows of its bugs"]
    text, faults = apply(path.read_text(encoding="utf-8"), patch_of(name).read_text(encoding="utf-8"))
    return INCLUDE + text, [
        f"{patch_of(name).relative_to(ROOT)}: {fault}\nChange the patch by hand, or: "
        f"tests/mutants/patches.py edit {name}" for fault in faults]


def lines_of_code(text: str) -> list[tuple[str, tuple[str, ...]]]:
    """The lines that hold code, each with its words."""
    code, lines = Code.of(text), text.splitlines()
    starts = [0]
    for line in text.splitlines(keepends=True):
        starts.append(starts[-1] + len(line))
    words: dict[int, list[str]] = {}
    for word, begin in zip(code.words, code.begins, strict=True):
        words.setdefault(bisect.bisect_right(starts, begin) - 1, []).append(word)
    return [(lines[number], tuple(found)) for number, found in sorted(words.items())]


def difference(clean: str, edited: str) -> str:
    """The patch from one text to the other, each hunk with as little context as makes it unique."""
    whole = Code.of(clean)
    old, new = lines_of_code(clean), lines_of_code(edited)
    hunks = []
    for i, j, k, m in changed_parts([words for _, words in old], [words for _, words in new]):
        hunks.append(shortest_unique(whole, [line for line, _ in old], i, j,
                                     "\n".join(line for line, _ in new[k:m])))
    return "".join(str(hunk) for hunk in hunks)


def changed_parts(old: list[tuple[str, ...]], new: list[tuple[str, ...]]) -> list[list[int]]:
    """[begin, end, begin in `new`, end in `new`]; those that are close, as around a new `if`, are one."""
    parts: list[list[int]] = []
    matcher = difflib.SequenceMatcher(None, old, new, autojunk=False)
    for kind, i, j, k, m in matcher.get_opcodes():
        if kind == "equal" or sum(old[i:j], ()) == sum(new[k:m], ()):
            continue
        if parts and i - parts[-1][1] <= CLOSE_LINES:
            parts[-1][1], parts[-1][3] = j, m
        else:
            parts.append([i, j, k, m])
    return parts


def shortest_unique(whole: Code, lines: list[str], begin: int, end: int, new: str) -> Hunk:
    for context in range(CONTEXT_LINES_MAX):
        for above in range(context, -1, -1):
            first, last = max(0, begin - above), min(len(lines), end + context - above)
            words = Code.of("\n".join(lines[first:last])).words
            if len(whole.places_of(words)) == 1:
                return Hunk(before="\n".join(lines[first:begin]), old="\n".join(lines[begin:end]),
                            new=new, after="\n".join(lines[end:last]))
    raise ValueError("no unique place for:\n" + new)


def edit(name: str) -> list[str]:
    text, faults = with_bugs(name) if patch_of(name).is_file() else ((ROOT / name).read_text(), [])
    write_if_new(EDITED / name, text)
    print(f"{(EDITED / name).relative_to(ROOT)}: change it, then: tests/mutants/patches.py write {name}")
    return faults


def write(name: str) -> list[str]:
    clean = (ROOT / name).read_text(encoding="utf-8")
    if SWITCH.search(clean):
        return [f"{name} still has a switch: {match.group()}" for match in SWITCH.finditer(clean)]
    if not (EDITED / name).is_file():
        return [f"{name}: there is no {(EDITED / name).relative_to(ROOT)}; see: patches.py edit"]
    patch = difference(clean, (EDITED / name).read_text(encoding="utf-8").removeprefix(INCLUDE))
    if not patch:
        patch_of(name).unlink(missing_ok=True)
        print(f"{name}: no bugs, no patch")
        return []
    write_if_new(patch_of(name), patch)
    print(f"{patch_of(name).relative_to(ROOT)}: {len(list(hunks_of(patch)))} hunks")
    return with_bugs(name)[1]


def write_if_new(path: pathlib.Path, text: str) -> None:
    """A file whose text stays keeps its time, so nothing is compiled again."""
    path.parent.mkdir(parents=True, exist_ok=True)
    if not path.is_file() or path.read_text(encoding="utf-8") != text:
        path.write_text(text, encoding="utf-8")


def tree_files() -> list[str]:
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                            cwd=ROOT, capture_output=True, text=True, check=True)
    return sorted({name for name in listed.stdout.split("\0") if name and (ROOT / name).is_file()})


def write_tree() -> list[str]:
    """Every file of the tree, those with bugs patched."""
    names, patched, faults = tree_files(), set(patched_files()), []
    for name in names:
        target = TREE / name
        if name in patched:
            text, wrong = with_bugs(name)
            write_if_new(target, text)
            faults += wrong
            continue
        content = (ROOT / name).read_bytes()
        if not target.is_file() or target.read_bytes() != content:
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(content)
            target.chmod((ROOT / name).stat().st_mode)
    there = set(names)
    for path in TREE.rglob("*"):
        if path.is_file() and not path.is_relative_to(BUILD) and str(path.relative_to(TREE)) not in there:
            path.unlink()
    return faults


def check() -> list[str]:
    """What is wrong with the patches and the table."""
    found: set[str] = set()
    faults = []
    for name in patched_files():
        text, wrong = with_bugs(name)
        found |= set(SWITCH.findall(text))
        faults += wrong
    for folder in ("proa", "kv", "server"):
        for path in sorted((ROOT / folder).rglob("*.[ch]pp")):
            if SWITCH.search(path.read_text(encoding="utf-8")):
                faults.append(f"{path.relative_to(ROOT)} contains a known bug: make it a patch (README.md)")
    rows = {row[1].strip("`") for row in ROW.findall(TABLE.read_text(encoding="utf-8"))
            if row[1].startswith("`")}
    faults += [f"{TABLE.name}: no patch puts back: {name}" for name in sorted(rows - found)]
    faults += [f"{TABLE.name}: a bug without a row: {name}" for name in sorted(found - rows)]
    if not faults:
        print(f"patches: {len(found)} bugs, {len(patched_files())} patches apply")
    return faults


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", choices=["check", "edit", "write", "tree"])
    parser.add_argument("files", nargs="*", metavar="FILE")
    options = parser.parse_args()
    if options.command in ("check", "tree"):
        faults = check() if options.command == "check" else write_tree()
    else:
        if not options.files:
            parser.error(f"{options.command} needs a FILE")
        names: Iterable[str] = (str(pathlib.Path(name).resolve().relative_to(ROOT))
                                for name in options.files)
        run = {"edit": edit, "write": write}[options.command]
        faults = [fault for name in names for fault in run(name)]
    for fault in faults:
        print(f"patches: {fault}", file=sys.stderr)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
