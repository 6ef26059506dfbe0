"""The picture of docs/performance.md, as SVG."""

import math
from collections.abc import Mapping, Sequence
from html import escape
from typing import NamedTuple

WIDTH, HEIGHT = 820, 420
LEFT, RIGHT, TOP, BOTTOM = 90, 580, 30, 370  # of the axes; the names stand to their right
COLOURS = ("#888888", "#0b62a4", "#b5541c", "#e3a36f")
Lines = Mapping[str, Mapping[int, float]]  # commits a second by clients, by name of the program
Curves = Mapping[str, Sequence[tuple[float, float]]]  # the points of each line, by its name


class Axis(NamedTuple):
    """Its scale is logarithmic."""

    name: str
    marks: Sequence[int]  # ascending; the first and the last are the ends of the axis

    def share(self, value: float) -> float:
        """0 at the first mark, 1 at the last."""
        low, high = math.log(self.marks[0]), math.log(self.marks[-1])
        return (math.log(value) - low) / (high - low or 1)


def text(x: float, y: float, words: str, more: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" {more}>{escape(words)}</text>'


def draw(across: Axis, up: Axis, curves: Curves) -> str:
    def x_of(value: float) -> float:
        return LEFT + (RIGHT - LEFT) * across.share(value)

    def y_of(value: float) -> float:
        return BOTTOM - (BOTTOM - TOP) * up.share(value)

    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" '
             'font-family="sans-serif" font-size="13" fill="#333333">',
             f'<rect width="{WIDTH}" height="{HEIGHT}" fill="white"/>',
             text(LEFT, 18, up.name),
             text((LEFT + RIGHT) / 2, HEIGHT - 10, across.name, 'text-anchor="middle"')]
    for mark in up.marks:
        parts += [f'<path d="M{LEFT} {y_of(mark):.1f}H{RIGHT}" stroke="#dddddd"/>',
                  text(LEFT - 8, y_of(mark) + 4, f"{mark:,}", 'text-anchor="end"')]
    parts += [text(x_of(mark), BOTTOM + 18, str(mark), 'text-anchor="middle"') for mark in across.marks]
    for place, (name, curve) in enumerate(curves.items()):
        colour = COLOURS[place % len(COLOURS)]
        points = " ".join(f"{x_of(x):.1f},{y_of(y):.1f}" for x, y in curve)
        key = TOP + 12 + 22 * place
        parts += [f'<polyline points="{points}" fill="none" stroke="{colour}" stroke-width="2.5"/>',
                  f'<path d="M{RIGHT + 20} {key - 4}h20" stroke="{colour}" stroke-width="4"/>',
                  text(RIGHT + 46, key, name)]
    return "\n".join([*parts, "</svg>\n"])


def plot(lines: Lines) -> str:
    """Rates by number of clients; both axes are logarithmic."""
    clients = sorted({count for line in lines.values() for count in line})
    rates = [rate for line in lines.values() for rate in line.values()]
    low, high = math.floor(math.log10(min(rates))), math.ceil(math.log10(max(rates)))
    return draw(Axis("clients", clients),
                Axis("commits a second", [10 ** power for power in range(low, high + 1)]),
                {name: sorted(line.items()) for name, line in lines.items()})
