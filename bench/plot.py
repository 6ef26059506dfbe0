"""Plots of the measurements as SVG."""

import math
from collections.abc import Callable, Mapping, Sequence
from html import escape
from typing import NamedTuple

WIDTH, HEIGHT = 820, 420
LEFT, RIGHT, TOP, BOTTOM = 90, 580, 30, 370  # of the axes; the names stand to their right
COLOURS = ("#888888", "#0b62a4", "#5b9bd5", "#b5541c", "#e3a36f", "#4d7c2a", "#8e5ea2")
Lines = Mapping[str, Mapping[int, float]]  # commits a second by clients, by name of the program
Curves = Mapping[str, Sequence[tuple[float, float]]]  # the points of each line, by its name


class Axis(NamedTuple):
    name: str
    marks: Sequence[int]  # ascending; the first and the last are the ends of the axis
    scale: Callable[[float], float] = float

    def share(self, value: float) -> float:
        """0 at the first mark, 1 at the last."""
        low, high = self.scale(self.marks[0]), self.scale(self.marks[-1])
        return (self.scale(value) - low) / (high - low or 1)


def from_zero(name: str, highest: float) -> Axis:
    """Up to 10 steps of 1, 2 or 5 times a power of ten."""
    steps = (digit * 10 ** power for power in range(12) for digit in (1, 2, 5))
    step = next(step for step in steps if 10 * step >= highest)
    return Axis(name, range(0, math.ceil(highest) + step, step))


def text(x: float, y: float, words: str, more: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" {more}>{escape(words)}</text>'


def draw(across: Axis, up: Axis, curves: Curves, colours: Sequence[str] = COLOURS) -> str:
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
        colour = colours[place % len(colours)]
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
    return draw(Axis("clients", clients, math.log),
                Axis("commits a second", [10 ** power for power in range(low, high + 1)], math.log),
                {name: sorted(line.items()) for name, line in lines.items()})


def over_time(name: str, curves: Curves) -> str:
    """The points are a minute and a value; `name` is that of the values."""
    minutes, values = zip(*(point for curve in curves.values() for point in curve), strict=True)
    return draw(from_zero("minutes", max(minutes)), from_zero(name, max(values)), curves, COLOURS[1::2])
