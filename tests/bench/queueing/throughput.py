"""Sixteen workers in Go drain a queue of empty jobs. Each has its own client or connection, and leases and
finishes one job at a time: two round trips and two replicated commits in every system.

After a warm-up, a round loads the systems one after the other, and the next round does so in reverse
order. Each ratio compares two measurements of one round. PostgreSQL is vacuumed before each measurement,
and gets the commit_delay that was fastest in a trial.
"""

import argparse
import contextlib
import functools
import math
import os
import pathlib
import statistics
import subprocess
import sys
from collections.abc import Callable, Iterator
from typing import NamedTuple

from common.builds import AREA, ROOT, Build, unpack
from drivers import programs
from harness import Cluster, reserve_ports
from postgres_shop.postgres import Postgres
from queueing.common import Row, count_orders, expect, fill, median_and_range, new_cluster

BASELINE_COMMIT = "c886e4b0"  # 0.5.0
WORKERS, JOBS = 16, 15_000
COMMIT_DELAYS_US = (0, 100, 300)
DRIVER = programs.OUTPUT / "queue"


class Measurement(NamedTuple):
    rate: float  # Jobs per second.
    cpu_us: float  # Of the driver, per job.


def build_baseline() -> pathlib.Path:
    """The build of tests/release/updates.py would not do, because it is not optimised."""
    build = Build(*unpack(BASELINE_COMMIT), data=AREA, base_port=None)
    build.make("quorderd", "quorderctl")
    return build.directory


def drain(system: str, environment: dict[str, str], jobs: int) -> Measurement:
    os.sync()  # Otherwise the kernel writes one system's files while the next is measured.
    handled, seconds, cpu = subprocess.check_output([DRIVER, system, str(WORKERS)], env=environment).split()
    expect(f"jobs of {system}", int(handled), jobs)
    return Measurement(jobs / float(seconds), float(cpu) / jobs * 1e6)


def drain_quorder(cluster: Cluster, jobs: int) -> Measurement:
    fill(cluster, jobs, kitchen="open")
    before = count_orders(cluster, "SERVED")
    result = drain("quorder", {"QUORDER_ENDPOINTS": ",".join(cluster.addresses())}, jobs)
    expect("finished orders", count_orders(cluster, "SERVED") - before, jobs)
    return result


def drain_postgres(postgres: Postgres, jobs: int, commit_delay_us: int) -> Measurement:
    postgres.query(f"""
        ALTER ROLE CURRENT_USER SET commit_delay = {commit_delay_us};
        INSERT INTO jobs (attributes) SELECT '{{"kitchen": "open"}}' FROM generate_series(1, {jobs});
        VACUUM ANALYZE jobs""")
    result = drain("postgres", postgres.environment, jobs)
    expect("unfinished rows", postgres.query("SELECT count(*) FROM jobs WHERE state <> 'SERVED'"), "0")
    return result


def start_postgres(stack: contextlib.ExitStack, options: argparse.Namespace) -> Postgres:
    postgres = Postgres(options.data.resolve(), reserve_ports(),
                        options.postgres and options.postgres.resolve())
    stack.callback(postgres.stop)
    postgres.start()
    postgres.query(pathlib.Path(__file__).with_name("schema.sql").read_text())
    return postgres


def run_rounds(systems: dict[str, Callable[[], Measurement]], count: int) -> dict[str, list[Measurement]]:
    rounds: dict[str, list[Measurement]] = {name: [] for name in systems}
    for number in range(count):
        for name in reversed(systems) if number % 2 else systems:
            rounds[name].append(systems[name]())
            print(f"round {number + 1}, {name}: {rounds[name][-1].rate:,.0f} jobs/s", file=sys.stderr)
    return rounds


def measure(options: argparse.Namespace) -> Iterator[Row]:
    jobs = math.ceil(JOBS * options.scale)
    baseline = options.baseline.resolve() if options.baseline else build_baseline()
    programs.run(ROOT / "tests/support/with-go", "go", "build", "-o", DRIVER, "./queue")
    with contextlib.ExitStack() as stack:
        new = stack.enter_context(new_cluster("new"))
        old = stack.enter_context(new_cluster("old", build=baseline))
        postgres = start_postgres(stack, options)
        delay = max(COMMIT_DELAYS_US, key=lambda us: drain_postgres(postgres, jobs, us).rate)
        for cluster in new, old:
            drain_quorder(cluster, jobs)
        peer = f"PostgreSQL {postgres.version().split()[0]} with commit_delay {delay}"
        rounds = run_rounds({"0.5.0": functools.partial(drain_quorder, old, jobs),
                             "this build": functools.partial(drain_quorder, new, jobs),
                             peer: functools.partial(drain_postgres, postgres, jobs, delay)}, options.rounds)
    for name, results in rounds.items():
        rate, cpu_us = map(statistics.median, zip(*results))
        yield Row(f"jobs per second with {WORKERS} workers, {name}",
                  f"{rate:,.0f}, with {cpu_us:.0f} µs of client CPU each")
    for name, target in ("0.5.0", 1), (peer, 3):
        ratios = [ours.rate / theirs.rate for ours, theirs in zip(rounds["this build"], rounds[name])]
        yield Row(f"ratio to {name}", median_and_range(ratios), f"at least {target}",
                  statistics.median(ratios) >= target)
