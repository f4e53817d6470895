"""One Python worker with default options meets jobs that fail at once.

The scenarios mostly wait, so they run at the same time, each with its own queue and worker.
"""

import argparse
import asyncio
import collections
import contextlib
import logging
import math
import time
from collections.abc import Iterator

import quorder
from harness import Cluster
from queueing.common import Row, count_orders, fill, new_cluster

SECONDS = 60
POISON_TARGETS_S = {10: 2, 200: 30}  # By the number of poison jobs ahead of the good order.
FEW, MANY = 10, 10_000  # The orders in a queue during an outage.


class Scenario:
    def __init__(self, cluster: Cluster, machine: str, failing: int, good: int) -> None:
        self.machine, self.failing = machine, failing
        self.attempts: collections.Counter[str] = collections.Counter()  # Failed ones, by order.
        self.good_after_s = math.inf
        fill(cluster, failing, machine, kitchen="broken")
        fill(cluster, good, machine, kitchen="open")

    async def run(self, endpoints: list[str], seconds: float) -> None:
        began = time.monotonic()

        async def handle(job: quorder.AsyncJob) -> None:
            if job.order.attributes["kitchen"] == "broken":
                self.attempts[job.order.id] += 1
                raise RuntimeError("the kitchen does not respond")
            self.good_after_s = time.monotonic() - began

        async with quorder.AsyncClient(endpoints) as client:
            work = client.work(self.machine, "PLACED", "cook", handle, done="serve", failed="give_back")
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(work, seconds)


async def run_all(scenarios: list[Scenario], endpoints: list[str], seconds: float) -> None:
    await asyncio.gather(*(scenario.run(endpoints, seconds) for scenario in scenarios))


def measure(options: argparse.Namespace) -> Iterator[Row]:
    logging.getLogger("quorder").addHandler(logging.NullHandler())
    seconds = SECONDS * options.scale
    with new_cluster("failures") as cluster:
        poisoned = [Scenario(cluster, f"poison_{count}", math.ceil(count * options.scale), good=1)
                    for count in POISON_TARGETS_S]
        few, many = (Scenario(cluster, f"outage_{count}", math.ceil(count * options.scale), good=0)
                     for count in (FEW, MANY))
        asyncio.run(run_all([*poisoned, few, many], cluster.addresses(), seconds))
        dead = count_orders(cluster, "DEAD", many.machine)
    for scenario, target in zip(poisoned, POISON_TARGETS_S.values()):
        yield Row(f"a good order behind {scenario.failing} poison jobs", f"{scenario.good_after_s:.2f} s",
                  f"within {target} s", scenario.good_after_s <= target)
    calls = many.attempts.total()
    yield Row(f"a downstream outage of {seconds:g} s with {many.failing:,} orders",
              f"{calls} calls, {dead} dead", "at most 450 calls, none dead", 0 < calls <= 450 and dead == 0)
    attempts = sorted(few.attempts.values())
    yield Row(f"the same with {few.failing} orders", f"attempts: {', '.join(map(str, attempts))}", "3 each",
              attempts == [3] * few.failing)
