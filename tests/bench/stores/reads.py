"""Measures the node's CPU time and disk reads for reading operations, each from a cold page cache."""

import contextlib
import datetime
import random
from collections.abc import Iterator
from typing import Any

from common.builds import PROGRAM
from common.shop_cluster import CTL
from stores.files import cold_cache
from stores.node import TIMEOUT_MS, Node, Usage
from stores.orders import FINAL, MACHINE, Kind, order_id

LOOKUPS = 20_000
PAGES = 200
PAGE_ORDERS = 100
PIPELINE = 16  # Reads that are sent together. With one, waking the node's threads would hide their cost.

Period = tuple[str, str]


def entered_at(node: Node, number: int) -> int:
    return int(node.call("order.get", id=order_id(number))["entered_at"])


def period_of(node: Node, numbers: range) -> Period:
    """Returns the period in which these orders ended."""
    def time_of(number: int) -> str:
        since_1970 = datetime.timedelta(microseconds=entered_at(node, number))
        return f"{datetime.datetime(1970, 1, 1) + since_1970:%Y-%m-%dT%H:%M:%S.%f}Z"

    return time_of(numbers.start), time_of(numbers.stop)


class Reads:
    def __init__(self, node: Node) -> None:
        self.node = node
        self.rng = random.Random(1)
        self.usage = Usage(0, 0)  # Of each operation in the last measurement.

    @contextlib.contextmanager
    def measuring(self, count: int) -> Iterator[None]:
        with cold_cache(self.node.store):
            before = self.node.usage()
            yield
            self.usage = self.node.usage().since(before, count)

    def call_all(self, method: str, calls: list[dict[str, Any]]) -> Usage:
        with self.node.connect() as connection, self.measuring(len(calls)):
            for first in range(0, len(calls), PIPELINE):
                requests = [(method, {**call, "timeout_ms": TIMEOUT_MS})
                            for call in calls[first:first + PIPELINE]]
                for msgid in connection.send_many(requests):
                    connection.wait(msgid)
        return self.usage

    def lookup(self, ended: range) -> Usage:
        numbers = self.rng.sample(ended, min(LOOKUPS, len(ended)))
        return self.call_all("order.get", [{"id": order_id(number)} for number in numbers])

    def page(self, ended: range) -> Usage:
        """Lists ended orders from random times on."""
        times = [entered_at(self.node, number) for number in self.rng.choices(ended, k=PAGES)]
        return self.call_all("order.list", [{"machine": MACHINE, "state": FINAL, "entered_after": at - 1,
                                             "limit": PAGE_ORDERS} for at in times])

    def plan(self, kind: Kind) -> Usage:
        path = self.node.cluster.data / f"{MACHINE}@2.yaml"
        path.write_text(kind.definition(2))
        with self.measuring(1):
            self.node.cluster.run(CTL, "machine", "plan", path, "--timeout", "1m")
        return self.usage

    def export(self, days: list[Period]) -> tuple[Usage, float]:
        """Returns the average usage and the average number of orders of a day."""
        orders = 0
        with self.measuring(len(days)):
            for since, before in days:
                orders += self.node.cluster.run(
                    CTL, "order", "export", MACHINE, "--entered-since", since, "--entered-before", before,
                    "--output", "jsonl", "--timeout", "1m").count(b"\n")
        if orders == 0:
            raise SystemExit(f"{PROGRAM}: the exports are empty; use more orders")
        return self.usage, orders / len(days)
