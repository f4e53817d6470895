"""Prints the results of tests/bench/wide as Markdown tables."""

from collections.abc import Sequence
from statistics import median
from typing import NamedTuple

from features.catalogue import PAIRS
from features.stage import Cost

WORST_ROWS = 15

Rounds = Sequence[Cost]  # Empty if a build does not have the feature.


class Row(NamedTuple):
    work: str
    interface: str
    against: str
    costs: Sequence[Rounds]  # This build, and perhaps the other.
    baselines: Sequence[Rounds]

    @property
    def title(self) -> str:
        return f"{self.work}: {self.interface}"


def ratios(first: Rounds, second: Rounds) -> list[float]:
    return [one.cpu / other.cpu for one, other in zip(first, second)]


def format_ratio(first: Rounds, second: Rounds) -> str:
    found = ratios(first, second)
    return f"{median(found):.2f} ({min(found):.2f} to {max(found):.2f})" if found else "n/a"


def format_us(rounds: Rounds, figure: str) -> str:
    if not rounds:
        return "n/a"
    value = median(getattr(cost, figure) for cost in rounds)
    return f"{value:,.0f}" if value >= 100 else f"{value:.1f}"


def format_cost(rounds: Rounds) -> list[str]:
    return [format_us(rounds, figure) for figure in ("cpu", "interface", "node", "wall")]


def print_cells(*cells: str) -> None:
    print("|", " | ".join(cells), "|", flush=True)


def print_titles(*titles: str) -> None:
    print()
    print_cells(*titles)
    print_cells(*["---"] * len(titles))


def print_header(has_other: bool) -> None:
    costs = ("CPU µs", "interface", "node", "wall")
    other = (*(f"other: {title}" for title in (*costs, "ratio")), "this / other")
    print_titles("row", *costs, "baseline", "its CPU µs", "ratio", *(other if has_other else ()))


def print_row(row: Row) -> None:
    cells = [*format_cost(row.costs[0]), row.against, format_us(row.baselines[0], "cpu"),
             format_ratio(row.costs[0], row.baselines[0])]
    if len(row.costs) > 1:
        cells += [*format_cost(row.costs[1]), format_ratio(row.costs[1], row.baselines[1]),
                  format_ratio(*row.costs)]
    print_cells(row.title, *cells)


def print_worst(title: str, pairs: dict[str, Sequence[Rounds]]) -> None:
    """Prints the rows with the highest ratios of their two costs."""
    measured = [name for name, pair in pairs.items() if all(pair)]
    print_titles(title, "ratio")
    for name in sorted(measured, key=lambda name: -median(ratios(*pairs[name])))[:WORST_ROWS]:
        print_cells(name, format_ratio(*pairs[name]))


def print_summary(rows: Sequence[Row]) -> None:
    costs = {(row.work, row.interface): row.costs for row in rows}
    has_other = len(rows[0].costs) > 1
    if pairs := [(work, *both) for work, *both in PAIRS if all((work, one) in costs for one in both)]:
        print_titles("row against row", *("ratio", "other: ratio")[:len(rows[0].costs)])
        for work, first, second in pairs:
            print_cells(f"{work}: {first} / {second}",
                        *map(format_ratio, costs[work, first], costs[work, second]))
    if has_other:
        print_worst("the worst changes, this build / the other", {row.title: row.costs for row in rows})
    print_worst("the worst ratios", {row.title: (row.costs[0], row.baselines[0]) for row in rows})
