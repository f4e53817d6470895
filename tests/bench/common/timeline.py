"""Plots throughput and latency over time as SVG, for tests/bench/sustained."""

import itertools
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from drivers.report import STYLE, text

# In pixels.
LEFT, TOP, PLOT_WIDTH, PLOT_HEIGHT, PANEL_HEIGHT, LEGEND_WIDTH = 64, 70, 690, 160, 225, 175
GRID_LINES_MAX = 6
STROKES = {"Quorder": "stroke:var(--ours)",
           "Quorder in production": "stroke:var(--ours);stroke-dasharray:6 4",
           "PostgreSQL": "stroke:var(--soft)",
           "PostgreSQL in production": "stroke:var(--soft);stroke-dasharray:6 4"}


class Minute(NamedTuple):
    rate: float  # Events a second.
    p99_ms: float


def grid(highest: float) -> range:
    """Returns round values from 0 to at least `highest`."""
    steps = (digit * 10**power for power in itertools.count() for digit in (1, 2, 5))
    step = next(step for step in steps if step * GRID_LINES_MAX >= highest)
    return range(0, int(-(-highest // step) + 1) * step, step)


def line(points: Sequence[tuple[float, float]], style: str) -> str:
    path = " ".join(f"{x:.0f},{y:.0f}" for x, y in points)
    return f'<polyline points="{path}" fill="none" stroke-width="2" style="{style}"/>'


def panel(top: int, title: str, series: Mapping[str, Sequence[float]]) -> Iterator[str]:
    values, minutes = grid(max(map(max, series.values()))), grid(max(map(len, series.values())))

    def point(minute: int, value: float) -> tuple[float, float]:
        return LEFT + PLOT_WIDTH * minute / minutes[-1], top + PLOT_HEIGHT * (1 - value / values[-1])

    yield text(LEFT, top - 18, title, "title")
    for value in values:
        yield line([point(0, value), point(minutes[-1], value)], "stroke:var(--theirs);stroke-width:0.5")
        yield f'<g text-anchor="end">{text(LEFT - 8, point(0, value)[1], f"{value:,}", "rate")}</g>'
    for minute in minutes[1:]:
        label = text(point(minute, 0)[0], top + PLOT_HEIGHT + 14, f"{minute} min", "rate")
        yield f'<g text-anchor="middle">{label}</g>'
    for name, figures in series.items():
        yield line([point(*pair) for pair in enumerate(figures, 1)], STROKES[name])


def chart(runs: Mapping[str, Sequence[Minute]]) -> str:
    width, height = LEFT + PLOT_WIDTH + 26, TOP + PANEL_HEIGHT + PLOT_HEIGHT + 32
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" width="{width}" '
             f'height="{height}">', STYLE]
    for left, name in zip(itertools.count(LEFT, LEGEND_WIDTH), runs):
        parts += [line([(left, 20), (left + 22, 20)], STROKES[name]), text(left + 28, 20, name)]
    parts += panel(TOP, "Shop events a second", {name: [one.rate for one in runs[name]] for name in runs})
    parts += panel(TOP + PANEL_HEIGHT, "p99 latency in ms",
                   {name: [one.p99_ms for one in runs[name]] for name in runs})
    return "\n".join([*parts, "</svg>\n"])
