"""Prints the results of common/full_load.py."""

import statistics
from collections.abc import Iterator, Sequence

from common.full_load import Round, Run

NAMES = {"quorder": "Quorder", "secured": "with TLS and access control",
         "production": "Quorder in production",
         "postgres_production": "PostgreSQL in production", "postgres": "PostgreSQL",
         "retention": "with retention"}
RATIOS = (("quorder", "postgres"), ("production", "postgres"), ("production", "postgres_production"),
          ("secured", "quorder"), ("production", "secured"), ("production", "quorder"),
          ("postgres_production", "postgres"), ("retention", "quorder"))
MISSED_TARGET = 3  # An exit status.

Target = tuple[str, float, float]  # Its title, the measured figure, and the lowest acceptable one.


def runs_of(rounds: Sequence[Round], system: str) -> list[Run]:
    return [runs[system] for runs in rounds if system in runs]


def pairs_of(rounds: Sequence[Round], system: str, other: str) -> list[tuple[Run, Run]]:
    return [(runs[system], runs[other]) for runs in rounds if system in runs and other in runs]


def median_and_range(figures: Sequence[float], form: str) -> str:
    return f"{statistics.median(figures):{form}} ({min(figures):{form}} to {max(figures):{form}})"


def throughput_ratios(rounds: Sequence[Round], system: str, other: str) -> list[float]:
    return [sum(one.rates) / sum(two.rates) for one, two in pairs_of(rounds, system, other)]


def print_usage(rounds: Sequence[Round]) -> None:
    """The sum of a column is the time of all processors, so the rows explain any difference in throughput."""
    columns = {name: [run.usage_us for run in runs_of(rounds, system)] for system, name in NAMES.items()}
    columns = {name: usages for name, usages in columns.items() if usages}
    print("\n| CPU µs for an event: medians |", " | ".join(columns), "|")
    print("| --- " * (len(columns) + 1) + "|")
    for part in dict.fromkeys(part for usages in columns.values() for part in usages[0]):
        print(f"| {part} |", *(f"{statistics.median(usage[part] for usage in usages):.1f} |"
                               if part in usages[0] else "|" for usages in columns.values()))
    print("| all processors |", *(f"{statistics.median(sum(usage.values()) for usage in usages):.1f} |"
                                  for usages in columns.values()), end="\n\n")


def print_results(rounds: Sequence[Round]) -> None:
    print("| events a second | mean of a run: median (lowest to highest) | first seconds | slowest minute "
          "| p99 in ms: median minute, worst minute | CPU µs for an event: busiest member, or primary |\n"
          + "| --- " * 6 + "|")
    for system, name in NAMES.items():
        if runs := runs_of(rounds, system):
            rates, tails = zip(*(minute for run in runs for minute in run.minutes))
            first_rate = statistics.median(run.first_rate for run in runs)
            print(f"| {name}", median_and_range([statistics.mean(run.rates) for run in runs], ",.0f"),
                  f"{first_rate:,.0f}" if first_rate else "", f"{min(rates):,.0f}",
                  f"{statistics.median(tails):.0f}, {max(tails):.0f}",
                  median_and_range([run.cpu_us for run in runs], ".1f") + " |", sep=" | ")
    print_usage(rounds)
    for system, other in RATIOS:
        if ratios := throughput_ratios(rounds, system, other):
            print(f"{NAMES[system]} / {NAMES[other]}:", median_and_range(ratios, ".2f"))


def list_production_targets(rounds: Sequence[Round]) -> Iterator[Target]:
    for other, target in (("quorder", 0.85), ("postgres_production", 5.0)):
        if ratios := throughput_ratios(rounds, "production", other):
            yield f"Quorder in production / {NAMES[other]}", statistics.median(ratios), target
    if runs := runs_of(rounds, "production"):  # A run without one would flatter the throughput.
        yield "fewest full backups under load", min(run.full_backups for run in runs), 1


def print_targets(targets: Sequence[Target]) -> int:
    """Returns the exit status."""
    for title, figure, target in targets:
        print(f"{title}: {figure:.2f}, target {target:.2f}: {'met' if figure >= target else 'MISSED'}")
    return 0 if all(figure >= target for _, figure, target in targets) else MISSED_TARGET
