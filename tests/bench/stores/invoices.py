"""Measures searches by due date among a constant number of open invoices, and ever more paid ones."""

import pathlib
import time
from collections.abc import Iterator
from typing import Any

from common.builds import PROGRAM
from common.shop_cluster import Cluster
from stores import report
from stores.comparison import CPU_RATIO_MAX, MEMORY_BYTES
from stores.loader import BATCH_OPERATIONS
from stores.node import Node, log
from stores.orders import order_id, scramble
from stores.reads import Reads

SIZES = 200_000, 2_000_000  # The default numbers of paid invoices.
OPEN_INVOICES = 2000
PAGE_ORDERS = 50
PAGES = 100
DAY_US = 86_400_000_000
PAID_DAYS = 3650  # Paid invoices were due in this many past days.
OPEN_DAYS = 20  # Open ones are due within this many days, before or after today.
DEFINITION = """
machine: invoice
version: 1
initial: OPEN
attributes: {due_at: {type: timestamp, required: true, indexed: true}, cents: {type: integer}}
states: {OPEN: {}, PAID: {final: true}}
events: {pay: {from: OPEN, to: PAID}}
"""


def operations(numbers: range, now: int) -> Iterator[dict[str, Any]]:
    """The invoices with the lowest numbers stay open."""
    for number in numbers:
        is_open = number < OPEN_INVOICES
        first, days = (-OPEN_DAYS, 2 * OPEN_DAYS) if is_open else (-PAID_DAYS, PAID_DAYS)
        due_at = now + first * DAY_US + scramble(number) % (days * DAY_US)
        yield {"op": "create", "id": order_id(number), "machine": "invoice",
               "attributes": {"due_at": due_at, "cents": number % 100_000}}
        if not is_open:
            yield {"op": "transition", "id": order_id(number), "event": "pay"}


def load(node: Node, numbers: range, now: int) -> None:
    step = BATCH_OPERATIONS // 2
    for first in range(0, len(numbers), step):
        batch = list(operations(numbers[first:first + step], now))
        if any("error" in one for one in node.call("order.batch", atomic=False, operations=batch)["results"]):
            raise SystemExit(f"{PROGRAM}: the node has refused events of the load")
    node.settle()


def measure(node: Node, now: int) -> report.Figures:
    figures, reads = report.Figures(), Reads(node)
    search = {"machine": "invoice", "state": "OPEN", "by": "due_at", "limit": PAGE_ORDERS}
    for name, bounds in (("due tomorrow", {"at_least": now + DAY_US, "below": now + 2 * DAY_US}),
                         ("overdue and open", {"below": now})):
        usage = reads.call_all("order.list", PAGES * [search | bounds])
        if not node.call("order.list", **search, **bounds)["orders"]:
            raise SystemExit(f"{PROGRAM}: the first page of '{name}' is empty")
        figures.add(f"page of '{name}': CPU, ms", usage.cpu_seconds * 1e3, ratio_limit=CPU_RATIO_MAX)
    return figures


def compare_searches(sizes: tuple[int, int], data: pathlib.Path, flags: list[str]) -> bool:
    """Prints a table, and returns whether all its targets are met."""
    now, loaded, columns = time.time_ns() // 1000, 0, []
    with Cluster(data, 1, ("--memory-bytes", MEMORY_BYTES, *flags)) as cluster:
        node = Node(cluster)
        node.call("machine.put", source=DEFINITION)
        for paid in sizes:
            log(f"== {paid:,} paid invoices")
            load(node, range(loaded, OPEN_INVOICES + paid), now)
            loaded = OPEN_INVOICES + paid
            columns.append(measure(node, now))
    return bool(report.print_table(f"{OPEN_INVOICES:,} open invoices", *columns))
