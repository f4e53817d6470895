"""A million ineligible orders wait at the head of a queue.

A light client writes to another machine, first alone and then during the leader's scan. Each round matches
a new value of an attribute without an index, which needs a new scan. Afterwards, eligible orders arrive
one at a time. A delivery lasts from sending the creation until a waiting take returns the order.
"""

import argparse
import concurrent.futures
import math
import os
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

from harness import TOGGLE, Cluster, Connection, pause
from queueing.common import (TAKE, TIMEOUT_MS, Row, connect, count_orders, expect, fill, log_index,
                             median_and_range, new_cluster, scan)

ORDERS, DELIVERIES = 1_000_000, 200
SETTLE_S = 10  # Compactions after the fill would flatter the first ratio.
ALONE_S, WRITE_INTERVAL_S, DELIVERY_INTERVAL_S = 4, 0.002, 0.02
MIB = 1 << 20


def write_during(connection: Connection, action: Callable[[], object]) -> list[float]:
    """Returns the milliseconds of each write."""
    times: list[float] = []
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(action)
        while not times or not running.done():
            began = time.monotonic()
            connection.call("order.create", id=f"light-{time.monotonic_ns()}", machine="toggle")
            times.append((time.monotonic() - began) * 1000)
            pause(max(0, began + WRITE_INTERVAL_S - time.monotonic()))
        running.result()
    return times


def p99(times: list[float]) -> float:
    return sorted(times)[len(times) * 99 // 100]


def measure_scans(cluster: Cluster, takes: list[dict[str, Any]], title: str, scale: float) -> Iterator[Row]:
    seconds, alone, during, entries = [], [], [], 0
    with connect(cluster) as writer, connect(cluster) as taker:
        for take in takes:
            alone.append(p99(write_during(writer, lambda: pause(ALONE_S * scale))))
            index = log_index(cluster)
            times = write_during(writer, lambda: seconds.append(scan(taker, take)))
            entries += log_index(cluster) - index - len(times)
            during.append(p99(times))
            print(f"scan: {seconds[-1]:.2f} s, {len(times)} writes, p99 {during[-1]:.1f} ms, longest "
                  f"{max(times):.1f} ms; p99 alone {alone[-1]:.1f} ms", file=sys.stderr)
    yield Row(f"seconds for the first scan of {title}",
              f"{median_and_range(seconds)}, with {entries} additional log entries")
    ratios = [loaded / unloaded for loaded, unloaded in zip(during, alone)]
    yield Row("p99 of writes during that scan",
              f"{statistics.median(during):.1f} ms, alone {statistics.median(alone):.1f} ms; "
              f"ratio {median_and_range(ratios)}", "at most 2", statistics.median(ratios) <= 2)


def measure_deliveries(cluster: Cluster, take: dict[str, Any], eligible: dict[str, Any], count: int) -> Row:
    times = []
    with connect(cluster) as writer, connect(cluster) as taker:
        for name in (f"eligible-{n}" for n in range(count)):
            waiting = taker.send("order.take", {**take, "wait_ms": TIMEOUT_MS})
            pause(DELIVERY_INTERVAL_S)
            began = time.monotonic()
            writer.call("order.create", id=name, machine="food", attributes=eligible)
            expect("taken orders", [order["id"] for order in taker.wait(waiting)["orders"]], [name])
            times.append((time.monotonic() - began) * 1000)
            writer.call("order.transition", id=name, event="serve")
    return Row(f"delivery of {count} orders behind them",
               f"median {statistics.median(times):.1f} ms, longest {max(times):.1f} ms",
               "within 100 ms", max(times) <= 100)


def measure(options: argparse.Namespace, reason: str, takes: list[dict[str, Any]],
            ineligible: dict[str, Any], eligible: dict[str, Any]) -> Iterator[Row]:
    orders, budget = math.ceil(ORDERS * options.scale), options.budget_mib * MIB
    with new_cluster("backlog", flags=("--memory-bytes", str(budget))) as cluster:
        fill(cluster, orders, **ineligible)
        leader, term = cluster.leader(), cluster.term()
        cluster.call(leader, "machine.put", source=TOGGLE)
        for key, capacity in ("fish", 0), ("soup", 1):
            cluster.ctl("resource", "put", f"stock/{key}", capacity)
        os.sync()
        pause(SETTLE_S * options.scale)
        before = cluster.peak_rss(leader)
        yield from measure_scans(cluster, takes, f"{orders:,} orders that {reason}", options.scale)
        yield measure_deliveries(cluster, takes[-1], eligible, math.ceil(DELIVERIES * options.scale))
        peak = cluster.peak_rss(leader)
        expect("waiting orders", count_orders(cluster, "PLACED"), orders)
        expect("the leader's term", cluster.term(), term)
        yield Row("peak memory of the leader", f"{peak // MIB} MiB; before any take {before // MIB} MiB",
                  f"within memory_bytes of {options.budget_mib} MiB", peak <= budget)


def measure_match(options: argparse.Namespace) -> Iterator[Row]:
    matches = [{"kitchen": f"open-{n}"} for n in range(options.rounds)]
    return measure(options, "`match` excludes", [{**TAKE, "match": match} for match in matches],
                   ineligible={"kitchen": "closed"}, eligible=matches[-1])


def measure_stock(options: argparse.Namespace) -> Iterator[Row]:
    return measure(options, "wait for stock", [TAKE],
                   ineligible={"goods": {"fish": 1}}, eligible={"goods": {"soup": 1}})
