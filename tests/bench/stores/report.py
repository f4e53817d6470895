"""Collects the figures of two sizes, and prints them with their ratios and targets."""

from typing import NamedTuple

from stores.node import log


class Figure(NamedTuple):
    value: float
    limit: float | None  # The target at the larger size.
    ratio_limit: float | None  # The target for the larger size, divided by the smaller one.


def formatted(value: float | None) -> str:
    return "" if value is None else f"{value:,.0f}" if value >= 1000 else f"{value:.2f}"


class Figures(dict[str, Figure]):
    def add(self, name: str, value: float, limit: float | None = None,
            ratio_limit: float | None = None) -> None:
        """Also logs the figure, so that a later failure does not lose it."""
        log(f"{name}: {formatted(value)}")
        self[name] = Figure(value, limit, ratio_limit)


def verdict(figure: Figure, ratio: float | None) -> tuple[str, bool]:
    """Returns the target, and whether it is met."""
    if figure.limit is not None:
        return f"at most {figure.limit:,g}", figure.value <= figure.limit
    if figure.ratio_limit is not None:
        return f"ratio at most {figure.ratio_limit:g}", ratio is not None and ratio <= figure.ratio_limit
    return "", True


def print_table(title: str, smaller: Figures, larger: Figures) -> bool:
    """Returns whether all targets are met."""
    row = "{:44} {:>14} {:>14} {:>7}  {}".format
    print(row(title, "smaller", "larger", "ratio", "target"))
    are_met = True
    for name, figure in larger.items():
        base = smaller[name].value if name in smaller else None
        ratio = figure.value / base if base else None
        target, is_met = verdict(figure, ratio)
        are_met &= is_met
        print(row(name, formatted(base), formatted(figure.value), formatted(ratio),
                  target and f"{target}: {'met' if is_met else 'MISSED'}").rstrip())
    print(flush=True)
    return are_met
