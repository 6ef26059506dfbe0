"""A plot of rates over numbers of clients as SVG, both axes logarithmic."""

from __future__ import annotations

import math
from collections.abc import Mapping
from html import escape

WIDTH, HEIGHT = 820, 420
LEFT, RIGHT, TOP, BOTTOM = 90, 580, 30, 370  # of the axes; the names stand to their right
COLOURS = ("#888888", "#0b62a4", "#5b9bd5", "#b5541c", "#e3a36f", "#4d7c2a", "#8e5ea2")
Lines = Mapping[str, Mapping[int, float]]  # commits a second by clients, by name of the program


def text(x: float, y: float, words: str, more: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" {more}>{escape(words)}</text>'


def plot(lines: Lines) -> str:
    clients = sorted({count for line in lines.values() for count in line})
    rates = [rate for line in lines.values() for rate in line.values()]
    low, high = math.floor(math.log10(min(rates))), math.ceil(math.log10(max(rates)))
    decades = max(high - low, 1)
    doublings = max(math.log2(clients[-1] / clients[0]), 1)

    def x_of(count: int) -> float:
        return LEFT + (RIGHT - LEFT) * math.log2(count / clients[0]) / doublings

    def y_of(rate: float) -> float:
        return BOTTOM - (BOTTOM - TOP) * (math.log10(rate) - low) / decades

    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" '
             'font-family="sans-serif" font-size="13" fill="#333333">',
             f'<rect width="{WIDTH}" height="{HEIGHT}" fill="white"/>',
             text(LEFT, 18, "commits a second"),
             text((LEFT + RIGHT) / 2, HEIGHT - 10, "clients", 'text-anchor="middle"')]
    for power in range(low, low + decades + 1):
        y = y_of(10 ** power)
        parts += [f'<path d="M{LEFT} {y:.1f}H{RIGHT}" stroke="#dddddd"/>',
                  text(LEFT - 8, y + 4, f"{10 ** power:,}", 'text-anchor="end"')]
    parts += [text(x_of(count), BOTTOM + 18, str(count), 'text-anchor="middle"') for count in clients]
    for place, (name, line) in enumerate(lines.items()):
        colour = COLOURS[place % len(COLOURS)]
        points = [f"{x_of(count):.1f},{y_of(rate):.1f}" for count, rate in sorted(line.items())]
        key = TOP + 12 + 22 * place
        parts += [f'<polyline points="{" ".join(points)}" fill="none" stroke="{colour}" stroke-width="2.5"/>',
                  f'<path d="M{RIGHT + 20} {key - 4}h20" stroke="{colour}" stroke-width="4"/>',
                  text(RIGHT + 46, key, name)]
    return "\n".join([*parts, "</svg>\n"])
