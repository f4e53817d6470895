"""A hundred Python workers wait next to orders that they cannot take.

With `match`, each worker has its own value, and the leader's CPU time includes the first scans. Without
it, the orders refuse the take for lack of stock, and log entries count from the end of the first scan.
"""

import argparse
import asyncio
import math
from collections.abc import Iterator

import quorder
from common.usage import cpu_seconds
from harness import Cluster
from queueing.common import TAKE, Row, connect, count_orders, expect, fill, log_index, new_cluster, scan

WORKERS, ORDERS, WAIT_S = 100, 4000, 6


async def run_workers(cluster: Cluster, seconds: float, kitchens: str | None) -> None:
    async with quorder.AsyncClient(cluster.addresses()) as client:
        await asyncio.gather(*(
            client.work("food", "PLACED", "cook", lambda _: None, done="serve", failed="give_back",
                        match={"kitchen": f"{kitchens}-{n}"} if kitchens else None, wait=seconds)
            for n in range(WORKERS)))


def idle_cost(cluster: Cluster, seconds: float, kitchens: str | None = None) -> tuple[float, int]:
    """Returns the leader's CPU milliseconds, and the number of new log entries."""
    leader = cluster.pid(cluster.leader())
    index, cpu = log_index(cluster), cpu_seconds(leader)
    asyncio.run(run_workers(cluster, seconds, kitchens))
    return (cpu_seconds(leader) - cpu) * 1000, log_index(cluster) - index


def measure(options: argparse.Namespace) -> Iterator[Row]:
    orders, seconds = math.ceil(ORDERS * options.scale), WAIT_S * options.scale
    with new_cluster("idle") as cluster:
        fill(cluster, 1, kitchen="closed", goods={"fish": 1})
        cluster.ctl("resource", "put", "stock/fish", 0)
        few_ms, _ = idle_cost(cluster, seconds, "north")
        fill(cluster, orders - 1, kitchen="closed", goods={"fish": 1})
        many_ms, match_entries = idle_cost(cluster, seconds, "south")
        with connect(cluster) as connection:
            scan(connection, TAKE)
        stock_ms, stock_entries = idle_cost(cluster, seconds)
        expect("waiting orders", count_orders(cluster, "PLACED"), orders)
    yield Row(f"the leader's CPU time while {WORKERS} workers wait for {seconds:g} s",
              f"{many_ms:.0f} ms next to {orders:,} orders of another kitchen, {few_ms:.0f} ms next to one",
              "at most 3 times, plus 300 ms", many_ms <= 3 * few_ms + 300)
    yield Row("the same next to orders that wait for stock", f"{stock_ms:.0f} ms")
    yield Row("log entries of these workers", f"{match_entries} with `match`, {stock_entries} without stock",
              "none", match_entries == stock_entries == 0)
