"""Runs one system alone under a full load of shop orders, and accounts for the CPU time of the host.

Each system starts empty, has three replicas, and gets 64 connections with one request in flight on each.
"""

import collections
import contextlib
import os
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from common.builds import ROOT, Build
from common.production import Backup, Secured
from common.shop_cluster import metric
from common.timeline import Minute
from common.usage import children_seconds, cpu_seconds, host_seconds, thread_seconds
from postgres_shop.postgres import Postgres
from postgres_shop.production import ProductionPostgres

CONNECTIONS, FIRST_SECONDS = 64, 4
CONNECT_SECONDS_MAX = 15  # The time limit of pgbench includes connecting.
LOAD = ["--workload", "shop", "--connections", str(CONNECTIONS), "--outstanding", "1", "--timeout", "60s"]
THREADS = {"loop": "main", "state thread": "qo-state"}

Usage = dict[str, float]  # CPU time by process or thread.


class Options(NamedTuple):
    build: pathlib.Path | None
    postgres: pathlib.Path | None  # Its programs.
    data: pathlib.Path
    base_port: int
    minutes: int
    minute_seconds: int

    @property
    def seconds(self) -> int:
        return self.minutes * self.minute_seconds


class Run(NamedTuple):
    minutes: list[Minute]
    cpu_us: float  # For an event, on the busiest member or the primary.
    usage_us: Usage  # For an event.
    first_rate: float = 0.0  # In the seconds before the first minute.
    punctuality: float = 0.0  # The retention period divided by the age of the oldest data, at the end.
    full_backups: int = 0  # Those that ended under load.

    @property
    def rates(self) -> list[float]:
        return [minute.rate for minute in self.minutes]


Round = dict[str, Run]  # By system.


def start_meter(read: Callable[[], Usage]) -> Callable[[], Usage]:
    """Returns a function that reads the seconds since now. It adds the load generator, which must be the
    only child to end meanwhile, and the rest of the host's time."""
    def read_all() -> Usage:
        usage, host = {**read(), "load generator": children_seconds()}, host_seconds()
        return {**usage, "kernel threads and other processes": host["busy"] - sum(usage.values()),
                "idle, or waiting for the disk": host["idle"], "withheld by the hypervisor": host["stolen"]}

    before = read_all()
    return lambda: {name: seconds - before[name] for name, seconds in read_all().items()}


def per_event(usage: Usage, events: float) -> Usage:
    return {name: seconds * 1e6 / events for name, seconds in usage.items()}


def node_usage(build: Build, leader: int) -> Usage:
    usage: Usage = collections.defaultdict(float)
    for node in sorted((1, 2, 3), key=lambda node: node != leader):
        pid = int((build.data / f"node-{node}.pid").read_text())
        role, threads = "leader" if node == leader else "both followers", thread_seconds(pid)
        named = {title: threads[name] for title, name in THREADS.items()}
        for title, seconds in {**named, "other threads": cpu_seconds(pid) - sum(named.values())}.items():
            usage[f"{role}: {title}"] += seconds
    return usage


def measure(options: Options, build: Build, cluster: Secured | None = None,
            other_usage: Callable[[], Usage] = dict) -> Run:
    def find_leader() -> int:
        read = cluster.metric if cluster else metric
        return max((1, 2, 3), key=lambda node: read(build.addresses[node - 1], "quorder_leader"))

    load = [*LOAD, *(cluster.load_options if cluster else ())]
    first = build.measure(build, min(FIRST_SECONDS, options.minute_seconds), load)
    leader = find_leader()
    meter = start_meter(lambda: {**node_usage(build, leader), **other_usage()})
    report = build.measure(build, options.minute_seconds,
                           [*load, "--warmup", "0", "--runs", str(options.minutes)])
    usage, runs = meter(), report.get("runs", [report])
    if find_leader() != leader:
        print("The leader has changed, so the CPU times of leader and followers are mixed.", file=sys.stderr)
    for number, run in enumerate(runs, 1):
        print(f"minute {number}: {run['ops_per_s']:.0f} a second, p99 {run['p99_us']:.0f} µs,",
              *(f"{key} {statistics.mean(node[key] for node in run['nodes']):.1f},"
                for key in ("cpu_us_per_op", "written_bytes_per_op")),
              f"store {run['store'][0]['after']['sst'] >> 20} MiB", file=sys.stderr)
    rates = [run["ops_per_s"] for run in runs]
    members = zip(*([node["cpu_us_per_op"] for node in run["nodes"]] for run in runs))
    return Run([Minute(run["ops_per_s"], run["p99_us"] / 1000) for run in runs],
               max(statistics.fmean(minutes, rates) for minutes in members),
               per_event(usage, sum(rates) * options.minute_seconds), first["ops_per_s"])


@contextlib.contextmanager
def temporary_cluster(options: Options) -> Iterator[Build]:
    with tempfile.TemporaryDirectory(dir=options.data) as data:
        build = Build("full-load", ROOT, pathlib.Path(data), options.base_port, options.build)
        try:
            yield build
        finally:
            build.stop()


def run_quorder(options: Options) -> Run:
    with temporary_cluster(options) as build:
        build.start()
        return measure(options, build)


def run_secured(options: Options) -> Run:
    with temporary_cluster(options) as build:
        cluster = Secured(build)
        cluster.check_security()
        return measure(options, build, cluster)


def run_production(options: Options) -> Run:
    with temporary_cluster(options) as build, contextlib.ExitStack() as stack:
        cluster = Secured(build)
        cluster.check_security()
        backup = Backup(cluster)
        stack.callback(backup.stop)
        backup.catch_up()
        before = backup.count("full")
        run = measure(options, build, cluster, backup.usage)
        run = run._replace(full_backups=backup.count("full") - before)
        # A backup that falls behind would flatter the throughput.
        print(f"The backup caught up within {backup.catch_up():.1f} s after the load.",
              f"Full backups under load: {run.full_backups}, off-site copies: {backup.count('copy')}",
              file=sys.stderr)
        backup.check_remote(options.seconds)
        return run


def enable_retention(build: Build, seconds: int) -> None:
    """Retention removes only orders that have ended, so the new version makes a delivery final."""
    source = (ROOT / "tools/bench/order@2.yaml").read_text()
    changed = re.sub(r"(?m)^#.*\n", "", source).replace("version: 2", f"version: 3\nkeep: {seconds}s")
    changed = changed.replace("DELIVERED: {", "DELIVERED: {final: true, ")
    for text in (source, changed.replace("[SHIPPED, DELIVERED]", "SHIPPED")):
        subprocess.run([build.directory / "tools/ctl/quorderctl", "--endpoints", build.addresses[0],
                        "machine", "put", "-"], input=text, text=True, stdout=subprocess.DEVNULL, check=True)


def run_retention(options: Options) -> Run:
    keep_seconds = max(60, options.seconds // 6)
    with temporary_cluster(options) as build:
        build.start()
        enable_retention(build, keep_seconds)
        run = measure(options, build)
        overdue_seconds = metric(build.addresses[0], "quorder_keep_overdue_seconds")
    return run._replace(punctuality=keep_seconds / (keep_seconds + overdue_seconds))


def measure_postgres(options: Options, postgres: Postgres) -> Run:
    latencies = collections.defaultdict(list)
    usage: Usage = {}
    meter, start = start_meter(postgres.usage), 0.0
    for sent, ms in postgres.log_events(options.seconds + CONNECT_SECONDS_MAX, CONNECTIONS,
                                        after_load=lambda: usage.update(meter())):
        start = start or sent
        latencies[int((sent - start) // options.minute_seconds)].append(ms)
    minutes = [Minute(len(times) / options.minute_seconds, statistics.quantiles(times, n=100)[-1])
               for times in (latencies[minute] for minute in range(options.minutes))]
    for number, minute in enumerate(minutes, 1):
        print(f"minute {number}: {minute.rate:.0f} a second, p99 {minute.p99_ms * 1000:.0f} µs",
              file=sys.stderr)
    usage_us = per_event(usage, sum(map(len, latencies.values())))
    return Run(minutes, usage_us["primary"], usage_us)


@contextlib.contextmanager
def temporary_postgres[Kind: Postgres](options: Options, kind: type[Kind]) -> Iterator[Kind]:
    postgres = kind(options.data, options.base_port + 21, options.postgres)
    try:
        postgres.start()
        print("PostgreSQL", postgres.version(), file=sys.stderr)
        yield postgres
    finally:
        postgres.stop()


def run_postgres(options: Options) -> Run:
    with temporary_postgres(options, Postgres) as postgres:
        return measure_postgres(options, postgres)


def run_production_postgres(options: Options) -> Run:
    with temporary_postgres(options, ProductionPostgres) as postgres:
        postgres.check_security()
        postgres.catch_up()
        run = measure_postgres(options, postgres)
        print(f"The archive caught up within {postgres.catch_up():.1f} s after the check of the stock.",
              f"Files in the remote: {len(postgres.remote.list_files())}", file=sys.stderr)
        return run


SYSTEMS = {"quorder": run_quorder, "secured": run_secured, "production": run_production,
           "postgres_production": run_production_postgres, "postgres": run_postgres,
           "retention": run_retention}


def run_round(options: Options, number: int, systems: Sequence[str]) -> Iterator[tuple[str, Run]]:
    """Every second round runs the systems in reverse order."""
    for system in reversed(systems) if number % 2 else systems:
        print(f"== round {number + 1}: {system}", file=sys.stderr)
        os.sync()  # Otherwise this run would pay for deleting the data of the last one.
        yield system, SYSTEMS[system](options)
