"""Bars and tables of the measurements, printed in the form that docs/performance.md has."""

import dataclasses
from collections.abc import Sequence


@dataclasses.dataclass(frozen=True)
class Bar:
    """A figure that has to keep a limit. Without a figure it was skipped, and `why` says why."""

    name: str
    limit: float
    figure: float | None
    at_most: bool = False
    why: str = ""

    def cells(self) -> tuple[str, str, str, str]:
        limit = f"{'≤' if self.at_most else '≥'} {self.limit:g}"
        if self.figure is None:
            return self.name, "", limit, f"SKIPPED: {self.why}"
        met = self.figure <= self.limit if self.at_most else self.figure >= self.limit
        return self.name, f"{self.figure:.2f}", limit, "met" if met else "MISSED"


def table(headers: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """A Markdown table whose columns are also aligned as plain text. The first column is text."""
    widths = [max(len(line[column]) for line in (headers, *rows)) for column in range(len(headers))]
    ruler = ["-" * widths[0], *("-" * (width - 1) + ":" for width in widths[1:])]

    def line(cells: Sequence[str]) -> str:
        first, *others = (cell for cell in cells)
        padded = [first.ljust(widths[0]), *(cell.rjust(width) for cell, width in zip(others, widths[1:]))]
        return f"| {' | '.join(padded)} |"

    return "\n".join(map(line, (headers, ruler, *rows)))


def with_figures(page: str, part: str, figures: str) -> str:
    """The page with other figures of one part of the measurements."""
    begin, end = f"<!-- figures of {part} -->", "<!-- end of figures -->"
    before, found, rest = page.partition(begin)
    _, found_end, after = rest.partition(end)
    if not found or not found_end:
        raise ValueError(f"the page has no place for these figures: {begin} and then {end}")
    return f"{before}{begin}\n\n{figures}\n\n{end}{after}"


def bar_table(bars: Sequence[Bar]) -> str:
    return table(("Bar", "Figure", "Limit", ""), [bar.cells() for bar in bars])
